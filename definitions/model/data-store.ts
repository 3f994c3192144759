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
  /** Only this property of the record is read or written. Null stands for the whole record. */
  readonly field: string | null;
  /**
   * The element fails instead of writing unless the current value of the record or field equals this one. With `unchanged`, the
   * record must be as the instance last read it.
   */
  readonly expect: CompiledExpression | 'unchanged' | null;
  readonly place: Place;
}

/** An entry of `datastores.yaml`. */
export interface DeclaredStore {
  readonly name: string;
  /** These three fields refer to secrets. The user or the password is null if the URL contains it. */
  readonly urlReference: string;
  readonly userReference: string | null;
  readonly passwordReference: string | null;
  /** The migrations run in this order. */
  readonly migrations: readonly { readonly path: string; readonly sql: string }[];
  /** A process reads or writes the store, so its table must exist. */
  readonly isUsed: boolean;
  readonly place: Place;
}

/** The table `data_store` of a declared store, as it was found at deployment. */
export interface StoreTable {
  readonly schema: string;
  /** This maps each optional label column that the table has to the package's value for it. */
  readonly labels: Readonly<Record<string, string>>;
}
