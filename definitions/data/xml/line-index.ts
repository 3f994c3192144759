/** Converts offsets in a string to lines and columns. Both start at 1, and columns count characters, not UTF-16 units. */
export class LineIndex {
  /** Holds the offsets at which lines start, in ascending order. */
  readonly #lineStarts: Uint32Array;
  /** Holds the sorted offsets of low surrogates, so that counting columns in a one-line file does not take quadratic time. */
  readonly #secondHalves: readonly number[];

  constructor(text: string) {
    let lineCount = 1;
    for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) lineCount += 1;
    // A typed array lives outside the heap, which matters for a file with ten million lines.
    this.#lineStarts = new Uint32Array(lineCount);
    for (let line = 1, at = 0; line < lineCount; line += 1) {
      at = text.indexOf('\n', at) + 1;
      this.#lineStarts[line] = at;
    }
    const secondHalves: number[] = [];
    for (let at = 0; at < text.length; at += 1) {
      const unit = text.charCodeAt(at);
      if (unit >= 0xdc00 && unit <= 0xdfff) {
        secondHalves.push(at);
      }
    }
    this.#secondHalves = secondHalves;
  }

  placeAt(offset: number): { readonly line: number; readonly column: number } {
    const line = countUpTo(this.#lineStarts, offset);
    const lineStart = this.#lineStarts[line - 1] ?? 0;
    const pairs = countUpTo(this.#secondHalves, offset) - countUpTo(this.#secondHalves, lineStart);
    return { line, column: offset - lineStart - pairs + 1 };
  }
}

/** Counts the entries of the ascending `values` that are at most `limit`. */
function countUpTo(values: ArrayLike<number>, limit: number): number {
  let low = 0;
  let high = values.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((values[middle] ?? 0) <= limit) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}
