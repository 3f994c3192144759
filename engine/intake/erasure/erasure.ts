/**
 * Erases instances, jobs, and all that is stored about a person. See docs/reference/erasure.md.
 *
 * One transaction deletes everything, so a crash leaves nothing half erased, and the request can be repeated. It is no turn:
 * nothing of the model runs that could send the data on. A row that belongs to no erased instance is deleted only if it is
 * certain whose it is. Any other row that has one of the values is reported.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { covers, type Scope } from '../../ports/scope.ts';
import type { Connection } from '../../store/driver/database.ts';
import { findInstancesWithLostKeys } from '../../store/erasure/instance-keys.ts';
import { countInstanceRows, eraseInstanceRows, eraseRunRows } from '../../store/erasure/instance-rows.ts';
import { deleteSearchedRow, readSearchedRows } from '../../store/erasure/searched-rows.ts';
import { listSearchedTables } from '../../store/erasure/searched-tables.ts';
import { findSubjectInstances } from '../../store/erasure/subjects.ts';
import { requireFormat } from '../../store/format/format.ts';
import { lookupOf } from '../../store/queries/search.ts';
import type { Log } from '../../telemetry/observe.ts';
import { Addressees, type AddresseeOptions } from './addressees.ts';
import { isWithin, RowJudge, type Person } from './row-judge.ts';
import { emptyResult, withLongTimeout, searchTables, type Kept } from './search.ts';

/** One request erases at most so many instances, in one transaction. The number is a guess at more than a person has. */
export const MAX_ERASED_INSTANCES = 1_000;

export interface ErasureOptions extends AddresseeOptions {
  readonly log: Log;
}

export interface Subject extends Person {
  readonly tenant: string;
  /** Null stands for all deployments. */
  readonly deployment: { readonly id: string; readonly module: string } | null;
}

export interface ErasureRequest {
  readonly scope: Scope;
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
  readonly instanceIds: readonly string[];
  /** The number of the instances' rows in each table. */
  readonly rowCounts: RowCounts;
  readonly messages: readonly RowName[];
  readonly kept: readonly Kept[];
  /** Each warning names a place that was not searched. */
  readonly warnings: readonly string[];
}

export class Erasure {
  readonly #options: ErasureOptions;

  constructor(options: ErasureOptions) {
    this.#options = options;
  }

  /** Erases an instance, or the rows that outlive it after its retention. @throws EngineError SUTRA.INSTANCE.NOT_FOUND */
  async ofInstance(instanceId: string, request: ErasureRequest): Promise<Erased> {
    const rowCounts = await this.#count([instanceId]);
    if (Object.keys(rowCounts).length === 0 || 'run' in rowCounts) {
      const message = `nothing of an instance ${instanceId} is stored${'run' in rowCounts ? '; that is a run, which `sutra run erase` erases' : ''}`;
      throw new EngineError('SUTRA.INSTANCE.NOT_FOUND', message, { attributes: { instanceId } });
    }
    return this.#erase([instanceId], rowCounts, null, request);
  }

  /**
   * `matched` counts the instances; the first `MAX_ERASED_INSTANCES` are erased.
   * @throws EngineError SUTRA.ERASURE.KEY_REQUIRED
   */
  async ofSubject(subject: Subject, request: ErasureRequest): Promise<Erased & { readonly matched: number }> {
    const { database } = this.#options;
    if (database.cipher.keyLabels === null) {
      const message = 'erasing a person needs an encryption key, and sutra.encryption.keys has none';
      throw new EngineError('SUTRA.ERASURE.KEY_REQUIRED', message);
    }
    const { tenant, name: path, value: text, deployment } = subject;
    const { termIds } = await lookupOf(database, [{ tenant, path, text }], null);
    const matches = await findSubjectInstances(database, termIds, deployment?.id ?? null);
    const ids = matches.slice(0, MAX_ERASED_INSTANCES);
    const scope =
      deployment === null ? request.scope : [{ tenant, module: deployment.module, channels: null }];
    const undeclared = ids.length === 0 ? await this.#undeclared(subject) : [];
    const erased = await this.#erase(ids, await this.#count(ids), subject, { ...request, scope });
    return { matched: matches.length, ...erased, warnings: [...undeclared, ...erased.warnings] };
  }

  /** Erases a run with its jobs, their inputs and their results. The caller has checked that the id is a run's. */
  async ofRun(runId: string, isDryRun: boolean): Promise<RowCounts> {
    const rowCounts = await this.#count([runId]);
    if (!isDryRun) await this.#commit({ runId }, (transaction) => eraseRunRows(transaction, runId));
    return rowCounts;
  }

  /** Erases a row that an earlier erasure has kept. @throws EngineError SUTRA.ERASURE.MENTION_NOT_FOUND */
  async ofMention(tenant: string, { kind, id }: RowName, scope: Scope, isDryRun: boolean): Promise<void> {
    const { database } = this.#options;
    const page = { tenant, id, exceptIds: [], after: null };
    for (const table of await listSearchedTables(database, tenant)) {
      if (table.searched?.kind !== kind) continue;
      const [row] = await withLongTimeout(database, (transaction) =>
        readSearchedRows(transaction, table, page),
      );
      if (row === undefined || !row.isErasable || !isWithin(scope, row)) continue;
      if (!isDryRun) await this.#commit({ kind }, (transaction) => deleteSearchedRow(transaction, row));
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

  async #erase(
    instanceIds: readonly string[],
    rowCounts: RowCounts,
    subject: Subject | null,
    { scope, isDryRun, maxRows }: ErasureRequest,
  ): Promise<Erased> {
    const { database, deployments } = this.#options;
    const addressees = await Addressees.read(this.#options, instanceIds);
    const tenant = subject?.tenant ?? addressees.tenant;
    const judge = new RowJudge(deployments, addressees, subject);
    const { toErase, kept, warnings } =
      tenant === null
        ? emptyResult()
        : await searchTables(database, judge, { tenant, scope, instanceIds, maxRows });
    if (tenant === null)
      warnings.add(
        'No messages were searched, because retention has deleted the instance’s tenant and keys.',
      );
    else if (!covers(scope, { tenant, module: null, channels: null }))
      warnings.add(`Other modules of ${tenant}, and its data stores, were not searched.`);
    for (const id of await findInstancesWithLostKeys(database, instanceIds))
      warnings.add(
        `The instance ${id} began before release 0.4.0 and has ended, so only its business key was searched for.`,
      );
    if (!isDryRun) {
      await this.#commit({ instanceIds, messageCount: toErase.length }, async (transaction) => {
        if (instanceIds.length > 0) await eraseInstanceRows(transaction, instanceIds);
        for (const row of toErase) await deleteSearchedRow(transaction, row);
      });
    }
    const messages = toErase
      .map(({ kind, id }) => ({ kind, id }))
      .sort((one, other) => (one.id < other.id ? -1 : 1));
    return { tenant, instanceIds, rowCounts, messages, kept: [...kept.values()], warnings: [...warnings] };
  }

  #count(ids: readonly string[]): Promise<RowCounts> {
    return withLongTimeout(this.#options.database, (transaction) => countInstanceRows(transaction, ids));
  }

  async #commit(
    logged: Readonly<Record<string, unknown>>,
    erase: (transaction: Connection) => Promise<void>,
  ): Promise<void> {
    await withLongTimeout(this.#options.database, async (transaction) => {
      // An older replica would take the repetition of an erased message for a new one.
      await requireFormat(transaction, 3, 'erasure');
      await erase(transaction);
    });
    this.#options.log.info('erased', logged);
  }
}
