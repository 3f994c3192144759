/**
 * Principals, their keys, and the audit log.
 *
 * Shape: every replica holds all principals and key hashes in memory, so a request needs no statement. The one row of
 * `principal_revision` changes with every change to them; replicas poll it, and writers lock it.
 *
 * Rejected: a cache of single keys. A wrong key would then cost a statement, and anybody can send wrong keys.
 *
 * Locks: creates tables only.
 */
export const version = 12;
export const name = '0012-identity';

export const sql = `
CREATE TABLE principal (
  id          uuid PRIMARY KEY,
  name        text NOT NULL UNIQUE,
  -- The "sub" claim of the OIDC tokens that stand for it.
  subject     text UNIQUE,
  -- [{role, tenant, module, channels}]
  grants      jsonb NOT NULL,
  groups      text[] NOT NULL,
  is_disabled boolean NOT NULL,
  created_at  timestamptz NOT NULL DEFAULT now(),
  updated_at  timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE principal_key (
  id           uuid PRIMARY KEY,
  principal_id uuid NOT NULL REFERENCES principal (id) ON DELETE CASCADE,
  -- SHA-256. A key is 256 random bits, so a slow hash would add nothing.
  hash         bytea NOT NULL,
  created_at   timestamptz NOT NULL DEFAULT now(),
  expires_at   timestamptz
);
-- LIST_PRINCIPAL_KEYS, READ_CREDENTIALS.
CREATE INDEX principal_key_principal ON principal_key (principal_id);

CREATE TABLE principal_revision (
  is_single boolean PRIMARY KEY DEFAULT true CHECK (is_single),
  -- Random, not counted: a restored database must not repeat a revision that a replica has seen.
  revision  uuid NOT NULL
);

CREATE TABLE audit_entry (
  id         uuid PRIMARY KEY,
  at         timestamptz NOT NULL DEFAULT now(),
  -- No foreign key: an entry outlives its actor. Null: the admin routes were open.
  actor_id   uuid,
  actor_name text,
  -- The one tenant, and module, to which the actor's grant was limited.
  tenant     text,
  module     text,
  action     text NOT NULL,
  target     text NOT NULL,
  -- Null until the request is answered, and for ever if its replica dies first.
  status     integer,
  code       text,
  detail     jsonb NOT NULL
);
-- LIST_AUDIT_ENTRIES, PURGE_AUDIT_ENTRIES.
CREATE INDEX audit_entry_at ON audit_entry (at, id);
`;
