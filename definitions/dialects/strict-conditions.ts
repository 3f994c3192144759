/**
 * Camunda 7 and 8 stop at a condition that they cannot decide, where BPMN takes it for false.
 *
 * S1 A condition that gives null is an incident. Sources: UelExpressionCondition (7), ExpressionProcessor (8).
 * S2 In JUEL a variable that does not exist is an error, so `${amount > 100}` does not turn false without `amount`.
 */
import { bpmnChildren } from '../bpmn/read-context.ts';
import type { XmlElement } from '../xml/document.ts';
import { type DialectContext, made } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { parseJuel } from './juel-parse.ts';
import type { JuelNode } from './juel-tree.ts';
import { isJuelExpression } from './translate-expression.ts';

/** What the engine provides, so no variable has to. */
const PROVIDED = ['execution', 'task', 'authenticatedUserId'];

/** S1. */
export function useStrictConditions(context: DialectContext, process: ElementDraft): void {
  if (context.edition === 1 || !(context.isCamunda7 || context.isCamunda8) || !hasCondition(process.base))
    return;
  process.addExtension(context.make.semantics('strictConditions', made(context, process.base, '')));
}

function hasCondition({ localName, children }: XmlElement): boolean {
  return (
    localName === 'conditionExpression' || localName === 'completionCondition' || children.some(hasCondition)
  );
}

/** S2. */
export function requireVariables(context: DialectContext, flow: ElementDraft): void {
  const [condition] = bpmnChildren(flow.base, 'conditionExpression');
  if (context.edition === 1 || !context.isCamunda7 || condition === undefined) return;
  // A condition without a translation has been reported, and is `null` now.
  if (!isJuelExpression(condition.text) || flow.bpmn('conditionExpression')[0]?.text === 'null') return;
  for (const text of requiredNames(condition.text.trim())) {
    const name = made(context, condition, text);
    flow.addExtension(context.make.semantics('requiredVariable', name, { name }));
  }
}

/** Leaves out names that the expression may test first, as in `execution.hasVariable('a') && a` or `vars:exists(a)`. */
function requiredNames(juel: string): readonly string[] {
  const names = new Set<string>();
  const optional = new Set(PROVIDED);
  const visit = (node: JuelNode, found: Set<string>): void => {
    if (node.kind === 'name') found.add(node.name);
    if (node.kind === 'string') optional.add(node.value);
    for (const operand of operandsOf(node)) visit(operand, node.kind === 'function' ? optional : found);
  };
  for (const part of parseJuel(juel, 0, juel.length)) {
    if (part.kind === 'expression') visit(part.node, names);
  }
  return [...names].filter((name) => !optional.has(name));
}

function operandsOf(node: JuelNode): readonly JuelNode[] {
  if (node.kind === 'property') return [node.base];
  if (node.kind === 'index') return [node.base, node.index];
  if (node.kind === 'method') return [node.base, ...node.args];
  if (node.kind === 'function') return node.args;
  if (node.kind === 'unary') return [node.operand];
  if (node.kind === 'binary') return [node.left, node.right];
  return node.kind === 'conditional' ? [node.condition, node.consequent, node.alternative] : [];
}
