/**
 * The entries of the history as the JSON text that the engine wrote.
 *
 * Shape: `text`, as the snapshot is. No statement of the engine looks into it, and to take it apart into `jsonb` was a tenth of
 * all that PostgreSQL did for an order. Whoever asks by SQL writes `entries::jsonb`.
 *
 * Rejected: `json` (still read through at each insert); a second column (no rewrite, but two places for ever).
 *
 * Locks: `history` is rewritten, and no turn commits meanwhile. The statements of the engine before work on both types.
 */
export const version = 9;
export const name = '0009-history-as-text';

export const sql = `
ALTER TABLE history ALTER COLUMN entries TYPE text;
`;
