/**
 * Compiles Handlebars templates. The library only parses them, and this file interprets the tree. The library's runtime generates
 * JavaScript, which could neither be charged to the turn's budget nor keep numbers exact.
 */
import type { Place } from '../../../base/engine-error.ts';
import { nearestHint } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { FormatError } from '../../data/formats/format-error.ts';
import { readNumberLiteral } from '../../data/values/number-literal.ts';
import { isContext, type Context, type Value } from '../../data/values/value.ts';
import type { CompiledExpression } from '../../feel.ts';
import { ALL_VARIABLES, ANY_PART } from '../../model/variables/template-names.ts';
import { ESCAPED_AS, scalarText, written, type TemplateFormat } from './escaping.ts';
import { helpers, isTruthy, partOf, type Helper } from './functions.ts';
import {
  parseHandlebars,
  type Block,
  type Call,
  type Expression,
  type Located,
  type Mustache,
  type Path,
  type Program,
  type Statement,
} from './handlebars-syntax.ts';
import { fillerOf, HOLE, type Filler, type ValuePlace } from './places.ts';
import {
  atTag,
  failureAt,
  Reads,
  TemplateSyntaxError,
  templateOf,
  type Rendering,
  type Tag,
} from './template.ts';

export const MAX_TEMPLATE_DEPTH = 64;
/** Such a part of a path belongs to a list, and is no field of its items. */
const LIST_PART = /^(?:\d+|length)$/;
const STEP_UNITS = 4;
const BLOCKS = ['if', 'unless', 'with', 'each', 'let'];

/** Holds the values that a block gives to the tags inside it. */
interface Frame {
  readonly outer: Frame | null;
  readonly self: Value;
  /** The values of the block's parameters. */
  readonly params: readonly Value[];
  /** The block's `@` variables, such as `@index`. */
  readonly data: Context;
}

/** Describes a frame when the template is compiled. It is null at the top, where names are variables. */
type Scope = {
  readonly outer: Scope;
  readonly params: readonly string[];
  readonly hasSelf: boolean;
  /** The block's value is at this path in the variables, unless a helper computes it. */
  readonly path: readonly string[] | undefined;
} | null;

type Read = (rendering: Rendering, frame: Frame | null) => Value;
type Write = (rendering: Rendering, frame: Frame | null) => void;

type Print = (rendering: Rendering, value: Value) => void;

export interface HandlebarsOptions {
  readonly format: TemplateFormat;
  /** The original format escapes nothing. */
  readonly escapes: 'nothing' | 'by-place';
  /** Called for each tag whose value needs escaping, with the kind of position that the tag is in. */
  readonly onValue: (tag: Tag, kind: ValuePlace) => void;
}

/** @throws TemplateSyntaxError */
export function compileHandlebars(
  file: string,
  text: string,
  options: HandlebarsOptions,
): CompiledExpression {
  const compiler = new Compiler(file, options);
  const write = compiler.program(parseHandlebars(file, text), null);
  const filler = options.escapes === 'nothing' ? null : fillerOf(options.format, compiler.outline);
  const tags = compiler.holeTags.values();
  filler?.(compiler.outline, (kind) => {
    const { value: tag } = tags.next();
    if (tag) options.onValue(tag, kind);
    return '';
  });
  return templateOf(file, compiler.texts.join(' '), compiler.reads, (rendering) => {
    write(rendering, null);
    if (filler !== null && rendering.holes.length > 0) fillHoles(rendering, filler);
  });
}

function fillHoles(rendering: Rendering, filler: Filler): void {
  const { holes, text } = rendering;
  let index = -1;
  try {
    rendering.text = filler(text, () => holes[(index += 1)]?.value ?? null);
  } catch (error) {
    throw failureAt(holes[index]?.tag.name ?? 'a value', holes[index]?.tag.place ?? {}, error);
  }
}

