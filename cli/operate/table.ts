/**
 * Formats rows as a text table.
 *
 * T1 A row is one line. A cell's content cannot start another line or control the terminal.
 * T2 In a terminal, lines fit its width unless the uncuttable columns are wider. Empty columns are left out, and the widest
 * columns are cut first, with an ellipsis. In a file or pipe nothing is cut or left out, so that a search finds it.
 * T3 The last column is not padded, so no line ends in spaces.
 */
export interface Column<Item> {
  readonly title: string;
  readonly value: (item: Item) => string;
  /** The column is never cut, because users copy its values into the next command. */
  readonly isWhole?: true;
  /** The column is cut at its beginning, because its end says more, as with an error code. */
  readonly keepsEnd?: true;
}

const GAP = '  ';
/** No column is cut below this width, at which a cell stops being useful. The value is a guess. */
const MIN_WIDTH = 8;

/** @param width the terminal's width in characters, or null if the output is not a terminal */
export function formatTable<Item>(
  items: readonly Item[],
  columns: readonly Column<Item>[],
  width: number | null,
): string {
  const all = columns.map((column) => ({
    ...column,
    cells: items.map((item) => onOneLine(column.value(item))),
  }));
  const used = width === null ? all : all.filter(({ cells }) => cells.some((cell) => cell !== ''));
  const natural = used.map(({ title, cells }) =>
    [title, ...cells].reduce((widest, cell) => Math.max(widest, lengthOf(cell)), 0),
  );
  const widths = width === null ? natural : fitWidths(natural, used, width);
  const padded = used.map(({ title, cells, keepsEnd }, index) => {
    const own = widths[index] ?? 0;
    return [title, ...cells].map((cell) =>
      pad(keepsEnd === true ? cutStart(cell, own) : cut(cell, own), own),
    );
  });
  const lines = [-1, ...items.keys()].map((row) => padded.map((cells) => cells[row + 1] ?? '').join(GAP));
  return lines.map((line) => line.trimEnd()).join('\n');
}

function pad(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - lengthOf(text)));
}

/** Narrows the widest cuttable column until the line fits. Columns with `keepsEnd` are narrowed last. */
function fitWidths(
  natural: readonly number[],
  columns: ReadonlyArray<Pick<Column<never>, 'isWhole' | 'keepsEnd'>>,
  width: number,
): readonly number[] {
  const widths = [...natural];
  let excess = widths.reduce((sum, each) => sum + each, 0) + GAP.length * (widths.length - 1) - width;
  const widestOf = (keepsEnd: boolean): number => {
    let widest = -1;
    columns.forEach((column, index) => {
      const own = widths[index] ?? 0;
      const isCandidate = column.isWhole !== true && (column.keepsEnd ?? false) === keepsEnd;
      if (isCandidate && own > MIN_WIDTH && own > (widths[widest] ?? 0)) widest = index;
    });
    return widest;
  };
  for (; excess > 0; excess -= 1) {
    const widest = [widestOf(false), widestOf(true)].find((index) => index >= 0);
    if (widest === undefined) break;
    widths[widest] = (widths[widest] ?? 0) - 1;
  }
  return widths;
}

/** Shortens a string to `width` characters, and marks the cut with an ellipsis. */
export function cut(text: string, width: number): string {
  const characters = charactersOf(text);
  return characters.length <= width ? text : `${characters.slice(0, Math.max(0, width - 1)).join('')}…`;
}

/** Keeps the end of a string within `width` characters, and marks the cut with an ellipsis. */
function cutStart(text: string, width: number): string {
  const characters = charactersOf(text);
  return characters.length <= width ? text : `…${characters.slice(characters.length - width + 1).join('')}`;
}

/** Replaces control characters and line breaks with spaces, and removes the characters that change the text's direction. */
export function onOneLine(text: string): string {
  return text.replace(/\p{Bidi_Control}/gu, '').replace(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ');
}

const graphemes = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

/** Splits a string into graphemes. One that a terminal shows twice as wide still counts once. */
function charactersOf(text: string): readonly string[] {
  // ASCII has one code unit for each character, and segmenting it would cost a hundred times as much.
  if (/^[\x20-\x7e]*$/.test(text)) return text.split('');
  return Array.from(graphemes.segment(text), ({ segment }) => segment);
}

function lengthOf(text: string): number {
  return charactersOf(text).length;
}

/** A fact is one labelled value in the output of a `show` command. */
export type Fact = readonly [name: string, lines: readonly string[]];

/** Formats facts in two columns, with each name before its first line. A fact without lines is left out. */
export function formatSheet(facts: readonly Fact[], width: number | null): string {
  const nonEmpty = facts.filter(([, lines]) => lines.length > 0);
  const nameWidth = Math.max(0, ...nonEmpty.map(([name]) => lengthOf(name)));
  const left = width === null ? null : Math.max(MIN_WIDTH, width - nameWidth - GAP.length);
  return nonEmpty
    .flatMap(([name, lines]) =>
      lines.map((line, index) => {
        const text = onOneLine(line);
        const label = (index === 0 ? name : '').padEnd(nameWidth);
        return `${label}${GAP}${left === null ? text : cut(text, left)}`.trimEnd();
      }),
    )
    .join('\n');
}
