/** Offers four eyes as one choice, which sets `excludedUsers` to the requester, or to the `completedBy` of an earlier user task. */
import { nodesIn, stringIn, type ModdleNode } from '../moddle.ts';
import type { Section } from './section.ts';
import { listSlot, propertySlot, type Slot } from './slot.ts';

export function fourEyesSections(node: ModdleNode, slotOf: (node: ModdleNode) => Slot): readonly Section[] {
  const settingsOf = (owner: ModdleNode, type = 'q:UserTask'): Slot =>
    listSlot(propertySlot(slotOf(owner), 'extensionElements', 'bpmn:ExtensionElements'), type, 0, false);
  const variableOf = (step: ModdleNode): string => {
    if (step.$type === 'bpmn:StartEvent') return stringIn(settingsOf(step, 'q:Request').get(), 'startedBy');
    if (!isUserTask(step)) return '';
    const given = stringIn(settingsOf(step).get(), 'completedBy');
    return given || `completerOf_${stringIn(step, 'id').replaceAll(/\W/g, '_')}`;
  };
  const earlier = (isUserTask(node) ? nodesBefore(node) : []).filter((step) => variableOf(step) !== '');
  if (earlier.length === 0) return [];
  const names = [...new Set(earlier.map(variableOf))];
  const choices = names.map((name) => {
    const steps = earlier.filter((step) => variableOf(step) === name);
    return { steps, value: `=${name}`, label: labelOf(steps) };
  });
  if (names.length > 1)
    choices.push({ steps: earlier, value: `=[${names.join(', ')}]`, label: 'Any of these' });
  const set = (chosen: string): void => {
    for (const task of choices.find(({ value }) => value === chosen)?.steps.filter(isUserTask) ?? [])
      settingsOf(task).update({ completedBy: variableOf(task) });
    settingsOf(node).update({ excludedUsers: chosen || undefined });
  };
  const field = {
    id: 'four-eyes',
    label: 'Not the person who did',
    hint: 'A person must have done that on every path to this task.',
    options: choices.map(({ value, label }) => [value, label] as const),
    value: stringIn(settingsOf(node).get(), 'excludedUsers'),
    set,
  };
  return [{ id: 'four-eyes', label: 'Four eyes', fields: [field] }];
}

function isUserTask({ $type }: ModdleNode): boolean {
  return $type === 'bpmn:UserTask';
}

/** A variable holds one person. So of copied tasks that share one, and of a loop's runs, it excludes only the last. */
function labelOf(steps: readonly ModdleNode[]): string {
  const tasks = steps.filter(isUserTask);
  if (tasks.length === 0) return 'The request';
  const names = tasks.map((task) => stringIn(task, 'name') || stringIn(task, 'id')).join(' or ');
  const isRepeated = tasks.length > 1 || nodesIn(tasks[0], 'loopCharacteristics').length > 0;
  return isRepeated ? `${names} (only the last to do it)` : names;
}

function nodesBefore(node: ModdleNode): ModdleNode[] {
  const reached = new Set([node]);
  // A set's iterator also visits the nodes that are added meanwhile.
  for (const each of reached) {
    // A file need not list the incoming arrows of a node.
    const arrows = nodesIn(each.$parent, 'flowElements').filter((arrow) => arrow['targetRef'] === each);
    const sources = arrows.flatMap((arrow) => nodesIn(arrow, 'sourceRef'));
    for (const other of [...sources, ...nodesIn(each, 'attachedToRef'), ...nodesIn(each, '$parent')])
      reached.add(other);
  }
  return [...reached].filter((each) => each !== node);
}
