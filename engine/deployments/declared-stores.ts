/** Creates the stores of a package's `datastores.yaml`. A deployment keeps the tables that it found first. */
import { EngineError } from '../../base/engine-error.ts';
import type { PackageAccess } from '../../config/package-access.ts';
import type { DeclaredStore, StoreTable } from '../../definitions/model/data-store.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { readStoreTables } from '../store/deployments.ts';
import type { Database } from '../store/driver/database.ts';
import { prepareTable, StoreUnusable } from '../store/tables/prepare-table.ts';

/**
 * Runs the migrations, and gives the table of each store that a process uses.
 * @throws EngineError SUTRA.DEPLOYMENT.STORE_UNUSABLE, SUTRA.DEPLOYMENT.SECRET_FORBIDDEN
 */
export async function prepareStores(
  database: Database,
  access: PackageAccess,
  model: PackageModel,
): Promise<ReadonlyMap<string, StoreTable>> {
  const tables = new Map<string, StoreTable>();
  // All secrets are resolved first, so that a package with a forbidden secret runs no migration.
  const setups = storeSetups(access, model);
  if (setups.length === 0) return tables;
  const stored = await readStoreTables(database, model.deploymentId);
  // A store without migrations may use the table that another one makes.
  setups.sort((one, other) => Number(one.migrations.length === 0) - Number(other.migrations.length === 0));
  for (const { store, ...setup } of setups) {
    const table = await prepareTable(database, setup).catch((error: unknown) => {
      throw error instanceof StoreUnusable ? refusal(store, error.message) : error;
    });
    if (table === null) continue;
    const first = stored.get(store.name) ?? table;
    if (first.schema !== table.schema)
      throw refusal(
        store,
        `its table was in the schema ${first.schema}; deploy a new version to use ${table.schema}`,
      );
    tables.set(store.name, first);
  }
  return tables;
}

type StoreSetup = Parameters<typeof prepareTable>[1] & { readonly store: DeclaredStore };

/** Resolves the stores' secrets, and connects to nothing. It throws as `prepareStores` does. */
export function storeSetups(access: PackageAccess, { stores = [], identity }: PackageModel): StoreSetup[] {
  const labels = { tenant_id: identity.tenant, module_id: identity.module, module_version: identity.version };
  return stores.map((store) => {
    const secretOf = (reference: string): string => {
      const found = access.secret(identity, reference);
      if (found.ok) return found.secret;
      throw refusal(
        store,
        found.message,
        found.isForbidden ? 'SUTRA.DEPLOYMENT.SECRET_FORBIDDEN' : undefined,
      );
    };
    const { urlReference, userReference, passwordReference, migrations, isUsed } = store;
    const credentials = {
      user: userReference === null ? null : secretOf(userReference),
      password: passwordReference === null ? null : secretOf(passwordReference),
    };
    return { store, url: secretOf(urlReference), ...credentials, migrations, labels: isUsed ? labels : null };
  });
}

function refusal(
  { name, place }: DeclaredStore,
  why: string,
  code = 'SUTRA.DEPLOYMENT.STORE_UNUSABLE',
): EngineError {
  const message = `Store ${name}: ${why}.`;
  return new EngineError(code, message, {
    attributes: { findings: [{ code, severity: 'error', message, place }] },
    place,
  });
}
