/**
 * Asks for the `effect` of a channel where the flow can leave a call on it without its outcome, and then call or send again.
 *
 * Either default would be wrong for somebody: a second charge, or an incident for a build that was merely cancelled. Only timers,
 * last attempts and races count. Any other event or error could as well come just after the call has succeeded.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isTimer, timerPathsOf } from '../../model/calls/timer-paths.ts';
import { isOwnProcess } from '../../model/intended.ts';
import type { FlowNode, ProcessDefinition, ServiceTask } from '../../model/model.ts';
import type { ChannelDefinition } from '../../model/package-model.ts';
import { withoutVersion } from '../../model/service-policy.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import { EXHAUSTED, isCall, TERMINAL, TIMEOUT } from '../lint/engine-errors.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';
import { effectLine } from './effect-lines.ts';
import { LaterRequests } from './later-requests.ts';
import { boundariesOf, labelIn, scopeHandlersOf, type Located } from './located.ts';
import { PackageSteps } from './package-steps.ts';
import { cancelsOthers, racesOf, shownNodeOf } from './races.ts';
import { undoersOf } from './undo-paths.ts';

/** A way to leave a call: the flow goes on at `next`, because of the handler or race `cause`. */
interface Exit {
  readonly cause: Located;
  readonly next: Located;
  /** The call itself has failed so. Without this, it is cancelled. */
  readonly failure?: 'timeout' | 'last attempt';
}

/** One line answers for all calls on a channel, so only the first is reported. */
export const checkUndeclaredEffects: LintCheck = (model) => {
  const steps = new PackageSteps(model);
  const later = new LaterRequests(steps);
  const findings = new Map<string, Finding>();
  for (const process of [...model.processes.values()].filter(isOwnProcess)) {
    for (const node of [...process.nodes.values()].filter(isCall)) {
      const call = { process, node };
      const { channel = null, isCall: waits, effect } = steps.requestAt(call) ?? {};
      if (channel === null || waits !== true || effect !== 'undeclared' || findings.has(channel)) continue;
      if (steps.isUndoable(call)) continue;
      const definition = model.channels.get(channel);
      for (const exit of [...failuresOf(steps, call, definition), ...interruptionsOf(steps, call)]) {
        const following = later.from(exit.next);
        if (following === null) continue;
        const message = `${riskOf(call, exit, following)}. ${choicesFor(node, channel, definition)}`;
        findings.set(channel, warning('SUTRA.LINT.EFFECT_NOT_DECLARED', node.place, message));
        break;
      }
    }
  }
  return [...findings.values()];
};

/** Lists the handlers of the call's own timeout and of its last attempt. */
function failuresOf(
  steps: PackageSteps,
  call: Located<ServiceTask>,
  channel: ChannelDefinition | undefined,
): readonly Exit[] {
  const { timeoutMs, retry, taskRetry, boundaryEventIds } = call.node;
  const ofTimeout = timeoutMs === null ? [] : steps.catchersOf(call, 'error', TIMEOUT);
  const throwsLastFailure = retry !== null && !hasWorkers(channel);
  const mayThrow = throwsLastFailure || taskRetry !== undefined || boundaryEventIds.length > 0;
  const codes = hasWorkers(channel) ? [TERMINAL] : [TERMINAL, EXHAUSTED];
  const ofAttempts = (mayThrow ? codes : [])
    .flatMap((code) => steps.catchersOf(call, 'error', code))
    // In all other cases the last attempt raises an incident. This is the rule of `terminalWaitOf` in the core.
    .filter(({ process, node, code }) => {
      const isOnCall = process === call.process && boundaryEventIds.includes(node.id);
      return throwsLastFailure || (code !== null && (isOnCall || taskRetry !== undefined));
    });
  return [
    ...ofTimeout.map((handler): Exit => ({ cause: handler, next: handler, failure: 'timeout' })),
    ...ofAttempts.map((handler): Exit => ({ cause: handler, next: handler, failure: 'last attempt' })),
  ];
}

/** Lists the timers and races that can cancel the call, also in its callers. */
function interruptionsOf(steps: PackageSteps, call: Located): readonly Exit[] {
  const exits: Exit[] = [];
  steps.walkOutwards(call, (each) => {
    // Undo steps run where an event starts them, and not where they are written.
    if (undoersOf(each) !== null) return true;
    for (const event of [...boundariesOf(each), ...scopeHandlersOf(each)])
      if (isTimer(event.node, true)) exits.push({ cause: event, next: event });
    for (const exit of endsBeside(each)) exits.push(exit);
    return true;
  });
  return exits;
}

const rivals = new WeakMap<ProcessDefinition, ReadonlyMap<FlowNode, readonly Rival[]>>();

/** A race or a timer that does not interrupt, with the end events by which it may cancel a node. */
interface Rival {
  readonly cause: FlowNode;
  readonly ends: () => readonly FlowNode[];
}

function endsBeside({ process, node }: Located): readonly Exit[] {
  const found = getOrAdd(rivals, process, () => rivalsIn(process)).get(node) ?? [];
  return found.flatMap(({ cause, ends }) =>
    ends().map((end) => ({ cause: { process, node: cause }, next: { process, node: end } })),
  );
}

function rivalsIn(process: ProcessDefinition): ReadonlyMap<FlowNode, readonly Rival[]> {
  const byNode = new Map<FlowNode, Rival[]>();
  for (const race of racesOf(process)) {
    for (const [node, branch] of race.branchOf) {
      const ends = (): readonly FlowNode[] => race.ends.filter((end) => race.branchOf.get(end) !== branch);
      getOrAdd(byNode, node, () => []).push({ cause: shownNodeOf(process, race), ends });
    }
  }
  for (const { timer, hosts, nodes } of timerPathsOf(process)) {
    const ends = [...nodes].filter(cancelsOthers);
    for (const host of hosts) getOrAdd(byNode, host, () => []).push({ cause: timer, ends: () => ends });
  }
  return byNode;
}

function riskOf(call: Located, { cause, failure }: Exit, following: Located): string {
  const named = (each: Located): string => labelIn(call.process, each);
  const leaves = failure === undefined ? 'cancels it' : `takes over after its ${failure}`;
  const next = following.node === call.node ? 'it can be called again' : `${named(following)} can follow`;
  return `${named(call)} may have its effect although ${named(cause)} ${leaves}, and then ${next}`;
}

function choicesFor({ retry }: ServiceTask, name: string, channel: ChannelDefinition | undefined): string {
  const choices = [
    'With idempotent, the flow first learns the outcome, or asks a person',
    hasWorkers(channel) && retry === null && 'Write once instead if the work must also never be repeated',
    'Write harmless if it does not matter whether the work was done',
    withoutVersion(name) !== name && 'Only harmless keeps the contract of this version',
  ];
  const line = effectLine(name, channel, 'idempotent');
  return [`Declare that effect: ${line}`, ...choices.filter((each) => each !== false)].join('. ');
}

/** Only a registered function can be called without a channel. */
function hasWorkers(channel: ChannelDefinition | undefined): boolean {
  return transportKindOf(channel)?.hasWorkers ?? true;
}
