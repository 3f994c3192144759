/**
 * Ours without an engine: the floor of an order that comes alone. It takes the same calls behind `node:http`, and has our
 * store write the same rows in the same two commits, but snapshots and history are constants of their real length. It
 * runs no process, checks nothing, has no timers and no metrics. It shares no commits, so under load it is no limit of anything.
 *
 * A process of its own; the first argument is its database.
 */
import type { ServerResponse } from 'node:http';
import { newId } from '../../base/new-id.ts';
import { hashToken, newToken } from '../../channels/pull/dispatch/claim-plan.ts';
import type { OutgoingRow } from '../../engine/ports/transport.ts';
import { openPgDatabase } from '../../engine/store/driver/pg-database.ts';
import { confirmCalls, type KnownCall } from '../../engine/store/instances/confirm.ts';
import { writeTurns, type InstanceWrite } from '../../engine/store/instances/writes.ts';
import { migrate } from '../../engine/store/migrate.ts';
import type { TaskRecord } from '../../engine/store/tasks/settle.ts';
import { insertTasks } from '../../engine/store/tasks/tasks.ts';
import { answer, giveUp, serve } from './bare-server.ts';

const TEXT = JSON.stringify(['x'.repeat(700)]);
const [OURS, LOCK_MS] = ['rows-only', 30_000];

const database = await openPgDatabase({ url: process.argv[2] ?? '', poolMax: 10 });
await migrate(database);

/** An order waits for a fetch, so that its task is born locked. */
const orders: { readonly body: string; readonly response: ServerResponse }[] = [];
const fetches: ServerResponse[] = [];
/** By the id of the task. */
const calls = new Map<string, KnownCall>();

async function start(body: string, sender: ServerResponse, worker: ServerResponse): Promise<void> {
  const [instance, token] = [instanceOf(newId(), 1), newToken()];
  const task = taskOf(instance.id, body, hashToken(token));
  const [writtenBy] = await database.transaction((transaction) => {
    const history = [{ instanceId: instance.id, turn: 1, entries: TEXT }];
    const lock = { workerId: OURS, tokenHash: task.lockTokenHash, lockDurationMs: null };
    const written = Promise.all([
      writeTurns(transaction, {
        inserts: [instance],
        updates: [],
        inbox: [],
        taskIds: [],
        receipts: [],
        history,
      }),
      insertTasks(transaction, [task], [lock], LOCK_MS),
    ]);
    transaction.commitBehind();
    return written;
  });
  const { id, deploymentId, tenant, module, snapshot, turn } = instance;
  calls.set(task.id, { task, instance: { id, deploymentId, tenant, module, snapshot, turn, writtenBy } });
  answer(worker, 200, `{"tasks":[{"id":"${task.id}","lockToken":"${token}","body":${body}}]}`);
  answer(sender, 202, `{"instanceId":"${id}"}`);
}

async function complete(taskId: string, worker: ServerResponse): Promise<void> {
  const call = calls.get(taskId);
  if (call === undefined) throw new Error(`there is no task ${taskId}`);
  calls.delete(taskId);
  const {
    tenant,
    module,
    channel,
    instanceId,
    idempotencyKey,
    lockOwner,
    lockTokenHash: bodyHash,
  } = call.task;
  await database.transaction((transaction) => {
    const written = Promise.all([
      confirmCalls(transaction, [call]),
      writeTurns(transaction, {
        inserts: [],
        updates: [instanceOf(instanceId, 2)],
        inbox: [{ tenant, module, channel, dedupKey: idempotencyKey, instanceId, reply: null }],
        taskIds: [taskId],
        receipts: [
          {
            taskId,
            generation: 1,
            completionId: null,
            outcome: 'completed',
            lockOwner,
            bodyHash,
            channel,
            instanceId,
          },
        ],
        history: [{ instanceId, turn: 2, entries: TEXT }],
      }),
    ]);
    transaction.commitBehind();
    return written;
  });
  answer(worker, 200, `{"taskId":"${taskId}"}`);
}

function instanceOf(id: string, turn: 1 | 2): InstanceWrite {
  return {
    id,
    deploymentId: OURS,
    tenant: OURS,
    module: OURS,
    processId: OURS,
    status: turn === 1 ? 'running' : 'completed',
    snapshot: TEXT,
    turn,
    readTurn: turn - 1,
    failureCode: null,
    failureMessage: null,
    failureElement: null,
    reply: null,
  };
}

function taskOf(
  instanceId: string,
  body: string,
  lockTokenHash: Uint8Array,
): OutgoingRow & TaskRecord & { readonly lockTokenHash: Uint8Array } {
  return {
    id: newId(),
    transport: 'pull',
    deploymentId: OURS,
    tenant: OURS,
    module: OURS,
    version: OURS,
    channel: OURS,
    processId: OURS,
    instanceId,
    elementId: OURS,
    idempotencyKey: `${instanceId}:call-3`,
    headers: {},
    contentType: 'application/json',
    body: Buffer.from(body),
    expectsAnswer: true,
    retries: 3,
    priority: 0,
    policy: {},
    deadlineMs: null,
    generation: 1,
    lockOwner: OURS,
    lockTokenHash,
    isLockCurrent: true,
    state: 'open',
    terms: null,
    failures: 0,
    lostLocks: 0,
    lastError: null,
    lockedAt: null,
    createdAt: new Date(),
  };
}

serve((path, text, response) => {
  JSON.parse(text);
  if (path.startsWith('/channels/')) orders.push({ body: text, response });
  else if (path.endsWith('/fetch-and-lock')) fetches.push(response);
  else complete(path.split('/')[3] ?? '', response).catch(giveUp);
  const [[order], [worker]] = [orders, fetches];
  if (order === undefined || worker === undefined) return;
  orders.shift();
  fetches.shift();
  start(order.body, order.response, worker).catch(giveUp);
});

// Workers ask for a wait of a second, and stop when they are answered.
setInterval(() => {
  for (const worker of fetches.splice(0)) answer(worker, 200, '{"tasks":[]}');
}, 1_000).unref();
