/**
 * Makes each JSON Schema of a package self-contained, so that validation, types, OpenAPI and contracts need only one document.
 *
 * - A schema that ajv reads correctly by itself stays as it is, and so does the digest of its contract.
 * - Any other becomes a _bundle_ of draft 2020-12. Each target of a `$ref` is one of its `definitions`, and keywords that their
 *   own draft ignores are left out.
 * - Bundles share the objects of their definitions, so a common file is held and compiled once.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  DATA_KEYWORDS,
  SCHEMA_MAPS,
  SUBSCHEMAS,
  type SchemaFile,
  type SchemaFiles,
  type Target,
} from '../../../base/schema-references.ts';
import type { Steps } from '../../../base/steps.ts';
import { isContext, type Context, type Value } from '../values/value.ts';
import { draftOf, draftProblem, isUnicodePattern } from './compile-schema.ts';

export interface Bundle {
  readonly schema: unknown;
  /** The schema cannot be used as it is written, for example because it refers to another file. */
  readonly isBundleNeeded: boolean;
  /** Says why no bundle can be made. */
  readonly problem: string | undefined;
}

interface Definition extends Target {
  readonly draft: string | undefined;
  readonly uses: Set<Definition>;
  name?: string;
  copy?: Value;
  isBundleNeeded?: true;
  problem?: string;
}

type Entry = readonly [string, Value];

/** A bundle has no use for these keywords, because all its references are pointers into `definitions`. */
const NAMING = /^(?:\$(?:schema|id|anchor|dynamicAnchor|recursiveAnchor|vocabulary|defs)|definitions)$/;
const ANNOTATION = /^(?:\$comment|title|description|default|examples|readOnly|writeOnly|x-.*)$/;
const AFTER_DRAFT_07 =
  /^(?:prefixItems|unevaluated\w+|dependent\w+|m(?:in|ax)Contains|deprecated|\$dynamicRef|\$recursiveRef)$/;
const META_SCHEMA = /^https?:\/\/json-schema\.org\//;

export class SchemaBundles {
  readonly #files: SchemaFiles;
  readonly #definitions = new Map<unknown, Definition>();
  readonly #names = new Set<string>();

  constructor(files: SchemaFiles) {
    this.#files = files;
  }

  *of(file: SchemaFile): Steps<Bundle> {
    const root = this.#definitionOf({ file, schema: file.root });
    const used = new Set<Definition>();
    const reached = new Set([root]);
    for (const each of reached) {
      if (each.copy === undefined) yield;
      each.copy ??= this.#copy(each.schema as Value, each);
      for (const inner of each.uses) {
        used.add(inner);
        reached.add(inner);
      }
    }
    const hasTwinIds = [...file.named.values()].some(({ size }) => size > 1);
    const isBundleNeeded = hasTwinIds || [...reached].some((each) => each.isBundleNeeded);
    const problem = [...reached].find((each) => each.problem)?.problem;
    if (!isBundleNeeded || !isContext(root.copy)) return { schema: file.root, isBundleNeeded, problem };
    const definitions = Object.fromEntries([...used].map(({ name = '', copy = true }) => [name, copy]));
    return { schema: { ...root.copy, definitions }, isBundleNeeded, problem };
  }

