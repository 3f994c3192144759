/** Describes to a worker the code that its task stands for (engine/core/data/code-work.ts). */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { joined, part, trimmed, type Written, writtenText } from '../../data/xml/source-text.ts';
import { JuelError } from '../../feel/camunda/juel/juel-error.ts';
import { tokensOf } from '../../feel/camunda/juel/tokens.ts';
import type { JuelNode } from '../../feel/camunda/juel/tree.ts';
import type { CodeFacts, CodeOperand } from '../../model/vendor-model.ts';
import { type DialectContext, textAt, quietly } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { readsUnprovided } from '../juel/variables.ts';
import { feelOfValue } from '../juel/written.ts';
import { parseScript, type Script } from '../script/parse.ts';
import { scriptLanguageOf } from '../script/tokens.ts';
import { tryScript } from '../script/translate.ts';
import { camundaElements, ownAttribute, ownChildren } from '../vendor-settings.ts';
import { feelOfHolder } from './values.ts';

export interface WrittenOperand {
  readonly group: CodeOperand['group'];
  readonly name: string;
  readonly text: string;
  /** The translation is null if only the worker can evaluate the operand. */
  readonly feel: Written | null;
}

export interface WrittenCode {
  readonly facts: CodeFacts;
  readonly operands: readonly WrittenOperand[];
}

export function describeCode(
  context: DialectContext,
  draft: ElementDraft,
  at: Written,
  code: WrittenCode,
): void {
  const plain = (text: string): Written => ({ ...at, text, inside: at.place });
  const operands = code.operands.map((operand) =>
    context.make.semantics('codeOperand', at, {
      group: plain(operand.group),
      name: plain(operand.name),
      text: plain(operand.text),
      expression: isLeftToWorker(context, operand) ? null : operand.feel,
    }),
  );
  draft.addExtension(
    context.make.semantics('codeWork', at, { facts: plain(JSON.stringify(code.facts)) }, operands),
  );
}

