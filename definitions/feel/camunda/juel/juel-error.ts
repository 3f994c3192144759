/** Defines the error for a JUEL expression that cannot be translated. */

/**
 * The reason why JUEL is not translated. `syntax`: it is invalid. `call`: FEEL lacks the function or method. `bean`: it probably
 * calls a Java object. `assignment` and `lambda` are unsupported. `name`: FEEL would misread a variable's name. `coercion`: JUEL
 * would convert a value, or fail. `size`: it is too long or too deeply nested.
 */
export type JuelRefusalReason =
  | 'syntax'
  | 'call'
  | 'bean'
  | 'assignment'
  | 'lambda'
  | 'name'
  | 'coercion'
  | 'size';

/** An error at an offset in the JUEL text. Its message says what to write instead. */
export class JuelError extends Error {
  readonly reason: JuelRefusalReason;
  readonly offset: number;

  constructor(reason: JuelRefusalReason, message: string, offset: number) {
    super(message);
    this.reason = reason;
    this.offset = offset;
  }
}
