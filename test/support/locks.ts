/** Keeps the locks and timeouts of tests from running out because the machine is slow. */
import assert from 'node:assert/strict';
import type { TestEngine } from './engine.ts';

/**
 * The lock for a test that needs real time to pass, as when a worker extends its lock. A worker does that after a third, and so has
 * 4 s to get an answer. On a busy machine, healthy workers have lost locks of 3 s. Other tests take a long lock, and use `passTime`.
 */
export const KEPT_LOCK_MS = 6_000;
export const KEPT_LOCK = `PT${KEPT_LOCK_MS / 1_000}S`;

/** A kill can lose the answer to a fetch. A test with short locks also takes this grace, or that task would stay locked for 30 s. */
export const SHORT_GRACE = { SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT2S' };

const MOVE_BACK = `
WITH tasks AS (
  UPDATE external_task
  SET visible_at = visible_at - $2::interval, deadline = deadline - $2::interval, locked_at = locked_at - $2::interval
  WHERE instance_id = $1::uuid
),
receipts AS (UPDATE receipt SET lock_expires_at = lock_expires_at - $2::interval WHERE instance_id = $1::uuid)
UPDATE timer SET due_at = due_at - $2::interval WHERE instance_id = $1::uuid RETURNING wait_id`;

const enginesWithAlarm = new WeakSet();

/**
 * Moves the locks, deadlines and timers of an instance back, as if `duration` had passed. A fetch that is already waiting is not
 * woken. For that, shorten the lock through `extend-lock`.
 */
export async function passTime(api: TestEngine, instanceId: string, duration: string): Promise<void> {
  const timers = await api.engine.database.run({ name: '', text: MOVE_BACK }, [instanceId, duration]);
  if (timers.length > 0) await wakeTimerLoop(api);
}

/** The loop sleeps for up to five seconds, unless a commit writes an earlier timer. */
async function wakeTimerLoop(api: TestEngine): Promise<void> {
  if (!enginesWithAlarm.has(api.engine)) {
    await api.deploy({
      'package.yaml': `labels: { tenant: test, module: alarm, version: '1' }`,
      'flows/alarm.yaml': 'steps: [{ wait: { timer: PT0.001S } }]',
    });
    enginesWithAlarm.add(api.engine);
  }
  const { body } = await api.post('/sutra/processes/alarm/start?tenant=test&module=alarm', {});
  assert.ok(body.instanceId, JSON.stringify(body));
}
