/** Plays the operator of a story, who looks at the target of a call before repeating it or recording its result. */
import { demand } from '../fuzz-failure.ts';
import { isBlocked } from './history.ts';
import type { Ledger } from './ledger.ts';
import { firstIdOf } from './versions.ts';
import type { View, World } from './world.ts';

/** An uncaught error of a `throw` step would only be thrown again. */
const isRepairable = ({ state, elementId }): boolean => state === 'failed' && !elementId.startsWith('throw');

/** Lists the repairs that are enough to bring any instance to its end. */
export function plainRepairs(view: View): string[] {
  const { tokens, tasks, interruptedCalls = [] } = view;
  return [
    ...(isBlocked(view) ? ['cancel'] : []),
    ...(tokens.some(isRepairable) ? ['repair'] : []),
    ...tasks.flatMap(({ state, channel }) => (state === 'failed' ? `retry ${channel}` : [])),
    ...interruptedCalls.flatMap((call) => (isUndecided(call) ? `resolve ${call.channel}` : [])),
  ].sort();
}

/** The incident of a call that is past undoing stays open, because it is how a person is told. */
const isUndecided = ({ state, isPastUndoing }): boolean => state === 'incident' && !isPastUndoing;

/** Lists the repairs that only a wide plan gets. `redo` moves a token onto its own element. */
export function otherRepairs({ tokens, tasks, waits }: View): string[] {
  const terminal = tasks.filter(({ state, channel }) => state === 'failed' && channel !== 'job');
  const redone = tokens.filter((token) => isRepairable(token) || token.elementId.startsWith('sleep'));
  return [
    ...terminal.flatMap(({ channel }) => [`renew ${channel}`, `record ${channel}`]),
    ...redone.map(({ elementId }) => `redo ${firstIdOf(elementId)}`),
    ...(waits.some(({ kind }) => kind === 'timer') ? ['fire'] : []),
  ].sort();
}

/** Returns false if the repair does not apply now. */
export async function operate(
  world: World,
  ledger: Ledger,
  view: View,
  verb: string,
  name: string,
): Promise<boolean | void> {
  const { tokens, tasks, waits, interruptedCalls } = view;
  if (verb === 'migrate' || verb === 'cancel') return tokens.length > 0 && world[verb]();
  if (verb === 'cancel-undoing') return tokens.length > 0 && world.cancel(true);
  if (verb === 'block') return tokens.length > 0 && (await world.block()) && ledger.accounts.blocked(view);
  if (![...plainRepairs(view), ...otherRepairs(view)].includes([verb, name].join(' ').trim())) return false;
  ledger.repairs.add(verb);
  if (verb === 'repair') {
    const failedIds = tokens.flatMap(({ id, state }) => (state === 'failed' ? id : []));
    return world.repair(failedIds, { pause: 'PT1S' });
  }
  if (verb === 'fire') return world.fireTimer(waits.find(({ kind }) => kind === 'timer').id);
  if (verb === 'redo') {
    const there = tokens.filter(({ elementId }) => firstIdOf(elementId) === name);
    const { id, elementId } = there.find(isRepairable) ?? there[0];
    return world.move({ tokenId: id, from: elementId, to: elementId });
  }
  if (verb === 'resolve') {
    const { number, idempotencyKey: key } = interruptedCalls.find(
      (each) => each.channel === name && isUndecided(each),
    );
    const isUndone = ledger.lookUp(key);
    const result = isUndone && ledger.plan.isWide ? ledger.resultAtTarget(key) : undefined;
    if (await world.resolveCall(number, isUndone, result)) ledger.settledKeys.push(key);
    return true;
  }
  const { id, idempotencyKey: key } = tasks.find((task) => task.channel === name && task.state === 'failed');
  const mayReplay = ledger.accounts.optionsOf(name).replay !== 'forbidden';
  if (verb === 'retry') {
    // A delivery gets all its attempts again.
    const attempts = ledger.plan.isPortable ? ledger.accounts.optionsOf(name).attempts : 1;
    if (mayReplay) ledger.retried({ id, channel: name }, attempts, world.nowMs);
    return world.retryTask(id, attempts);
  }
  const hasEffect = ledger.effects.has(key);
  if (verb === 'record') return hasEffect && world.resolveTask(id, ledger.resultAtTarget(key));
  if (hasEffect || !(await world.renewTask(id))) return false;
  demand(mayReplay, 'rule 4: replay', `a task of ${name} was renewed, which its channel forbids`);
  ledger.lookUp(key);
}
