/**
 * Throws a signal from outside: to everyone of the tenant who waits for it now, and to its start events, as an
 * instance's own throw does. BPMN 2.0.2 §10.5.5, signal.
 *
 * T1 The deliveries, the idempotency key and the answer are one commit: a repetition is answered the same, and
 *    throws nothing.
 */
import { randomUUID } from 'node:crypto';
import type { TraceContext } from '../../base/trace-context.ts';
import { encodeValue } from '../../definitions/data/values/value-codec.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { Database } from '../store/driver/database.ts';
import { insertInboxRows, readInboxReply, recordReplies } from '../store/instances/inbox.ts';
import { throwSignals, type SignalReach } from '../store/triggers/signals.ts';

export interface SignalFromOutside {
  readonly tenant: string;
  readonly name: string;
  readonly payload: Value;
  /** Without a key, a repeated request throws the signal again. */
  readonly idempotencyKey: string | null;
  readonly trace?: TraceContext | undefined;
}

export interface ThrownFromOutside extends SignalReach {
  /** The key had been used: these are the numbers of that time. */
  readonly isDuplicate: boolean;
}

/** Resolves when it is on its way for certain; the signal loop must be woken then. */
export function throwSignal(database: Database, signal: SignalFromOutside): Promise<ThrownFromOutside> {
  const { tenant, name, payload, idempotencyKey, trace } = signal;
  const thrown = [{ tenant, name, payload: encodeValue(payload), throwerId: null, trace }];
  return database.transaction(async (runner) => {
    if (idempotencyKey === null) return { ...(await throwSignals(runner, thrown)), isDuplicate: false };
    // No module and no channel has such a name: the key is of this door alone.
    const key = { tenant, module: '', channel: `/sutra/signals/${name}`, dedupKey: idempotencyKey };
    // Waits for another commit that records the same key. The id is that of no instance.
    const recorded = await insertInboxRows(runner, [{ ...key, instanceId: randomUUID(), reply: null }]);
    if (recorded === 0) return { ...(await earlierReach(runner, key)), isDuplicate: true };
    const reach = await throwSignals(runner, thrown);
    const bodyBase64 = Buffer.from(JSON.stringify(reach)).toString('base64');
    const reply = { contentType: 'application/json', headers: {}, bodyBase64 };
    await recordReplies(runner, [{ ...key, reply }]);
    return { ...reach, isDuplicate: false };
  });
}

async function earlierReach(
  runner: StatementRunner,
  key: Parameters<typeof readInboxReply>[1],
): Promise<SignalReach> {
  const reply = await readInboxReply(runner, key);
  const text = reply === null ? '{}' : Buffer.from(reply.bodyBase64, 'base64').toString('utf8');
  const reach = JSON.parse(text) as Partial<SignalReach>;
  return { instances: reach.instances ?? 0, starts: reach.starts ?? 0 };
}
