/** Expressions for random flows. Each knows how far a secret reaches it, by the manual's rules and without the engine's code. */
import type { Random } from '../random.ts';

/** No secret reaches it. */
export const CLEAN = 0;
/** It came from a secret, and its author shows it. */
export const SHOWN = 1;
/** The engine may hide it. */
export const SECRET = 2;

export interface Term {
  readonly feel: string;
  readonly level: number;
  readonly type: 'text' | 'texts' | 'any';
}

export const text = (feel: string, level: number): Term => ({ feel, level, type: 'text' });
export const anything = (feel: string, level: number): Term => ({ feel, level, type: 'any' });
export const levelOf = (terms: readonly Term[]): number =>
  Math.max(CLEAN, ...terms.map(({ level }) => level));

const FIRST = { number: '4000056655665556', holder: 'Erika Beispiel', pin: '503', salary: 84_000 };
const SECOND = { number: '5105105105105100', holder: 'Jo Nakamura-Oduya', pin: '7', salary: 915.5 };

/** The inputs of the two runs. Their ordinary data is equal, and resembles the secrets of the first. */
export const INPUTS = [FIRST, SECOND].map(({ number, holder, pin, salary }) => ({
  card: { number, holder },
  salary,
  staff: [`${holder} sr`, `${holder} jr`],
  order: { id: 'A-503', pin, lines: ['tea', FIRST.number] },
  memo: `${FIRST.holder} paid ${FIRST.salary}`,
}));

export type Input = (typeof INPUTS)[number];

export const SENSITIVE_NAMES = ['card', 'salary', 'staff', 'pin'];

export const FIRST_TERMS: readonly Term[] = [
  anything('card', SECRET),
  text('card.number', SECRET),
  text('card.holder', SECRET),
  anything('salary', SECRET),
  { feel: 'staff', level: SECRET, type: 'texts' },
  anything('order', SECRET),
  text('order.pin', SECRET),
  text('order.id', CLEAN),
  { feel: 'order.lines', level: CLEAN, type: 'texts' },
  text('memo', CLEAN),
];

/** Prefers recent terms, so that values travel far, and ordinary ones, so that they stay beside the secrets. */
export function pickTerm(random: Random, terms: readonly Term[], type?: Term['type']): Term {
  const typed = terms.filter((term) => type === undefined || term.type === type);
  const shown = typed.filter(({ level }) => level < SECRET);
  const choices = shown.length > 0 && random.chance(0.35) ? shown : typed;
  return random.pick(random.chance(0.5) ? choices.slice(-4) : choices);
}

export function randomTerm(random: Random, terms: readonly Term[]): Term {
  const [a, b] = [pickTerm(random, terms, 'text'), pickTerm(random, terms, 'text')];
  const [list, any] = [pickTerm(random, terms, 'texts'), pickTerm(random, terms)];
  const texts = (feel: string, ...read: Term[]): Term => ({ feel, level: levelOf(read), type: 'texts' });
  return random.pick(
    [
      any,
      any,
      text(`upper case(${a.feel})`, a.level),
      text(`substring(${a.feel}, 1, 3)`, a.level),
      text(`${a.feel} + "/" + ${b.feel}`, levelOf([a, b])),
      text(`substring(string(${any.feel}), 1, 90)`, any.level),
      text(`if matches(${a.feel}, "^[4E]|503") then "gold" else ${b.feel}`, levelOf([a, b])),
      text(`${list.feel}[1]`, list.level),
      text(`get value({x: ${a.feel}}, "x")`, a.level),
      text(`{x: ${a.feel}, y: x + "!"}.y`, a.level),
      text(`(function(x) x + ${b.feel})(${a.feel})`, levelOf([a, b])),
      anything(`string length(${a.feel})`, a.level),
      anything(`context put({}, "k" + ${a.feel}, 1)`, a.level),
      anything(`get entries({x: ${any.feel}})`, any.level),
      anything(`${list.feel}[item != ${a.feel}]`, levelOf([list, a])),
      anything(`[{x: ${any.feel}}, {x: ${a.feel}}].x`, levelOf([any, a])),
      texts(`[${a.feel}, ${b.feel}]`, a, b),
      texts(`for each in ${list.feel} return each + ${a.feel}`, list, a),
    ].map((term) => (/^(?:if|for) |^[^(]* \+ /.test(term.feel) ? { ...term, feel: `(${term.feel})` } : term)),
  );
}
