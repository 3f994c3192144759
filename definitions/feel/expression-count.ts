/** Bounds the expressions of one BPMN or DMN file, and so the time that compiling one of its elements can take. */

/** Compiling one costs about as much as parsing 4 kB of XML; the largest known model has some hundreds. */
export const MAX_EXPRESSIONS = 10_000;

export class ExpressionCount {
  readonly #maxLength: number;
  #count = 0;
  #length = 0;

  /** @param maxLength of all expressions together, in characters */
  constructor(maxLength: number) {
    this.#maxLength = maxLength;
  }

  get isOverLimit(): boolean {
    return this.#count > MAX_EXPRESSIONS || this.#length > this.#maxLength;
  }

  /** @returns the message to report, for the first expression that is over a limit only */
  add(text: string): string | null {
    if (this.isOverLimit) return null;
    this.#count += 1;
    // The content of a string costs little, but only without comments and quoted names is it easy to find.
    this.#length += /[`'{]|\/[*/]/.test(text)
      ? text.length
      : text.replaceAll(/"(?:[^"\\]|\\.)*"?/gs, '""').length;
    if (this.#count > MAX_EXPRESSIONS) {
      return `the file has more than the limit of ${MAX_EXPRESSIONS} expressions; split the model`;
    }
    return this.#length > this.#maxLength
      ? `the file's expressions have more than ${this.#maxLength} characters, the limit for this heap; split the model, or raise --max-old-space-size`
      : null;
  }
}
