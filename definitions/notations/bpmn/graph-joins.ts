/** How flow nodes are joined other than by sequence flows: by associations and by links. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { eventKind, findEventDefinitions, type ReadContext, withoutPrefix } from './read/context.ts';

interface Joined {
  readonly element: XmlElement;
  readonly kind: string;
  readonly parentId: string;
}

/** Maps each flow node's id to the nodes that associations connect it with, in either direction. */
export function associationsOf(
  nodes: ReadonlyMap<string, Joined>,
  elements: readonly XmlElement[],
): ReadonlyMap<string, readonly string[]> {
  const associated = new Map<string, string[]>();
  const add = (from: string, to: string): void => {
    getOrAdd(associated, from, () => []).push(to);
  };
  for (const element of elements) {
    const sourceId = withoutPrefix(attributeOf(element, 'sourceRef') ?? '');
    const targetId = withoutPrefix(attributeOf(element, 'targetRef') ?? '');
    // An association with a text annotation or with data is only documentation.
    if (nodes.has(sourceId) && nodes.has(targetId)) {
      add(sourceId, targetId);
      add(targetId, sourceId);
    }
  }
  return associated;
}

/** Links join only within their own scope. */
export function linkKey(scopeId: string, name: string): string {
  return JSON.stringify([scopeId, name]);
}

export interface Links<N> {
  /** The catching link events, by `linkKey`. BPMN 2.0.2 §10.5.5, link. */
  readonly links: ReadonlyMap<string, readonly N[]>;
  /** The name of every link, by the id of its definition. */
  readonly linkNames: ReadonlyMap<string, string>;
}

export function linksOf<N extends Joined>(context: ReadContext, nodes: ReadonlyMap<string, N>): Links<N> {
  const links = new Map<string, N[]>();
  const linkNames = new Map<string, string>();
  for (const draft of nodes.values()) {
    for (const definition of findEventDefinitions(context, draft.element)) {
      const name = eventKind(definition) === 'link' ? attributeOf(definition, 'name') : null;
      if (name === null) {
        continue;
      }
      linkNames.set(attributeOf(definition, 'id') ?? '', name);
      if (draft.kind === 'intermediateCatchEvent') {
        getOrAdd(links, linkKey(draft.parentId, name), () => []).push(draft);
      }
    }
  }
  return { links, linkNames };
}
