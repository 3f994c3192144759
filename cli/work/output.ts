/** Keeps a program's output within bounds, however much the program writes. */

/** Collects chunks of bytes up to a limit. */
export class CappedBytes {
  readonly #maxBytes: number;
  readonly #chunks: Uint8Array[] = [];
  #sizeBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Returns false once the total is over the limit, and then also drops the earlier chunks. */
  add(chunk: Uint8Array): boolean {
    this.#sizeBytes += chunk.length;
    if (this.#sizeBytes > this.#maxBytes) {
      this.#chunks.length = 0;
      return false;
    }
    this.#chunks.push(chunk);
    return true;
  }

  get bytes(): Uint8Array {
    return Buffer.concat(this.#chunks);
  }
}

/** Keeps the last characters of the text that it is given. */
export class TextTail {
  readonly #maxLength: number;
  #text = '';

  constructor(maxLength: number) {
    this.#maxLength = maxLength;
  }

  add(text: string): void {
    this.#text += text;
    // Trimming after every addition would copy the whole text for each of many short lines.
    if (this.#text.length > 2 * this.#maxLength) this.#text = this.text;
  }

  get text(): string {
    return this.#text.slice(-this.#maxLength);
  }
}

const LINE_FEED = 0x0a;

/** Splits bytes into lines. A line that is too long is cut, and reported with `isCut`. */
export class Lines {
  readonly #maxBytes: number;
  readonly #onLine: (line: string, isCut: boolean) => void;
  #parts: Uint8Array[] = [];
  #sizeBytes = 0;
  #isOver = false;

  constructor(maxBytes: number, onLine: (line: string, isCut: boolean) => void) {
    this.#maxBytes = maxBytes;
    this.#onLine = onLine;
  }

  add(chunk: Uint8Array): void {
    let from = 0;
    for (let at = chunk.indexOf(LINE_FEED); at >= 0; at = chunk.indexOf(LINE_FEED, from)) {
      this.#keep(chunk.subarray(from, at));
      this.#finish();
      from = at + 1;
    }
    this.#keep(chunk.subarray(from));
  }

  /** Emits the last line if it had no line break. */
  end(): void {
    if (this.#sizeBytes > 0) this.#finish();
  }

  #keep(part: Uint8Array): void {
    const kept = part.subarray(0, this.#maxBytes - this.#sizeBytes);
    if (kept.length < part.length) this.#isOver = true;
    if (kept.length === 0) return;
    this.#parts.push(kept);
    this.#sizeBytes += kept.length;
  }

  #finish(): void {
    const text = Buffer.concat(this.#parts).toString('utf8');
    const isOver = this.#isOver;
    this.#parts = [];
    this.#sizeBytes = 0;
    this.#isOver = false;
    this.#onLine(text.endsWith('\r') ? text.slice(0, -1) : text, isOver);
  }
}
