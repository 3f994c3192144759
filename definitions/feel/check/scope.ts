/** Describes the names and types that are known around an expression before it runs. */
import type { TypeLookup } from '../compile/scope.ts';
import type { FeelDialect } from '../dialect.ts';
import type { StaticType } from './static-type.ts';

/** Names and their types, as a map has them. */
export interface KnownTypes {
  get(name: string): StaticType | undefined;
  keys(): Iterable<string>;
}

export interface CheckScope {
  /** The variables that there may be. */
  readonly names: KnownTypes;
  /** An unknown name is reported with this severity. It is `nothing` where other names may exist. */
  readonly unknownNames: 'error' | 'warning' | 'nothing';
  /** A variable may be a function, as in decision models. In processes none is. Default: false. */
  readonly mayHoldFunctions?: boolean;
  /** Says which functions are built in. Default: `standard`. */
  readonly dialect?: FeelDialect;
  /** This is the type of `?`. Default: null, which gives `?` no meaning. */
  readonly input?: StaticType | null;
  /** The types of a model. Default: only those of the standard. */
  readonly types?: TypeLookup;
}
