/** Throws and receives signals. A signal is a broadcast, which reaches this instance's waits at once. BPMN 2.0.2 §10.5.5. */
import { isContext, mergeContext, type Value } from '../../../definitions/data/values/value.ts';
import type { ThrowDefinition } from '../../../definitions/model/model.ts';
import { evaluateVariables } from '../data/copied-values.ts';
import { evaluateName } from '../data/evaluate.ts';
import { processScopeOf, visibleContext } from '../data/scope-variables.ts';
import { signalPlace } from '../keys/places.ts';
import { markSignal } from '../secrets/arrivals.ts';
import { markOfName, shownName } from '../secrets/event-names.ts';
import type { Secrets } from '../secrets/mark-types.ts';
import { CLEAN, flattened, join } from '../secrets/mark.ts';
import { markOfBody, secretsOf } from '../secrets/requests.ts';
import { markOf } from '../secrets/site-marks.ts';
import type { LiveToken } from '../state/live-state.ts';
import type { Wait, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { signalOccurs } from './occurrences.ts';

type SignalThrow = Extract<ThrowDefinition, { readonly kind: 'signal' }>;

/**
 * Delivers a signal to this instance's waits at once. An effect carries it to other instances, unless it is local.
 * @throws ElementFailure
 */
export function throwSignal(step: Step, thrower: LiveToken, signal: SignalThrow): void {
  const { elementId } = thrower;
  const { computedName } = signal;
  const name =
    computedName === undefined ? signal.name : evaluateName(step, thrower, computedName, 'signal name');
  const payload = payloadOf(step, thrower, signal);
  const nameMark = markOfName(thrower, computedName);
  step.historyOf(thrower.scope, 'signalThrown', elementId, { signal: shownName(name, nameMark) });
  const secrets = secretsOfSignal(thrower, signal, payload);
  if (signal.isInInstance !== true)
    step.effects.push({
      kind: 'signalThrown',
      name,
      ...nameMark,
      payload,
      elementId,
      ...signalPlace(thrower),
      ...(secrets && { secrets }),
    });
  const isReached = (wait: Wait): boolean =>
    signal.isInInstance !== true || processScopeOf(step.scopeOf(wait)) === processScopeOf(thrower.scope);
  if (secrets !== undefined) markSignalWaits(step, waitsFor(step, name).filter(isReached), payload, secrets);
  receiveSignal(step, name, payload, isReached);
}

function secretsOfSignal(thrower: LiveToken, signal: SignalThrow, payload: Value): Secrets | undefined {
  const { scope } = thrower;
  const { marks } = scope.writes;
  if (marks === null) return undefined;
  const own = signal.body === null ? CLEAN : markOf(thrower, signal.body);
  const mark = signal.hasAllVariables === true ? join(own, markOfBody(thrower, null)) : own;
  const { cause } = flattened(mark, payload, marks.names);
  if (cause !== null && signal.isInInstance !== true) marks.giveAway(cause);
  return secretsOf(scope, payload, mark);
}

/** Marks the variables that the signal will write at these waits. */
export function markSignalWaits(
  step: Step,
  waits: readonly Wait[],
  payload: Value,
  secrets: Secrets | undefined,
): void {
  for (const wait of waits) {
    const scope = step.scopeOf(wait);
    const node = scope.graph.node(wait.elementId);
    const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0] : undefined;
    if (trigger?.kind === 'signal') markSignal(scope, trigger.variable, payload, secrets);
  }
}

function waitsFor({ waits }: Step, name: string): readonly WaitOf<'signal'>[] {
  return [...waits.values()].filter(
    (wait): wait is WaitOf<'signal'> => wait.kind === 'signal' && wait.name === name,
  );
}

function payloadOf(step: Step, thrower: LiveToken, { body, hasAllVariables }: SignalThrow): Value {
  const payload = body === null ? null : evaluateVariables(step, thrower, body);
  if (hasAllVariables !== true) return payload;
  // The business key is a variable here. It must not replace that of the instances that catch the signal.
  const all = Object.entries(visibleContext(thrower.scope)).filter(([name]) => name !== 'businessKey');
  return mergeContext(Object.fromEntries(all), isContext(payload) ? payload : {});
}

/** Delivers a signal to those waits of the instance that it reaches. */
export function receiveSignal(
  step: Step,
  name: string,
  payload: Value,
  isReached: (wait: Wait) => boolean,
): void {
  for (const wait of waitsFor(step, name).filter(isReached)) {
    // An earlier receiver of the signal may have interrupted this wait.
    if (!step.waits.has(wait.id)) continue;
    step.historyOf(step.scopeOf(wait), 'signalReceived', wait.elementId, { signal: shownName(name, wait) });
    signalOccurs(step, wait, payload);
  }
}
