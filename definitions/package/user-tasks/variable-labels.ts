/** Finds the titles that schemas and forms give to the variables which a user task sees. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { PackageFacts } from '../../checks/types/package-facts.ts';
import { VariableTypes } from '../../checks/types/variable-types.ts';
import { membersOf, type StaticType } from '../../feel/check/static-type.ts';
import type { UserTask } from '../../model/model.ts';
import { fieldsWrittenBy, type TaskPlace } from './earlier-entries.ts';

/** A schema that refers to itself has endless paths. The shortest get their labels. */
const MAX_PATHS = 2_000;

const known = new WeakMap<UserTask, ReadonlyMap<string, string>>();

/** The keys are dotted paths without the positions of rows. */
export function variableLabelsAt(place: TaskPlace): ReadonlyMap<string, string> {
  return getOrAdd(known, place.node, () => findLabels(place));
}

function findLabels({ model, process, node }: TaskPlace): ReadonlyMap<string, string> {
  const labels = new Map<string, string>();
  for (const each of process.nodes.values())
    for (const [path, { label }] of fieldsWrittenBy(each, model))
      if (label !== undefined) labels.set(path, label);
  const types = VariableTypes.ofPackage(new PackageFacts(model))(process);
  const paths = [...types.names()].flatMap((name) =>
    types.alternativesOf(name, types.graph.beginOf(node)).map((type): [string, StaticType] => [name, type]),
  );
  // This loop also visits the paths that it adds.
  for (const [path, type] of paths) {
    for (const member of paths.length < MAX_PATHS ? membersOf(type) : []) {
      if (member.kind === 'list') paths.push([path, member.element]);
      if (member.kind !== 'context') continue;
      for (const [name, title] of member.titles ?? []) labels.set(`${path}.${name}`, title);
      for (const [name, entry] of member.entries) paths.push([`${path}.${name}`, entry]);
    }
  }
  return labels;
}
