/**
 * Finds the target of a `$ref`: in its own JSON Schema, or among those of a package by a path or an `$id`. Nothing is fetched.
 * Whatever reads a schema, other than to validate, follows references through this file. Its results are those of ajv.
 */
import { getOrAdd } from './get-or-add.ts';
import { isObject } from './plain-data.ts';
import { quoteText } from './quote-text.ts';

type Members = Readonly<Record<string, unknown>>;

export interface SchemaFile {
  readonly path: string;
  readonly root: unknown;
  /** The schemas that have an id or an anchor, by their URI. */
  readonly named: Map<string, Set<unknown>>;
  /** The URI against which each schema's references are resolved. */
  readonly bases: Map<unknown, string>;
}

export interface Target {
  readonly file: SchemaFile;
  readonly schema: unknown;
}

export interface Resolution extends Target {
  /** The reference names this schema by its file, id or anchor. `keys` lead from there to the target. */
  readonly start: unknown;
  readonly keys: readonly string[];
}

/** The value of these keywords maps names to schemas. */
export const SCHEMA_MAPS =
  /^(?:properties|patternProperties|dependentSchemas|dependencies|\$defs|definitions)$/;
/** The value of these keywords is a schema or a list of schemas. */
export const SUBSCHEMAS =
  /^(?:allOf|anyOf|oneOf|not|if|then|else|items|prefixItems|contains|propertyNames|(?:additional|unevaluated)(?:Items|Properties))$/;
/** The value of these keywords is data, even if it looks like a schema. */
export const DATA_KEYWORDS = /^(?:type|const|enum|default|examples|required|dependentRequired)$/;

const FILES = 'package://files/';
/** All relative ids share one base. GitHub's schemas rely on that: `issues/opened` refers to `common/user`, without `../`. */
const RELATIVE_IDS = 'package://ids/';

export class SchemaFiles {
  /** The files that another file refers to. */
  readonly referredPaths = new Set<string>();
  readonly #paths: ReadonlySet<string>;
  readonly #parse: (path: string) => unknown;
  readonly #files = new Map<string, SchemaFile | null>();

  /** @param parse returns undefined for a file that is not JSON */
  constructor(paths: Iterable<string>, parse: (path: string) => unknown) {
    this.#paths = new Set(paths);
    this.#parse = parse;
  }

  at(path: string): SchemaFile | null {
    return getOrAdd(this.#files, path, () => {
      const root = this.#parse(path);
      if (root === undefined) return null;
      const file = { path, root, named: new Map(), bases: new Map() };
      index(file, root, isObject(root) && root['$id'] !== undefined ? RELATIVE_IDS : urlOf(path));
      return file;
    });
  }

  /** Returns the target of a reference in the schema `from`, or says why there is none. */
  resolve(reference: string, { file, schema }: Target): Resolution | string {
    const [address = '', fragment = ''] = reference.split('#');
    const uri = resolved(address, file.bases.get(schema) ?? urlOf(file.path));
    const [resource, twin] = this.#resources(uri, address, file);
    const subject = `$ref ${quoteText(reference)} in ${file.path}`;
    if (resource === undefined)
      return `${subject} is neither the relative path nor the $id of a readable .json file under schemas/`;
    if (twin !== undefined) return `${subject} is an $id in both ${resource.file.path} and ${twin.file.path}`;
    if (resource.file !== file) this.referredPaths.add(resource.file.path);
    const anchor = `${resource.file.bases.get(resource.schema) ?? ''}#${decoded(fragment)}`;
    const [start, other] = /^(?:\/|$)/.test(fragment)
      ? [resource.schema]
      : (resource.file.named.get(anchor) ?? []);
    const keys = fragment === '/' ? [] : keysOf(fragment.split('/').map(decoded));
    const found = memberAt(start, keys);
    if (found !== undefined && other === undefined)
      return { file: resource.file, schema: found, start, keys };
    return `${subject} names ${found === undefined ? 'nothing' : 'several schemas'} in ${resource.file.path}`;
  }

  /** An absolute id comes before a path, and a path before a relative id. */
  #resources(uri: string, address: string, from: SchemaFile): readonly Target[] {
    const own = namedIn(from, uri);
    if (own.length > 0) return own;
    const located = resolved(address, urlOf(from.path));
    const path = located.startsWith(FILES) ? decoded(located.slice(FILES.length)) : '';
    const file = this.#paths.has(path) ? this.at(path) : null;
    const byPath = file === null ? [] : [{ file, schema: file.root }];
    if (file !== null && uri.startsWith('package:')) return byPath;
    const byId = [...this.#paths].flatMap((each) => namedIn(this.at(each), uri));
    // A package may hold two copies of a set of schemas. Each refers to its own files, which are the nearest.
    const nearest = Math.max(...byId.map((each) => sharedFolders(each.file, from)));
    return byId.length === 0 ? byPath : byId.filter((each) => sharedFolders(each.file, from) === nearest);
  }
}

