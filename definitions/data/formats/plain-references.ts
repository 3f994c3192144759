/**
 * Before `schema-references`, only validation followed every `$ref`. Other readers took each one for a JSON Pointer from the top of
 * its file. Earlier editions keep the values that this gives to a valid message, and fail no check for what it does not see.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { keysOf, memberAt, partsOf, referredBy, resolutionIn } from '../../../base/schema-references.ts';
import { hasBehaviour, type Edition } from '../../edition.ts';

type Schema = Readonly<Record<string, unknown>>;

/** Takes the `$ref` as it is written: an escape stays, an `$id` means nothing, and an anchor is the top. */
export function takenLiterally(root: unknown, { $ref }: Schema): unknown {
  return typeof $ref === 'string' && $ref.startsWith('#')
    ? memberAt(root, keysOf($ref.split('/')))
    : undefined;
}

/** Follows a `$ref` only if it is a JSON Pointer from the top. */
export function referredByPointer(root: unknown, schema: Schema): unknown {
  const found = /^#(?:\/|$)/.test(String(schema['$ref'])) ? resolutionIn(root, schema) : undefined;
  return found?.start === root ? found?.schema : undefined;
}

export interface ReferenceHolder {
  readonly edition?: Edition | undefined;
  /** The checks run on trial, to find what the edition keeps them from seeing. */
  readonly followsAllReferences?: true | undefined;
}

export function followsAll(holder: ReferenceHolder): boolean {
  return holder.followsAllReferences === true || hasBehaviour(holder, 'schema-references');
}

/** Tells whether every schema of a package reads the same with and without `schema-references`. */
export function arePlain(folders: ReadonlyMap<string, ReadonlyMap<string, unknown>>): boolean {
  return [...folders.values()].every((folder) => [...folder.values()].every(hasPlainReferences));
}

const plainSchemas = new WeakMap<object, boolean>();

/** Tells whether the schema reads the same with and without `schema-references`. */
export function hasPlainReferences(root: unknown): boolean {
  if (typeof root !== 'object' || root === null) return true;
  const isPlain = (part: Schema): boolean =>
    takenLiterally(root, part) === referredBy(root, part) &&
    (part === root || typeof part['$id'] !== 'string');
  return getOrAdd(plainSchemas, root, () => partsOf(root).every(isPlain));
}
