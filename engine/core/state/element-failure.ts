/** Defines the error that a behaviour throws when its element cannot run with the instance's data. */
import type { CoreCode } from './codes.ts';

/**
 * Thrown when a flow node cannot work with its data. It never leaves the core: `execute.ts` turns it into a failure of the
 * instance, and before any token has run it becomes a refusal.
 */
export class ElementFailure extends Error {
  readonly code: CoreCode;
  /** This is set if the message withholds something. */
  readonly hiddenMessage: string | undefined;

  constructor(code: CoreCode, message: string, hiddenMessage?: string) {
    super(message);
    this.name = 'ElementFailure';
    this.code = code;
    this.hiddenMessage = hiddenMessage;
  }
}

/** Runs `work` and ignores an ElementFailure. It is used during interruptions, which must not fail. */
export function unlessItFails(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
  }
}