class Compiler {
  readonly reads = new Reads();
  readonly texts: string[] = [];
  /** The template's text in all its branches, with a placeholder (`HOLE`) for each value that is escaped by its position. */
  outline = '';
  /** Each hole has its tag here, or null if its value is one of ours that needs no escaping. */
  readonly holeTags: (Tag | null)[] = [];
  readonly #file: string;
  readonly #options: HandlebarsOptions;
  readonly #paths = new Map<Read, readonly string[]>();
  #isQuoted = false;
  #depth = 0;

  constructor(file: string, options: HandlebarsOptions) {
    this.#file = file;
    this.#options = options;
  }

  program(program: Program | undefined, scope: Scope): Write {
    const writes = (program?.body ?? []).map((each) =>
      this.#nested(each, () => this.#statement(each, scope)),
    );
    return (rendering, frame) => {
      rendering.meter.spend(STEP_UNITS * (writes.length + 1));
      for (const write of writes) write(rendering, frame);
    };
  }

  #statement(node: Statement, scope: Scope): Write {
    if (node.type === 'CommentStatement') return () => undefined;
    if (node.type === 'MustacheStatement') return this.#mustache(node, scope);
    if (node.type === 'BlockStatement') return this.#block(node, scope);
    if (node.type !== 'ContentStatement')
      throw this.#problem(node, 'partials and decorators are not supported');
    const { value } = node;
    this.outline += value;
    this.texts.push(value);
    const unescaped = this.#options.format === 'json' ? value.replaceAll(/\\./g, '') : value;
    if (unescaped.split('"').length % 2 === 0) this.#isQuoted = !this.#isQuoted;
    return (rendering) => rendering.write(value);
  }

  #mustache(node: Mustache, scope: Scope): Write {
    const tag = { name: quoteText(nameOf(node.path)), place: this.#placeOf(node) };
    const isCall = node.params.length > 0 || node.hash !== undefined;
    const read = isCall ? this.#call(node, scope) : this.#expression(node.path, scope);
    const path = this.#paths.get(read);
    if (path !== undefined && this.#depth === 1) this.reads.fields.push({ path, isConditional: false });
    const print = this.#printer(
      tag,
      node,
      isCall ? node : node.path.type === 'SubExpression' ? node.path : null,
    );
    return (rendering, frame) => atTag(tag.name, tag.place, () => print(rendering, read(rendering, frame)));
  }

  /** @param call the outermost helper of the tag, which may have escaped the value already */
  #printer(tag: Tag, node: Mustache, call: Call | null): Print {
    const { format, escapes, onValue } = this.#options;
    const [escaping, isQuoted] = [ESCAPED_AS[format], this.#isQuoted];
    const isHarmless = /^"(?:uuid|now|@index)"$/.test(tag.name);
    const helper = call === null ? undefined : this.#helper(call);
    if (!node.escaped && escapes !== 'nothing') return printRaw;
    if (call !== null && helper?.escapesFor === escaping) {
      const isForQuotes = nameOf(call.path) === 'escapeJson';
      const isMisplaced =
        escaping === 'csv'
          ? isQuoted || /[^\t;,|\n]/.test(this.outline.slice(-1))
          : escaping === 'json' && isQuoted !== isForQuotes;
      if (isMisplaced && escapes !== 'nothing')
        onValue(tag, { doubt: 'in a place for which that helper does not escape' });
      return printRaw;
    }
    const hasHole = escapes !== 'nothing' && fillerOf(format, '') !== null;
    if (hasHole) {
      this.outline += HOLE;
      this.holeTags.push(isHarmless ? null : tag);
    } else if (!isHarmless) onValue(tag, {});
    // In YAML, as in XML and CSV, `fixed` is there to write a number with its trailing zeros.
    if (escapes === 'nothing' || (format === 'yaml' && helper === helpers.get('fixed'))) return printRaw;
    if (format === 'yaml' || (format === 'json' && !isQuoted)) this.reads.mentions.add(ANY_PART);
    if (!hasHole) return (rendering, value) => rendering.write(written(value, escaping, isQuoted));
    return (rendering, value) => {
      // This refuses a value that the format cannot hold, and charges its length to the budget before the hole is filled.
      rendering.meter.spendCharacters(written(value, escaping, false).length);
      rendering.write(HOLE);
      rendering.holes.push({ value, tag });
    };
  }

  #block(node: Block, scope: Scope): Write {
    const name = nameOf(node.path);
    if (!BLOCKS.includes(name))
      throw this.#problem(node, `there is no block ${quoteText(name)}; use ${BLOCKS.join(', ')}`);
    const [argument, more] = node.params;
    if (argument === undefined || more !== undefined || node.hash !== undefined)
      throw this.#problem(node, `#${name} takes one value`);
    const [given, place] = [this.#expression(argument, scope), this.#placeOf(node)];
    const read: Read = (rendering, frame) => atTag(`#${name}`, place, () => given(rendering, frame));
    const isCondition = name === 'if' || name === 'unless';
    const params = node.program?.blockParams ?? [];
    const wasQuoted = this.#isQuoted;
    const body = this.program(
      node.program,
      isCondition ? scope : { outer: scope, params, hasSelf: name !== 'let', path: this.#paths.get(given) },
    );
    const isQuotedAfter = this.#isQuoted;
    this.#isQuoted = wasQuoted;
    const otherwise = this.program(node.inverse, scope);
    this.#isQuoted = isQuotedAfter;
    if (name === 'each') return eachOf(read, body, otherwise);
    return (rendering, outer) => {
      const self = read(rendering, outer);
      if (name !== 'let' && isTruthy(self) === (name === 'unless')) otherwise(rendering, outer);
      else body(rendering, isCondition ? outer : { outer, self, params: [self], data: outer?.data ?? {} });
    };
  }

  #expression(node: Expression, scope: Scope): Read {
    if (node.type === 'SubExpression') return this.#nested(node, () => this.#call(node, scope));
    if (node.type === 'PathExpression') return this.#path(node, scope);
    if (node.type === 'ArrayLiteral' || node.type === 'HashLiteral')
      throw this.#problem(node, 'only names, literals and helpers can be used');
    const value = 'value' in node ? (node.value ?? null) : null;
    const constant = typeof value === 'number' ? readNumberLiteral(String(value)) : value;
    if (typeof constant === 'string') this.reads.mentions.add(constant);
    return () => constant;
  }

  #call(node: Call, scope: Scope): Read {
    const { arity, call, isOpaque } = this.#helper(node);
    const { length } = node.params;
    if (node.hash !== undefined || length < arity[0] || length > arity[1]) {
      const count = arity[1] === Infinity ? `${arity[0]} or more` : [...new Set(arity)].join(' or ');
      throw this.#problem(node, `${nameOf(node.path)} takes ${count} values, without names`);
    }
    if (isOpaque === true) this.reads.mentions.add(ANY_PART);
    const reads = node.params.map((each) => this.#expression(each, scope));
    return (rendering, frame) => {
      const args = reads.map((read) => read(rendering, frame));
      for (const each of args)
        rendering.meter.spendCharacters(typeof each === 'string' ? each.length + 16 : 16);
      return call(args, rendering.meter);
    };
  }

  #helper(node: Call): Helper {
    const name = nameOf(node.path);
    const helper = helpers.get(name);
    if (helper !== undefined) return helper;
    const hint = nearestHint(name, [...helpers.keys()]);
    throw this.#problem(node, `there is no helper ${quoteText(name)}${hint}`);
  }

  #path(node: Path, scope: Scope): Read {
    const parts = node.parts.filter((part) => typeof part === 'string');
    if (parts.length < node.parts.length)
      throw this.#problem(node, 'a path cannot begin with a helper; use lookup');
    for (const part of parts) this.reads.mentions.add(part);
    const [head = '', ...tail] = parts;
    if (node.data && head === 'root') return this.#variable(tail);
    if (node.data) return readPath((_, frame) => frame?.data ?? null, parts);
    const isPlain = node.depth === 0 && !/^(?:this\b|\.)/.test(node.original);
    const scopes: NonNullable<Scope>[] = [];
    for (let each = scope; each !== null; each = each.outer) scopes.push(each);
    const named = isPlain ? scopes.findIndex(({ params }) => params.includes(head)) : -1;
    if (named >= 0) {
      const index = scopes[named]?.params.indexOf(head) ?? 0;
      if (tail.length === 0) this.reads.mentions.add(ANY_PART);
      const base = index === 0 ? scopes[named]?.path : undefined;
      return this.#field((_, frame) => outerOf(frame, named)?.params[index] ?? null, base, tail);
    }
    const steps = scopes.flatMap(({ hasSelf }, index) => (hasSelf ? [index] : []))[node.depth];
    if (steps === undefined) return this.#variable(parts);
    if (parts.length === 0) this.reads.mentions.add(ANY_PART);
    return this.#field((_, frame) => outerOf(frame, steps)?.self ?? null, scopes[steps]?.path, parts);
  }

  #variable([name = ALL_VARIABLES, ...tail]: readonly string[]): Read {
    this.reads.variable(name);
    // `vars.x` must count as a use of `x`.
    if (name === ALL_VARIABLES && tail[0] !== undefined) this.reads.variable(tail[0]);
    return this.#field((rendering) => rendering.variable(name), name === ALL_VARIABLES ? [] : [name], tail);
  }

  /** Reads a field of the value that `from` gives, and records that. @param base the path of that value, if it is known */
  #field(from: Read, base: readonly string[] | undefined, parts: readonly string[]): Read {
    const read = readPath(from, parts);
    if (base === undefined || base.length + parts.length > MAX_TEMPLATE_DEPTH) return read;
    const path = [...base, ...parts.filter((part) => !LIST_PART.test(part))];
    // An object may have such a key too, so a shortened path is only a guess.
    if (path.length === base.length + parts.length) this.#paths.set(read, path);
    this.reads.fields.push({ path, isConditional: true });
    return read;
  }

  #nested<Result>(node: Located, compile: () => Result): Result {
    this.#depth += 1;
    if (this.#depth > MAX_TEMPLATE_DEPTH)
      throw this.#problem(node, `it is nested deeper than ${MAX_TEMPLATE_DEPTH}`);
    const result = compile();
    this.#depth -= 1;
    return result;
  }

  #placeOf({ loc }: Located): Place {
    return { file: this.#file, line: loc.start.line, column: loc.start.column + 1 };
  }

  #problem(node: Located, message: string): TemplateSyntaxError {
    return new TemplateSyntaxError(message, this.#placeOf(node));
  }
}

