/**
 * Defines the tables that list each vendor's BPMN extensions and how they are treated.
 *
 * A name in a known vendor's namespace is reported if its table lacks it, because it may affect execution.
 * The reference lists the same tables.
 */

/**
 * How an extension is treated. `mapped`: it has its vendor's meaning. `data`: it is only for people or tools.
 * `accepted`: it asks for the default, or cannot matter. `code`: it is another engine's code; see `unbound-tasks`.
 * `listener`: it is code that runs beside an element; see `listeners`.
 * `refused`: it would affect execution, and the note says what to do instead.
 */
export type ExtensionStatus = 'mapped' | 'data' | 'accepted' | 'code' | 'listener' | 'refused';

export interface ExtensionRow {
  readonly kind: 'attribute' | 'element';
  readonly name: string;
  /** The local names of the elements that may have the extension. Null allows any element. */
  readonly on: readonly string[] | null;
  readonly status: ExtensionStatus;
  /** The note says how the extension is translated, why it needs no translation, or what to write instead. */
  readonly note: string;
  /** A refused attribute is still accepted with one of these values, or a blank one, because they ask for nothing. */
  readonly harmless?: readonly string[];
}

export interface DialectRegistry {
  /** The vendor's display name, such as `Camunda 8 (Zeebe)`. */
  readonly name: string;
  /** The usual XML prefix of the vendor's namespace. */
  readonly prefix: string;
  readonly namespaces: readonly string[];
  readonly rows: readonly ExtensionRow[];
}

type Names = string | readonly string[];

/** Builds one row for each name. `on` names the elements that may have the extension, or is `*` for any element. */
export function rows(
  kind: ExtensionRow['kind'],
  status: ExtensionStatus,
  on: Names,
  names: Names,
  note: string,
): readonly ExtensionRow[] {
  const owners = on === '*' ? null : [on].flat();
  return [names].flat().map((name) => ({ kind, name, on: owners, status, note }));
}

/** Builds the rows for attributes that are refused unless they have one of the `harmless` values. */
export function refusedUnless(
  harmless: readonly string[],
  on: Names,
  names: Names,
  note: string,
): readonly ExtensionRow[] {
  return rows('attribute', 'refused', on, names, note).map((row) => ({ harmless, ...row }));
}

/** Finds the row for an extension on an element. It returns `misplaced` if the name is known only on other elements. */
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
