/**
 * A reporter for the runner's children: one JSON line an event, on file descriptor 3, written at once,
 * so that the runner knows what was running when a child hangs or dies.
 */
import { readFileSync, writeSync } from 'node:fs';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

/** What the runner reads, line by line. */
export type TestLine =
  /** In the order in which they run; tests of one file may overlap. */
  | { readonly kind: 'started' | 'completed'; readonly name: string; readonly nesting: number }
  /** In the order in which they are declared, children before their parent. */
  | {
      readonly kind: 'ended';
      readonly name: string;
      readonly nesting: number;
      readonly isSuite: boolean;
      readonly hasPassed: boolean;
      /** `skipped` or `todo`, with the reason if one was given. */
      readonly leftOut: string | null;
      /** A parent that failed only because a child did. */
      readonly isEcho: boolean;
      readonly error: string | null;
    }
  /** The tests of a file begin. `cpuMs` is as for `finished`. */
  | { readonly kind: 'file'; readonly file: string; readonly cpuMs: number }
  | { readonly kind: 'diagnostic'; readonly message: string }
  /**
   * The root ended in an orderly way; without it the process left before its tests did. With the processor's time
   * that the process had, its threads included, and what it started and has seen end, where the system tells.
   */
  | { readonly kind: 'finished'; readonly cpuMs: number };

export const REPORT_FD = 3;
/** Of Linux, for whatever it tells programs. */
const CLOCK_TICKS_A_SECOND = 100;

/** What the name of the test begins with that stands before those of a file. */
export const FILE_MARK = 'file: ';

async function* report(source: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const event of source) {
    const line = toLine(event);
    if (line !== null) write(line);
  }
  yield '';
}

/** Not through the events: they wait while tests hold the thread, and the time would go to a later file. */
export function reportFile(file: string): void {
  write({ kind: 'file', file, cpuMs: usedMs() });
}

function write(line: TestLine): void {
  writeSync(REPORT_FD, `${JSON.stringify(line)}\n`);
}

function toLine(event: TestEvent): TestLine | null {
  switch (event.type) {
    case 'test:dequeue':
      return { kind: 'started', name: event.data.name, nesting: event.data.nesting };
    case 'test:complete':
      return { kind: 'completed', name: event.data.name, nesting: event.data.nesting };
    case 'test:pass':
    case 'test:fail': {
      const { name, nesting, skip, todo, details } = event.data;
      const failure = 'error' in details ? details.error : null;
      return {
        kind: 'ended',
        name,
        nesting,
        isSuite: details.type === 'suite',
        hasPassed: event.type === 'test:pass',
        leftOut: describeLeftOut('skipped', skip) ?? describeLeftOut('todo', todo),
        isEcho: failure !== null && 'failureType' in failure && failure.failureType === 'subtestsFailed',
        error: failure === null ? null : inspect(failure.cause, { depth: 6 }),
      };
    }
    case 'test:diagnostic':
      return { kind: 'diagnostic', message: event.data.message };
    case 'test:plan':
      return event.data.nesting === 0 ? { kind: 'finished', cpuMs: usedMs() } : null;
    default:
      return null;
  }
}

function usedMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000 + childrenMs();
}

/** Of the children that have ended, and theirs (proc(5), `cutime` and `cstime`); 0 where there is no such file. */
function childrenMs(): number {
  let stat;
  try {
    stat = readFileSync('/proc/self/stat', 'utf8');
  } catch {
    return 0;
  }
  // The second field, a name in parentheses, may hold anything.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = Number(fields[13]) + Number(fields[14]);
  return (ticks * 1000) / CLOCK_TICKS_A_SECOND;
}

function describeLeftOut(word: string, mark: string | boolean | undefined): string | null {
  if (mark === undefined || mark === false) {
    return null;
  }
  return typeof mark === 'string' && mark !== '' ? `${word}: ${mark}` : word;
}

// oxlint-disable-next-line import/no-default-export -- the runtime loads a reporter by its default export
export { report as default };
