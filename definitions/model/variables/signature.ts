/** A process with `inputs` is a function: it gets exactly these variables, may give a result, and leaves its undo steps to its caller. */
import type { Place } from '../../../base/engine-error.ts';
import type { FeelType } from '../../feel/compile/conformance.ts';
import type { ParamDefinition } from '../messaging.ts';

export interface Signature {
  /** Each input is a declared variable too. Without this map, a caller may give any variables. */
  readonly inputs?: ReadonlyMap<string, InputDeclaration>;
  /** These fields are evaluated when the process ends. Only a process with `inputs` has them. */
  readonly result?: readonly ParamDefinition[];
}

export interface InputDeclaration {
  readonly name: string;
  readonly type: FeelType | { readonly kind: 'schema'; readonly schemaName: string };
  /** An optional input may be left out, and is then null. */
  readonly isOptional: boolean;
  readonly place: Place;
}
