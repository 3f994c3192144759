/** An erasure as an operation. A request begins or joins it, steps finish its search, and administrators read what it keeps. */
import { newId } from '../../../base/new-id.ts';
import { covers, type Scope, type ScopeEntry } from '../../ports/scope.ts';
import type { Connection, Database } from '../../store/driver/database.ts';
import {
  advanceErasure,
  findErasure,
  lockKeptLists,
  readErasure,
  readKeepingErasures,
  replaceSearch,
  writeErasure,
} from '../../store/erasure/erasures.ts';
import type { OperationOwner } from '../../store/operations/operations.ts';
import type { JudgedInstance } from './ownership.ts';
import { SearchState, type Kept } from './search-state.ts';
import { continueSearch, forgetRemoved, withLongTimeout } from './search.ts';

export interface KeptList {
  readonly tenant: string | null;
  readonly kept: readonly Kept[];
  readonly warnings: readonly string[];
}

export interface ErasureTarget {
  /** All repetitions of the request have this hash. */
  readonly requestHash: string;
  readonly filter: object;
  readonly place: ScopeEntry;
  /** The instances that this request erases. */
  readonly chosen: readonly JudgedInstance[];
}

/** Adds the findings of the request's open erasure to the state. Returns that erasure's id, or null if none is open. */
export async function joinOpenErasure(
  connection: Connection,
  { requestHash, place, chosen }: ErasureTarget,
  state: SearchState,
): Promise<string | null> {
  const open = await findErasure(connection, requestHash);
  if (open === null) return null;
  const earlier = SearchState.parse(open.search);
  await forgetRemoved(connection, earlier, place.tenant);
  state.join(earlier, chosen.length === 0);
  return open.operationId;
}

/** Returns the id of the operation. Call it in the transaction that erases, under `lockErasureRequest`. */
export async function storeErasure(
  transaction: Connection,
  target: ErasureTarget,
  state: SearchState,
  owner: OperationOwner,
): Promise<string> {
  await lockKeptLists(transaction);
  await forgetRemoved(transaction, state, target.place.tenant);
  const operationId = (await joinOpenErasure(transaction, target, state)) ?? newId();
  const instanceIds = target.chosen.map(({ id }) => id);
  await writeErasure(transaction, {
    operationId,
    instanceIds,
    search: state.toStored(),
    ...target,
    ...owner,
  });
  return operationId;
}

/** The step is lost if the operation no longer has this cursor, or if the replica dies. It is then taken again. */
export async function takeSearchStep(database: Database, operationId: string, cursor: string): Promise<void> {
  const erasure = await readErasure(database, operationId);
  if (erasure === null || erasure.place.tenant === null) return;
  const state = SearchState.parse(erasure.search);
  await continueSearch(database, state, erasure.place.tenant);
  await withLongTimeout(database, async (transaction) => {
    await lockKeptLists(transaction);
    await forgetRemoved(transaction, state, erasure.place.tenant);
    await advanceErasure(transaction, operationId, cursor, state.toStored());
  });
}

/** Removes what the transaction has erased from the lists of all open erasures, because the key of a row can name a person. */
export async function unlistErased(transaction: Connection, erasedIds: ReadonlySet<string>): Promise<void> {
  if (erasedIds.size === 0) return;
  await lockKeptLists(transaction);
  for await (const { operationId, place, search } of readKeepingErasures(transaction)) {
    const state = SearchState.parse(search);
    if (!state.listsAnyOf(erasedIds)) continue;
    await forgetRemoved(transaction, state, place.tenant);
    await replaceSearch(transaction, operationId, state.toStored().json);
  }
}

/** Lists the kept rows that still exist, or returns null if the erasure is closed. */
export async function readKeptList(
  database: Database,
  operationId: string,
  scope: Scope,
): Promise<KeptList | null> {
  const erasure = await readErasure(database, operationId);
  if (erasure === null) return null;
  const { tenant } = erasure.place;
  const state = SearchState.parse(erasure.search);
  await forgetRemoved(database, state, tenant);
  return { tenant, kept: state.kept(scope), warnings: warningsOf(state, tenant, scope) };
}

export function warningsOf(state: SearchState, tenant: string | null, scope: Scope): readonly string[] {
  const warnings = [...state.warnings.keys()];
  if (tenant === null)
    warnings.push('No messages were searched, because retention has deleted the instance’s tenant and keys.');
  else if (!covers(scope, { tenant, module: null, channels: null }))
    warnings.push(`Other modules of ${tenant}, and its data stores, were not searched.`);
  return warnings;
}
