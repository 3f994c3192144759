/** A set of sensitive values, with an index that is built at the first search. */
import type { NamedValue } from '../state/snapshot.ts';
import { TextSearch } from './text-search.ts';

/** Fragments are looked for value by value, so only those of this many values are. */
const MAX_FRAGMENTED = 1_000;

/** A form is one way in which a value may be written. */
export type Form = readonly [written: string, value: NamedValue];

interface SearchIndex {
  readonly forms: ReadonlyMap<string, NamedValue>;
  readonly search: TextSearch;
  readonly fragmented: readonly Form[];
}

export class ValueTable {
  readonly #byText = new Map<string, NamedValue>();
  #index: SearchIndex | null = null;

  constructor(values: Iterable<NamedValue> = []) {
    for (const value of values) this.add(value);
  }

  get byText(): ReadonlyMap<string, NamedValue> {
    return this.#byText;
  }

  /** Of two values with the same text, the table keeps the one that is recognised in more places. */
  add(value: NamedValue): void {
    const known = this.#byText.get(value[0]);
    if (known !== undefined && reachOf(known) > reachOf(value)) return;
    this.#byText.set(value[0], value);
    this.#index = null;
  }

  /** Returns the forms that occur anywhere in a lower-case text. */
  formsIn(text: string): readonly Form[] {
    const { search, forms } = this.#indexed();
    return search.foundIn(text).flatMap((written): Form[] => {
      const value = forms.get(written);
      return value === undefined ? [] : [[written, value]];
    });
  }

  get fragmented(): readonly Form[] {
    return this.#indexed().fragmented;
  }

  #indexed(): SearchIndex {
    if (this.#index !== null) return this.#index;
    const forms = new Map<string, NamedValue>();
    // A message that quotes a value escapes its quotes and line breaks. FEEL's `string` escapes no line breaks.
    for (const [text, value] of this.#byText) {
      const escaped = JSON.stringify(text).slice(1, -1);
      forms.set(text, value).set(escaped, value);
      // A capital sigma at the edge of a value becomes another small letter if the value is joined to a word.
      if (/^σ|ς$/.test(text))
        for (const form of [text, text.replace(/^σ/, 'ς')])
          forms.set(form, value).set(form.replace(/ς$/, 'σ'), value);
      if (escaped !== text) forms.set(text.replaceAll(/["\\]/g, '\\$&'), value);
    }
    const fragmented = [...forms].slice(0, MAX_FRAGMENTED);
    return (this.#index = { forms, fragmented, search: new TextSearch(forms.keys()) });
  }
}

export function withPlainSigma(text: string): string {
  return text.replaceAll('ς', 'σ');
}

function reachOf([, , field]: NamedValue): number {
  if (field === undefined) return 3;
  if (field.isCommon === true) return 0;
  return field.isJoined === true ? 2 : 1;
}
