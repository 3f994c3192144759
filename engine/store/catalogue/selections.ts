/** Selects tables from the catalogue by their facts, in the catalogue's order. */
import type { Ownership, Sealing, TableFacts } from './table-facts.ts';
import { tables } from './tables.ts';

export type Table = TableFacts & { readonly name: string };
export type PayloadTable = Sealing & { readonly name: string };
export type OwnedTable = Ownership & { readonly name: string };

export type ScopedTable = {
  [Name in keyof typeof tables]: (typeof tables)[Name] extends { scope: string } ? Name : never;
}[keyof typeof tables];

export const ALL_TABLES: readonly Table[] = Object.entries<TableFacts>(tables).map(([name, facts]) => ({
  name,
  ...facts,
}));

export const PAYLOAD_TABLES: readonly PayloadTable[] = ALL_TABLES.flatMap(({ name, sealed }) =>
  sealed === undefined ? [] : { name, ...sealed },
);

export const OWNED_TABLES: readonly OwnedTable[] = ALL_TABLES.flatMap(({ name, owned }) =>
  owned === undefined ? [] : { name, ...owned },
);

export function tableNamesWith(fact: (table: Table) => boolean | undefined): readonly string[] {
  return ALL_TABLES.filter((table) => fact(table) === true).map(({ name }) => name);
}
