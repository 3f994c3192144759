/** Locks on the sessions of a broker that only one client may use at a time. */
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { Statement } from './driver/database.ts';

/** After the crash of a replica, its sessions stay locked for this long. */
export const SESSION_LOCK_SECONDS = 10;

export interface SessionClaim {
  readonly name: string;
  readonly holderId: string;
  readonly hasSubscribed: boolean;
}

export interface SessionLock {
  readonly isHeld: boolean;
  /** Whether the current or an earlier holder of the lock has subscribed. */
  readonly hasSubscribed: boolean;
}

/** Uses `broker_session_pkey`. */
export const LOCK_BROKER_SESSION: Statement = {
  name: 'lock_broker_session',
  text: `
WITH locked AS (
  INSERT INTO broker_session AS s (name, holder_id, has_subscribed, expires_at)
  VALUES ($1::text, $2::uuid, $3::boolean, now() + interval '${SESSION_LOCK_SECONDS} seconds')
  ON CONFLICT (name) DO UPDATE
  SET holder_id = excluded.holder_id, has_subscribed = s.has_subscribed OR excluded.has_subscribed,
    expires_at = excluded.expires_at
  WHERE s.holder_id = excluded.holder_id OR s.expires_at <= now()
  RETURNING name
)
SELECT EXISTS (SELECT FROM locked) AS "isHeld",
  EXISTS (SELECT FROM broker_session WHERE name = $1::text AND has_subscribed) AS "hasSubscribed"`,
};

/** Takes or extends the lock, unless another holder has it. */
export async function lockBrokerSession(runner: StatementRunner, claim: SessionClaim): Promise<SessionLock> {
  const { name, holderId, hasSubscribed } = claim;
  const [lock] = await runner.run<SessionLock>(LOCK_BROKER_SESSION, [name, holderId, hasSubscribed]);
  return lock ?? { isHeld: false, hasSubscribed: false };
}

/** Uses `broker_session_pkey`. */
export const UNLOCK_BROKER_SESSION: Statement = {
  name: 'unlock_broker_session',
  text: `
DELETE FROM broker_session
WHERE name = $1::text AND holder_id = $2::uuid`,
};

export async function unlockBrokerSession(runner: StatementRunner, claim: SessionClaim): Promise<void> {
  await runner.run(UNLOCK_BROKER_SESSION, [claim.name, claim.holderId]);
}
