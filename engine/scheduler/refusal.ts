/** Classifies the engine's own errors by their effect on a delivery: outage, overload, retry or permanent refusal. */
import { EngineError } from '../../base/engine-error.ts';
import { storeCodes } from '../store/driver/codes.ts';
import { HOLD_CODES } from '../store/holds.ts';
import { intakeCodes } from '../turns/codes.ts';

/**
 * An `outage` means that the database is unavailable, so nothing is known about the delivery. With `pressed`, the engine had
 * no room and made no attempt. A `retryable` attempt failed, but a later one may succeed; that includes every unexpected
 * error, because a bug must not cost a delivery. A `refused` delivery would be refused again.
 */
export type RefusalKind = 'outage' | 'pressed' | 'retryable' | 'refused';

const outageCodes: ReadonlySet<string> = new Set<keyof typeof storeCodes>([
  'SUTRA.PERSISTENCE_UNAVAILABLE',
  'SUTRA.PERSISTENCE_REQUIRED',
]);

const pressedCodes: ReadonlySet<string> = new Set<keyof typeof intakeCodes>([
  'SUTRA.INTAKE.CAPACITY',
  'SUTRA.INTAKE.STOPPING',
  'SUTRA.INTAKE.INSTANCE_BUSY',
  'SUTRA.TENANT.RATE_EXCEEDED',
]);

/** These refusals mean that a limit is reached. They end when other work does, so a message from a broker or the send queue waits. */
export const ROOM_CODES: ReadonlySet<string> = new Set([
  'SUTRA.INBOUND.CHANNEL_FULL',
  'SUTRA.INBOUND.BUFFER_FULL',
  'SUTRA.TENANT.INSTANCES_FULL',
]);

/** The error codes that are documented as safe to retry. */
const safeCodes: ReadonlySet<string> = new Set(
  [...Object.entries(intakeCodes), ...Object.entries(storeCodes)]
    .filter(([, row]) => row.retry === 'safe')
    .map(([code]) => code),
);

export function refusalKind(error: unknown): RefusalKind {
  if (!(error instanceof EngineError)) return 'retryable';
  if (outageCodes.has(error.code)) return 'outage';
  if (pressedCodes.has(error.code)) return 'pressed';
  return error.attributes['retryable'] === true || safeCodes.has(error.code) ? 'retryable' : 'refused';
}

export function isOutage(error: unknown): boolean {
  return refusalKind(error) === 'outage';
}

/** The turn's instance or module is held until a repair, so the turn counts as no attempt. */
export function awaitsRepair(error: unknown): boolean {
  return HOLD_CODES.has(errorLabel(error));
}

/** The engine would refuse any other turn too, so there is no point in trying further rows now. */
export function isEngineFull(error: unknown): boolean {
  const code = errorLabel(error);
  return code === 'SUTRA.INTAKE.CAPACITY' || code === 'SUTRA.INTAKE.STOPPING';
}

/** A message from a broker or the send queue gets this many attempts before it becomes a dead letter. This is a guess. */
export const MAX_MESSAGE_ATTEMPTS = 5;

/** These refusals say nothing against the message itself. They pass when other work ends or with a repair, or the message is for another database. */
const HOLDING_CODES: ReadonlySet<string> = new Set([
  ...ROOM_CODES,
  ...HOLD_CODES,
  'SUTRA.TENANT.REMOVED',
  'SUTRA.TENANT.MOVED',
]);

/**
 * Decides what becomes of a refused message from a broker or the send queue. With `retry` it is tried again soon, with `hold`
 * it waits for as long as its obstacle lasts, and with `give-up` it becomes a dead letter.
 * @param countFailure records a failed attempt of the message, and returns how many it has had.
 */
export function afterRefusal(error: unknown, countFailure: () => number): 'retry' | 'hold' | 'give-up' {
  const kind = refusalKind(error);
  if (kind === 'outage' || kind === 'pressed') return 'retry';
  if (HOLDING_CODES.has(errorLabel(error))) return 'hold';
  return kind === 'retryable' && countFailure() < MAX_MESSAGE_ATTEMPTS ? 'retry' : 'give-up';
}

/** Tells whether the engine refused for lack of capacity or of a database, so that the same message should be sent again. */
export function isLackOfRoom(error: unknown): boolean {
  const kind = refusalKind(error);
  return kind === 'outage' || kind === 'pressed' || ROOM_CODES.has(errorLabel(error));
}

/** Turns any error into the coded error that a dead letter records. */
export function asRefusal(error: unknown, what = 'message'): EngineError {
  return error instanceof EngineError
    ? error
    : new EngineError('SUTRA.INTAKE.TURN_FAILED', `The ${what} failed with ${errorLabel(error)}.`);
}

/** Returns an error's code or class for the log, because its message may quote users' data. */
export function errorLabel(error: unknown): string {
  if (error instanceof EngineError) return error.code;
  if (!(error instanceof Error)) return 'unknown error';
  const code: unknown = 'code' in error ? error.code : undefined;
  return typeof code === 'string' ? `${error.name} ${code}` : error.name;
}