function printRaw(rendering: Rendering, value: Value): void {
  const text = scalarText(value);
  if (text.includes(HOLE)) throw new FormatError('it has a NUL character');
  rendering.write(text);
}

function nameOf(node: Expression): string {
  return node.type === 'PathExpression' ? node.original : 'a helper';
}

function outerOf(from: Frame | null, steps: number): Frame | null {
  return steps === 0 || from === null ? from : outerOf(from.outer, steps - 1);
}

function readPath(from: Read, parts: readonly string[]): Read {
  return (rendering, frame) => {
    rendering.meter.spend(parts.length);
    return parts.reduce(partOf, from(rendering, frame));
  };
}

/** A single value counts as a list of one, because XML without a schema gives that for an element that could repeat. */
function eachOf(read: Read, body: Write, otherwise: Write): Write {
  return (rendering, outer) => {
    const value = read(rendering, outer);
    const items = Array.isArray(value) ? (value as readonly Value[]) : value === null ? [] : [value];
    const entries: readonly (readonly [Value, Value])[] = isContext(value)
      ? Object.entries(value)
      : [...items.entries()];
    rendering.meter.iterate(entries.length, STEP_UNITS);
    if (entries.length === 0) otherwise(rendering, outer);
    for (const [index, [key, self]] of entries.entries()) {
      const data = { index, key, first: index === 0, last: index === entries.length - 1 };
      body(rendering, { outer, self, params: [self, key], data });
    }
  };
}
