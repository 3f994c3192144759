/**
 * Lets an application replace, move and cancel a waiting job by its key.
 *
 * Shape: a job keeps what it found under its key, so that a repeated request gets the first answer. The two functions have their
 * caller's rights and only call `sutra_enqueue`. So every role that may add a job to a channel may change one, no other role may,
 * and a change keeps its place among the jobs of its transaction.
 *
 * Rejected: changing the job within the call. The application's transaction would hold locks that workers wait for, and would
 * miss a job that is still in `send_queue`.
 *
 * Locks: `run_step`, for a moment.
 */
import { sql as earlierSql } from './0057-shared-send-commits.ts';

export const version = 85;
export const name = '0085-keyed-jobs';

const changeFunction = (action: string): string => `
CREATE OR REPLACE FUNCTION @schema.sutra_${action}_job(request jsonb, tenant text DEFAULT NULL, module text DEFAULT NULL)
RETURNS uuid LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sutra$
BEGIN
  IF jsonb_typeof(request -> 'channel') IS DISTINCT FROM 'string' OR jsonb_typeof(request -> 'key') IS DISTINCT FROM 'string' THEN
    RAISE invalid_parameter_value USING MESSAGE = 'the request is an object with a channel and a key, which are strings';
  END IF;
  RETURN @schema.sutra_enqueue(
    jsonb_build_object('channel', request -> 'channel', 'input', NULL, '${action}', request - 'channel'), tenant, module);
END
$sutra$;
`;

/** Operators call `define_send_functions` again after they have moved the schema, so the functions must be in its text. */
const defineSendFunctions = earlierSql
  .slice(earlierSql.indexOf('CREATE OR REPLACE FUNCTION define_send_functions()'))
  .replace('  $functions$,', (end) => `${changeFunction('move')}${changeFunction('cancel')}\n${end}`);

export const sql = `
-- Of a job with \`replace\`: the outcome, and the id and runId of the job that had the key.
ALTER TABLE run_step ADD COLUMN previous jsonb;

${defineSendFunctions}
GRANT EXECUTE ON FUNCTION sutra_move_job, sutra_cancel_job TO PUBLIC;
`;
