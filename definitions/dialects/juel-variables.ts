/**
 * The names that a JUEL text of a Camunda 7 file reads.
 *
 * V1 A variable that does not exist is an error. In the condition of a conditional event it makes the condition false.
 *    Source: UelExpressionCondition, evaluate and tryEvaluate.
 * V2 What that engine provides and this one does not is null, with a warning.
 */
import { bpmnChildren } from '../bpmn/read-context.ts';
import type { WhenMissing } from '../bpmn/required-variables.ts';
import type { Written } from '../xml/source-text.ts';
import type { DialectContext } from './dialect-context.ts';
import { parseJuel } from './juel-parse.ts';
import type { JuelNode } from './juel-tree.ts';
import { camundaAttribute } from './vendor-settings.ts';

/** `task` is not among them: outside of task listeners it is an ordinary variable. */
const NOT_PROVIDED = ['externalTask', 'authenticatedUserId'];

/** Properties and methods of `execution` that work here, in lower case and without `get`. */
const OF_EXECUTION = [
  'id',
  'processinstanceid',
  'currentactivityid',
  'businesskey',
  'processbusinesskey',
  'variable',
];

/** @param juel a text that has a translation */
export function noteVariables(context: DialectContext, juel: Written, whenMissing: WhenMissing): void {
  if (context.edition === 1 || !context.isCamunda7) return;
  const warn = (offset: number, name: string): void => {
    const message = `${name} is null here; Camunda 7 provides it. Pass the value in a variable`;
    context.report.warningAt('SUTRA.DIALECT.BEHAVIOUR_DIFFERS', juel.inside(offset), message);
  };
  const visit = (node: JuelNode): void => {
    const member = node.kind === 'property' ? node.name : node.kind === 'method' ? node.method : null;
    if (member !== null && 'base' in node && node.base.kind === 'name' && node.base.name === 'execution') {
      if (!OF_EXECUTION.includes(member.replace(/^get/, '').toLowerCase()))
        warn(node.offset, `execution.${member}`);
    } else if (node.kind !== 'name') operandsOf(node).forEach(visit);
    else if (NOT_PROVIDED.includes(node.name)) warn(node.offset, node.name);
    else if (!isInitiator(context, node.name)) context.required.add(juel.inside(node.offset), whenMissing);
  };
  const end = juel.text.trimEnd().length;
  const start = Math.min(end, juel.text.length - juel.text.trimStart().length);
  for (const part of parseJuel(juel.text, start, end)) {
    if (part.kind === 'expression') visit(part.node);
  }
}

/** Camunda 7 always sets this variable, to null if nobody is logged in. */
function isInitiator(context: DialectContext, name: string): boolean {
  const starts = context.process === null ? [] : bpmnChildren(context.process, 'startEvent');
  return starts.some((start) => camundaAttribute(context, start, 'initiator')?.text === name);
}

/** Functions, such as Flowable's `vars:get(a)`, take names of variables that need not exist. */
function operandsOf(node: JuelNode): readonly JuelNode[] {
  if (node.kind === 'property') return [node.base];
  if (node.kind === 'index') return [node.base, node.index];
  if (node.kind === 'method') return [node.base, ...node.args];
  if (node.kind === 'unary') return [node.operand];
  if (node.kind === 'binary') return [node.left, node.right];
  return node.kind === 'conditional' ? [node.condition, node.consequent, node.alternative] : [];
}
