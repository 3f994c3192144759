/** A collapsed sub-process hides its elements, so it shows their failures itself. */
import type ElementRegistry from 'diagram-js/lib/core/ElementRegistry';
import type { ElementLike } from 'diagram-js/lib/core/Types';
import { formatCount, sum } from '../components/format.ts';
import type { Decoration } from './decoration.ts';

interface ModelElement {
  readonly id: string;
  readonly flowElements?: readonly ModelElement[];
}

function idsWithin({ id, flowElements = [] }: ModelElement): readonly string[] {
  return [id, ...flowElements.flatMap(idsWithin)];
}

/** Lists the collapsed shapes, each with its own id and those of all that it hides. */
export function collapsedShapes(
  elements: ElementRegistry,
): readonly { shape: ElementLike; ids: ReadonlySet<string> }[] {
  return elements
    .filter((element) => element['collapsed'] === true)
    .map((shape) => ({ shape, ids: new Set(idsWithin(shape['businessObject'] as ModelElement)) }));
}

export function withCollapsedFailures(elements: ElementRegistry, given: Decoration): Decoration {
  let { marks, badges } = given;
  for (const { shape, ids } of collapsedShapes(elements)) {
    const worst = (['failed', 'failing'] as const).find((state) =>
      given.marks.some(([id, mark]) => mark === state && ids.has(id)),
    );
    if (worst === undefined) continue;
    if (!given.marks.some(([id, mark]) => mark === worst && id !== shape.id && ids.has(id))) continue;
    const failures = given.badges.filter(({ elementId, kind }) => kind === 'failed' && ids.has(elementId));
    const count = sum(failures.map((badge) => badge.count ?? 0));
    const text = count > 0 ? formatCount(count) : '!';
    marks = [...marks.filter(([id, mark]) => id !== shape.id || mark === 'selected'), [shape.id, worst]];
    badges = [
      ...badges.filter(({ elementId, kind }) => elementId !== shape.id || kind !== worst),
      { elementId: shape.id, kind: worst, text: worst === 'failing' ? worst : text },
    ];
  }
  return { marks, badges };
}
