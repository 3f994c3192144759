/**
 * Translates JUEL's variables, property accesses and indexes into FEEL.
 *
 * - JUEL counts elements from 0, FEEL from 1.
 * - Inside FEEL's brackets, the elements' properties hide variables. So only a literal index is written in brackets.
 * - Whether a computed index is a position or a name depends on the data, as in JUEL.
 */
import { shown } from '../../../data/xml/shown.ts';
import {
  atLeast,
  called,
  type FeelKind,
  type FeelText,
  isFeelName,
  levels,
  quoted,
  written,
} from './feel-text.ts';
import { JuelError } from './juel-error.ts';

/** The numeric variables that JUEL engines provide inside a multi-instance loop. */
const counters: ReadonlySet<string> = new Set([
  'loopCounter',
  'nrOfInstances',
  'nrOfActiveInstances',
  'nrOfCompletedInstances',
]);

/** Maps a JUEL variable or path, such as `execution.processBusinessKey`, to the FEEL that replaces it. */
export type Replacements = ReadonlyMap<string, string>;

/** Translates a reference to a variable. @throws JuelError if FEEL would not read it as one name */
export function variable(name: string, offset: number, replacements: Replacements): FeelText {
  const kind: FeelKind = counters.has(name) ? 'number' : 'unknown';
  const replaced = replacement(name, offset, replacements);
  if (replaced !== null) return { ...replaced, kind };
  if (!isFeelName(name)) {
    const message = `FEEL reads the name ${shown(name)} otherwise; give the variable a name of letters, digits and _`;
    throw new JuelError('name', message, offset);
  }
  return written(offset, [name], { kind, isPlain: true, path: name });
}

/** Translates `base.name`. A name that is not valid in FEEL is read with `get value`. */
export function property(base: FeelText, name: string, offset: number, replacements: Replacements): FeelText {
  const path = base.path === null ? null : `${base.path}.${name}`;
  const replaced = path === null ? null : replacement(path, offset, replacements);
  if (replaced !== null) return replaced;
  if (!isFeelName(name)) return called(offset, 'get value', [base, quoted(name)]);
  const named = written(offset, [`.${name}`]);
  const pieces = [...atLeast(levels.primary, base).pieces, ...named.pieces];
  return { ...named, pieces, isPlain: base.isPlain, path };
}

function replacement(path: string, offset: number, replacements: Replacements): FeelText | null {
  const feel = replacements.get(path);
  if (feel === undefined) return null;
  if (isFeelName(feel)) return written(offset, [feel], { isPlain: true, path });
  return { ...written(offset, [`(${feel})`]), path };
}

/** Translates `base[index]`. @throws JuelError if the index can be neither a position nor a key */
export function element(
  base: FeelText,
  index: FeelText,
  offset: number,
  replacements: Replacements,
): FeelText {
  const { kind, literal } = index;
  if (kind === 'boolean' || kind === 'null') {
    const message = 'an index is a number, or the name of a property; write one of them';
    throw new JuelError('coercion', message, index.offset);
  }
  if (literal === null) return computedElement(base, index, offset);
  if (kind === 'string') {
    // Whether `'0.5'` is a key or a wrong position depends on the data.
    if (/^[+-]?[\d.]+$/.test(literal)) return computedElement(base, index, offset);
    return property(base, literal, index.offset, replacements);
  }
  if (!/^\d{1,9}$/.test(literal)) {
    const message = 'an index is a whole number from 0; write one';
    throw new JuelError('coercion', message, index.offset);
  }
  const position = written(index.offset, [String(Number(literal) + 1)]);
  return written(offset, [atLeast(levels.primary, base), '[', position, ']']);
}

function computedElement(base: FeelText, index: FeelText, offset: number): FeelText {
  if (index.level === levels.negation) {
    const message = 'JUEL counts elements from 0 and finds none below it; write a whole number from 0';
    throw new JuelError('coercion', message, index.offset);
  }
  return called(offset, 'juelElement', [base, index]);
}
