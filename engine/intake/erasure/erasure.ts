/**
 * Erases instances, jobs, and all that is stored about a person. See docs/reference/erasure.md.
 *
 * One transaction deletes everything, so a crash leaves nothing half erased, and the request can be repeated. It is no turn:
 * nothing of the model runs that could send the data on. A row that belongs to no erased instance is deleted only if it is
 * certain whose it is. Any other row that has one of the values is reported.
 *
 * The same transaction stores the search as an operation, because it deletes the keys that the search needs to go on.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { covers, type Scope, type ScopeEntry } from '../../ports/scope.ts';
import type { Connection } from '../../store/driver/database.ts';
import { findErasure, lockErasureRequest } from '../../store/erasure/erasures.ts';
import { describeInstances } from '../../store/erasure/instance-keys.ts';
import {
  countInstanceRows,
  eraseInstanceRows,
  eraseRunRows,
  LOCK_ERASED_INSTANCES,
} from '../../store/erasure/instance-rows.ts';
import { deleteSearchedRow } from '../../store/erasure/searched-rows.ts';
import { listSearchedTables } from '../../store/erasure/searched-tables.ts';
import { findSubjectInstances } from '../../store/erasure/subjects.ts';
import { findRelatives } from '../../store/instances/reruns.ts';
import { valueIdOf } from '../../store/instances/values.ts';
import type { OperationOwner } from '../../store/operations/operations.ts';
import { isRowInScope } from '../../store/queries/scope.ts';
import { lookupOf } from '../../store/queries/search.ts';
import type { Log } from '../../telemetry/observe.ts';
import { busyError } from '../../turns/turn-answers.ts';
import { Addressees, type AddresseeOptions } from './addressees.ts';
import { personPrintOf, printsOf } from './mentions.ts';
import {
  joinOpenErasure,
  storeErasure,
  unlistErased,
  warningsOf,
  type ErasureTarget,
} from './open-erasure.ts';
import { chooseInstances, type JudgedInstance, type Person } from './ownership.ts';
import { inputJudge, isWithin, type Sought } from './row-judge.ts';
import { SearchState, type Kept } from './search-state.ts';
import { beginSearch, readPage, withLongTimeout, type ErasedRow } from './search.ts';

export interface ErasureOptions extends AddresseeOptions {
  readonly log: Log;
}

export interface Subject extends Person {
  readonly tenant: string;
  /** Null stands for all deployments. */
  readonly deployment: { readonly id: string; readonly module: string } | null;
  /** Whether to erase the instances that may be other people's too. */
  readonly includesShared: boolean;
}

export interface ErasureRequest {
  readonly scope: Scope;
  readonly owner: OperationOwner;
  readonly isDryRun: boolean;
  readonly maxRows: number;
}

export interface RowName {
  readonly kind: string;
  readonly id: string;
}

type RowCounts = Readonly<Record<string, number>>;

/** Describes what was erased or, in a dry run, what would be. */
export interface Erased {
  readonly tenant: string | null;
  /** This is null in a first dry run, which stores no erasure. */
  readonly operationId: string | null;
  readonly instances: readonly JudgedInstance[];
  /** These instances have had the person's value, and are kept because of a doubt. */
  readonly spared: readonly JudgedInstance[];
  /** The number of the instances' rows in each table. */
  readonly rowCounts: RowCounts;
  readonly messages: readonly RowName[];
  readonly kept: readonly Kept[];
  readonly warnings: readonly string[];
}

interface Target extends ErasureTarget {
  readonly person: Person | null;
  /** These are the instances that the request concerns, including those that it spares or leaves for the next. */
  readonly foundIds: readonly string[];
  readonly spared: readonly JudgedInstance[];
  readonly rowCounts: RowCounts;
}

const placeIn = (tenant: string | null, module: string | null): ScopeEntry => ({
  tenant,
  module,
  channels: null,
});

export class Erasure {
  readonly #options: ErasureOptions;

  constructor(options: ErasureOptions) {
    this.#options = options;
  }

