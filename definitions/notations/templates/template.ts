/**
 * A template is an expression that yields a string. So, like FEEL, it is charged to the turn's budget, and both lint and the
 * marks of secrets see the variables that it reads.
 */
import type { Place } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { FormatError } from '../../data/formats/format-error.ts';
import type { Value } from '../../data/values/value.ts';
import {
  FeelEvaluationError,
  type CompiledExpression,
  type TemplateRead,
  type VariableLookup,
} from '../../feel.ts';
import type { Expression } from '../../feel/ast.ts';
import { Meter } from '../../feel/budget.ts';
import { uuid } from '../../feel/camunda/random-functions.ts';
import { ANY_PART, SOURCE_TEXT } from '../../model/variables/template-names.ts';

/** A template that cannot be compiled. */
export class TemplateSyntaxError extends Error {
  override readonly name = 'TemplateSyntaxError';
  readonly place: Place;

  constructor(message: string, place: Place) {
    super(message);
    this.place = place;
  }
}

export interface Tag {
  readonly name: string;
  readonly place: Place;
}

/** Holds the output and the state of a template while it is rendered once. */
export class Rendering {
  readonly meter: Meter;
  readonly #lookup: VariableLookup;
  readonly #known = new Map<string, Value>();
  text = '';
  /** The values for the placeholders in `text`, in order. */
  readonly holes: { readonly value: Value; readonly tag: Tag }[] = [];

  constructor(lookup: VariableLookup, meter: Meter) {
    this.#lookup = lookup;
    this.meter = meter;
  }

  variable(name: string): Value {
    return getOrAdd(this.#known, name, () => this.#lookup(name) ?? this.#builtIn(name));
  }

  write(text: string): void {
    this.meter.spendCharacters(text.length + 8);
    this.text += text;
  }

  #builtIn(name: string): Value {
    if (name === 'uuid') return uuid(this);
    return name === 'now' ? new Date(this.meter.nowMs).toISOString() : null;
  }
}

/** Runs one tag, and names it if a value does not fit. @throws FeelEvaluationError */
export function atTag<Result>(tag: string, place: Place, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    throw failureAt(tag, place, error);
  }
}

/** Names the tag in the error of a value that does not fit. Any other error is returned as it is. */
export function failureAt(tag: string, { line }: Place, error: unknown): unknown {
  return error instanceof FormatError
    ? new FeelEvaluationError(`line ${line ?? 1} cannot write ${tag}: ${error.message}`)
    : error;
}

/** Collects the names that a template reads. */
export class Reads {
  readonly variables = new Set<string>();
  /** All names that the template mentions, including those of properties. */
  readonly mentions = new Set<string>();
  readonly fields: TemplateRead[] = [];

  variable(name: string): void {
    this.variables.add(name);
    this.mentions.add(name);
    if (name === SOURCE_TEXT) this.mentions.add(ANY_PART);
  }
}

const NO_SPAN = { from: 0, to: 0 };

/** Builds a FEEL tree that mentions the words, because `mentionsOf` reads only trees. */
function treeOf(words: readonly string[]): Expression {
  const items = words.map((value): Expression => ({ kind: 'string', value, ...NO_SPAN }));
  return { kind: 'list', items, ...NO_SPAN };
}

/** Wraps a render function as an expression. @param path the template's file, which messages show in place of its text */
export function templateOf(
  path: string,
  templateText: string,
  reads: Reads,
  run: (rendering: Rendering) => void,
): CompiledExpression {
  return {
    text: path,
    dialect: 'standard',
    tree: treeOf([...reads.mentions]),
    names: [...reads.variables],
    templateReads: reads.fields,
    templateText,
    evaluate: (lookup, turn) => {
      const rendering = new Rendering(lookup, new Meter(turn));
      try {
        run(rendering);
        return rendering.text;
      } finally {
        rendering.meter.end();
      }
    },
  };
}
