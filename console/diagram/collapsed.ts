/** A collapsed sub-process hides its elements, so it shows their failures itself. */
import type ElementRegistry from 'diagram-js/lib/core/ElementRegistry';
import { formatCount, sum } from '../components/format.ts';
import type { Decoration } from './decoration.ts';

interface ModelElement {
  readonly id: string;
  readonly flowElements?: readonly ModelElement[];
}

function idsWithin({ id, flowElements = [] }: ModelElement): readonly string[] {
  return [id, ...flowElements.flatMap(idsWithin)];
}

export function withCollapsedFailures(elements: ElementRegistry, given: Decoration): Decoration {
  let { marks, badges } = given;
  for (const shape of elements.filter((element) => element['collapsed'] === true)) {
    const ids = new Set(idsWithin(shape['businessObject'] as ModelElement));
    if (!given.marks.some(([id, mark]) => mark === 'failed' && id !== shape.id && ids.has(id))) continue;
    const failures = given.badges.filter(({ elementId, kind }) => kind === 'failed' && ids.has(elementId));
    const count = sum(failures.map((badge) => badge.count ?? 0));
    marks = [...marks.filter(([id, mark]) => id !== shape.id || mark === 'selected'), [shape.id, 'failed']];
    badges = [
      ...badges.filter(({ elementId, kind }) => elementId !== shape.id || kind !== 'failed'),
      { elementId: shape.id, kind: 'failed', text: count > 0 ? formatCount(count) : '!' },
    ];
  }
  return { marks, badges };
}
