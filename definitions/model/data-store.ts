/** Data stores: a reference to one record, and the stores that a package keeps in a table of its own. */
import type { Place } from '../../base/engine-error.ts';
import type { CompiledExpression } from '../feel.ts';

/** `q:store` on a data store reference: one record of a data store. BPMN 2.0.2 §10.4.1, data store. */
export interface StoreReference {
  /** The store's name: that of the `dataStore` it refers to, else of the reference itself. */
  readonly store: string;
  readonly key: CompiledExpression;
  /** The record stays locked until the turn's commit. */
  readonly isForUpdate: boolean;
  /** The property of the record that is read or written; null: the whole value. */
  readonly field: string | null;
  /**
   * A write takes place only when the present value (of the field, if any) equals this; else the element fails.
   * `unchanged`: only when the record is as the instance last read it.
   */
  readonly expect: CompiledExpression | 'unchanged' | null;
  readonly place: Place;
}

/** An entry of `datastores.yaml`. */
export interface DeclaredStore {
  readonly name: string;
  /** References to secrets. Null: the URL has it. */
  readonly urlReference: string;
  readonly userReference: string | null;
  readonly passwordReference: string | null;
  /** In the order in which they run. */
  readonly migrations: readonly { readonly path: string; readonly sql: string }[];
  /** A process reads or writes it, so it needs the table. */
  readonly isUsed: boolean;
  readonly place: Place;
}

/** The table `data_store` of a declared store, as it was found at deployment. */
export interface StoreTable {
  readonly schema: string;
  /** The package's labels by the optional columns that the table has for them. */
  readonly labels: Readonly<Record<string, string>>;
}
