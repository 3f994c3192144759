/** Stores policy blocks. One statement records the block permanently and stops the instance's tasks. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Statement } from '../driver/database.ts';
import { returningFirst } from '../driver/returning.ts';

export interface NewBlock {
  readonly instanceId: string;
  readonly reason: string;
  /** There is no actor while authentication is off. */
  readonly actor: string | null;
}

/** Uses `external_task_instance`. A blocked task stays held, so no worker can lock it. */
export const BLOCK_INSTANCE: Statement = {
  name: 'block_instance',
  text: `
WITH entered AS (
  INSERT INTO policy_block (instance_id, reason, actor)
  VALUES ($1::uuid, $2::text, $3::text)
  ON CONFLICT (instance_id) DO NOTHING
)
UPDATE external_task
SET state = 'blocked', held = true, lock_owner = NULL, lock_token_hash = NULL, locked_at = NULL,
  policy = CASE WHEN lock_owner IS NULL THEN policy ELSE policy || '{"isInDoubt": true}' END
WHERE instance_id = $1::uuid`,
};

/** Blocks an instance, and keeps any existing block's reason. */
export function blockInstance(runner: StatementRunner, block: NewBlock): Promise<unknown> {
  return runner.run(BLOCK_INSTANCE, [block.instanceId, block.reason, block.actor]);
}

export interface Block extends NewBlock {
  readonly createdAt: Date;
}

/** Uses `policy_block_pkey`. */
export const READ_BLOCK: Statement = {
  name: 'read_block',
  text: `
SELECT instance_id AS "instanceId", reason, actor, created_at AS "createdAt"
FROM policy_block
WHERE instance_id = $1::uuid`,
};

export const readBlock = returningFirst<Block, [instanceId: string]>(READ_BLOCK);
