/** Judges at the end of a turn whether the data that it has computed with had a secret in it (read-copies.ts). */
import { isContext, ownProperty, type Value } from '../../../../definitions/data/values/value.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import type { WarningEffect } from '../../state/effect.ts';
import { searchableText, type SensitiveValues } from '../sensitive-values.ts';

const MAX_JOINED_LENGTH = 1_000;

/** Of an object, either nothing counts, or the fields without a sensitive name, or those with one too. */
export type Reach = 'scalars' | 'unnamed' | 'named';

/** Holds what one element has read at one path, perhaps in many runs of a loop. It copies no text, because one may be large. */
export class ReadOperand {
  readonly event: 'resultShown' | 'answerComputed';
  readonly elementId: string;
  readonly detail: WarningEffect['detail'];
  /** The operand has a sensitive name, so its values do not matter. */
  isNamed = false;
  readonly scalars = new Set<Value>();
  /** Null stands for any result that no search recognises. */
  readonly results = new Set<Value>();
  readonly #reach: Reach;
  readonly #seen = new WeakSet<object>();

  constructor(event: ReadOperand['event'], elementId: string, detail: WarningEffect['detail'], reach: Reach) {
    this.event = event;
    this.elementId = elementId;
    this.detail = detail;
    this.#reach = reach;
  }

  add(value: Value, path: Path, hidden: ReadonlySet<string>): void {
    const [key, ...rest] = path;
    if (Array.isArray(value)) {
      if (this.#isNew(value)) for (const item of value as readonly Value[]) this.add(item, path, hidden);
    } else if (!isContext(value)) this.scalars.add(value);
    else if (key !== undefined) this.add(ownProperty(value, key) ?? null, rest, hidden);
    else if (this.#reach !== 'scalars' && this.#isNew(value))
      for (const [name, inner] of Object.entries(value)) {
        // An answer may repeat a secret as a key.
        this.scalars.add(name);
        if (!hidden.has(name)) this.add(inner, [], hidden);
        else this.isNamed ||= this.#reach === 'named' && inner !== null;
      }
  }

  addResults(results: Iterable<Value>): void {
    for (const each of results) this.results.add(Array.isArray(each) || isContext(each) ? null : each);
  }

  #isNew(value: object): boolean {
    if (this.#seen.has(value)) return false;
    this.#seen.add(value);
    return true;
  }
}

/** Warns of each operand that has a secret, unless views withhold all its results too. */
export function shownResultWarnings(
  operands: Iterable<ReadOperand>,
  values: () => SensitiveValues,
): readonly WarningEffect[] {
  const isWithheld = (scalar: Value): boolean => {
    const text = searchableText(scalar);
    return text !== '' && (values().hasOptionIn(text) || values().quotedIn(text).length > 0);
  };
  // One search of many short texts is much faster than a search of each. Long ones would fill the heap if they were joined.
  const isLong = (scalar: Value): boolean => typeof scalar === 'string' && scalar.length > MAX_JOINED_LENGTH;
  const hasSecret = (scalars: readonly Value[]): boolean => {
    const short = scalars.filter((each) => !isLong(each)).map(searchableText);
    return [short.join('\0'), ...scalars.filter(isLong)].some(isWithheld);
  };
  return [...operands]
    .filter(({ isNamed, scalars }) => isNamed || hasSecret([...scalars]))
    .filter(({ results }) => ![...results].every(isWithheld))
    .map(({ event, elementId, detail }) => ({ kind: 'warning', event, elementId, detail }));
}
