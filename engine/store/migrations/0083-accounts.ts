/**
 * The names under which principals and token subjects have worked in a tenant (`server/api/identity/people.ts`).
 *
 * Shape: one row for each name of each account, so the table grows with the staff and not with their work.
 *
 * Rejected: an id in `completed-by`. Flows compare and send that name, and pass it to other instances.
 *
 * Locks: none on existing tables.
 */
export const version = 83;
export const name = '0083-accounts';

export const sql = `
-- id is a hash of the other columns but used_at. An empty tenant stands for all tenants.
CREATE TABLE account (
  id           uuid PRIMARY KEY,
  tenant       text NOT NULL,
  name         text NOT NULL,
  principal_id uuid,
  subject      text,
  spellings    text[] NOT NULL,
  used_at      timestamptz NOT NULL DEFAULT now()
);

-- LIST_ACCOUNTS.
CREATE INDEX account_tenant ON account (tenant, name);
-- FIND_ACCOUNTS.
CREATE INDEX account_spellings ON account USING gin (spellings) WITH (fastupdate = off);
`;
