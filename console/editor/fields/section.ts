/** The content of the panel as data. The panel renders it, and findings are located in it. */
import type { ModelCheck, Moment } from '../../../base/operate/editor.ts';
import type { Options } from '../../components/fields.tsx';
import { stringIn } from '../moddle.ts';
import type { Slot } from './slot.ts';

/** A field can offer these things of the package. */
export type Offer = 'incoming' | 'outgoing' | 'called' | 'decisions' | 'forms' | 'processes';

export interface FieldWords {
  readonly label: string;
  readonly hint?: string;
  /** This is `switch`, `script`, or a kind from the table of `q:` elements. Any unknown kind is plain text. */
  readonly kind?: string;
  readonly options?: Options;
  readonly offers?: Offer;
  /** This fills in the settings that follow from a choice in the field's list. */
  readonly afterChoice?: (check: ModelCheck) => void;
  /** Default: before. */
  readonly sees?: Moment;
  /** A rare field is folded away until it has a value. */
  readonly isRare?: boolean;
}

export interface Field extends FieldWords {
  /** The engine gives this id to a finding in the field. */
  readonly id: string;
  readonly value: string;
  readonly set: (value: string) => void;
}

export interface Section {
  readonly id: string;
  readonly label: string;
  readonly hint?: string | undefined;
  readonly fields?: readonly Field[];
  readonly sections?: readonly Section[];
  readonly actions?: readonly (readonly [label: string, run: () => void])[];
  /** Only the rows of a list have this. */
  readonly remove?: () => void;
  readonly isRare?: boolean;
}

export function fieldOf(id: string, slot: Slot, property: string, words: FieldWords): Field {
  const set = (value: string): void => slot.update({ [property]: value === '' ? undefined : value });
  return { id, value: stringIn(slot.get(), property), set, ...words };
}

export function hasValues({ fields = [], sections = [], remove }: Section): boolean {
  return remove !== undefined || fields.some(({ value }) => value !== '') || sections.some(hasValues);
}
