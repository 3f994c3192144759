/**
 * Tells a database administrator, in the server's log, that the error of a lost race is harmless.
 *
 * Shape: only a hint is added. Earlier releases recognise the error by its SQLSTATE, and log filters may match its message.
 *
 * Rejected: raising no error. Only an error stops the COMMIT that is sent right behind the writes, so every commit would need
 * another round trip.
 *
 * Locks: none.
 */
export const version = 59;
export const name = '0059-conflict-hint';
export const locksNoTable = true;

export const sql = `
CREATE OR REPLACE FUNCTION raise_write_conflict() RETURNS integer LANGUAGE plpgsql VOLATILE AS $$
BEGIN
  RAISE EXCEPTION 'a row changed after the engine had read it; the engine runs the turn again'
    USING ERRCODE = 'SU001',
      HINT = 'This is harmless and needs no action. Sutra uses optimistic locking, and retries the transaction. No data is lost.';
END
$$;
`;
