/** Maps the elements of a process to the shapes that are drawn. In the picture of a flow, one shape may stand for several. */
import type { ProcessDiagram } from '../api/responses.ts';
import type { Decoration, Mark } from './decoration.ts';

type Shape = NonNullable<ProcessDiagram['picture']>['shapes'][number];

/** Of these marks, a shape shows the last that any of its elements has. */
const STATES: readonly Mark[] = ['taken', 'active', 'failing', 'failed'];

export class Shapes {
  readonly #byId: ReadonlyMap<string, Shape>;
  readonly #byElementId: ReadonlyMap<string, Shape>;

  constructor({ picture }: Pick<ProcessDiagram, 'picture'>) {
    const shapes = picture?.shapes ?? [];
    this.#byId = new Map(shapes.map((shape) => [shape.id, shape]));
    this.#byElementId = new Map(
      shapes.flatMap((shape) => shape.elementIds.map((id) => [id, shape] as const)),
    );
  }

  withId(shapeId: string): Shape {
    return this.#byId.get(shapeId) ?? ownShape(shapeId);
  }

  of(elementId: string): Shape {
    return this.#byElementId.get(elementId) ?? ownShape(elementId);
  }

  /** Moves marks and badges from elements to their shapes. */
  decoration({ marks, badges }: Decoration): Decoration {
    const states = new Map<string, Mark>();
    const others: (readonly [string, Mark])[] = [];
    for (const [elementId, mark] of marks) {
      const { id, elementIds } = this.of(elementId);
      if (STATES.indexOf(mark) >= STATES.indexOf(states.get(id) ?? 'taken')) states.set(id, mark);
      else if (mark === 'selected' || (!STATES.includes(mark) && elementId === elementIds[0]))
        others.push([id, mark]);
    }
    return { marks: [...states, ...others], badges: this.#badges(badges) };
  }

  /** A hidden frame counts the same tokens as its step, so a shape has one element's badges. A failure is never left out. */
  #badges(badges: Decoration['badges']): Decoration['badges'] {
    const byElement = Map.groupBy(badges, ({ elementId }) => elementId);
    const shapes = new Set([...byElement.keys()].map((elementId) => this.of(elementId)));
    return [...shapes].flatMap(({ id, elementIds }) => {
      const all = elementIds.flatMap((elementId) => byElement.get(elementId) ?? []);
      const failure = all.find(({ kind }) => kind === 'failed') ?? all.find(({ kind }) => kind === 'failing');
      return all
        .filter((badge) => badge.elementId === all[0]?.elementId || badge === failure)
        .map((badge) => ({ ...badge, elementId: id }));
    });
  }
}

/** In a diagram that its author drew, each element is a shape. */
function ownShape(id: string): Shape {
  return { id, elementIds: [id], detail: null };
}
