/**
 * Finds the place in a YAML file of each character of a scalar, across escapes, folded lines and blocks.
 *
 * - Apart from white space, the value's characters appear in the source in the same order, literally or as escapes. So the value
 *   and the source are walked side by side, and no rule of folding or indentation is repeated here.
 * - White space maps to the same white space in the source, or to the start of its run. A character that cannot be matched maps
 *   to the scalar's start.
 */
import type { Scalar } from 'yaml';
import { getOrAdd } from '../../../base/get-or-add.ts';

/** Returns the offset in the file's text, `source`, of the character at `index` of the scalar's value. */
export function offsetInScalar(source: string, scalar: Scalar.Parsed, index: number): number {
  const [start, end] = scalar.range;
  const value = typeof scalar.value === 'string' ? scalar.value : scalar.source;
  const offsets = getOrAdd(known, scalar, () => followScalar(source.slice(start, end), value, scalar.type));
  return start + (offsets[Math.min(Math.max(index, 0), value.length)] ?? 0);
}

const known = new WeakMap<Scalar.Parsed, readonly number[]>();

/** Holds the text that one place of the source stands for, and its length in the source. */
interface Unit {
  readonly text: string;
  readonly length: number;
}

const HEX_LENGTHS: Readonly<Record<string, number>> = { x: 2, u: 4, U: 8 };
/** After a backslash, these characters stand for another one. */
const ESCAPES: Readonly<Record<string, string>> = {
  0: '\0',
  a: '\x07',
  b: '\b',
  e: '\x1b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  N: '\x85',
  _: '\xa0',
  L: '\u2028',
  P: '\u2029',
};

/** Lists the offset in `written` of each character of `value`, and of its end. The list is empty if they cannot be matched. */
function followScalar(written: string, value: string, type: Scalar.Type | undefined): readonly number[] {
  const unitAt = type === 'QUOTE_DOUBLE' ? doubleQuoted : type === 'QUOTE_SINGLE' ? singleQuoted : verbatim;
  let at = type === 'BLOCK_LITERAL' || type === 'BLOCK_FOLDED' ? written.indexOf('\n') + 1 : 0;
  if (unitAt !== verbatim) at += 1;
  const offsets: number[] = [];
  while (offsets.length < value.length) {
    const index = offsets.length;
    const isSpace = value[index]?.trim() === '';
    let unit = unitAt(written, at);
    while (unit.length > 0 && (unit.text === '' || (!isSpace && unit.text.trim() === ''))) {
      at += unit.length;
      unit = unitAt(written, at);
    }
    const isSame = unit.text !== '' && value.startsWith(unit.text, index);
    if (!isSame && !isSpace) return [];
    offsets.push(...Array.from({ length: isSame ? unit.text.length : 1 }, () => at));
    at += isSame ? unit.length : 0;
  }
  offsets.push(at);
  return offsets;
}

function verbatim(written: string, at: number): Unit {
  const text = written[at] ?? '';
  return { text, length: text.length };
}

function singleQuoted(written: string, at: number): Unit {
  return written.startsWith("''", at) ? { text: "'", length: 2 } : verbatim(written, at);
}

function doubleQuoted(written: string, at: number): Unit {
  if (written[at] !== '\\') return verbatim(written, at);
  const continuation = /\\\r?\n[ \t]*/y;
  continuation.lastIndex = at;
  const continued = continuation.exec(written);
  // An escaped line break adds nothing to the value.
  if (continued !== null) return { text: '', length: continued[0].length };
  const kind = written[at + 1] ?? '';
  const hexLength = HEX_LENGTHS[kind];
  if (hexLength === undefined) return { text: ESCAPES[kind] ?? kind, length: 2 };
  const point = Number.parseInt(written.slice(at + 2, at + 2 + hexLength), 16);
  return { text: point <= 0x10ffff ? String.fromCodePoint(point) : '', length: 2 + hexLength };
}