  #definitionOf(target: Target): Definition {
    return getOrAdd(this.#definitions, target.schema, () => {
      const draft = draftOf(target.file.root);
      const problem = draftProblem(draft);
      return {
        draft,
        uses: new Set(),
        ...target,
        ...(problem !== null && { problem: `in ${target.file.path}, ${problem}` }),
      };
    });
  }

  #copy(schema: Value, within: Definition): Value {
    if (Array.isArray(schema)) return schema.map((item: Value) => this.#copy(item, within));
    if (!isContext(schema)) return schema;
    const entries = this.#effective(schema, within).flatMap(([keyword, value]): Entry[] => {
      if (keyword === '$ref' && typeof value === 'string')
        return [[keyword, this.#pointer(value, schema, within)]];
      if (SUBSCHEMAS.test(keyword)) return [[keyword, this.#copy(value, within)]];
      if (SCHEMA_MAPS.test(keyword) && isContext(value)) {
        const members = Object.entries(value).map(([name, inner]): Entry => [
          name,
          this.#copy(inner, within),
        ]);
        return [[keyword, Object.fromEntries(members)]];
      }
      // ajv would look for ids inside an unknown keyword.
      return isContext(value) && !DATA_KEYWORDS.test(keyword) ? [] : [[keyword, value]];
    });
    const { patternProperties: byPattern, pattern } = schema;
    const patterns = [pattern, ...Object.keys(isContext(byPattern) ? byPattern : {})];
    if (patterns.some((each) => typeof each === 'string' && !isUnicodePattern(each)))
      within.isBundleNeeded = true;
    return Object.fromEntries(entries);
  }

  /** Returns the keywords that count in the schema's own draft, under the names that they have in draft 2020-12. */
  #effective(schema: Context, within: Definition): readonly Entry[] {
    const { draft } = within;
    const isOld = draft === 'draft-06' || draft === 'draft-07';
    const isTuple = Array.isArray(schema['items']) && draft !== 'draft/2020-12';
    return Object.entries(schema).flatMap(([keyword, value]): Entry[] => {
      if (NAMING.test(keyword) || (isOld && AFTER_DRAFT_07.test(keyword))) return [];
      const isBesideReference = '$ref' in schema && keyword !== '$ref' && !ANNOTATION.test(keyword);
      const isIgnored = (isOld && isBesideReference) || (draft === 'draft-06' && keyword === 'if');
      if (isUnusable(keyword, schema) || isIgnored) {
        within.isBundleNeeded = true;
        return [];
      }
      if (keyword === '$dynamicRef' || keyword === '$recursiveRef')
        within.problem ??= `${keyword} in ${within.file.path} works only in a schema of one file, without ignored keywords`;
      if (keyword === 'additionalItems') return isTuple ? [['items', value]] : [];
      if (keyword === 'prefixItems' && draft === 'draft/2019-09') return [];
      return [[keyword === 'items' && isTuple ? 'prefixItems' : keyword, value]];
    });
  }

  #pointer(reference: string, schema: Context, within: Definition): string {
    const target = this.#files.resolve(reference, { file: within.file, schema });
    // ajv has the meta-schema of its own draft.
    if (META_SCHEMA.test(reference) && (typeof target === 'string' || target.file !== within.file))
      return reference;
    if (typeof target === 'string') {
      within.problem ??= target;
      return reference;
    }
    if (target.file !== within.file) within.isBundleNeeded = true;
    if (schema !== within.file.root && isEmbeddedAlias(schema, reference)) within.isBundleNeeded = true;
    const definition = this.#definitionOf(target);
    within.uses.add(definition);
    definition.name ??= this.#freeName(`${target.file.path}/${reference.split('#')[1] ?? ''}`);
    return `#/definitions/${definition.name}`;
  }

  /** The name follows from the place, so that other schemas of the package do not change a contract's digest. */
  #freeName(place: string): string {
    const words = place.replaceAll(/^schemas\/|(?:\.schema)?\.json\b|\/(?:\$defs|definitions)\b/g, '');
    const base = (words.match(/[\w-]+/g) ?? []).join('_');
    let name = base;
    for (let count = 2; this.#names.has(name); count += 1) name = `${base}_${count}`;
    this.#names.add(name);
    return name;
  }
}

/** No supported draft has these keywords, but ajv refuses `id`, and obeys OpenAPI's `nullable` only beside a fitting `type`. */
function isUnusable(keyword: string, { type, nullable }: Context): boolean {
  if (keyword !== 'nullable') return keyword === 'id';
  return type === undefined || (nullable !== true && (nullable !== false || [type].flat().includes('null')));
}

/** Detects a schema with an id of its own that only refers into itself. ajv follows such a reference without end. */
function isEmbeddedAlias(schema: Context, reference: string): boolean {
  const isAlias = Object.keys(schema).every(
    (key) => key === '$ref' || NAMING.test(key) || ANNOTATION.test(key),
  );
  return (
    isAlias &&
    reference.startsWith('#/') &&
    typeof schema['$id'] === 'string' &&
    !schema['$id'].startsWith('#')
  );
}
