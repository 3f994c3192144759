/** Opens the waits of tokens and scopes: for catch events, tasks, boundary events and event sub-processes. */
import type {
  AliasDefinition,
  BoundaryEvent,
  CatchDefinition,
  IntermediateCatchEvent,
  SourceDefinition,
  StartEvent,
  TimerDefinition,
} from '../../../definitions/model/model.ts';
import { staysOpen } from '../../../definitions/model/paths.ts';
import { followedBy, mayReadClock } from '../../../definitions/model/time/following-timers.ts';
import type { TimerTimes } from '../../../definitions/model/time/timer-times.ts';
import type { UserTaskFacts } from '../../../definitions/model/user-task.ts';
import { channelOfMessage } from '../../../definitions/model/vendor-model.ts';
import { evaluateAliases, registerAliases, noteAwaited } from '../data/aliases.ts';
import { evaluateName, siteOf, type Site } from '../data/evaluate.ts';
import { timerTimes } from '../data/timer-value.ts';
import { markOfName } from '../secrets/event-names.ts';
import { isDeadlineTrigger } from '../state/deadlines.ts';
import { unlessItFails } from '../state/element-failure.ts';
import { insideOf, isRun, type LiveScope, type LiveToken } from '../state/live-state.ts';
import type { TimerMemory, Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

export type CatchEvent = StartEvent | IntermediateCatchEvent | BoundaryEvent;

type WaitBase = Pick<Wait, 'id' | 'tokenId' | 'scopeId' | 'elementId' | 'trigger'>;

/** Allocates an id and builds the fields that all waits share, for a new wait of a token or scope. */
function newWait(step: Step, holder: LiveToken | LiveScope, elementId: string, trigger: number): WaitBase {
  const id = step.allocate();
  const base =
    'tokens' in holder
      ? { id, tokenId: null, scopeId: holder.id, elementId }
      : { id, tokenId: holder.id, elementId };
  return trigger === 0 ? base : { ...base, trigger };
}

function siteAt(holder: LiveToken | LiveScope, elementId: string): Site {
  return 'tokens' in holder ? siteOf(holder, elementId) : holder;
}

/** Returns the place at which an event evaluates its time, its name or its condition. */
export function siteOfEvent(holder: LiveToken | LiveScope, elementId: string): Site {
  const site = siteAt(holder, elementId);
  if ('tokens' in holder || !holder.scope.graph.rules.boundariesSeeInputs) return site;
  return siteOf(insideOf(holder), site.elementId);
}

/**
 * Lets the token, or the scope of an event sub-process, wait for a message.
 * @param elementId the node that continues: the token's own, or an event that is attached to it or follows it
 */
export function waitForMessage(
  step: Step,
  holder: LiveToken | LiveScope,
  elementId: string,
  { channel: written, computedName }: SourceDefinition,
  definitions: readonly AliasDefinition[],
  trigger = 0,
): void {
  const scope = 'tokens' in holder ? holder : holder.scope;
  // The alias that stands for a correlation key has the name of its channel.
  const isKeyRequired =
    scope.graph.rules.requiresCorrelationKeys && definitions.some(({ name }) => name === written);
  const channel =
    computedName === undefined
      ? written
      : channelOfMessage(evaluateName(step, siteOfEvent(holder, elementId), computedName, 'message name'));
  const aliases = evaluateAliases(step, siteAt(holder, elementId), definitions, isKeyRequired);
  registerAliases(step, scope, elementId, definitions, aliases);
  noteAwaited(step, channel, aliases);
  const mark = computedName && markOfName(siteOfEvent(holder, elementId), computedName);
  step.addWait(holder, {
    kind: 'message',
    ...newWait(step, holder, elementId, trigger),
    channel,
    aliases,
    ...mark,
  });
}

function waitForSignal(
  step: Step,
  holder: LiveToken | LiveScope,
  elementId: string,
  { name, computedName }: Extract<CatchDefinition, { readonly kind: 'signal' }>,
  trigger: number,
): void {
  const wait = { kind: 'signal', ...newWait(step, holder, elementId, trigger), name } as const;
  if (computedName === undefined) {
    step.addWait(holder, wait);
    return;
  }
  const site = siteOf(siteOfEvent(holder, elementId).scope, elementId);
  const computed = evaluateName(step, site, computedName, 'signal name');
  step.addWait(holder, { ...wait, name: computed, ...markOfName(site, computedName) });
}

/** Waits for all triggers of an event. BPMN 2.0.2 §13.5.1 to §13.5.4. */
export function waitForEvent(step: Step, holder: LiveToken | LiveScope, event: CatchEvent): void {
  event.triggers.forEach((trigger, index) => waitForTrigger(step, holder, event.id, trigger, index));
}

/**
 * Opens the wait for one trigger of an event. Errors, escalations, compensation, cancellation and links need none, because the
 * throwing event searches for its catcher.
 */
export function waitForTrigger(
  step: Step,
  holder: LiveToken | LiveScope,
  elementId: string,
  event: CatchDefinition,
  trigger: number,
): void {
  switch (event.kind) {
    case 'message':
      waitForMessage(step, holder, elementId, event.source, event.aliases, trigger);
      return;
    case 'timer':
      armTimer(step, holder, elementId, event.timer, trigger);
      return;
    case 'signal':
      waitForSignal(step, holder, elementId, event, trigger);
      return;
    case 'conditional':
      step.addWait(holder, {
        kind: 'condition',
        ...newWait(step, holder, elementId, trigger),
        wasTrue: false,
      });
      // An empty list asks for the evaluation of the new conditions alone.
      if (siteAt(holder, elementId).scope.graph.rules.checksConditionsAtEachUpdate)
        step.root.writes.updates ??= [];
      return;
    case 'error':
    case 'escalation':
    case 'compensation':
    case 'cancel':
    case 'link':
      return;
  }
}

function armTimer(
  step: Step,
  holder: LiveToken | LiveScope,
  elementId: string,
  timer: TimerDefinition,
  trigger: number,
): void {
  const { scope } = siteAt(holder, elementId);
  const isRepeated = staysOpen(scope.graph.node(elementId));
  const times = timerTimes(step, siteOfEvent(holder, elementId), timer, isRepeated);
  const givenMs = step.placement?.takeDueAtMs(scope, elementId);
  const followed = followedBy(timer, scope.graph.rules);
  waitForTime(step, holder, elementId, { ...times, dueAtMs: givenMs ?? times.dueAtMs }, trigger, {
    ...(followed !== null && mayReadClock(followed) && { armedAtMs: step.context.nowMs }),
    ...times.memory,
    ...(givenMs !== undefined && (followed !== null || times.memory) && { computedMs: times.dueAtMs }),
  });
}

export function waitForTime(
  step: Step,
  holder: LiveToken | LiveScope,
  elementId: string,
  { dueAtMs, cycle, schedule }: TimerTimes,
  trigger: number,
  memory?: Pick<WaitOf<'timer'>, keyof TimerMemory | 'computedMs'>,
): void {
  const base = newWait(step, holder, elementId, trigger);
  const wait: Wait = { kind: 'timer', ...base, dueAtMs, purpose: 'event', ...memory };
  step.root.writes.timerInputs?.noteArmed(wait.id);
  step.addWait(holder, cycle === null ? wait : { ...wait, cycle, ...(schedule && { schedule }) });
}

/** Lets the token wait for a person's command, at a user task or an ad hoc sub-process. */
export function waitForPerson(
  step: Step,
  token: LiveToken,
  kind: 'user-task' | 'ad-hoc',
  task?: UserTaskFacts,
): void {
  step.addWait(token, { kind, ...newWait(step, token, token.elementId, 0), ...(task && { task }) });
}

/** Arms the boundary events of the activity at which the token begins to wait. BPMN 2.0.2 §13.5.3. */
export function armBoundaryEvents(step: Step, token: LiveToken): void {
  for (const boundary of token.scope.graph.facts(token.elementId).boundaries) {
    waitForEvent(step, token, boundary);
  }
}

/** Arms the deadlines on an activity that has failed before it could wait. One whose own expression fails is left out. */
export function armDeadlines(step: Step, token: LiveToken): void {
  if (isRun(token)) return;
  for (const boundary of token.scope.graph.facts(token.elementId).boundaries) {
    for (const [index, trigger] of boundary.triggers.entries()) {
      if (isDeadlineTrigger(boundary, trigger))
        unlessItFails(() => waitForTrigger(step, token, boundary.id, trigger, index));
    }
  }
}

/** Arms the start events of the event sub-processes of a scope that begins. BPMN 2.0.2 §13.5.4. */
export function armEventSubProcesses(step: Step, scope: LiveScope): void {
  for (const { start } of scopeFactsAt(scope).handlers) waitForEvent(step, scope, start);
}

/** Arms the event sub-processes of a scope that begins at these nodes, unless that is left to its start event. */
export function armNewScope(step: Step, scope: LiveScope, firstIds: readonly string[]): void {
  const isLeftToStart =
    scope.graph.rules.listensAfterStartEvent &&
    firstIds.some((id) => scope.graph.node(id).kind === 'startEvent');
  if (!isLeftToStart) armEventSubProcesses(step, scope);
}

/** Looks up the facts of the process or sub-process that runs in the scope. */
export function scopeFactsAt({
  parent,
  kind,
  graph,
  elementId,
}: LiveScope): ReturnType<typeof graph.scopeFacts> {
  if (parent === null || kind === 'called') return graph.root;
  // The scope of a loop's run or of a compensation handler may have a sub-process's id, but is not that sub-process's own scope.
  return graph.scopeFacts(kind === 'frame' || kind === 'handler' ? '' : elementId);
}
