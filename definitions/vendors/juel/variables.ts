/**
 * Records the variables that a JUEL expression of a Camunda 7 file reads, and warns of differences.
 *
 * V1 A variable that does not exist is an error. In the condition of a conditional event it makes the condition false.
 *    Source: UelExpressionCondition, evaluate and tryEvaluate.
 * V2 A built-in name that only Camunda 7 provides is null, with a warning.
 * V3 An expression gets a warning if its result may differ in a way that cannot be detected at run time.
 * V4 A name means a variable, even if FEEL has a built-in of that name.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import type { Written } from '../../data/xml/source-text.ts';
import { DECISION_RESULT } from '../../feel/camunda/juel/decision-result.ts';
import { getterOf } from '../../feel/camunda/juel/exact.ts';
import { parseJuel } from '../../feel/camunda/juel/parse.ts';
import { translateJuel } from '../../feel/camunda/juel/translate.ts';
import type { JuelNode } from '../../feel/camunda/juel/tree.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import type { WhenMissing } from '../../notations/bpmn/required-variables.ts';
import { type DialectContext, inElement } from '../dialect-context.ts';
import { camundaAttribute } from '../vendor-settings.ts';

/** Camunda 7's built-in names that are null here. `task` is not listed: outside task listeners it is an ordinary variable. */
const NOT_PROVIDED = ['externalTask', 'authenticatedUserId'];

/** Properties and methods of `execution` that work here, in lower case and without `get`. */
const OF_EXECUTION = [
  'id',
  'processinstanceid',
  'currentactivityid',
  'businesskey',
  'processbusinesskey',
  'variable',
  'hasvariable',
];

/** Whether code reads a built-in of Camunda 7 that is null here. The caller has removed its string literals. */
export function readsUnprovided(code: string): boolean {
  return [...code.matchAll(/(?<![\w.])(\w+)(?:\.(\w+))?/g)].some(([, name = '', member]) =>
    name === 'execution' ? member !== undefined && !isOfExecution(member) : NOT_PROVIDED.includes(name),
  );
}

function isOfExecution(member: string): boolean {
  return OF_EXECUTION.includes(member.replace(/^get/, '').toLowerCase());
}

/** @param juel an expression that has a translation */
export function noteVariables(context: DialectContext, juel: Written, whenMissing: WhenMissing): void {
  if (!context.isCamunda7) return;
  const reported = new Set<string>();
  const warnOnce = (offset: number, message: string | null): void => {
    if (message === null || reported.has(message)) return;
    reported.add(message);
    context.report.warningAt(
      'SUTRA.DIALECT.BEHAVIOUR_DIFFERS',
      juel.inside(offset),
      inElement(context, message),
    );
  };
  const warn = (offset: number, name: string): void => {
    warnOnce(offset, `${name} is null here; Camunda 7 provides it. Pass the value in a variable`);
  };
  const visit = (node: JuelNode): void => {
    warnOnce(node.offset, differenceOf(node));
    const ofTypes = context.isExactJuel ? typeDifferenceOf(node) : null;
    if (ofTypes !== null)
      context.report.warningAt(
        'SUTRA.DIALECT.BEHAVIOUR_DIFFERS',
        juel.inside(node.offset),
        inElement(context, ofTypes),
      );
    const member = node.kind === 'property' ? node.name : node.kind === 'method' ? node.method : null;
    if (member !== null && 'base' in node && node.base.kind === 'name' && node.base.name === 'execution') {
      if (!isOfExecution(member)) warn(node.offset, `execution.${member}`);
      if (node.kind === 'method') node.args.forEach(visit);
      noteRead(context, juel, node, whenMissing);
    } else if (node.kind === 'function' && node.name.includes(':')) {
      // Flowable's `vars:get(a)` and its like take names of variables that need not exist.
      for (const argument of node.args) noteRead(context, juel, argument, 'null');
    } else if (node.kind !== 'name') operandsOf(node).forEach(visit);
    else if (NOT_PROVIDED.includes(node.name)) warn(node.offset, node.name);
    else noteRead(context, juel, node, whenMissing);
  };
  const end = juel.text.trimEnd().length;
  const start = Math.min(end, juel.text.length - juel.text.trimStart().length);
  const parts = parseJuel(juel.text, start, end);
  for (const part of parts) {
    if (part.kind !== 'expression') continue;
    const { node } = part;
    visit(node);
    if (parts.length > 1 && node.kind === 'number' && /\.0+$|e/i.test(node.text) && context.isExactJuel)
      context.report.warningAt(
        'SUTRA.DIALECT.BEHAVIOUR_DIFFERS',
        juel.inside(node.offset),
        inElement(
          context,
          'a whole number is written without .0 here; Camunda 7 writes this literal as a Double',
        ),
      );
    if (parts.length > 1 && node.kind === 'name' && isBuilt(context.process, node.name))
      warnOnce(
        node.offset,
        `${node.name} is written as JSON here; Camunda 7 writes a list as [a, b] and a map as {a=1}`,
      );
  }
}

