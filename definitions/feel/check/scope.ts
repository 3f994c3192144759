/** Describes the names and types that are known around an expression before it runs. */
import type { TypeLookup } from '../compile/scope.ts';
import type { FeelDialect } from '../dialect.ts';
import type { StaticType } from './static-type.ts';

/** Looks up types by name. A `Map` satisfies this interface. */
export interface KnownTypes {
  get(name: string): StaticType | undefined;
  keys(): Iterable<string>;
}

export interface CheckScope {
  /** The known variables and their types. */
  readonly names: KnownTypes;
  /** An unknown name is reported with this severity. It is `nothing` where other names may exist. */
  readonly unknownNames: 'error' | 'warning' | 'nothing';
  /** A variable may be a function, as in decision models. In processes none is. Default: false. */
  readonly mayHoldFunctions?: boolean;
  /** Says which functions are built in. Default: `standard`. */
  readonly dialect?: FeelDialect;
  /** This is the type of `?`. Default: null, which gives `?` no meaning. */
  readonly input?: StaticType | null;
  /** Looks up the types that a decision model defines. Default: only the standard's types are known. */
  readonly types?: TypeLookup;
}
