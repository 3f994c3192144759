/** Releases: the builds of workers that a deployer has admitted. Only `withdrawn_at` of a row ever changes. */
import type { Connection, Statement } from '../driver/database.ts';
import { returningFirst } from '../driver/returning.ts';

export const EFFECTS = ['unknown', 'idempotent', 'once'] as const;

/** A channel that a release can serve. */
export interface Capability {
  readonly channel: string;
  /** The effect is null if the release does not declare one. */
  readonly effect: (typeof EFFECTS)[number] | null;
  /** The release may ask for the channel's credentials. */
  readonly credentials: boolean;
  /** An attempt may take this long. Only the Weave worker protocol declares it. */
  readonly timeoutMs?: number;
}

export interface NewRelease {
  readonly digest: string;
  /** A null tenant or module stands for any. */
  readonly tenant: string | null;
  readonly module: string | null;
  readonly capabilities: readonly Capability[];
  readonly metadata: Readonly<Record<string, string>>;
}

export interface Release extends NewRelease {
  readonly id: string;
  readonly admittedAt: Date;
  readonly withdrawnAt: Date | null;
}

export const RELEASE_COLUMNS = `id, digest, tenant, module, capabilities, metadata, admitted_at AS "admittedAt",
  withdrawn_at AS "withdrawnAt"`;

export const INSERT_RELEASE: Statement = {
  name: 'insert_release',
  text: `
INSERT INTO worker_release (id, digest, tenant, module, capabilities, metadata)
VALUES ($1::uuid, $2::text, $3::text, $4::text, $5::jsonb, $6::jsonb)
ON CONFLICT DO NOTHING
RETURNING ${RELEASE_COLUMNS}`,
};

/** Returns null if this digest was admitted before for the same tenant and module. */
export async function insertRelease(
  connection: Connection,
  id: string,
  { digest, tenant, module, capabilities, metadata }: NewRelease,
): Promise<Release | null> {
  const values = [id, digest, tenant, module, JSON.stringify(capabilities), JSON.stringify(metadata)];
  const [row] = await connection.run<Release>(INSERT_RELEASE, values);
  return row ?? null;
}

/** Uses `worker_release_pkey`, `worker_release_digest`. */
export const FIND_RELEASES: Statement = {
  name: 'find_releases',
  text: `
SELECT ${RELEASE_COLUMNS}
FROM worker_release
WHERE id = $1::uuid OR digest = $2::text`,
};

/** A digest may have been admitted for several tenants and modules. */
export function findReleases(connection: Connection, idOrDigest: string): Promise<readonly Release[]> {
  const values = idOrDigest.includes(':') ? [null, idOrDigest] : [idOrDigest, null];
  return connection.run<Release>(FIND_RELEASES, values);
}

/** Uses `worker_release_pkey`. Waits for registrations that are being committed. */
export const WITHDRAW_RELEASE: Statement = {
  name: 'withdraw_release',
  text: `
UPDATE worker_release
SET withdrawn_at = COALESCE(withdrawn_at, now())
WHERE id = $1::uuid
RETURNING ${RELEASE_COLUMNS}`,
};

export const withdrawRelease = returningFirst<Release, [id: string]>(WITHDRAW_RELEASE);
