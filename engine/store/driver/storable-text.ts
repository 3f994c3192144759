/** Fits the text of an error to a database whose encoding is not UTF8. */
import { charsetHas } from '../../../base/http/charset.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';

/**
 * Replaces each character that the database's encoding lacks with a question mark. Users' data is refused instead. But an
 * error quotes whatever went wrong, and if it could not be stored, the failed work would be repeated for ever.
 */
export function storableText<Text extends string | null>(
  { encoding }: StatementRunner,
  text: Text,
): Text | string {
  // SQL_ASCII stores any bytes as they come.
  if (text === null || encoding === undefined || encoding === 'UTF8' || encoding === 'SQL_ASCII') return text;
  // PostgreSQL's tables for the multi-byte encodings differ from the library's, so only ASCII is certain there.
  const charset = encoding.startsWith('EUC') ? 'ascii' : encoding.toLowerCase();
  return text.replace(/\P{ASCII}/gu, (character) => (charsetHas(charset, character) ? character : '?'));
}
