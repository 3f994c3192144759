/** Puts together the sections of one shape or arrow, with the usual ones first. */
import type { Element } from 'bpmn-js/lib/model/Types';
import type Modeler from 'bpmn-js/lib/Modeler';
import type { QElement } from '../../../base/operate/editor.ts';
import { nodesIn, tagOf, type ModdleNode } from '../moddle.ts';
import { assignmentSections, bpmnSections, loopSection } from './bpmn-sections.ts';
import { fourEyesSections } from './four-eyes.ts';
import { qSections } from './q-sections.ts';
import { hasValues, type Section } from './section.ts';
import { slotOf, type Slot } from './slot.ts';

type Kind = readonly [label: string, type: string, definition?: string];

/** A new shape does nothing, so the panel offers its usual types. The wrench on the canvas has all of them. */
const KINDS: Readonly<Record<string, readonly Kind[]>> = {
  task: [
    ['Call a worker or a service', 'ServiceTask'],
    ['Ask a person', 'UserTask'],
    ['Make a decision', 'BusinessRuleTask'],
    ['Call a process', 'CallActivity'],
    ['Send a message', 'SendTask'],
    ['Compute a value', 'ScriptTask'],
  ],
  startEvent: [
    ['Start on a message', 'StartEvent', 'Message'],
    ['Start on a timer', 'StartEvent', 'Timer'],
  ],
  intermediateThrowEvent: [
    ['Wait for a message', 'IntermediateCatchEvent', 'Message'],
    ['Wait for a time', 'IntermediateCatchEvent', 'Timer'],
    ['Undo earlier steps', 'IntermediateThrowEvent', 'Compensate'],
  ],
  boundaryEvent: [
    ['Handle an error', 'BoundaryEvent', 'Error'],
    ['Interrupt after a time', 'BoundaryEvent', 'Timer'],
    ['Lead to an undo step', 'BoundaryEvent', 'Compensate'],
  ],
};

/** A pool stands for its process. */
export function nodeOf(element: Element): ModdleNode {
  const node = element.businessObject as ModdleNode;
  return nodesIn(node, 'processRef')[0] ?? node;
}

export function sectionsOf(
  modeler: Modeler,
  table: readonly QElement[],
  element: Element,
): readonly Section[] {
  const node = nodeOf(element);
  const slot = (each: ModdleNode): Slot => slotOf(modeler, element, each);
  const settingsOf = (each: ModdleNode): Section[] => [
    ...bpmnSections(each, slot(each)),
    ...qSections(table, each, slot(each)),
  ];
  const ofDefinitions = nodesIn(node, 'eventDefinitions').flatMap(settingsOf);
  const all = withUniqueIds([
    ...kindSections(modeler, element),
    ...assignmentSections(node, slot),
    ...ofDefinitions,
    ...settingsOf(node).filter((own) => hasValues(own) || ofDefinitions.every(({ id }) => id !== own.id)),
    ...fourEyesSections(node, slot),
    ...(node.$instanceOf('bpmn:Activity') ? [loopSection(slot(node))] : []),
    ...nodesIn(node, 'loopCharacteristics').flatMap(settingsOf),
  ]);
  const rare = all.filter(({ isRare }) => isRare);
  const more = { id: 'more', label: 'More settings', isRare: true, sections: rare };
  return [...all.filter(({ isRare }) => !isRare), ...(rare.length > 0 ? [more] : [])];
}

/** An event may have several definitions of one kind. */
function withUniqueIds(sections: readonly Section[]): readonly Section[] {
  return sections.map((section, index) =>
    sections.findIndex(({ id }) => id === section.id) === index
      ? section
      : { ...section, id: `${section.id}${index}` },
  );
}

function kindSections(modeler: Modeler, element: Element): readonly Section[] {
  const node = nodeOf(element);
  const kinds = KINDS[tagOf(node)];
  if (kinds === undefined || nodesIn(node, 'eventDefinitions').length > 0) return [];
  const replacer = modeler.get<{ replaceElement(element: Element, target: object): unknown }>('bpmnReplace');
  const actions = kinds.map(([label, type, definition]) => {
    const target = {
      type: `bpmn:${type}`,
      eventDefinitionType: definition && `bpmn:${definition}EventDefinition`,
    };
    const run = (): void => {
      modeler.get<{ complete(): void }>('directEditing').complete();
      replacer.replaceElement(element, target);
    };
    return [label, run] as const;
  });
  return [{ id: 'kind', label: 'What it does', actions }];
}
