/** Plays the operator of a story, who looks at the target of a call before repeating it or recording its result. */
import { demand } from '../fuzz-failure.ts';
import { isBlocked } from './history.ts';
import type { Ledger } from './ledger.ts';
import { hasEntry, isGuarded, namesKey } from './outcomes/laws.ts';
import { firstIdOf } from './versions.ts';
import type { View, World } from './world.ts';

/** An uncaught error of a `throw` step would only be thrown again. */
const isRepairable = ({ state, elementId }): boolean => state === 'failed' && !elementId.startsWith('throw');

/** Lists the repairs that are enough to bring any instance to its end. */
export function plainRepairs(view: View): string[] {
  const { tokens, tasks } = view;
  return [
    ...(isBlocked(view) ? ['cancel'] : []),
    ...(tokens.some(isRepairable) ? ['repair'] : []),
    ...tasks.flatMap(({ state, channel }) => (state === 'failed' ? `retry ${channel}` : [])),
    ...undecidedCalls(view).map(({ channel }) => `resolve ${channel}`),
  ].sort();
}

/** The incident of a call that is past undoing stays open, because it is how a person is told. */
const isUndecided = ({ state, isPastUndoing }): boolean => state === 'incident' && !isPastUndoing;

/** Lists the interrupted calls that wait for a person, and those that still wait for a service which has accepted them. */
function undecidedCalls({ waits, tasks, incidents, interruptedCalls = [] }: View) {
  const isUnanswered = ({ idempotencyKey: key }): boolean =>
    incidents.some(({ kind, message }) => kind === 'outcome-unknown' && namesKey(message, key)) &&
    !tasks.some(({ idempotencyKey }) => idempotencyKey === key);
  const waiting = waits.filter((wait) => wait.kind === 'call' && isUnanswered(wait));
  return [
    ...waiting.map(({ id, requestChannel, idempotencyKey }) => ({
      number: id,
      channel: requestChannel,
      idempotencyKey,
    })),
    ...interruptedCalls.filter((call) => isUndecided(call) && !waits.some(({ id }) => id === call.number)),
  ];
}

/**
 * Lists the repairs that only a wide plan gets. `redo` moves a token onto its own element. `force` does that to a token whose
 * guarded call has begun, and abandons the call if the move is refused.
 */
export function otherRepairs({ tokens, tasks, waits }: View, { calls }: Ledger): string[] {
  const begun = calls.all.filter(
    (call) => isGuarded(call) && call.leftAt === null && call.openAttempts.size > 0,
  );
  const heldIds = waits.flatMap(({ kind, tokenId, elementId }) =>
    kind === 'hold' && elementId.startsWith('call') ? tokenId : [],
  );
  const terminal = tasks.filter(({ state, channel }) => state === 'failed' && channel !== 'job');
  const redone = tokens.filter(
    (token) => isRepairable(token) || token.elementId.startsWith('sleep') || heldIds.includes(token.id),
  );
  return [
    ...terminal.flatMap(({ channel }) => [`renew ${channel}`, `record ${channel}`]),
    ...redone.map(({ elementId }) => `redo ${firstIdOf(elementId)}`),
    ...begun.map(({ channel }) => `force ${channel}`),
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
  const { tokens, tasks, waits } = view;
  if (verb === 'migrate' || verb === 'cancel') return tokens.length > 0 && world[verb]();
  if (verb === 'cancel-undoing') return tokens.length > 0 && world.cancel(true);
  if (verb === 'block') return tokens.length > 0 && (await world.block()) && ledger.accounts.blocked(view);
  if (![...plainRepairs(view), ...otherRepairs(view, ledger)].includes([verb, name].join(' ').trim()))
    return false;
  ledger.repairs.add(verb);
  if (verb === 'repair') {
    const failedIds = tokens.flatMap(({ id, state }) => (state === 'failed' ? id : []));
    return world.repair(failedIds, { pause: 'PT1S' });
  }
  if (verb === 'fire') return world.fireTimer(waits.find(({ kind }) => kind === 'timer').id);
  if (verb === 'redo') {
    const there = tokens.filter(({ elementId }) => firstIdOf(elementId) === name);
    const isHeld = ({ id }): boolean => waits.some(({ kind, tokenId }) => kind === 'hold' && tokenId === id);
    const { id, elementId } = there.find(isRepairable) ?? there.find(isHeld) ?? there[0];
    return world.move({ tokenId: id, from: elementId, to: elementId });
  }
  if (verb === 'force') return force(world, ledger, view, name);
  if (verb === 'resolve') {
    const { number, idempotencyKey: key } = undecidedCalls(view).find(({ channel }) => channel === name);
    const { guard, leftAt } = ledger.calls.get(key) ?? {};
    // Without undo steps, the operator undoes the effect by hand.
    const isUndone = ledger.lookUp(key) && (guard !== 'channel' || leftAt === null);
    const result = isUndone && ledger.plan.isWide ? ledger.resultAtTarget(key) : undefined;
    if (!(await world.resolveCall(number, isUndone, result))) return true;
    ledger.settledKeys.push(key);
    if (isUndone && leftAt === null) ledger.calls.answered(key, true, null);
    else ledger.calls.decided(key, isUndone ? 'undo' : 'let-go');
    return true;
  }
  const { id, idempotencyKey: key } = tasks.find((task) => task.channel === name && task.state === 'failed');
  const mayReplay = ledger.accounts.optionsOf(name).replay !== 'forbidden';
  if (verb === 'retry') {
    // A delivery gets all its attempts again.
    const attempts = ledger.plan.isPortable ? ledger.accounts.optionsOf(name).attempts : 1;
    if (mayReplay) ledger.retried({ id, channel: name, idempotencyKey: key }, attempts, world.nowMs);
    return world.retryTask(id, attempts);
  }
  const hasEffect = ledger.effects.has(key);
  if (verb === 'record') {
    if (!hasEffect || !(await world.resolveTask(id, ledger.resultAtTarget(key)))) return false;
    return ledger.calls.answered(key, true, null);
  }
  const call = ledger.calls.get(key);
  // The engine must know by itself that a guarded call may have had its effect.
  const isKnownToEngine = isGuarded(call) && !call.isWaived;
  if ((hasEffect && !isKnownToEngine) || !(await world.renewTask(id))) return false;
  demand(mayReplay, 'rule 4: replay', `a task of ${name} was renewed, which its channel forbids`);
  if (!isKnownToEngine) ledger.lookUp(key);
}

async function force(world: World, ledger: Ledger, view: View, channel: string): Promise<boolean> {
  const call = ledger.calls.all.find(
    (each) => each.channel === channel && each.leftAt === null && each.openAttempts.size > 0,
  );
  const { tokenId, elementId } = view.waits.find(({ idempotencyKey }) => idempotencyKey === call.key);
  const move = { tokenId, from: elementId, to: elementId };
  ledger.repairs.add('redo');
  if (await world.move(move)) return true;
  if (!(await world.move(move, true))) return false;
  ledger.situations.add('a refused move');
  demand(
    hasEntry(await world.view(), 'callAbandoned', call),
    'law 1: abandoned in silence',
    `the history does not name ${channel}`,
  );
  return true;
}
