/** Bounds the expressions of one BPMN or DMN file, and so the time that compiling one of its elements can take. */

/** The most expressions in one file. Compiling one costs as much as parsing 4 kB of XML; the largest known model has some hundreds. */
export const MAX_EXPRESSIONS = 10_000;

export class ExpressionCount {
  readonly #maxLength: number;
  #count = 0;
  #length = 0;

  /** @param maxLength the limit on the total length of the file's expressions, in characters */
  constructor(maxLength: number) {
    this.#maxLength = maxLength;
  }

  get isOverLimit(): boolean {
    return this.#count > MAX_EXPRESSIONS || this.#length > this.#maxLength;
  }

  /** Counts an expression. Returns an error message for the first expression that exceeds a limit, and null for all others. */
  add(text: string): string | null {
    if (this.isOverLimit) return null;
    this.#count += 1;
    // Strings are cheap to compile and are not counted, unless comments, braces or other quotes make them hard to find.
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
