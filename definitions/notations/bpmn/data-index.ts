/**
 * Indexes the data elements of a file by id, and works out where each is visible.
 *
 * D1 An item is visible to the node that owns it and to all nodes inside that one. BPMN 2.0.2 §10.4.1.
 * D2 An item is used if a loop, or a data association that moves data, refers to it. An unused item is only documentation.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { FLOW_NODES } from './elements.ts';
import { BPMN_NAMESPACE } from './namespaces.ts';
import { isVariableName } from './q-values.ts';
import { bpmnChildren, type ReadContext } from './read/context.ts';

const KINDS = [
  'dataObject',
  'dataObjectReference',
  'dataStoreReference',
  'property',
  'dataInput',
  'dataOutput',
  'inputDataItem',
  'outputDataItem',
] as const;

export type DataItemKind = (typeof KINDS)[number];

export interface DataItem {
  readonly id: string;
  readonly kind: DataItemKind;
  readonly element: XmlElement;
  /** The process or flow node that the item belongs to. */
  readonly owner: XmlElement;
}

const OWNERS: ReadonlySet<string> = new Set(['process', ...FLOW_NODES]);
/** These elements contain data items, but are not flow nodes. */
const HOLDERS: ReadonlySet<string> = new Set(['ioSpecification', 'multiInstanceLoopCharacteristics']);
const ASSOCIATIONS: ReadonlySet<string> = new Set(['dataInputAssociation', 'dataOutputAssociation']);
const LOOP_REFERENCES: ReadonlySet<string> = new Set(['loopDataInputRef', 'loopDataOutputRef']);

const PLACEHOLDER_KINDS: ReadonlySet<DataItemKind> = new Set(['property', 'dataInput', 'dataOutput']);
/** bpmn-js invents a target of this name for an association that is drawn to an activity. */
const DRAWN_TARGET = '__targetRef_placeholder';

export class DataIndex {
  readonly #items = new Map<string, DataItem>();
  readonly #byOwner = new Map<XmlElement, DataItem[]>();
  readonly #outerOwner = new Map<XmlElement, XmlElement>();
  readonly #references = new Set<string>();
  readonly #mapped = new Set<DataItem>();
  /** Maps a data object's id to the name of its first named reference. */
  readonly #referenceNames = new Map<string, string>();
  #used: ReadonlySet<DataItem> | null = null;

  constructor(root: XmlElement) {
    for (const process of bpmnChildren(root, 'process')) {
      this.#enter(process);
    }
  }

  /** Finds a data item by its id, regardless of where it is visible. */
  find(id: string): DataItem | null {
    return this.#items.get(id) ?? null;
  }

  /** The items that belong to a process or flow node itself, in the order of the file. */
  itemsOf(owner: XmlElement): readonly DataItem[] {
    return this.#byOwner.get(owner) ?? [];
  }

  isVisible(item: DataItem, from: XmlElement): boolean {
    for (let node: XmlElement | undefined = from; node !== undefined; node = this.#outerOwner.get(node)) {
      if (item.owner === node) {
        return true;
      }
    }
    return false;
  }

  isUsed(item: DataItem): boolean {
    this.#used ??= new Set(
      [...this.#references].flatMap((id) => {
        const used = this.find(id);
        return used === null ? [] : [used, this.objectOf(used)];
      }),
    );
    return this.#used.has(item);
  }

  /** Whether an association of the item's own owner refers to it. */
  isMapped(item: DataItem): boolean {
    return this.#mapped.has(item);
  }

  /** Resolves a data object reference to its data object. Any other item, or a dangling reference, is returned unchanged. */
  objectOf(item: DataItem): DataItem {
    if (item.kind !== 'dataObjectReference') {
      return item;
    }
    const object = this.find(attributeOf(item.element, 'dataObjectRef') ?? '');
    return object?.kind === 'dataObject' ? object : item;
  }

  /**
   * The item's name, else its id. A data object without a name has that of the first reference to it: modelers
   * name what they draw, which is the reference.
   */
  nameOf(item: DataItem): string {
    const object = this.objectOf(item);
    return attributeOf(object.element, 'name') ?? this.#referenceNames.get(object.id) ?? object.id;
  }

  /**
   * Whether an association is only a drawing and moves no data. It has no transformation or assignment, and it either lacks a
   * source or target, or ends at a placeholder that a modeler generated.
   */
  isDrawn(association: XmlElement): boolean {
    const [source] = bpmnChildren(association, 'sourceRef');
    const [target] = bpmnChildren(association, 'targetRef');
    const isPlain = ['transformation', 'assignment'].every(
      (name) => bpmnChildren(association, name).length === 0,
    );
    if (!isPlain || source === undefined || target === undefined) {
      return isPlain;
    }
    const inner = association.localName === 'dataInputAssociation' ? target : source;
    const item = this.find(inner.text.trim());
    return item !== null && isPlaceholder(item);
  }

  #enter(owner: XmlElement): void {
    const associations: XmlElement[] = [];
    this.#collect(owner, owner, associations);
    // The owner's items are indexed by now, so `isDrawn` can tell which associations move data.
    for (const association of associations.filter((found) => !this.isDrawn(found))) {
      for (const child of association.children) {
        const ends = child.localName === 'assignment' ? bpmnChildren(child, 'to') : [child];
        ends.forEach(({ text }) => this.#refer(owner, text.trim()));
      }
    }
  }

  #refer(owner: XmlElement, id: string): void {
    this.#references.add(id);
    const item = this.find(id);
    if (item?.owner === owner) {
      this.#mapped.add(item);
    }
  }

  #collect(owner: XmlElement, holder: XmlElement, associations: XmlElement[]): void {
    for (const child of holder.children) {
      if (child.namespace !== BPMN_NAMESPACE) {
        continue;
      }
      const kind = KINDS.find((name) => name === child.localName);
      if (kind !== undefined) {
        this.#add(kind, child, owner);
      } else if (OWNERS.has(child.localName)) {
        this.#outerOwner.set(child, owner);
        this.#enter(child);
      } else if (HOLDERS.has(child.localName)) {
        this.#collect(owner, child, associations);
      } else if (ASSOCIATIONS.has(child.localName)) {
        associations.push(child);
      } else if (LOOP_REFERENCES.has(child.localName)) {
        this.#references.add(child.text.trim());
      }
    }
  }

  #add(kind: DataItemKind, element: XmlElement, owner: XmlElement): void {
    const id = attributeOf(element, 'id') ?? '';
    const item = { id, kind, element, owner };
    getOrAdd(this.#byOwner, owner, () => []).push(item);
    const objectId = attributeOf(element, 'dataObjectRef');
    const name = attributeOf(element, 'name');
    if (objectId !== null && name !== null && !this.#referenceNames.has(objectId)) {
      this.#referenceNames.set(objectId, name);
    }
    // A duplicate id has already been reported.
    if (id !== '' && !this.#items.has(id)) {
      this.#items.set(id, item);
    }
  }
}

/**
 * Whether a modeler generated the item only to give an arrow an end. It has the placeholder name of bpmn-js, or it has no name
 * and an id that no expression could use.
 */
export function isPlaceholder(item: DataItem): boolean {
  const name = attributeOf(item.element, 'name');
  return (
    PLACEHOLDER_KINDS.has(item.kind) && (name === null ? !isVariableName(item.id) : name === DRAWN_TARGET)
  );
}

/** Caches each file's data index, which is built on first use. */
const indexes = new WeakMap<ReadContext['document'], DataIndex>();

export function dataIndexOf(context: ReadContext): DataIndex {
  return getOrAdd(indexes, context.document, () => new DataIndex(context.document.root));
}
