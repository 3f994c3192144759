/** Tells which fields of an answer, a message or a result a package reads. It goes by names, and in doubt a field is read. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { overlap, readsIn } from '../../model/variables/accesses.ts';
import { expressionsOf, readsAndWrites, type Origin } from '../../model/variables/reads-and-writes.ts';
import type { SchemaObject } from '../expressions/schema-types.ts';
import { ANY_KEY } from './compare-schemas.ts';

type Path = readonly string[];

/** A value of such an origin is not computed from the instance's variables. */
const FROM_OUTSIDE: readonly Origin['kind'][] = ['answer', 'message', 'person'];

export class ReceivedValue {
  /** These words stand where they may name a field of the value. */
  readonly #words = new Set<string>();
  /** These paths are read from a variable that may hold the value. */
  readonly #paths: Path[] = [];
  /** These paths are read from a variable that holds nothing else. */
  readonly #certainPaths: Path[] = [];

  /** @param isSource tells whether a write stores the value */
  constructor(
    { processes, files }: Pick<PackageModel, 'processes' | 'files'>,
    isSource: (origin: Origin) => boolean,
  ) {
    for (const process of processes.values()) this.#addProcess(process, isSource);
    for (const { content } of files.filter(({ path }) => /^(?:rules|templates)\//.test(path)))
      for (const [word] of new TextDecoder().decode(content).matchAll(/[\p{L}\p{N}_]+/gu))
        this.#words.add(word);
  }

  /** Tells whether a step reads the field by its name. */
  isRead(path: Path): boolean {
    const name = path.findLast((key) => key !== ANY_KEY);
    return name === undefined ? this.#paths.length > 0 : this.#words.has(name);
  }

  /** Tells whether a step reads the field, or passes on a value that contains it. */
  isUsed(path: Path): boolean {
    const fields = path.filter((key) => key !== ANY_KEY);
    return this.isRead(path) || this.#paths.some((read) => overlap(read, fields));
  }

  /** Names a field that is certainly read from this value, and not from the other. */
  fieldBeyond(other: ReceivedValue): string | undefined {
    return this.#certainPaths.find((path) => path.length > 0 && !other.isRead(path))?.join('.');
  }

  /** Returns a schema that has each field which is certainly read as an optional one. */
  schemaOfReads(): SchemaObject {
    return schemaOfPaths(this.#certainPaths);
  }

  #addProcess(process: ProcessDefinition, isSource: (origin: Origin) => boolean): void {
    const origins = new Map<string | undefined, Origin[]>();
    let passesAll = false;
    for (const node of process.nodes.values()) {
      const { writes, readsAll } = readsAndWrites(node);
      passesAll ||= readsAll && node.kind !== 'userTask';
      for (const { path, origin } of writes) getOrAdd(origins, path[0], () => []).push(origin);
    }
    if (passesAll && [...origins.values()].flat().some(isSource)) this.#paths.push([]);
    const isMerged = origins.get(undefined)?.some(isSource) === true;
    const holdsOtherData = (name: string): boolean =>
      !isMerged &&
      name !== 'payload' &&
      process.inputs?.has(name) !== true &&
      origins.get(name)?.every((origin) => FROM_OUTSIDE.includes(origin.kind) && !isSource(origin)) === true;
    const expressions = expressionsOf(process);
    for (const { tree } of expressions) this.#addWords(tree, holdsOtherData);
    for (const { path } of readsIn(expressions)) {
      const own = origins.get(path[0]) ?? [];
      if (isMerged) this.#paths.push(path);
      if (!own.some(isSource)) continue;
      this.#paths.push(path.slice(1));
      if (own.every(isSource)) this.#certainPaths.push(path.slice(1));
    }
  }

  #addWords(tree: Expression, holdsOtherData: (name: string) => boolean): void {
    let root = tree;
    while (root.kind === 'path') root = root.source;
    if (root.kind === 'name' && holdsOtherData(root.name)) return;
    if (tree.kind === 'path') this.#words.add(tree.property.name);
    if (tree.kind === 'name') this.#words.add(tree.name);
    // `get value` takes the name of a field as a string.
    if (tree.kind === 'string') this.#words.add(tree.value);
    for (const child of childExpressions(tree)) this.#addWords(child, holdsOtherData);
  }
}

/** A path into a list reads the field of each item. */
function schemaOfPaths(paths: readonly Path[]): SchemaObject {
  const byField = new Map<string, Path[]>();
  for (const [name, ...rest] of paths) if (name !== undefined) getOrAdd(byField, name, () => []).push(rest);
  if (byField.size === 0) return {};
  const properties = Object.fromEntries([...byField].map(([name, inner]) => [name, schemaOfPaths(inner)]));
  return { properties, items: { properties } };
}
