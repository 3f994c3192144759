/**
 * The requests by which people have started instances.
 *
 * Shape: a row for each request, written in the commit of the start and deleted with its instance. It keeps what the person
 * entered, because later steps change the variables. Only a package of format 8 can write here.
 *
 * Rejected: an alias, which is released when the instance ends; columns of `instance`, which each turn would copy.
 *
 * Locks: creates a table.
 */
export const version = 84;
export const name = '0084-start-requests';

export const sql = `
CREATE TABLE start_request (
  -- The id of the instance that the request has started.
  id           uuid PRIMARY KEY,
  -- That instance, or the copy that runs it again. PURGE_INSTANCES, DELETE_INSTANCES, LINK_RERUNS.
  instance_id  uuid NOT NULL UNIQUE,
  -- A hash of the tenant and the person.
  owner        text COLLATE "C" NOT NULL,
  data         text NOT NULL,
  created_at   timestamptz NOT NULL DEFAULT now()
);
-- LIST_START_REQUESTS. The predicate is always true. It keeps statements that ask by id from reading this index whole.
CREATE INDEX start_request_owner ON start_request (owner, id) WHERE owner <> '';
`;
