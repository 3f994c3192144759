/** The values in a package's scenarios show how its data is spelt, where no schema says so. They may leave fields out. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext, ownProperty, type Value } from '../../data/values/value.ts';
import type { Expression } from '../../feel/ast.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { readsAndWrites, type Origin } from '../../model/variables/reads-and-writes.ts';
import { pathOf } from '../nulls/guards.ts';

export interface Sample {
  /** A scenario gives the first three kinds of value, and expects the others. */
  readonly kind: 'received' | 'submitted' | 'started' | 'sent' | 'variables';
  /** This is a channel, a user task or a process. It is empty for expected variables. */
  readonly owner: string;
  readonly value: Value;
  readonly file: string;
}

/** A variable keeps no more samples, because variables that copy each other would multiply them. */
const MAX_SAMPLES = 200;

/** Lists the values that the scenarios put into each variable of the process, and the strings that its own steps do. */
export function sampledVariablesOf(
  process: ProcessDefinition,
  samples: readonly Sample[],
): ReadonlyMap<string, readonly Value[]> {
  const variables = new Map<string, Value[]>();
  const add = (name: string | undefined, value: Value): void => {
    if (name !== undefined) {
      const values = getOrAdd(variables, name, () => []);
      if (values.length < MAX_SAMPLES) values.push(value);
    } else if (isContext(value)) for (const [key, entry] of Object.entries(value)) add(key, entry);
  };
  const resultsOf = (node: Expression): readonly Value[] => {
    if (node.kind === 'string') return [node.value];
    if (node.kind === 'if') return [node.consequent, node.alternative].flatMap(resultsOf);
    const [name = '', ...fields] = pathOf(node, '');
    return valuesAt(variables.get(name) ?? [], fields);
  };
  const valuesOf = (origin: Origin): readonly Value[] => {
    if (origin.kind !== 'mapping' && origin.kind !== 'item') return sampledValuesOf(origin, samples);
    return resultsOf(origin.expression.tree);
  };
  for (const value of select(samples, 'started', process.id)) add(undefined, value);
  for (const node of process.nodes.values()) {
    for (const { path, origin } of readsAndWrites(node).writes)
      for (const value of path.length > 1 ? [] : valuesOf(origin)) add(path[0], value);
  }
  return variables;
}

export function sampledValuesOf(origin: Origin, samples: readonly Sample[]): readonly Value[] {
  if (origin.kind === 'message') return select(samples, 'received', origin.source.channel);
  if (origin.kind === 'person') return select(samples, 'submitted', origin.task.id);
  if (origin.kind === 'error-report') return select(samples, 'received', ERROR_REPORTS);
  if (origin.kind !== 'answer' || origin.task.implementation.kind !== 'channel') return [];
  return select(samples, 'received', origin.task.implementation.channel);
}

/** The variables that come with a BPMN error have this owner, which is no channel's name. */
export const ERROR_REPORTS = '';

function select(samples: readonly Sample[], kind: Sample['kind'], owner: string): readonly Value[] {
  return samples.filter((each) => each.kind === kind && each.owner === owner).map(({ value }) => value);
}

/** As in FEEL, the field of a list is that field of each item. */
export function valuesAt(values: readonly Value[], [name, ...rest]: readonly string[]): readonly Value[] {
  const items = values.flatMap((value) => value);
  if (name === undefined) return items;
  return valuesAt(
    items.filter(isContext).map((item) => ownProperty(item, name) ?? null),
    rest,
  );
}

export function keysOf(values: readonly Value[]): readonly string[] {
  return [...new Set(values.filter(isContext).flatMap((value) => Object.keys(value)))];
}
