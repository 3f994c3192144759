/**
 * A slot is a place in the model that may still be empty, such as a task's `q:retry`. Its node is created with the first value and
 * removed with the last. Each update is one command of bpmn-js, and so one step of undo.
 */
import type Modeling from 'bpmn-js/lib/features/modeling/Modeling';
import type { Element } from 'bpmn-js/lib/model/Types';
import type Modeler from 'bpmn-js/lib/Modeler';
import { isNode, nodesIn, type ModdleNode, type NodeFactory, type Properties } from '../moddle.ts';

export interface Slot {
  readonly factory: NodeFactory;
  get(): ModdleNode | undefined;
  /** An undefined value removes its property. */
  update(properties: Properties): void;
  /** Changes any node of the same shape. */
  readonly change: (node: ModdleNode, properties: Properties) => void;
}

export interface ChildSlot extends Slot {
  readonly remove: () => void;
}

export function slotOf(modeler: Modeler, element: Element, node: ModdleNode): Slot {
  const change = (changed: ModdleNode, properties: Properties): void => {
    adopt(changed, properties);
    modeler.get<Modeling>('modeling').updateModdleProperties(element, changed, properties);
  };
  return {
    factory: modeler.get('bpmnFactory'),
    get: () => node,
    update: (given) => change(node, given),
    change,
  };
}

/** The slot of a property that holds one node. */
export function propertySlot(parent: Slot, property: string, type: string, mayBeEmpty = false): ChildSlot {
  const get = (): ModdleNode | undefined => nodesIn(parent.get(), property)[0];
  return childSlot(parent, type, mayBeEmpty, get, (node) => parent.update({ [property]: node }));
}

/** The slot of one of the extensions of a type. */
export function listSlot(parent: Slot, type: string, index: number, mayBeEmpty: boolean): ChildSlot {
  const get = (): ModdleNode | undefined => valuesOf(parent, type)[index];
  return childSlot(parent, type, mayBeEmpty, get, (node) => {
    const values = nodesIn(parent.get(), 'values');
    parent.update({
      values: node === undefined ? values.filter((each) => each !== get()) : [...values, node],
    });
  });
}

export function valuesOf(parent: Slot, type: string): readonly ModdleNode[] {
  return nodesIn(parent.get(), 'values').filter(({ $type }) => $type === type);
}

function childSlot(
  { factory, change }: Slot,
  type: string,
  mayBeEmpty: boolean,
  get: Slot['get'],
  put: (node: ModdleNode | undefined) => void,
): ChildSlot {
  const update = (properties: Properties): void => {
    const node = get();
    const isKept = mayBeEmpty || hasContent({ ...node?.$attrs, ...node, ...properties });
    if (node === undefined) {
      if (isKept) put(adopt(factory.create(type, properties), properties));
    } else if (isKept) change(node, properties);
    else put(undefined);
  };
  return { factory, change, get, update, remove: () => put(undefined) };
}

function hasContent(properties: Properties): boolean {
  return Object.entries(properties).some(
    ([name, value]) =>
      !['$type', 'id', 'xsi:type', 'language'].includes(name) && [value ?? []].flat().length > 0,
  );
}

function adopt(parent: ModdleNode, properties: Properties): ModdleNode {
  for (const child of Object.values(properties).flat().filter(isNode)) child.$parent ??= parent;
  return parent;
}
