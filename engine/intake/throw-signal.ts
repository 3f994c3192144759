/**
 * Throws a signal from the API to the tenant's waiting instances and start events. Source: BPMN 2.0.2 §10.5.5.
 *
 * T1 The deliveries, the idempotency key and the answer are one commit. A repeated request gets the same answer and throws no
 * second signal.
 */
import { randomUUID } from 'node:crypto';
import type { TraceContext } from '../../base/http/trace-context.ts';
import { encodeValue } from '../../definitions/data/values/value-codec.ts';
import type { Value } from '../../definitions/data/values/value.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { Database } from '../store/driver/database.ts';
import { findInboxRows, insertInboxRows, readInboxReply, recordReplies } from '../store/instances/inbox.ts';
import { isOwnRepeat, submissionNote } from '../store/instances/submissions.ts';
import { confirmTenants } from '../store/removal/refusals.ts';
import { throwSignals, type SignalReach } from '../store/triggers/signals.ts';
import { compareContent, type ContentMismatch, type KeyContent } from '../turns/content-digest.ts';

export interface SignalFromOutside {
  readonly tenant: string;
  readonly name: string;
  readonly payload: Value;
  /** Without a key, a repeated request throws the signal again. */
  readonly idempotencyKey: string | null;
  readonly content?: KeyContent | undefined;
  readonly submissionId?: string | undefined;
  readonly trace?: TraceContext | undefined;
}

export interface ThrownFromOutside extends SignalReach {
  /** Another call has used the idempotency key, and the counts are those of the first request. */
  readonly isDuplicate: boolean;
}

/**
 * Resolves when the signal's deliveries are committed. The caller must then wake the signal loop. A mismatch says that the key was
 * used with other content, and nothing was thrown.
 */
export function throwSignal(
  database: Database,
  signal: SignalFromOutside,
): Promise<ThrownFromOutside | ContentMismatch> {
  const { tenant, name, payload, idempotencyKey, content, trace } = signal;
  const thrown = [{ tenant, name, payload: encodeValue(payload), throwerId: null, trace }];
  const deliver = async (runner: StatementRunner): Promise<SignalReach> => {
    const reach = await throwSignals(runner, thrown);
    // Its receivers may have left with the tenant, and then no row is written that the database could refuse.
    if (reach.instances + reach.starts === 0) await confirmTenants(runner, [tenant]);
    return reach;
  };
  return database.transaction(async (runner) => {
    if (idempotencyKey === null) return { ...(await deliver(runner)), isDuplicate: false };
    // No module or channel can have these names, so the key collides with no message's.
    const key = { tenant, module: '', channel: `/sutra/signals/${name}`, dedupKey: idempotencyKey };
    // The insert waits for a concurrent commit of the same key. The instance id is only a placeholder.
    const recorded = await insertInboxRows(runner, [
      { ...key, instanceId: randomUUID(), reply: null, contentDigest: content?.digest },
    ]);
    const submission = { dedup: key, submissionId: signal.submissionId };
    if (recorded === 0) {
      const [first] = (await findInboxRows(runner, [key], [])).rows;
      const mismatch = content && compareContent(content, first?.contentDigest);
      if (mismatch) return mismatch;
      return { ...(await earlierReach(runner, key)), isDuplicate: !(await isOwnRepeat(runner, submission)) };
    }
    const note = submissionNote(submission);
    if (note !== null) await insertInboxRows(runner, [{ ...note, instanceId: randomUUID(), reply: null }]);
    const reach = await deliver(runner);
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
