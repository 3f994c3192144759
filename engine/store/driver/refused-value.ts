import { EngineError } from '../../../base/engine-error.ts';

/** Our own message for each SQLSTATE. The server's message is not used, because it quotes the value. */
const REASONS: Readonly<Record<string, string>> = {
  '22001': 'a string is too long',
  '22003': 'a number is out of range',
  '22007': 'a date is outside the years 1 to 9999',
  '22008': 'a date or a duration is out of range',
  '22009': 'a date is outside the years 1 to 9999',
  '22015': 'a duration is out of range',
  '22021': 'a string has a NUL character',
  '22P05':
    "a string has a NUL character, half of a surrogate pair, or a character that the database's encoding lacks",
  '54000': 'a name or key is too long for its index',
  '54001': 'a value is nested too deeply',
};

/** Returns the coded error for a statement that PostgreSQL refused because of a value, or null for any other error. */
export function valueRefusal(error: unknown): EngineError | null {
  const sqlState = error instanceof Error && 'code' in error ? String(error.code) : '';
  if (!Object.hasOwn(REASONS, sqlState)) return null;
  return new EngineError(
    'SUTRA.STORE.VALUE_REFUSED',
    `the database cannot take a value of this request: ${REASONS[sqlState] ?? ''}`,
    {
      attributes: { causeCode: sqlState, retryable: false },
      cause: error,
    },
  );
}
