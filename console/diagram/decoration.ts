/** The marks and badges that a page puts on a diagram. */

type Heat = `heat-${1 | 2 | 3 | 4}`;
export type Mark = 'taken' | 'active' | 'failing' | 'failed' | 'selected' | Heat;

export interface Decoration {
  readonly marks: readonly (readonly [elementId: string, mark: Mark])[];
  readonly badges: readonly {
    elementId: string;
    kind: 'active' | 'failing' | 'failed' | 'ended' | Heat;
    text: string;
    count?: number;
  }[];
}
