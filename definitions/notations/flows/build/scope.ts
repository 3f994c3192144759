/**
 * Builds one scope of the document: a process or a sub-process.
 *
 * S1 A flow node is added together with its incoming paths, so none is left unconnected.
 * S2 Each path is connected to only one target.
 * S3 Sequence flows are ordered by when their paths were created, and not by when they were connected, because a gateway
 *    evaluates its conditions in that order.
 */
import type { XmlElement } from '../../../data/xml/document.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import type { Audit, Intended } from '../flow.ts';
import { generated, type BuildContext } from './context.ts';
import { auditOf, intendedOf } from './vocabulary.ts';

/** An outgoing sequence flow that has no target yet. */
export interface Path {
  /** This is the path's position among the sequence flows. */
  readonly slot: number;
  readonly sourceId: string;
  readonly name: Written | null;
  readonly condition: Written | null;
  /** Whether this is the default flow, which is taken when no condition holds. */
  readonly isDefault: boolean;
  readonly place: PlaceSource;
}

/** The properties in which the outgoing paths of one node can differ. */
export type PathOptions = Partial<Pick<Path, 'name' | 'condition' | 'isDefault' | 'place'>>;

/** A flow node before its sequence flows are known. */
export interface NodeParts {
  /** This is the name of a BPMN element, such as `serviceTask`. */
  readonly kind: string;
  readonly id: Written;
  readonly name: Written | null;
  readonly place: PlaceSource;
  readonly attributes?: Readonly<Record<string, Written | null>>;
  /** These are elements of the q: vocabulary. */
  readonly extensions?: readonly XmlElement[];
  readonly children?: readonly XmlElement[];
  readonly audit?: Audit;
  readonly intended?: Intended;
}

export class ScopeDraft {
  readonly #context: BuildContext;
  readonly #nodes: NodeParts[] = [];
  /** The index is a path's slot. An entry is null while its path has no target. */
  readonly #flows: (XmlElement | null)[] = [];
  readonly #artifacts: XmlElement[] = [];
  /** The key is the id of the node that has the default flow. */
  readonly #defaults = new Map<string, Written>();

  constructor(context: BuildContext) {
    this.#context = context;
  }

  /** Adds a node to which `paths` lead, and gives the path that leaves it. */
  add(node: NodeParts, paths: readonly Path[]): Path {
    this.#nodes.push(node);
    paths.forEach((path) => this.#lead(path, node.id.text));
    const way = { name: null, condition: null, isDefault: false, place: node.place };
    return { slot: this.#flows.push(null) - 1, sourceId: node.id.text, ...way };
  }

  /** Creates another outgoing path from the same node as `path`. */
  branch(path: Path, way: PathOptions): Path {
    return { ...path, ...way, slot: this.#flows.push(null) - 1 };
  }

  addArtifact(element: XmlElement): void {
    this.#artifacts.push(element);
  }

  /** Returns all elements of the scope, in the order that BPMN's schema requires. */
  elements(): readonly XmlElement[] {
    const flows = this.#flows.flatMap((flow) => flow ?? []);
    return [...this.#nodes.map((node) => this.#element(node)), ...flows, ...this.#artifacts];
  }

  #element({ kind, id, name, place, attributes, audit, intended, ...parts }: NodeParts): XmlElement {
    const { make } = this.#context;
    const { extensions = [], children = [] } = parts;
    const at = generated(place);
    const all = [...extensions, ...auditOf(make, audit), ...intendedOf(make, intended)];
    const inside = all.length === 0 ? [] : [make.bpmn('extensionElements', at, {}, all)];
    const own = { id, name, ...attributes, default: this.#defaults.get(id.text) ?? null };
    return make.bpmn(kind, at, own, [...inside, ...children]);
  }

  #lead({ slot, sourceId, name, condition, isDefault, place }: Path, targetId: string): void {
    const { make, ids } = this.#context;
    if (this.#flows[slot] !== null) throw new Error(`a path from ${sourceId} is led on twice`);
    const id = generated(place, ids.free(`${sourceId}-to-${targetId}`));
    if (isDefault) this.#defaults.set(sourceId, id);
    const ends = { sourceRef: generated(place, sourceId), targetRef: generated(place, targetId) };
    const inside = condition === null ? [] : [make.bpmnText('conditionExpression', condition)];
    this.#flows[slot] = make.bpmn('sequenceFlow', generated(place), { id, name, ...ends }, inside);
  }
}
