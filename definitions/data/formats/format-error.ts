/** Why a CSV, XML or form body cannot be read, or a value cannot be written as one. The message names places, never data. */
export class FormatError extends Error {
  override readonly name = 'FormatError';
  /** It is over a limit, not malformed. */
  readonly isTooLarge: boolean;

  constructor(message: string, isTooLarge = false) {
    super(message);
    this.isTooLarge = isTooLarge;
  }
}
