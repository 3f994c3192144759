/** The facts that a row of the catalogue can state about a table. */
import type { Tenancy } from './tenancy.ts';

export type PayloadType = 'text' | 'bytea' | 'jsonb';

/** The table has columns with payloads. They are sealed where they are written, and `sutra db rekey` rewrites them. */
export interface Sealing {
  /** The primary key's columns in order, with their types. */
  readonly key: Readonly<Record<string, string>>;
  /** An SQL expression for the owner, such as an instance id or a tenant, to which the encrypted values are bound. */
  readonly owner: string;
  readonly columns: Readonly<Record<string, PayloadType>>;
  /** The rows have no locks of their own: they may be changed only under the lock of their instance. */
  readonly isLockedByInstance?: true;
  /** The column whose JSON may be packed (`instances/packed-text.ts`). */
  readonly packedColumn?: string;
  /** The column that holds the keyed hash of `data`. */
  readonly hashColumn?: string;
  /** The column with the digest of a request. One that covers a secret is cleared instead of being decrypted. */
  readonly digestColumn?: string;
}

/** The table's rows belong to an instance or a run, and are erased with it. */
export interface Ownership {
  /** The column with the id of the instance or run. */
  readonly column: string;
  /** An extra SQL condition that holds for all rows of the instances in $1, and lets an index find them. */
  readonly within?: string;
  /** An SQL condition for the rows that erasure keeps, because they hold no personal data. */
  readonly except?: string;
  /** The instance can run without these rows, so the loss of their encryption key sets aside only the rows, not the instance. */
  readonly isDispensable?: true;
  /** The rows may stay after retention has deleted the instance. Its subject keys stay as long. */
  readonly mayOutlive?: true;
}

/** The table has rows that belong to no instance. Erasure searches them, and names each match by a kind and an id. */
export interface Search {
  readonly kind: string;
  /** SQL over the row `m` for its id. Default: the primary key, as a JSON list if it has several columns. */
  readonly id?: string;
  /** A condition that selects the rows of the tenant $1. Default: the column `tenant`. */
  readonly ofTenant?: string;
  /** A row is an input that no instance has taken. Erasure reads them all, and deletes those that are certainly the person's. */
  readonly isInput?: true;
  /** A row is judged and named by itself, even while an instance owns it. */
  readonly isApart?: true;
  /** A condition on the rows that an administrator may erase one by one. Default: none may be. */
  readonly erasable?: string;
}

/** Every table must say what erasure does with it, so that a new one cannot be forgotten. */
type ErasureFacts =
  | { readonly owned: Ownership }
  | { readonly searched: Search }
  | { readonly notSearched: string };

export type TableFacts = ErasureFacts & {
  readonly tenancy: Tenancy;
  readonly owned?: Ownership;
  readonly searched?: Search;
  readonly sealed?: Sealing;
  /** Lists filter the table by a caller's scope, down to this column. */
  readonly scope?: 'module' | 'channel';
  /** The audit log looks ids up in this table, to find the tenant that a request concerns. */
  readonly hasAuditedIds?: true;
  /** Rows are claimed from the start of an index, where dead entries gather, so the engine vacuums the table itself. */
  readonly isQueue?: true;
  /** The table takes writes during a split. It holds no work, and replicas or the split itself need it. */
  readonly isUnfenced?: true;
};
