/** Lists the findings that prove a wrong result, a loss or a leak. An author who means one marks its element with `q:intended`. */
import type { Finding, Place } from '../../base/engine-error.ts';
import type { FlowNode, ProcessDefinition } from './model.ts';

/** A check that also guesses under one of these codes gives the guess as advice. */
const MARKED_CODES = [
  'SUTRA.LINT.ALIAS_CONSTANT',
  'SUTRA.LINT.ALL_FLOWS_TAKEN',
  'SUTRA.LINT.BRANCHES_NOT_JOINED',
  'SUTRA.LINT.CALLS_RACE',
  'SUTRA.LINT.CASE_NEVER_TAKEN',
  'SUTRA.LINT.DEDUP_KEY_CONSTANT',
  'SUTRA.LINT.JOIN_NEVER_FIRES',
  'SUTRA.FLOWS.KEY_MISLEADING',
  'SUTRA.LINT.MESSAGE_ADDED_AGAIN',
  'SUTRA.LINT.PATHS_NOT_JOINED',
  'SUTRA.CHANNELS.QUERY_NOT_LISTED',
  'SUTRA.LINT.TEST_ALWAYS_PASSES',
  'SUTRA.PACKAGE.TEXT_READ_AS_NUMBER',
  'SUTRA.LINT.TIMER_IGNORES_CHANGE',
  'SUTRA.LINT.TRANSIENT_LOST',
  'SUTRA.LINT.UNDO_LEFT_BEHIND',
  'SUTRA.LINT.WAIT_HIDDEN_BY_START',
  'SUTRA.LINT.ZONE_ABBREVIATED',
];

/** The last six need no mark: a channel declares its effect, a wait its queue, a variable what it shows, and a table or template can be rewritten to do the same. */
const PROOF_CODES: readonly string[] = [
  ...MARKED_CODES,
  'SUTRA.LINT.EFFECT_NOT_DECLARED',
  'SUTRA.LINT.NUMBER_MISREAD',
  'SUTRA.LINT.QUEUE_NOT_DECLARED',
  'SUTRA.LINT.RULE_NEVER_MATCHES',
  'SUTRA.LINT.SECRET_CANNOT_BE_HIDDEN',
  'SUTRA.TEMPLATE.ESCAPING_UNKNOWN',
];

export function isProof({ code, isAdvice }: Finding): boolean {
  return isAdvice !== true && PROOF_CODES.includes(code);
}

/** Only a process that was written for Sutra is refused for a proof. */
export function isOwnProcess({ rules, isForeign }: ProcessDefinition): boolean {
  return !rules.isOfOtherEngine && isForeign !== true;
}

/** A mark names a finding by the last part of its code. */
export function markOf(code: string): string {
  return code.slice(code.lastIndexOf('.') + 1);
}

export const MARKS: readonly string[] = MARKED_CODES.map(markOf);

/** Tells whether the finding's element, or a scope around it, has a mark for it. */
export function isIntended(
  { code, severity, place }: Finding,
  processes: readonly ProcessDefinition[],
): boolean {
  const process =
    severity === 'warning' && MARKED_CODES.includes(code) ? processAt(place, processes) : undefined;
  if (process === undefined) return false;
  const marks = [...(process.intended ?? [])];
  for (let node = markedNodeAt(process, place); node !== undefined; node = process.nodes.get(node.parentId))
    marks.push(...(node.intended ?? []));
  return marks.includes(markOf(code));
}

export function processAt(
  { file, elementId = '' }: Place,
  processes: readonly ProcessDefinition[],
): ProcessDefinition | undefined {
  const ofFile = processes.filter(({ place }) => place.file === file);
  const hasElement = ({ id, nodes, flows }: ProcessDefinition): boolean =>
    id === elementId || nodes.has(elementId) || flows.has(elementId);
  return ofFile.find(hasElement) ?? ofFile[0];
}

/** The mark for a sequence flow stands on the node that it leaves, because a case of a flow is no step. */
export function markedNodeAt(
  { nodes, flows }: ProcessDefinition,
  { elementId = '' }: Place,
): FlowNode | undefined {
  return nodes.get(flows.get(elementId)?.sourceId ?? elementId);
}
