/**
 * The links between an ended instance and the copy that runs it again (`engine/intake/rerun`).
 *
 * Shape: the original's row names its copy, so no second one can start for as long as there is anything to copy. An original and
 * all its copies are a family. That is noted in `instance_subject`, whose rows stay while anything of an instance can be erased.
 *
 * Rejected: only an idempotency key, which may expire before the original does.
 *
 * Locks: `instance`, `instance_subject` and `operation`, for a change of the catalogue only.
 */
export const version = 79;
export const name = '0079-reruns';

export const sql = `
-- rerun_from is the step at which the copy in rerun_as began. Null: its start.
ALTER TABLE instance ADD COLUMN rerun_of uuid, ADD COLUMN rerun_as uuid, ADD COLUMN rerun_from text;

-- The id of the first original.
ALTER TABLE instance_subject ADD COLUMN family_id uuid;

ALTER TABLE operation DROP CONSTRAINT operation_action_check,
  ADD CONSTRAINT operation_action_check
    CHECK (action IN ('retry', 'cancel', 'migrate', 'move', 'erase', 'remove-tenant', 'rerun')) NOT VALID;
`;

export const indexes = {
  // FIND_RELATIVES.
  instance_subject_family: 'instance_subject (family_id) WHERE family_id IS NOT NULL',
};
