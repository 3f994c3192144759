/** Finds which elements of two versions of a BPMN or DMN file are the same. */
import { attributeOf } from '../../data/xml/document.ts';
import { groupBy } from '../diagram/graph.ts';
import { fullName, type WrittenElement } from './written-xml.ts';

type Pair = (later: WrittenElement | undefined, earlier: WrittenElement | undefined) => void;

/** Maps the elements of the later version to those of the earlier one. */
export function pairElements(
  laterRoot: WrittenElement,
  earlierRoot: WrittenElement,
): ReadonlyMap<WrittenElement, WrittenElement> {
  const pairs = new Map<WrittenElement, WrittenElement>();
  const taken = new Set<WrittenElement>();
  const pair: Pair = (later, earlier) => {
    if (later === undefined || earlier === undefined || pairs.has(later) || taken.has(earlier)) return;
    pairs.set(later, earlier);
    taken.add(earlier);
  };
  pair(laterRoot, earlierRoot);
  const [laterIds, earlierIds] = [byUniqueId(laterRoot), byUniqueId(earlierRoot)];
  for (const [id, later] of laterIds) pair(later, earlierIds.get(id));
  // An element whose id was changed still has the same shape.
  const drawnId = ({ element }: WrittenElement): string => attributeOf(element, 'bpmnElement') ?? '';
  for (const [later, earlier] of pairs) {
    const [one, other] = [laterIds.get(drawnId(later)), earlierIds.get(drawnId(earlier))];
    if (one?.element.localName === other?.element.localName) pair(one, other);
  }
  // This loop also visits the pairs that it adds.
  for (const [later, earlier] of pairs) {
    const left = groupBy(
      earlier.children.filter((child) => !taken.has(child)),
      kindOf,
    );
    for (const [kind, group] of groupBy(
      later.children.filter((child) => !pairs.has(child)),
      kindOf,
    ))
      pairInOrder(group, left.get(kind) ?? [], pair);
  }
  return pairs;
}

/** Only siblings of one kind are paired. A new step must not inherit from a deleted one, so their ids count. */
function kindOf({ element }: WrittenElement): string {
  const isSameUnderAnyId = /^process$|EventDefinition$|LoopCharacteristics$/.test(element.localName);
  // bpmn-js drops an attribute's prefix if its element has the same.
  const id = element.attributes.find(
    ({ localName, namespace }) => localName === 'id' && ['', element.namespace].includes(namespace),
  )?.value;
  return `${fullName(element)} ${isSameUnderAnyId ? '' : (id ?? '')}`;
}

/** Keeps the order of both lists. Of the longer list, it skips elements that differ from their counterpart. */
function pairInOrder(later: readonly WrittenElement[], earlier: readonly WrittenElement[], pair: Pair): void {
  let [laterAt, earlierAt] = [0, 0];
  while (laterAt < later.length && earlierAt < earlier.length) {
    const surplus = later.length - laterAt - (earlier.length - earlierAt);
    if (surplus === 0 || identityOf(later[laterAt]) === identityOf(earlier[earlierAt]))
      pair(later[laterAt++], earlier[earlierAt++]);
    else if (surplus > 0) laterAt += 1;
    else earlierAt += 1;
  }
}

function identityOf(written: WrittenElement | undefined): string {
  if (written === undefined) return '';
  const { element, children } = written;
  const values = element.attributes.map(({ value }) => value).sort();
  return (
    attributeOf(element, 'name') ??
    JSON.stringify([values, element.text.trim()]) + children.map(identityOf).join()
  );
}

function byUniqueId(root: WrittenElement): ReadonlyMap<string, WrittenElement | undefined> {
  const found = new Map<string, WrittenElement | undefined>();
  const visit = (written: WrittenElement): void => {
    const id = attributeOf(written.element, 'id');
    if (id) found.set(id, found.has(id) ? undefined : written);
    written.children.forEach(visit);
  };
  visit(root);
  return found;
}
