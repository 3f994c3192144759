/** Gives a task an input for each one of the decision that was chosen for it. */
import type { KnownPath, ModelCheck } from '../../../base/operate/editor.ts';
import { nodesIn, stringIn } from '../moddle.ts';
import { propertySlot, type Slot } from './slot.ts';

/** An input that has a value stays, also if this decision does not take it. Lint then marks it, and the author decides. */
export function fillDecisionInputs(task: Slot, { decisions, variables }: ModelCheck): void {
  const decision = decisions.find(({ id }) => `decision:${id}` === stringIn(task.get(), 'implementation'));
  if (decision === undefined) return;
  const extensions = propertySlot(task, 'extensionElements', 'bpmn:ExtensionElements');
  const all = nodesIn(extensions.get(), 'values');
  const kept = all.filter((node) => node.$type !== 'q:Param' || stringIn(node, 'expression') !== '');
  const added = decision.inputs
    .filter((name) => !kept.some((node) => node.$type === 'q:Param' && stringIn(node, 'name') === name))
    .map((name) => task.factory.create('q:Param', { name, expression: sourceOf(name, variables.before) }));
  if (added.length > 0 || kept.length < all.length) extensions.update({ values: [...kept, ...added] });
}

/** Finds the variable or field of this name. If there are several or none, the value stays empty, and lint asks for it. */
function sourceOf(name: string, known: readonly KnownPath[]): string | undefined {
  const [only, other] = known.filter(({ path }) => path === name || path.endsWith(`.${name}`));
  return other === undefined ? only?.path : undefined;
}
