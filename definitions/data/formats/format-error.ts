/** Reports that a CSV, XML or form body cannot be read or written. The message names places, and never quotes data. */
export class FormatError extends Error {
  override readonly name = 'FormatError';
  /** Is true if the body exceeds a limit, and false if it is malformed. */
  readonly isTooLarge: boolean;

  constructor(message: string, isTooLarge = false) {
    super(message);
    this.isTooLarge = isTooLarge;
  }
}
