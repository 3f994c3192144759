/** Defines the errors of compiling and of evaluating an expression. */

/** The text is not an expression that the engine can run. Lines and columns start at 1. */
export class FeelSyntaxError extends Error {
  readonly code = 'SUTRA.FEEL.SYNTAX_INVALID' as const;
  /** The line of the error within the text that was passed to `compileExpression`. */
  readonly line: number;
  readonly column: number;

  constructor(message: string, line: number, column: number) {
    super(message);
    this.name = 'FeelSyntaxError';
    this.line = line;
    this.column = column;
  }
}

/** An evaluation cannot continue, for example because it exceeds a limit, or because no variable can hold its result. */
export class FeelEvaluationError extends Error {
  readonly code = 'SUTRA.FEEL.EVALUATION_FAILED' as const;

  constructor(message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'FeelEvaluationError';
  }
}
