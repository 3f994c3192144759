/**
 * Gives a command that is repeated with its `Idempotency-Key` its first answer, where it would find its own work already done.
 *
 * The key is recorded in the command's own commit. It is a row of the inbox without a tenant, because the user task that would tell
 * the tenant has gone by the time of the repeat. It is hashed with the caller and the request, so it matches nothing else.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { sha256 } from '../../../base/sha256.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import type { StatementRunner } from '../../../engine/ports/statement-runner.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import {
  findInboxRows,
  insertInboxRows,
  readInboxReply,
  recordReplies,
  type InboxKey,
} from '../../../engine/store/instances/inbox.ts';
import { readInstance } from '../../../engine/store/queries/instances.ts';
import { jsonAnswer, type Answer } from '../http/answer.ts';
import type { Call } from '../http/route.ts';
import type { Services } from '../services.ts';

/** An instance that retention has already deleted is taken to have ended as the command would end it. */
const STATUS_IF_DELETED = {
  cancel: 'terminated',
  'complete-user-task': 'completed',
  pause: 'completed',
  resume: 'completed',
} as const;

/**
 * Runs a command on an instance. A refusal has the attribute `isKeyUnused`, by which a client knows that no earlier try was taken.
 * Without it, the SDKs of 0.8.0 would take somebody else's cancellation for the success of their own.
 */
export async function commandOnce(
  command: keyof typeof STATUS_IF_DELETED,
  call: Call,
  { database, instances }: Pick<Services, 'database' | 'instances'>,
  run: (keyed: Services['instances']) => Promise<Answer>,
): Promise<Answer> {
  const key = keyOf(command, call);
  if (key === null) return run(instances);
  try {
    const answer = await run(instances.withKey(key));
    // The command is committed. If its answer cannot be kept, a repeat gets the instance's current status.
    await keepAnswer(database, key, answer).catch(() => undefined);
    return answer;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    const instanceId = await recordedFor(database, key);
    if (instanceId === null) {
      const attributes = { ...error.attributes, isKeyUnused: true };
      throw new EngineError(error.code, error.message, { attributes, cause: error });
    }
    const kept = await readInboxReply(database, key);
    if (kept !== null) return jsonAnswer(200, JSON.parse(Buffer.from(kept.bodyBase64, 'base64').toString()));
    const status = (await readInstance(database, instanceId))?.status ?? STATUS_IF_DELETED[command];
    return jsonAnswer(200, { instanceId, status });
  }
}

/** Returns whether this request has deleted something, now or at an earlier try. `remove` returns the number of its rows. */
export async function deleteOnce(
  command: string,
  call: Call,
  database: Database,
  remove: (runner: StatementRunner) => Promise<number>,
): Promise<boolean> {
  const key = keyOf(command, call);
  if (key === null) return (await remove(database)) > 0;
  return database.transaction(async (runner) => {
    if ((await remove(runner)) === 0) return (await recordedFor(runner, key)) !== null;
    // The instance id is only a placeholder.
    await insertInboxRows(runner, [{ ...key, instanceId: newId(), reply: null }]);
    return true;
  });
}

function keyOf(command: string, { headers, caller, params, query, body }: Call): InboxKey | null {
  const header = headers['idempotency-key'];
  if (header === undefined || header === '') return null;
  const request = toPlainJson([header, caller.principal?.id ?? null, params, query, body ?? null]);
  return { tenant: '', module: '', channel: command, dedupKey: sha256(request).toString('base64url') };
}

async function recordedFor(runner: StatementRunner, key: InboxKey): Promise<string | null> {
  return (await findInboxRows(runner, [key], [])).rows[0]?.instanceId ?? null;
}

async function keepAnswer(database: Database, key: InboxKey, { body }: Answer): Promise<void> {
  if (body.kind !== 'json') return;
  const bodyBase64 = Buffer.from(toPlainJson(body.value)).toString('base64');
  await recordReplies(database, [
    { ...key, reply: { contentType: 'application/json', headers: {}, bodyBase64 } },
  ]);
}