/** Whether the operand's translation would give a wrong value, or would have to be computed during a cancellation, which must not fail. */
function isLeftToWorker({ listener }: DialectContext, { group, text }: WrittenOperand): boolean {
  const expressions = group === 'arguments' ? [text] : (text.match(/(?<=[$#]\{)[^}]*/g) ?? []);
  const code = expressions.join(' ').replaceAll(/'[^']*'|"[^"]*"/g, '');
  if (readsUnprovided(code)) return true;
  if (listener?.listener === undefined) return false;
  return /(?<![\w.])task\b/.test(code) || (listener.event === 'delete' && !/^\s*[\w.]*\s*$/.test(code));
}

/** Splits an expression of the exact form `${target.method(…)}` into its parts. Any other text gives null. */
export function juelCallOf(
  juel: Written,
): { target: string; method: string; args: readonly Written[] } | null {
  const [start, target = '', method = ''] = /^\s*[$#]\{\s*(\w+)\s*\.\s*(\w+)\s*\(/.exec(juel.text) ?? [];
  if (start === undefined) return null;
  const tokens = orNull(() => tokensOf(juel.text, juel.text.indexOf('{') - 1))?.slice(4) ?? [];
  const args: Written[] = [];
  let [from, depth] = [start.length, 0];
  for (const { kind, written, offset } of tokens) {
    if (kind !== 'sign') continue;
    if (depth === 0 && (written === ',' || written === ')')) {
      const argument = trimmed(part(juel, from, offset));
      if (argument.text !== '') args.push(argument);
      from = offset + 1;
      if (written === ')') return juel.text.slice(from).trim() === '}' ? { target, method, args } : null;
    } else depth += Number('(['.includes(written)) - Number(')]'.includes(written));
  }
  return null;
}

export function inBraces(expression: Written): Written {
  return joined(expression, ['${', expression, '}']);
}

export function codeOfExpression(context: DialectContext, expression: Written): WrittenCode {
  const call = juelCallOf(expression);
  const facts = { kind: 'expression', expression: expression.text.trim() } as const;
  if (call === null) return { facts, operands: [] };
  const operands = argumentsOf(call.args, (argument) => feelOfValue(quietly(context), inBraces(argument)));
  return { facts: { ...facts, bean: call.target, method: call.method, arguments: [] }, operands };
}

function argumentsOf(
  args: readonly Written[],
  feelOf: (argument: Written) => Written | null,
): readonly WrittenOperand[] {
  return args.map((argument, index) => ({
    group: 'arguments',
    name: String(index),
    text: argument.text,
    feel: /^(?:execution|task)$/.test(argument.text) ? null : feelOf(argument),
  }));
}

export function codeOfResource(format: string, resource: Written): WrittenCode {
  const facts = { kind: 'script', language: format.trim().toLowerCase(), resource: resource.text } as const;
  return { facts, operands: [] };
}

export function codeOfScript(context: DialectContext, format: string, script: Written): WrittenCode {
  const facts = { kind: 'script', language: format.trim().toLowerCase(), script: script.text } as const;
  const language = scriptLanguageOf(format);
  const parsed = language === null ? null : orNull(() => parseScript(script.text, language));
  const call = parsed === null ? null : onlyCallOf(parsed);
  if (parsed === null || call === null) return { facts, operands: [] };
  const args = call.args.map((node) => part(script, ...(parsed.spans.get(node) ?? [0, 0])));
  const operands = argumentsOf(args, (argument) => {
    const feel = tryScript(quietly(context), format, argument, 'value');
    return typeof feel === 'string' || new RegExp(`\\b${call.local}\\b`).test(argument.text) ? null : feel;
  });
  return { facts: { ...facts, class: call.className, method: call.method, arguments: [] }, operands };
}

interface OnlyCall {
  readonly className: string;
  /** The local variable that holds the object, or else the class. */
  readonly local: string;
  readonly method: string;
  readonly args: readonly JuelNode[];
}

/** Recognises a script that only calls `new Payment().charge(…)`, as most do. The object may be in a local variable. */
function onlyCallOf({ statements }: Script): OnlyCall | null {
  const [first, second, third] = statements.filter((each) => each.kind !== 'import');
  const last = second ?? first;
  if (first === undefined || last === undefined || third !== undefined) return null;
  if (last.node.kind !== 'method' || (last.kind !== 'expression' && last.kind !== 'return')) return null;
  const { base, method, args } = last.node;
  const local =
    first.kind === 'local' && base.kind === 'name' && base.name === first.name ? first.name : null;
  const object = second === undefined ? base : local === null ? null : first.node;
  const [name, argument] = object?.kind === 'function' && object.name === '@new' ? object.args : [];
  if (name?.kind !== 'string' || argument !== undefined) return null;
  const imported = statements.flatMap((each) => (each.kind === 'import' ? each.name : []));
  const className = imported.find((each) => each.endsWith(`.${name.value}`)) ?? name.value;
  return { className, local: local ?? name.value, method, args };
}

/** If several fields have the same name, the last one counts, because Camunda injects it last. */
export function fieldsOf(holder: XmlElement): ReadonlyMap<string, XmlElement> {
  const fields = [...camundaElements(holder, 'field'), ...ownChildren(holder, 'field')];
  return new Map(fields.map((field) => [attributeOf(field, 'name') ?? '', field]));
}

export function fieldOperands(context: DialectContext, holder: XmlElement): readonly WrittenOperand[] {
  return [...fieldsOf(holder)].map(([name, field]) => {
    const text = ownAttribute(context, field, 'stringValue') ?? ownAttribute(context, field, 'expression');
    if (text === null) return operandOf(context, 'fields', field);
    return { group: 'fields', name, text: text.text, feel: feelOfValue(quietly(context), text) };
  });
}

/** Reads a field or parameter as an operand for a worker's code. */
export function operandOf(
  context: DialectContext,
  group: CodeOperand['group'],
  holder: XmlElement,
): WrittenOperand {
  const name = attributeOf(holder, 'name') ?? '';
  return { group, name, text: innerText(context, holder).text, feel: feelOfHolder(quietly(context), holder) };
}

export function innerText(context: DialectContext, holder: XmlElement): Written {
  const [inner = holder] = holder.children;
  if (inner.children.length === 0) return trimmed(writtenText(context.document, inner));
  const items = inner.children.map((item) =>
    [attributeOf(item, 'key') ?? [], innerText(context, item).text].flat().join(': '),
  );
  return textAt(context, inner, `[${items.join(', ')}]`);
}

function orNull<Result>(read: () => Result): Result | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof JuelError) return null;
    throw error;
  }
}
