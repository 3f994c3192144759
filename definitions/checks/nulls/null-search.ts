/**
 * The terms of the search for a null, which runs backwards from a condition: through expressions (`expression-nulls.ts`), and
 * from a variable to the steps that write it (`variable-nulls.ts`).
 *
 * A cause needs evidence, such as a schema that does not require a field. A value of which nothing is known has none.
 */
import { quoteText } from '../../../base/quote-text.ts';
import type { StaticType } from '../../feel/check/static-type.ts';
import type { Lack } from './guards.ts';

/** In a path, this stands for any item of a list. */
export const ITEM = '*';

/** Asks whether the part of a value at this path can have the lack, provided that the parts around it exist. */
export interface Question {
  readonly lack: Lack;
  readonly path: readonly string[];
}

export const IS_NULL: Question = { lack: 'null', path: [] };
export const IS_EMPTY: Question = { lack: 'empty', path: [] };

export function within(key: string, { lack, path }: Question): Question {
  return { lack, path: [key, ...path] };
}

/** Turns a question about a list into one about its items. A property of a list is the list of that property of each item. */
export function ofItems({ lack, path }: Question): Question | null {
  const index = path.indexOf(ITEM);
  return index < 0 ? null : { lack, path: path.toSpliced(index, 1) };
}

export interface Cause {
  /** The text completes "is null if". */
  readonly reason: string;
  /** The first operand that is null for that reason, and what to write in its place. */
  readonly operand?: { readonly text: string; readonly remedy: string; readonly ownerId: string };
}

export const EMPTY: Cause = { reason: 'the list is empty' };

export function missing(name: string, what = 'field'): Cause {
  return { reason: `the optional ${what} ${quoteText(name)} has no value` };
}

export function firstCause<Item>(items: Iterable<Item>, causeOf: (item: Item) => Cause | null): Cause | null {
  for (const item of items) {
    const cause = causeOf(item);
    if (cause !== null) return cause;
  }
  return null;
}

export function causeInType(type: StaticType, question: Question): Cause | null {
  const { lack, path } = question;
  if (type.kind === 'list') {
    const inner = ofItems(question);
    if (inner !== null) return causeInType(type.element, inner);
    return lack === 'empty' && type.hasItems !== true ? EMPTY : null;
  }
  const [name, ...rest] = path;
  if (type.kind !== 'context' || name === undefined) return null;
  if (lack === 'null' && rest.length === 0)
    return type.optional?.includes(name) === true ? missing(name) : null;
  const entry = type.entries.get(name);
  return entry === undefined ? null : causeInType(entry, { lack, path: rest });
}