/** Records that a variable is read (V1, V4). @param node a name, or a method of `execution` that takes one in quotes */
export function noteRead(
  context: DialectContext,
  text: Written,
  node: JuelNode,
  whenMissing: WhenMissing,
): void {
  const [argument] = node.kind === 'method' ? node.args : [node];
  const name = node.kind === 'name' ? node.name : argument?.kind === 'string' ? argument.value : null;
  if (name === null || argument === undefined) return;
  const optional = node.kind === 'method' && node.method === 'hasVariable' ? 'asked' : 'null';
  const how = node.kind === 'name' && !isInitiator(context, name) ? whenMissing : optional;
  context.required.add(text.inside(argument.offset), how);
}

/** Returns the warning for a node whose result may differ from Camunda 7's (V3). */
function differenceOf(node: JuelNode): string | null {
  if (
    node.kind === 'method' &&
    node.base.kind === 'name' &&
    getterOf(node) !== null &&
    ![...NOT_PROVIDED, DECISION_RESULT].includes(node.base.name)
  )
    return `${node.method}() reads a property of the variable ${node.base.name}; if that is a bean in Camunda 7, let a worker compute the value`;
  if (node.kind !== 'binary' || !'+-*/%'.includes(node.operator)) return null;
  const isStep =
    '+-'.includes(node.operator) &&
    [node.left, node.right].some((side) => side.kind === 'number' && side.text === '1');
  const isShare = [node.left, node.right].every((side) => side.kind === 'name' && isWhole(side));
  return isStep || isShare || isWhole(node)
    ? null
    : 'this is calculated in exact decimals; Camunda 7 calculates fractions in binary, where 0.1 + 0.2 is not 0.3 and 10 / 2 is written as 5.0';
}

/** JSON does not keep the Java class of a number, and these methods compare the classes too. */
function typeDifferenceOf(node: JuelNode): string | null {
  if (node.kind !== 'method' || !['equals', 'contains', 'containsKey', 'indexOf'].includes(node.method))
    return null;
  if (
    !node.args.some(
      (argument) =>
        argument.kind === 'number' || (argument.kind === 'binary' && '+-*%'.includes(argument.operator)),
    )
  )
    return null;
  return `${node.method}() compares numbers by their value; in Camunda 7 a whole number in JUEL is a Long, which equals no Integer`;
}

function isWhole(node: JuelNode): boolean {
  if (node.kind === 'number') return /^\d+$/.test(node.text);
  if (node.kind === 'name') return /^(?:loopCounter|nrOf\w*Instances)$/.test(node.name);
  if (node.kind === 'method') return ['size', 'length', 'indexOf'].includes(node.method);
  return node.kind === 'binary' && node.operator !== '/' && isWhole(node.left) && isWhole(node.right);
}

const builtNames = new WeakMap<XmlElement, ReadonlySet<string | null>>();

/** Whether a parameter of the process builds a list or map of that name. */
function isBuilt(process: XmlElement | null, name: string): boolean {
  if (process === null) return false;
  const namesIn = (element: XmlElement): readonly (string | null)[] =>
    element.localName.endsWith('putParameter') && /^(?:list|map)$/.test(element.children[0]?.localName ?? '')
      ? [attributeOf(element, 'name')]
      : element.children.flatMap(namesIn);
  return getOrAdd(builtNames, process, () => new Set(namesIn(process))).has(name);
}

/** Camunda 7 always sets this variable, to null if nobody is logged in. */
function isInitiator(context: DialectContext, name: string): boolean {
  const starts = context.process === null ? [] : bpmnChildren(context.process, 'startEvent');
  return starts.some((start) => camundaAttribute(context, start, 'initiator')?.text === name);
}

/** Lists the variables that an expression names. An expression without a translation may name beans, so it gives none. */
export function variablesOfJuel(juel: string): readonly string[] {
  if (translateJuel(juel, { isExact: true }).kind === 'refused') return [];
  const namesIn = (node: JuelNode): readonly string[] =>
    node.kind === 'name' ? [node.name] : operandsOf(node).flatMap(namesIn);
  return parseJuel(juel, 0, juel.length).flatMap((part) =>
    part.kind === 'expression' ? namesIn(part.node) : [],
  );
}

export function operandsOf(node: JuelNode): readonly JuelNode[] {
  if (node.kind === 'property') return [node.base];
  if (node.kind === 'function') return node.args;
  if (node.kind === 'index') return [node.base, node.index];
  if (node.kind === 'method') return [node.base, ...node.args];
  if (node.kind === 'unary') return [node.operand];
  if (node.kind === 'binary') return [node.left, node.right];
  return node.kind === 'conditional' ? [node.condition, node.consequent, node.alternative] : [];
}
