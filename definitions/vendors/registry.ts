/**
 * What a vendor writes into BPMN files, as a table, and what becomes of it.
 *
 * R1 A name of a known vendor's namespace that is not in its table is reported: it may change what runs there.
 * R2 `docs/reference/models.md` is this table.
 */

/**
 * `mapped`: it means here what it means there. `data`: it is for people or tools and stays in the file. `accepted`: what
 * it asks for is so anyway, or cannot matter. `code`: of another engine; see `unbound-tasks`. `listener`: code that runs beside an element; see `listeners`.
 * `refused`: it would change what runs; the note says what to do instead.
 */
export type ExtensionStatus = 'mapped' | 'data' | 'accepted' | 'code' | 'listener' | 'refused';

export interface ExtensionRow {
  readonly kind: 'attribute' | 'element';
  readonly name: string;
  /** Local names of the elements, of BPMN or of the vendor, on or in which it may stand; null: any. */
  readonly on: readonly string[] | null;
  readonly status: ExtensionStatus;
  /** The note says how the extension is translated, why it needs no translation, or what to write instead. */
  readonly note: string;
  /** A refused attribute is still accepted with one of these values, or a blank one, because they ask for nothing. */
  readonly harmless?: readonly string[];
}

export interface DialectRegistry {
  /** `Camunda 8 (Zeebe)`. */
  readonly name: string;
  /** The prefix under which people know it. */
  readonly prefix: string;
  readonly namespaces: readonly string[];
  readonly rows: readonly ExtensionRow[];
}

/** `names`, separated by spaces, on elements separated by spaces; `*`: any. */
export function rows(
  kind: ExtensionRow['kind'],
  status: ExtensionStatus,
  on: string,
  names: string,
  note: string,
): readonly ExtensionRow[] {
  const owners = on === '*' ? null : on.split(' ');
  return names.split(' ').map((name) => ({ kind, name, on: owners, status, note }));
}

/** Attributes that are refused, except with one of the `harmless` values. */
export function refusedUnless(
  harmless: readonly string[],
  on: string,
  names: string,
  note: string,
): readonly ExtensionRow[] {
  return rows('attribute', 'refused', on, names, note).map((row) => ({ harmless, ...row }));
}

/** The row of a name on an owner; `misplaced`: the name is known elsewhere. */
export function findRow(
  { rows: all }: DialectRegistry,
  kind: ExtensionRow['kind'],
  name: string,
  owner: string,
): ExtensionRow | 'misplaced' | null {
  const named = all.filter((row) => row.kind === kind && row.name === name);
  return (
    named.find(({ on }) => on?.includes(owner) === true) ??
    named.find(({ on }) => on === null) ??
    (named.length === 0 ? null : 'misplaced')
  );
}
