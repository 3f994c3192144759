/**
 * Finds the ordinary parts of a process's expressions that mention a sensitive name. In `"Pay " + order.id + " to " + account`,
 * the two strings and the path `order.id` are neighbours of the secret.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { argumentValues, childExpressions, pathOf, type Expression } from '../feel/ast.ts';
import type { Computed } from '../model/connector.ts';
import type { ProcessDefinition } from '../model/model.ts';
import { expressionsOf } from '../model/variables/reads-and-writes.ts';
import { ALL_VARIABLES } from '../model/variables/template-names.ts';
import { mentionsOf } from './derivations.ts';

export type Path = readonly string[];

export interface Neighbours {
  readonly strings: readonly string[];
  /** These include the strings in branches. */
  readonly allStrings: readonly string[];
  readonly paths: readonly Path[];
  /** The expressions read these fields of the secrets themselves. */
  readonly secretKeys: readonly string[];
  /** They take items out of these secrets or fields, so a present value cannot tell which items they got. */
  readonly collectionKeys: readonly string[];
}

const known = new WeakMap<ProcessDefinition, Map<string, Neighbours>>();

export function neighboursIn(process: ProcessDefinition, names: ReadonlySet<string>): Neighbours {
  const byNames = getOrAdd(known, process, () => new Map<string, Neighbours>());
  return getOrAdd(byNames, JSON.stringify([...names]), () => {
    const trees = expressionsOf(process)
      .filter((expression) => [...mentionsOf(expression)].some((name) => names.has(name)))
      .map(({ tree }) => tree);
    const paths = trees.flatMap(pathsIn);
    const isSecret = (path: Path): boolean => path.some((name) => names.has(name));
    return {
      strings: trees.flatMap(fixedStringsIn),
      allStrings: trees.flatMap(stringsIn),
      paths: paths.filter((path) => !isSecret(path)),
      secretKeys: paths.flatMap((path) => path.filter((_, index) => isSecret(path.slice(0, index)))),
      collectionKeys: trees
        .flatMap(collectionsIn)
        .filter(isSecret)
        .flatMap((path) => path.slice(-1)),
    };
  });
}

/** Returns the own texts of the process's templates and of their parameters, and the data that they read, which may be secret. */
export function templatePartsIn({ nodes }: ProcessDefinition): Pick<Neighbours, 'allStrings' | 'paths'> {
  const tasks = [...nodes.values()].filter((node) => 'implementation' in node);
  const templates = tasks.flatMap(({ implementation: each }) =>
    each.kind === 'template' ? each.template : [],
  );
  const params = tasks
    .filter(({ implementation }) => implementation.kind === 'template')
    .flatMap((task) => task.params.map(({ expression }) => expression));
  return {
    allStrings: [...templates, ...params].flatMap(stringsOf),
    paths: [
      ...templates.flatMap(({ names }) => names.map((name) => (name === ALL_VARIABLES ? [] : [name]))),
      ...params.flatMap(({ tree }) => pathsIn(tree)),
    ],
  };
}

export function stringsOf(part: Computed | null): readonly string[] {
  if (part === null || typeof part === 'string') return [part ?? ''];
  return [part.templateText ?? '', ...stringsIn(part.tree)];
}

/** A string in a branch does not count, because a secret may have chosen it. */
function fixedStringsIn(node: Expression): readonly string[] {
  if (node.kind === 'string') return [node.value];
  const isAssembled = node.kind === 'context' || node.kind === 'list' || node.kind === 'arithmetic';
  return isAssembled ? childExpressions(node).flatMap(fixedStringsIn) : [];
}

function stringsIn(node: Expression): readonly string[] {
  return node.kind === 'string' ? [node.value] : childExpressions(node).flatMap(stringsIn);
}

function pathsIn(node: Expression): readonly Path[] {
  const path = pathOf(node);
  return path === null ? childExpressions(node).flatMap(pathsIn) : [path];
}

const READS_ITEMS: ReadonlySet<string> = new Set(['get entries', 'get value', 'string join']);

function collectionsIn(node: Expression): readonly Path[] {
  const inner = childExpressions(node).flatMap(collectionsIn);
  const source = collectionOf(node);
  const path = source && pathOf(source);
  return path ? [path, ...inner] : inner;
}

function collectionOf(node: Expression): Expression | undefined {
  if (node.kind === 'filter') return node.source;
  if (node.kind !== 'invocation' || node.callee.kind !== 'name') return undefined;
  return READS_ITEMS.has(node.callee.name) ? argumentValues(node.arguments)[0] : undefined;
}
