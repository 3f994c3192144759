/** Reports a decision that stops nothing: it is never read, or a No does all the work that a Yes does. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Value } from '../../data/values/value.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import { valueOver } from '../../model/constant-values.ts';
import type { FlowNode, SequenceFlow } from '../../model/model.ts';
import type { Point } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { flowsOf } from '../lint/scope-graph.ts';
import type { Decision } from './form-decisions.ts';
import type { Path, ProcessPaths } from './process-paths.ts';

/** `course` has the points of the ordinary course at which the variable still holds the decision. */
export function checkHeeded(
  paths: ProcessPaths,
  writer: FlowNode,
  decision: Decision,
  { course, isRead }: { readonly course: readonly Point[]; readonly isRead: boolean },
): Finding | null {
  const text = `The decision ${quoteText(decision.path.join('.'))} of ${labelOf(writer)}`;
  if (!isRead) {
    const work = paths.nodesAt(course).find((node) => node !== writer && actsOutside(node));
    if (work === undefined) return null;
    const message = `${text} is never read, so ${labelOf(work)} runs after a No too; test it in a condition first, or pass it on by name`;
    return warning('SUTRA.LINT.DECISION_IGNORED', writer.place, message);
  }
  const [read, another] = course.filter((point) => paths.isReadAt(point, decision.path));
  const choice = read && paths.nodesByExit.get(read);
  if (choice?.kind !== 'exclusiveGateway' || another !== undefined) return null;
  const work = workOfBoth(paths, choice, decision);
  if (work === undefined) return null;
  const message = `${text} stops nothing: after a No the path goes on to ${labelOf(work)}, as it does after a Yes; end the path of the No`;
  return warning('SUTRA.LINT.DECISION_IGNORED', choice.place, message);
}

/** Returns the first work after a Yes, if a No does all of that work too, and neither changes a value nor asks again on its way. */
function workOfBoth(
  paths: ProcessPaths,
  choice: FlowNode,
  { path, answers }: Decision,
): FlowNode | undefined {
  const { graph, process } = paths;
  const [yes, no] = (answers ?? []).map((answer) => {
    const flow = flowTaken(flowsOf(process, choice.outgoing), path, answer);
    return flow && new Set(paths.nodesAt(paths.inThisRun([graph.at(flow.targetId).entry])));
  });
  if (yes === undefined || no === undefined || no.has(choice)) return undefined;
  const changesCourse = ({ id, outgoing }: FlowNode): boolean =>
    outgoing.length > 1 ||
    graph.at(id).writes.some((write) => write.path.length > 0 || write.origin.kind !== 'answer');
  if ([...no].some((node) => !yes.has(node) && changesCourse(node))) return undefined;
  const work = [...yes].filter(actsOutside);
  return work.every((node) => no.has(node)) ? work[0] : undefined;
}

/** Returns undefined if the flow depends on more than the answer. */
function flowTaken(
  flows: readonly SequenceFlow[],
  [name, ...inner]: Path,
  answer: Value,
): SequenceFlow | undefined {
  const value = inner.reduceRight<Value>((held, key) => ({ [key]: held }), answer);
  for (const flow of flows) {
    if (flow.condition === null) continue;
    if (flow.condition.names.some((each) => each !== name)) return undefined;
    const holds = valueOver(flow.condition, () => value);
    if (holds !== false) return holds === true ? flow : undefined;
  }
  return flows.find(({ condition }) => condition === null);
}

/** Whether the node has an effect outside its instance. */
function actsOutside(node: FlowNode): boolean {
  if (node.kind === 'callActivity' || sendsOf(node).length > 0) return true;
  return 'implementation' in node && ['channel', 'registered'].includes(node.implementation.kind);
}
