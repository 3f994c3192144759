/** Where a translated JUEL text gives something else than in its own engine, because only the data tells. */
import type { Context, Value } from '../values/value.ts';

export interface JuelDifference {
  /** What differs, as a sentence about the source. */
  readonly rule: string;
  readonly juel: string;
  readonly variables: Context;
  /** What it gives in its own engine, in words. */
  readonly there: string;
  /** What it gives here. */
  readonly here: Value;
}

export const juelDifferences: readonly JuelDifference[] = [
  {
    rule: 'a list has no properties',
    juel: '${a.b}',
    variables: { a: [{ b: 1 }] },
    there: 'an error',
    here: [1],
  },
  {
    rule: 'numbers are binary fractions',
    juel: '${0.1 + 0.2 == a}',
    variables: { a: 0.3 },
    there: 'false',
    here: true,
  },
  {
    rule: 'a number divided by 0 is infinite',
    juel: '${a / 0}',
    variables: { a: 1 },
    there: 'Infinity',
    here: null,
  },
  {
    rule: 'a quotient has a fraction in a text',
    juel: 'Half: ${a / 2}',
    variables: { a: 10 },
    there: 'Half: 5.0',
    here: 'Half: 5',
  },
  {
    rule: 'a list in a text has its texts without quotes',
    juel: 'All: ${a}',
    variables: { a: [1, 'x'] },
    there: 'All: [1, x]',
    here: 'All: [1, "x"]',
  },
  {
    rule: 'the length of a text counts units of UTF-16',
    juel: '${a.length()}',
    variables: { a: '🙂' },
    there: '2',
    here: 1,
  },
];
