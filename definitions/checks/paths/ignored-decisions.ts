/** Reports a decision that is never read, or read only after a payment, one whose No does all the work of a Yes, and one whose Yes ends as a refusal. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Value } from '../../data/values/value.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import { valueOver } from '../../model/constant-values.ts';
import { endedScopeOf, exitOf } from '../../model/exits.ts';
import type { FlowNode, ProcessDefinition, SequenceFlow } from '../../model/model.ts';
import type { Point } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { flowsOf } from '../lint/scope-graph.ts';
import { NO, type Decision } from './form-decisions.ts';
import { isPayment } from './payments.ts';
import type { Path, ProcessPaths } from './process-paths.ts';

interface Life {
  /** The variable still holds the decision at these points of the ordinary course. */
  readonly course: readonly Point[];
  /** A token is certain to come to these points before anything uses the decision. */
  readonly untested: readonly Point[];
  readonly isRead: boolean;
}

export function checkHeeded(
  paths: ProcessPaths,
  writer: FlowNode,
  decision: Decision,
  { course, untested, isRead }: Life,
): Finding | null {
  const text = `The decision ${quoteText(decision.path.join('.'))} of ${labelOf(writer)}`;
  if (!isRead) {
    const work = paths.nodesAt(course).find((node) => node !== writer && actsOutside(node));
    if (work === undefined) return null;
    const message = `${text} is never read, so ${labelOf(work)} runs after a No too; test it in a condition first, or pass it on by name`;
    return warning('SUTRA.LINT.DECISION_IGNORED', writer.place, message);
  }
  const payment = untested
    .flatMap((point) => paths.nodesByExit.get(point) ?? [])
    .find((node) => node !== writer && actsOutside(node) && isPayment(node));
  if (payment !== undefined) {
    const message = `${text} is read only after ${labelOf(payment)}, which therefore runs after a No too; move the test before that step, or pass the decision to it by name`;
    return warning('SUTRA.LINT.DECISION_IGNORED', payment.place, message);
  }
  const [read, another] = course.filter((point) => paths.isReadAt(point, decision.path));
  const choice = read && paths.nodesByExit.get(read);
  if (choice === undefined || another !== undefined) return null;
  const [yes, no] = (decision.answers ?? []).map((answer) => {
    const flows = flowsTaken(paths.process, choice, decision.path, answer);
    const entries = flows?.map(({ targetId }) => paths.graph.at(targetId).entry);
    return entries && new Set(paths.nodesAt(paths.inThisRun(entries)));
  });
  if (yes === undefined || no === undefined || no.has(choice)) return null;
  // If only a Yes leaves the loop, a No is asked again.
  if (leavesLoop(paths, choice, yes) && !leavesLoop(paths, choice, no)) return null;
  const refusal = refusalIn(yes);
  if (refusal !== undefined && !no.has(refusal) && refusalIn(no) === undefined) {
    const message = `${text} is turned round: a Yes leads to ${labelOf(refusal)}, and a No does not; swap the conditions`;
    return warning('SUTRA.LINT.DECISION_IGNORED', choice.place, message);
  }
  const work = workOfBoth(paths, yes, no);
  if (work === undefined) return null;
  const remedy = choice.kind === 'exclusiveGateway' ? 'end the path of the No' : 'give each flow a condition';
  const message = `${text} stops nothing: after a No the path goes on to ${labelOf(work)}, as it does after a Yes; ${remedy}`;
  return warning('SUTRA.LINT.DECISION_IGNORED', choice.place, message);
}

function leavesLoop(paths: ProcessPaths, choice: FlowNode, nodes: ReadonlySet<FlowNode>): boolean {
  const loopIds = paths.repeatsAround(choice);
  return [...nodes].some(
    (node) => exitOf(node)?.scope === 'loop' && loopIds.includes(endedScopeOf(paths.process, node)),
  );
}

/** Returns an end among the nodes, if all their ends are named as refusals. */
function refusalIn(nodes: ReadonlySet<FlowNode>): FlowNode | undefined {
  const ends = [...nodes].filter(({ kind }) => kind === 'endEvent');
  return ends.every(({ name, id }) => NO.test(name ?? id)) ? ends[0] : undefined;
}

/** Returns the first work after a Yes, if a No does all of that work too, and neither changes a value nor asks again on its way. */
function workOfBoth(
  { graph }: ProcessPaths,
  yes: ReadonlySet<FlowNode>,
  no: ReadonlySet<FlowNode>,
): FlowNode | undefined {
  const changesCourse = ({ id, outgoing }: FlowNode): boolean =>
    outgoing.length > 1 ||
    graph.at(id).writes.some((write) => write.path.length > 0 || write.origin.kind !== 'answer');
  if ([...no].some((node) => !yes.has(node) && changesCourse(node))) return undefined;
  const work = [...yes].filter(actsOutside);
  return work.every((node) => no.has(node)) ? work[0] : undefined;
}

/** Returns undefined if the flows depend on more than the answer. */
function flowsTaken(
  process: ProcessDefinition,
  choice: FlowNode,
  [name, ...inner]: Path,
  answer: Value,
): readonly SequenceFlow[] | undefined {
  const value = inner.reduceRight<Value>((held, key) => ({ [key]: held }), answer);
  const defaultId = 'defaultFlowId' in choice ? choice.defaultFlowId : null;
  const flows = flowsOf(process, choice.outgoing);
  const taken: SequenceFlow[] = [];
  for (const flow of flows.filter(({ id }) => id !== defaultId)) {
    const { condition } = flow;
    if (condition?.names.some((each) => each !== name)) return undefined;
    const holds = condition === null || valueOver(condition, () => value);
    if (typeof holds !== 'boolean') return undefined;
    if (holds && choice.kind === 'exclusiveGateway') return [flow];
    if (holds) taken.push(flow);
  }
  const chosen = taken.length > 0 ? taken : flows.filter(({ id }) => id === defaultId);
  return chosen.length > 0 ? chosen : undefined;
}

/** Whether the node has an effect outside its instance. */
function actsOutside(node: FlowNode): boolean {
  if (node.kind === 'callActivity' || sendsOf(node).length > 0) return true;
  return 'implementation' in node && ['channel', 'registered'].includes(node.implementation.kind);
}
