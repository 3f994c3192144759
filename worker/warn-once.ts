/** A program that repeats a mistake in a loop must not flood its log, so each warning is written once in a process. */

/** Warnings can name fields of users' data, so they are forgotten when there are this many. */
const MAX_REMEMBERED = 1_000;

const written = new Set<string>();

export function warnOnce(log: (line: string) => void, line: string): void {
  if (written.has(line)) return;
  if (written.size >= MAX_REMEMBERED) written.clear();
  written.add(line);
  log(line);
}

export function logToConsole(line: string): void {
  // Logging is on by default, because a worker that fails silently would look healthy.
  // oxlint-disable-next-line no-console
  console.error(`sutra worker: ${line}`);
}
