/**
 * The rule that a deployment and a migration share: a finding with one of these codes refuses the command, unless the command
 * accepts that code. An accepted finding is a warning.
 */

export const MEANING_CHANGED = 'SUTRA.DEPLOYMENT.MEANING_CHANGED';
export const SECRET_MISSING = 'SUTRA.DEPLOYMENT.SECRET_MISSING';
export const RETENTION_SHORTENED = 'SUTRA.DEPLOYMENT.RETENTION_SHORTENED';
export const WORK_REPEATED = 'SUTRA.CHANGE.WORK_REPEATED';

/** A package conflicts with the work or the senders of another version. */
export const CONFLICT_CODES: readonly string[] = [
  'SUTRA.CHANGE.CONTRACT_BROKEN',
  'SUTRA.CHANGE.CHANNEL_GONE',
  'SUTRA.CHANGE.CALLER_BROKEN',
  'SUTRA.CHANGE.IDENTITY_CHANGED',
  'SUTRA.CHANGE.SENDER_BROKEN',
  'SUTRA.CHANGE.OLD_REQUEST_KEPT',
  'SUTRA.CHANGE.NOT_COMPARABLE',
];

/** These findings are about the engine that gets the package. An engine for development or tests accepts them all. */
export const RUNNING_SYSTEM_CODES: readonly string[] = [
  ...CONFLICT_CODES,
  SECRET_MISSING,
  RETENTION_SHORTENED,
];

export const DEPLOYMENT_CODES: readonly string[] = [...RUNNING_SYSTEM_CODES, MEANING_CHANGED];

/** A repair is a deployment whose instances get the new files at once. */
export const REPAIR_CODES: readonly string[] = [...DEPLOYMENT_CODES, WORK_REPEATED];

export const MIGRATION_CODES = [
  WORK_REPEATED,
  'SUTRA.CHANGE.UNDO_LOST',
  'SUTRA.CHANGE.DATA_UNFIT',
  'SUTRA.CHANGE.KEY_CHANGED',
  'SUTRA.CHANGE.WAIT_CHANGED',
] as const;

export type MigrationCode = (typeof MIGRATION_CODES)[number];

/** Returns the end of a refusal's message. */
export function howToAccept(codes: readonly string[]): string {
  return `repeat the command with --accept ${codes.join(' --accept ')} if that is intended`;
}
