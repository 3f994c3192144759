/**
 * `sutra serve --hold` lets an operator inspect and repair a restored database before the engine acts on it.
 *
 * H1 A held replica starts no broker, and only the background services with `runsWhenHeld`. It refuses senders and workers.
 * H2 Held replicas and others do not run together. Whichever comes second does not start. A replica that was frozen does not
 *    ask, so the held one then stops, rather than promise a standstill that is over.
 * H3 A backup has the heartbeats of its time. So a replica counts as live only once it is seen to record another.
 */
import { EngineError } from '../base/engine-error.ts';
import { WakeLoop } from '../base/wake-loop.ts';
import type { Service } from '../engine/ports/service.ts';
import { errorLabel, isOutage } from '../engine/scheduler/refusal.ts';
import type { Database } from '../engine/store/driver/database.ts';
import {
  ALIVE_MS,
  describeReplica,
  HEARTBEAT_MS,
  listReplicasByHold,
  waitForHeartbeat,
  type Replica,
} from '../engine/store/format/replicas.ts';
import { readTurnTime } from '../engine/store/instances/inbox.ts';
import { noteHold } from '../engine/store/triggers/past-times.ts';
import type { Log } from '../engine/telemetry/observe.ts';
import { CHANNEL_ROUTE_PATH } from './api/http/channel-route.ts';
import type { Call, Route } from './api/http/route.ts';

const HELD_NOTICE =
  'The engine is held: it serves only operators, and does nothing by itself. To end the hold, start it without --hold';
const REPEATS_NOTICE =
  "The engine cannot know what was done after a backup, and will do it again: also with effect: once, and after the key-lifetime. The console and 'sutra hold show' list such work if it waits, but not the steps that instances have yet to reach";
const WAITING_NOTICE = `Replicas with and without --hold cannot run together. It takes up to ${ALIVE_MS / 1000} s to see whether these still run`;

/** Returns the database's time, from which the hold counts. */
export async function beginHold(database: Database, log: Log): Promise<Date> {
  log.warn('hold.begun', { notice: HELD_NOTICE });
  log.warn('hold.repeats', { notice: REPEATS_NOTICE });
  await noteHold(database);
  return new Date((await readTurnTime(database)).nowMs);
}

/** @throws EngineError SUTRA.STORE.HOLD_CONFLICT if a replica of the other kind is live (H2, H3) */
export async function requireSameHold(database: Database, isHeld: boolean, log: Log): Promise<void> {
  if (database.kind === 'embedded') return;
  const listOthers = (): Promise<readonly Replica[]> => listReplicasByHold(database, !isHeld);
  const seen = await listOthers();
  if (seen.length > 0)
    log.warn('hold.waiting', { replicas: seen.map(describeReplica), notice: WAITING_NOTICE });
  const live = await waitForHeartbeat(seen, listOthers);
  if (live.length > 0) throw conflict(isHeld, live);
}

/** @param onBroken called when a replica that is not held turns out to be live */
export function createHoldWatch(database: Database, onBroken: () => void, log: Log): Service {
  let others: readonly Replica[] = [];
  return new WakeLoop({
    firstDelayMs: 0,
    pass: async () => {
      const before = others;
      others = await listReplicasByHold(database, false);
      if (!hasNewHeartbeat(before, others)) return HEARTBEAT_MS / 5;
      log.error('hold.broken', { notice: conflict(true, others).message });
      onBroken();
      return null;
    },
    onFailure: (error, failures) => {
      if (failures === 1 && !isOutage(error)) log.warn('hold.check-failed', { cause: errorLabel(error) });
    },
  });
}

/** @throws EngineError SUTRA.HEALTH.HELD if the call is that of a sender or a worker */
export function refuseWhileHeld(route: Route, call: Call): void {
  const isOfSender = route.grant === 'messages:send' || route.path === CHANNEL_ROUTE_PATH;
  const isOfWorker = route.grant === 'tasks:work' && route.isRepair?.(call) !== true;
  if (!isOfSender && !isOfWorker) return;
  throw new EngineError(
    'SUTRA.HEALTH.HELD',
    'the engine is held, and serves no senders or workers until an operator starts it without --hold',
  );
}

function hasNewHeartbeat(before: readonly Replica[], after: readonly Replica[]): boolean {
  return after.some(({ id, seenAt }) => before.some((each) => each.id === id && each.seenAt < seenAt));
}

function conflict(isHeld: boolean, others: readonly Replica[]): EngineError {
  const replicas = others.map(describeReplica);
  const problem = isHeld
    ? 'the engine cannot be held while replicas without --hold use the database. Stop them first'
    : 'the database is held by replicas with --hold. To end the hold, stop them first';
  return new EngineError('SUTRA.STORE.HOLD_CONFLICT', `${problem}: ${replicas.join(', ')}`, {
    attributes: { replicas },
  });
}
