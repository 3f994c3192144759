/**
 * Makes a paste and a change of type keep what bpmn-js would drop even with our descriptor: unknown attributes and extensions,
 * the `default` of `q:dispatch`, data associations that have no arrow, and references to data.
 */
import type Modeler from 'bpmn-js/lib/Modeler';
import type ElementRegistry from 'diagram-js/lib/core/ElementRegistry';
import { randomText } from '../api/client.ts';
import { isNode, stringIn, type ModdleNode, type NodeFactory } from './moddle.ts';

interface CopiedProperty {
  readonly parent: ModdleNode;
  readonly property: unknown;
  readonly propertyName: string;
}

/** Our listeners run before those of bpmn-js, which have 1,000. */
const PRIORITY = 2_000;
/** A type without such a property carries it along unwritten, so it is back when the author returns to the first type. */
const CARRIED = ['implementation', 'calledElement', 'script'];
const DATA_REFERENCE = /^(?:loopData(?:In|Out)putRef|data(?:In|Out)putRefs|dataStoreRef|itemSubjectRef)$/;

export function keepSettingsInCopies(modeler: Modeler): void {
  const copies = new WeakMap<ModdleNode, ModdleNode>();
  const copier = modeler.get<{ copyElement(from: ModdleNode, to: ModdleNode): ModdleNode }>('moddleCopy');
  const copyInto = (parent: ModdleNode, node: ModdleNode): ModdleNode => {
    const copy = modeler.get<NodeFactory>('bpmnFactory').create(node.$type);
    copy.$parent = parent;
    return copier.copyElement(node, copy);
  };
  const hasNoArrow = (association: ModdleNode): boolean =>
    modeler.get<ElementRegistry>('elementRegistry').get(stringIn(association, 'id')) === undefined;
  // A step's own data has been copied with it. Any other data is shared with the original.
  const referenceFrom = (parent: ModdleNode, target: ModdleNode): ModdleNode => {
    const copy = copies.get(target);
    if (copy === undefined || topOf(copy) !== topOf(parent)) return target;
    copy['id'] ??= `Data_${randomText().slice(0, 8)}`;
    copy['name'] ??= target['id'];
    return copy;
  };

  modeler.on<{ sourceElement: ModdleNode; targetElement: ModdleNode }>(
    'moddleCopy.canCopyProperties',
    PRIORITY,
    ({ sourceElement: source, targetElement: target }) => {
      copies.set(source, target);
      Object.assign(target.$attrs ?? {}, source.$attrs);
      for (const name of CARRIED) if (Object.hasOwn(source, name)) target[name] = source[name];
    },
  );
  modeler.on<CopiedProperty>(
    'moddleCopy.canCopyProperty',
    PRIORITY,
    ({ parent, property, propertyName }): unknown => {
      if (isNode(property) && property.$descriptor.isGeneric === true) return property;
      if (propertyName === 'default' && parent.$type.startsWith('q:')) return property;
      const nodes = [property].flat().filter(isNode);
      if (/^data(?:In|Out)putAssociations$/.test(propertyName))
        return nodes.filter(hasNoArrow).map((association) => copyInto(parent, association));
      const isEnd = parent.$instanceOf('bpmn:DataAssociation') && /^(?:source|target)Ref$/.test(propertyName);
      if (!(isEnd && parent.$parent !== undefined) && !DATA_REFERENCE.test(propertyName)) return undefined;
      const targets = nodes.map((target) => referenceFrom(parent, target));
      return Array.isArray(property) ? targets : targets[0];
    },
  );
}

function topOf(node: ModdleNode): ModdleNode {
  return node.$parent === undefined ? node : topOf(node.$parent);
}