  /** Erases an instance with its reruns, or the rows that outlive their retention. @throws EngineError SUTRA.INSTANCE.NOT_FOUND */
  async ofInstance(instanceId: string, request: ErasureRequest): Promise<Erased> {
    const { database } = this.#options;
    const { scope } = request;
    const requestHash = valueIdOf(instanceId);
    const isVisible = scope === null || (await isRowInScope(database, 'instance', instanceId, scope));
    const family = [instanceId, ...(await findRelatives(database, [instanceId]))];
    const rowCounts = isVisible ? await this.#count(family) : {};
    const ids = Object.keys(rowCounts).length === 0 || 'run' in rowCounts ? [] : family;
    const described = await describeInstances(database, ids);
    const [instance] = described;
    const wholeTenant = placeIn(instance?.tenant ?? null, null);
    const place =
      (await findErasure(database, requestHash))?.place ??
      (instance && (covers(scope, wholeTenant) ? wholeTenant : placeIn(instance.tenant, instance.module)));
    if (place === undefined || !covers(scope, place)) {
      const message = `nothing of an instance ${instanceId} is stored${'run' in rowCounts ? '; that is a job, which `sutra job erase` erases' : ''}`;
      throw new EngineError('SUTRA.INSTANCE.NOT_FOUND', message, { attributes: { instanceId } });
    }
    const chosen = described.map((each) => ({ doubt: null, otherKeys: [], ...each }));
    const filter = { tenant: place.tenant ?? undefined, instanceId };
    const erased = await this.#erase(
      { requestHash, filter, place, person: null, chosen, foundIds: ids, spared: [], rowCounts },
      request,
    );
    const others = ids
      .slice(1)
      .map((id) => `The instance ${id} goes too, because a rerun has given both the same data.`);
    return { ...erased, warnings: [...others, ...erased.warnings] };
  }

  /**
   * `matched` counts the instances that are not spared. One request erases a limited number of them.
   * @throws EngineError SUTRA.ERASURE.KEY_REQUIRED
   */
  async ofSubject(subject: Subject, request: ErasureRequest): Promise<Erased & { readonly matched: number }> {
    const { database } = this.#options;
    if (database.cipher.keyLabels === null) {
      const message = 'erasing a person needs an encryption key, and sutra.encryption.keys has none';
      throw new EngineError('SUTRA.ERASURE.KEY_REQUIRED', message);
    }
    const { tenant, name, value, deployment } = subject;
    const { termIds } = await lookupOf(database, [{ tenant, path: name, text: value }], null);
    const holders = await findSubjectInstances(database, termIds, deployment?.id ?? null);
    // Relatives come first, because a later request could not find them without the holders.
    const matches = [...(await findRelatives(database, holders)), ...holders];
    const { chosen, spared } = await chooseInstances(this.#options, subject, matches, subject.includesShared);
    const filter = { tenant, subjectName: name, deploymentId: deployment?.id };
    const requestHash = valueIdOf(JSON.stringify([filter, value]));
    const place = placeIn(tenant, deployment?.module ?? null);
    const rowCounts = await this.#count(chosen.map(({ id }) => id));
    const erased = await this.#erase(
      { requestHash, filter, place, person: subject, chosen, foundIds: matches, spared, rowCounts },
      deployment === null ? request : { ...request, scope: [place] },
    );
    const undeclared = matches.length === 0 ? await this.#undeclared(subject) : [];
    const warnings = [...undeclared, ...otherKeyWarnings(chosen), ...erased.warnings];
    return { matched: matches.length - spared.length, ...erased, warnings };
  }

  /** Erases a run with its jobs, their inputs and their results. The caller has checked that the id is a run's. */
  async ofRun(runId: string, isDryRun: boolean): Promise<RowCounts> {
    const rowCounts = await this.#count([runId]);
    if (!isDryRun) await this.#commit([runId], { runId }, (transaction) => eraseRunRows(transaction, runId));
    return rowCounts;
  }

  /** Erases a row that an earlier erasure has kept. @throws EngineError SUTRA.ERASURE.MENTION_NOT_FOUND */
  async ofMention(tenant: string, { kind, id }: RowName, scope: Scope, isDryRun: boolean): Promise<void> {
    const { database } = this.#options;
    for (const table of await listSearchedTables(database, tenant)) {
      if (table.searched?.kind !== kind) continue;
      const [row] = await readPage(database, table, { tenant, id, exceptIds: [], after: null });
      if (row === undefined || !row.isErasable || !isWithin(scope, row)) continue;
      if (!isDryRun) await this.#commit([id], { kind }, (transaction) => deleteSearchedRow(transaction, row));
      return;
    }
    const message = `${tenant} has no ${quoteText(kind)} with that id that can be erased`;
    throw new EngineError('SUTRA.ERASURE.MENTION_NOT_FOUND', message);
  }

  /** Explains why no instance could have matched, so that a mistyped name is not taken for a person without data. */
  async #undeclared({ tenant, name, deployment }: Subject): Promise<readonly string[]> {
    const { deployments } = this.#options;
    const candidates =
      deployment === null
        ? deployments.live().map(({ model }) => model)
        : [await deployments.model(deployment.id)];
    const models = candidates.filter((model) => model?.identity.tenant === tenant);
    if (models.length === 0) return [`The tenant ${tenant} has no live deployment. Check its name.`];
    const declared = [...new Set(models.flatMap((model) => model?.subjectKeys ?? []))];
    if (declared.includes(name)) return [];
    const where = deployment === null ? `any live deployment of ${tenant}` : deployment.id;
    return [
      `The subject key ${quoteText(name)} is not declared in ${where}, so it finds no instance. Declared keys: ${declared.join(', ') || 'none'}.`,
    ];
  }

  async #erase(target: Target, request: ErasureRequest): Promise<Erased> {
    const { scope, isDryRun, maxRows } = request;
    const { tenant } = target.place;
    const { state, toErase } = await this.#search(target, scope, maxRows);
    const cutTables = [...state.positions.keys()];
    const instanceIds = target.chosen.map(({ id }) => id);
    const erasedIds = [...instanceIds, ...toErase.map(({ id }) => id)];
    const operationId = isDryRun
      ? await joinOpenErasure(this.#options.database, target, state)
      : await this.#commit(erasedIds, { instanceIds, messageCount: toErase.length }, async (transaction) => {
          await lockErasureRequest(transaction, target.requestHash);
          // The searched rows go first, because that keeps the keys of the messages in the instances' mailboxes.
          for (const row of toErase) await deleteSearchedRow(transaction, row);
          if (instanceIds.length > 0) await eraseFound(transaction, instanceIds, target.foundIds);
          return storeErasure(transaction, target, state, request.owner);
        });
    const kept = state.kept(scope).filter(({ id }) => !instanceIds.includes(id));
    const cutWarning = (table: string): string => {
      const searcher = operationId === null ? 'The erasure' : `The operation ${operationId}`;
      const verb = state.positions.has(table) ? 'searches' : 'has searched';
      return `Only the first ${maxRows} rows of the table ${table} were searched now. ${searcher} ${verb} the rest.`;
    };
    const warnings = [...cutTables.map(cutWarning), ...warningsOf(state, tenant, scope)];
    const messages = toErase
      .map(({ kind, id }) => ({ kind, id }))
      .sort((one, other) => (one.id < other.id ? -1 : 1));
    const { chosen: instances, spared, rowCounts } = target;
    return { tenant, operationId, instances, spared, rowCounts, messages, kept, warnings };
  }

  /** Searches for the person, for the keys of the instances, and for all that the open erasure of this request searches for. */
  async #search(
    { requestHash, place: { tenant }, person, chosen, spared }: Target,
    scope: Scope,
    maxRows: number,
  ): Promise<{ state: SearchState; toErase: readonly ErasedRow[] }> {
    const { database, deployments } = this.#options;
    const instanceIds = chosen.map(({ id }) => id);
    const addressees = await Addressees.read(this.#options, instanceIds);
    const open = await findErasure(database, requestHash);
    const earlier = open === null ? [] : SearchState.parse(open.search).sought.prints;
    const sought: Sought = {
      prints: [...addressees.prints(), ...earlier, ...(person === null ? [] : printsOf(person.value))],
      person: person && personPrintOf(person.name, person.value),
    };
    const state = new SearchState(sought);
    for (const { id, module, doubt } of spared) {
      const row = { kind: 'instance', id, table: 'instance', key: [id], isErasable: false, columns: [] };
      if (doubt !== null) state.add({ place: placeIn(tenant, module), reason: doubt, ...row });
    }
    for (const instance of chosen) {
      if (!(await addressees.hasLostKeys(instance))) continue;
      const text = `The instance ${instance.id} has ended, and an earlier release may have kept no hashes of its correlation keys. Messages with those keys may remain.`;
      state.warnings.set(text, null);
    }
    if (tenant === null) return { state, toErase: [] };
    const judgeInput = inputJudge(deployments, addressees, state.sought);
    const toErase = await beginSearch(database, state, { tenant, scope, instanceIds, maxRows, judgeInput });
    return { state, toErase };
  }

  #count(ids: readonly string[]): Promise<RowCounts> {
    return withLongTimeout(this.#options.database, (transaction) => countInstanceRows(transaction, ids));
  }

  async #commit<Result>(
    erasedIds: readonly string[],
    logged: Readonly<Record<string, unknown>>,
    erase: (transaction: Connection) => Promise<Result>,
  ): Promise<Result> {
    const result = await withLongTimeout(this.#options.database, async (transaction) => {
      const erased = await erase(transaction);
      await unlistErased(transaction, new Set(erasedIds));
      return erased;
    });
    this.#options.log.info('erased', logged);
    return result;
  }
}

/** @throws EngineError SUTRA.INTAKE.INSTANCE_BUSY if a rerun has copied one of the instances since they were found */
async function eraseFound(
  transaction: Connection,
  ids: readonly string[],
  foundIds: readonly string[],
): Promise<void> {
  await transaction.run(LOCK_ERASED_INSTANCES, [ids]);
  const [copyId] = await findRelatives(transaction, foundIds);
  if (copyId !== undefined) throw busyError(copyId);
  await eraseInstanceRows(transaction, ids);
}

function otherKeyWarnings(instances: readonly JudgedInstance[]): readonly string[] {
  const otherKeys = [...new Set(instances.flatMap((instance) => instance.otherKeys))].join(', ');
  if (otherKeys === '') return [];
  return [`The instances have other subject keys too, which may name other people: ${otherKeys}.`];
}
