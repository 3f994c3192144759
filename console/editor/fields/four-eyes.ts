/** Offers four eyes as one choice, which sets `completedBy` on an earlier user task and `excludedUsers` on this one. */
import { nodesIn, stringIn, type ModdleNode } from '../moddle.ts';
import type { Section } from './section.ts';
import { listSlot, propertySlot, type Slot } from './slot.ts';

export function fourEyesSections(node: ModdleNode, slotOf: (node: ModdleNode) => Slot): readonly Section[] {
  const earlier = node.$type === 'bpmn:UserTask' ? userTasksBefore(node) : [];
  if (earlier.length === 0) return [];
  const settingsOf = (task: ModdleNode): Slot =>
    listSlot(
      propertySlot(slotOf(task), 'extensionElements', 'bpmn:ExtensionElements'),
      'q:UserTask',
      0,
      false,
    );
  const completerOf = (task: ModdleNode): string =>
    stringIn(settingsOf(task).get(), 'completedBy') ||
    `completerOf_${stringIn(task, 'id').replaceAll(/\W/g, '_')}`;
  const choices = earlier.map((task) => ({
    tasks: [task],
    value: `=${completerOf(task)}`,
    label: stringIn(task, 'name') || stringIn(task, 'id'),
  }));
  if (earlier.length > 1)
    choices.push({
      tasks: earlier,
      value: `=[${earlier.map(completerOf).join(', ')}]`,
      label: 'Any of these',
    });
  const set = (chosen: string): void => {
    for (const task of choices.find(({ value }) => value === chosen)?.tasks ?? [])
      settingsOf(task).update({ completedBy: completerOf(task) });
    settingsOf(node).update({ excludedUsers: chosen || undefined });
  };
  const field = {
    id: 'four-eyes',
    label: 'Not the person who did',
    hint: 'That task must be done on every path to this one.',
    options: choices.map(({ value, label }) => [value, label] as const),
    value: stringIn(settingsOf(node).get(), 'excludedUsers'),
    set,
  };
  return [{ id: 'four-eyes', label: 'Four eyes', fields: [field] }];
}

function userTasksBefore(node: ModdleNode): ModdleNode[] {
  const reached = new Set([node]);
  // A set's iterator also visits the nodes that are added meanwhile.
  for (const each of reached) {
    // A file need not list the incoming arrows of a node.
    const arrows = nodesIn(each.$parent, 'flowElements').filter((arrow) => arrow['targetRef'] === each);
    const sources = arrows.flatMap((arrow) => nodesIn(arrow, 'sourceRef'));
    for (const other of [...sources, ...nodesIn(each, 'attachedToRef'), ...nodesIn(each, '$parent')])
      reached.add(other);
  }
  return [...reached].filter((each) => each !== node && each.$type === 'bpmn:UserTask');
}
