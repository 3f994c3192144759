/** Throws and receives signals. A signal is a broadcast, which reaches this instance's waits at once. BPMN 2.0.2 §10.5.5. */
import { isContext, mergeContext, type Value } from '../../../definitions/data/values/value.ts';
import type { ThrowDefinition } from '../../../definitions/model/model.ts';
import { evaluateVariables } from '../data/copied-values.ts';
import { evaluateName } from '../data/evaluate.ts';
import { visibleContext, processScopeOf } from '../data/scope-variables.ts';
import { signalPlace } from '../keys/places.ts';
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
  step.historyOf(thrower.scope, 'signalThrown', elementId, { signal: name });
  if (signal.isInInstance !== true)
    step.effects.push({ kind: 'signalThrown', name, payload, elementId, ...signalPlace(thrower) });
  const isReached = (wait: Wait): boolean =>
    signal.isInInstance !== true || processScopeOf(step.scopeOf(wait)) === processScopeOf(thrower.scope);
  receiveSignal(step, name, payload, isReached);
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
  const waits = [...step.waits.values()].filter(
    (wait): wait is WaitOf<'signal'> => wait.kind === 'signal' && wait.name === name && isReached(wait),
  );
  for (const wait of waits) {
    // An earlier receiver of the signal may have interrupted this wait.
    if (!step.waits.has(wait.id)) continue;
    step.historyOf(step.scopeOf(wait), 'signalReceived', wait.elementId, { signal: name });
    signalOccurs(step, wait, payload);
  }
}
