/** What a search looks for, how far it has come, and what it has kept. An erasure stores this between its steps. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { covers, type Scope, type ScopeEntry } from '../../ports/scope.ts';
import type { StoredSearch } from '../../store/erasure/erasures.ts';
import type { SearchedRow } from '../../store/erasure/searched-rows.ts';
import type { Print } from './mentions.ts';
import type { Mention, Sought } from './row-judge.ts';

const MAX_KEPT_OF_TABLE = 1_000;

/** The mentions of one instance, run or row in one table. `key` is the primary key of the first row with a mention. */
export interface Finding extends Mention, Pick<SearchedRow, 'kind' | 'id' | 'key' | 'isErasable'> {
  readonly table: string;
  readonly place: ScopeEntry;
}

/** Something that stays although it has one of the values. Its columns are written as `table.column`. */
export type Kept = Omit<Finding, 'table' | 'key'>;

interface SearchJson {
  readonly sought: Sought;
  readonly positions: [table: string, after: readonly string[]][];
  readonly findings: readonly Finding[];
  readonly warnings: [text: string, table: string | null][];
}

const nameOf = ({ kind, id, place }: Kept): string => `${kind} ${place.module ?? ''} ${id}`;

export class SearchState {
  sought: Sought = { prints: [], person: null };
  /** Each table that is not searched to its end has the key of the last row that was read. */
  readonly positions = new Map<string, readonly string[]>();
  /** Each warning has the table whose search has raised it, or null. */
  readonly warnings = new Map<string, string | null>();
  /** The findings by table and name. */
  readonly findings = new Map<string, Map<string, Finding>>();

  constructor(sought: Sought) {
    this.#seek(sought);
  }

  static parse(json: string): SearchState {
    const { sought, positions, findings, warnings } = JSON.parse(json) as SearchJson;
    const state = new SearchState(sought);
    for (const [table, after] of positions) state.positions.set(table, after);
    for (const [text, table] of warnings) state.warnings.set(text, table);
    for (const finding of findings) state.add(finding);
    return state;
  }

  toStored(): StoredSearch {
    const { sought, positions, warnings } = this;
    const findings = this.#all();
    const json: SearchJson = { sought, positions: [...positions], findings, warnings: [...warnings] };
    return { json: JSON.stringify(json), isComplete: positions.size === 0, keepsRows: findings.length > 0 };
  }

  add(finding: Finding): void {
    const { table } = finding;
    const ofTable = getOrAdd(this.findings, table, () => new Map<string, Finding>());
    const first = ofTable.get(nameOf(finding));
    if (first !== undefined || ofTable.size < MAX_KEPT_OF_TABLE)
      ofTable.set(nameOf(finding), merged(first, finding));
    else
      this.warnings.set(
        `The table ${table} has more mentions than the ${MAX_KEPT_OF_TABLE} that are listed. Remove some, and repeat the erasure.`,
        table,
      );
  }

  listsAnyOf(ids: ReadonlySet<string>): boolean {
    return this.#all().some(({ id }) => ids.has(id));
  }

  /** Drops the findings for which the test holds. */
  forget(isGone: (finding: Finding) => boolean): void {
    for (const ofTable of this.findings.values())
      for (const [name, finding] of ofTable) if (isGone(finding)) ofTable.delete(name);
  }

  /**
   * Takes over what an earlier search has found in the tables that this one has not finished.
   * @param keepsProgress whether that search has looked for all that this one looks for, so that it need not begin again
   */
  join(earlier: SearchState, keepsProgress: boolean): void {
    const ownCount = this.sought.prints.length;
    this.#seek(earlier.sought);
    // A request that ran at the same time has added keys, so this search replaces nothing.
    const isPartial = this.sought.prints.length > ownCount;
    for (const finding of earlier.#all())
      if (isPartial || this.positions.has(finding.table)) this.add(finding);
    for (const [text, table] of earlier.warnings)
      if (isPartial || table === null) this.warnings.set(text, table);
    // A table with a warning is searched again, because its cause may have been removed.
    const warned = new Set(earlier.warnings.values());
    const continued = [...this.positions.keys()].filter((table) => keepsProgress && !warned.has(table));
    for (const table of continued) this.positions.delete(table);
    for (const [table, after] of earlier.positions)
      if (continued.includes(table) || (isPartial && !this.positions.has(table)))
        this.positions.set(table, after);
  }

  /** Lists what a caller with this scope may know of, once for each instance, run or row. */
  kept(scope: Scope): readonly Kept[] {
    const kept = new Map<string, Kept>();
    for (const { table, key: _, ...finding } of this.#all()) {
      const each = { ...finding, columns: finding.columns.map((column) => `${table}.${column}`) };
      if (covers(scope, each.place)) kept.set(nameOf(each), merged(kept.get(nameOf(each)), each));
    }
    return [...kept.values()];
  }

  /** Adds to what is sought. Of two fingerprints of one value, the first stays. */
  #seek({ prints, person }: Sought): void {
    const byHash = new Map<string, Print>();
    for (const print of [...this.sought.prints, ...prints]) getOrAdd(byHash, print.hash, () => print);
    this.sought = { prints: [...byHash.values()], person };
  }

  #all(): readonly Finding[] {
    return [...this.findings.values()].flatMap((ofTable) => [...ofTable.values()]);
  }
}

function merged<Row extends Kept>(first: Row | undefined, next: Row): Row {
  return { ...(first ?? next), columns: [...new Set([...(first?.columns ?? []), ...next.columns])] };
}
