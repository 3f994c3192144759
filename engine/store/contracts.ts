/** The versions of contracts that have been deployed. A row never changes. */
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { Statement } from './driver/database.ts';

export interface StoredContract {
  readonly channel: string;
  readonly digest: string;
  /** The contract as JSON. */
  readonly document: string;
}

interface Module {
  readonly tenant: string;
  readonly module: string;
}

export const INSERT_CONTRACTS: Statement = {
  name: 'insert_contracts',
  text: `
INSERT INTO contract (tenant, module, channel, digest, document)
SELECT $1::text, $2::text, c.channel, c.digest, c.document
FROM unnest($3::text[], $4::text[], $5::text[]) AS c (channel, digest, document)
ORDER BY c.channel
ON CONFLICT (tenant, module, channel) DO NOTHING`,
};

/** A version that is stored already stays as it is: compare with `findContracts` afterwards. */
export async function insertContracts(
  runner: StatementRunner,
  { tenant, module }: Module,
  contracts: readonly StoredContract[],
): Promise<void> {
  await runner.run(INSERT_CONTRACTS, [
    tenant,
    module,
    contracts.map(({ channel }) => channel),
    contracts.map(({ digest }) => digest),
    contracts.map(({ document }) => document),
  ]);
}

/** Uses `contract_pkey`. */
export const FIND_CONTRACTS: Statement = {
  name: 'find_contracts',
  text: `
SELECT channel, digest, document
FROM contract
WHERE tenant = $1::text AND module = $2::text AND channel = ANY ($3::text[])`,
};

export function findContracts(
  runner: StatementRunner,
  { tenant, module }: Module,
  channels: readonly string[],
): Promise<readonly StoredContract[]> {
  return runner.run<StoredContract>(FIND_CONTRACTS, [tenant, module, channels]);
}