const documents = new WeakMap<object, SchemaFiles>();
const DOCUMENT = 'schema.json';

/** Resolves the `$ref` of a part of the self-contained schema `root`. Returns undefined if it has none, or one that leads outside. */
export function resolutionIn(root: unknown, schema: unknown): Resolution | undefined {
  if (!isObject(root) || !isObject(schema) || typeof schema['$ref'] !== 'string') return undefined;
  const files = filesOf(root);
  const file = files.at(DOCUMENT);
  const found = file && files.resolve(schema['$ref'], { file, schema });
  return found === null || typeof found === 'string' ? undefined : found;
}

/** Returns the schema to which a part of `root` refers. ajv follows a dynamic reference correctly only to an anchor at the top. */
export function referredBy(root: unknown, schema: unknown): unknown {
  if (!isObject(root) || !isObject(schema) || '$ref' in schema) return resolutionIn(root, schema)?.schema;
  const { $dynamicAnchor, $recursiveAnchor } = root;
  const isToTop =
    (typeof $dynamicAnchor === 'string' && schema['$dynamicRef'] === `#${$dynamicAnchor}`) ||
    ($recursiveAnchor === true && schema['$recursiveRef'] === '#');
  return isToTop ? root : undefined;
}

/** Lists the self-contained schema and all its parts. */
export function partsOf(root: unknown): readonly Members[] {
  const file: SchemaFile = { path: DOCUMENT, root, named: new Map(), bases: new Map() };
  index(file, root, FILES);
  // A pointer may lead to what looks like data, such as `components/schemas/type`. The iterator also visits the added parts.
  for (const part of file.bases.keys()) {
    const target = referredBy(root, part);
    if (!file.bases.has(target)) index(file, target, FILES);
  }
  return [...file.bases.keys()].filter(isObject);
}

function filesOf(root: Members): SchemaFiles {
  return getOrAdd(documents, root, () => new SchemaFiles([DOCUMENT], () => root));
}

/** @param steps a JSON Pointer, split at its slashes */
export function keysOf(steps: readonly string[]): readonly string[] {
  return steps.slice(1).map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}

export function memberAt(root: unknown, keys: readonly string[]): unknown {
  let found = root;
  for (const key of keys) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, key)) return undefined;
    found = (found as Members)[key];
  }
  return found;
}

function index(file: SchemaFile, schema: unknown, outerBase: string): void {
  if (!isObject(schema)) return;
  const name = (uri: string): unknown => getOrAdd(file.named, uri, () => new Set()).add(schema);
  // Up to draft-07, an anchor is written as the fragment of an id.
  const [id = '', idAnchor] = typeof schema['$id'] === 'string' ? schema['$id'].split('#') : [];
  const base = resolved(id, outerBase);
  file.bases.set(schema, base);
  if (id !== '' || schema === file.root) name(base);
  for (const anchor of [idAnchor, schema['$anchor'], schema['$dynamicAnchor']])
    if (typeof anchor === 'string' && anchor !== '') name(`${base}#${anchor}`);
  for (const [keyword, value] of Object.entries(schema)) {
    if (DATA_KEYWORDS.test(keyword)) continue;
    const isMany = Array.isArray(value)
      ? SUBSCHEMAS.test(keyword)
      : SCHEMA_MAPS.test(keyword) && isObject(value);
    for (const inner of isMany ? Object.values(value as Members) : [value]) index(file, inner, base);
  }
}

function namedIn(file: SchemaFile | null, uri: string): readonly Target[] {
  return file === null ? [] : [...(file.named.get(uri) ?? [])].map((schema) => ({ file, schema }));
}

function sharedFolders(one: SchemaFile, other: SchemaFile): number {
  const folders = other.path.split('/');
  return one.path.split('/').findIndex((folder, depth) => folder !== folders[depth]);
}

function urlOf(path: string): string {
  return FILES + path.split('/').map(encodeURIComponent).join('/');
}

function resolved(address: string, base: string): string {
  if (address === '') return base;
  if (URL.canParse(address, base)) return new URL(address, base).href;
  // A relative id inside a URN is no base.
  return URL.canParse(address) ? new URL(address).href : address;
}

/** A `%` that begins no escape stays. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
