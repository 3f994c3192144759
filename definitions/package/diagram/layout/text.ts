/**
 * Estimates the room that a label needs, without a browser. Modelers write in Arial, or else in the system's font. The widths
 * are near those of DejaVu Sans, the widest of the usual substitutes.
 */
import type { Size } from './drawing.ts';

export interface TextBlock extends Size {
  readonly lines: readonly string[];
}

/** The widths of characters, as parts of the font's size. */
const WIDTHS: readonly (readonly [RegExp, number])[] = [
  [/[ijlIJ.,:;'|/ ]/, 0.32],
  [/[frt()[\]!"-]/, 0.41],
  [/[mMW@%…]/, 1],
  [/[w<=>+&#]/, 0.84],
  [/\p{Lu}/u, 0.72],
  [/[ -\u036F]/, 0.62],
  [/[\u0370-\u1FFF]/, 0.7],
];
const IDEOGRAPH_WIDTH = 1.1;
const LINE_HEIGHT = 1.2;
/** A longer word is broken. */
const MAX_WORD_LENGTH = 40;
const WORD = new RegExp(`\\S{1,${MAX_WORD_LENGTH}}`, 'gu');
/** bpmn-js breaks a line by its average character, and so may break one that just fits. */
const SLACK = 8;

/** Nobody reads a longer label, and a name may have 64 KiB. */
const MAX_TEXT_LENGTH = 400;

/** Measures the label inside an activity. */
export function innerText(text: string, widths: Widths = [80, 110, 140, 170]): TextBlock {
  return wrapped(wordsOf(text, 12), 12, widths);
}

/** Measures the label beside an event, a gateway or an arrow. */
export function outerText(text: string): TextBlock {
  return wrapped(wordsOf(text, 11), 11, [96, 128, 170]);
}

/** A label takes the first of these widths at which it has two lines at most, or else the last. A long word makes it wider. */
type Widths = readonly [number, ...number[]];

interface Measured {
  readonly text: string;
  readonly width: number;
}

export function drawnText(text: string): string {
  return text.length > MAX_TEXT_LENGTH
    ? `${text.slice(0, MAX_TEXT_LENGTH).replace(/\p{Surrogate}$/u, '')}…`
    : text;
}

/** Lists the words of each paragraph. */
function wordsOf(text: string, fontSize: number): readonly (readonly Measured[])[] {
  const paragraphs = text === '' ? [] : drawnText(text).split('\n');
  return paragraphs.map((each) =>
    (each.match(WORD) ?? ['']).map((word) => ({ text: word, width: widthOf(word) * fontSize })),
  );
}

function wrapped(
  paragraphs: readonly (readonly Measured[])[],
  fontSize: number,
  [maxWidth, wider, ...others]: Widths,
): TextBlock {
  const space = widthOf(' ') * fontSize;
  const lines: Measured[] = [];
  for (const words of paragraphs) {
    for (const [index, word] of words.entries()) {
      const line = index === 0 ? undefined : lines.at(-1);
      if (line === undefined || line.width + space + word.width > maxWidth) lines.push(word);
      else
        lines[lines.length - 1] = {
          text: `${line.text} ${word.text}`,
          width: line.width + space + word.width,
        };
    }
  }
  if (lines.length > 2 && wider !== undefined) return wrapped(paragraphs, fontSize, [wider, ...others]);
  return {
    lines: lines.map(({ text }) => text),
    width: even(Math.max(0, ...lines.map(({ width }) => width + SLACK))),
    height: even(lines.length * fontSize * LINE_HEIGHT),
  };
}

function widthOf(line: string): number {
  let width = 0;
  for (const character of line)
    width += WIDTHS.find(([kind]) => kind.test(character))?.[1] ?? IDEOGRAPH_WIDTH;
  return width;
}

/** Even sizes keep every centre on a whole pixel. */
function even(size: number): number {
  return 2 * Math.ceil(size / 2);
}
