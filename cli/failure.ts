import { EngineError } from '../base/engine-error.ts';

/**
 * Prints an error on standard error and sets the exit code. A coded error, which the user can correct, gives 2. A bug gives 70
 * (EX_SOFTWARE), and is printed with its stack.
 */
export function reportFailure(error: unknown): void {
  if (error instanceof EngineError) {
    process.stderr.write(`sutra: ${error.message} [${error.code}]\n`);
    process.exitCode = 2;
    return;
  }
  process.stderr.write(
    `sutra: unexpected failure\n${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
  );
  process.exitCode = 70;
}
