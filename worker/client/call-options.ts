/**
 * What a method does with an option that it does not have. Programs pass wider objects, so most are only warned of.
 * One is refused if dropping it would run the work at another time, or more or less often, than its caller asked for.
 */
import { logToConsole } from '../options.ts';

const KEYED = ['signal', 'idempotencyKey'];
const PLACED = [...KEYED, 'tenant', 'module'];
const OPTIONS = {
  send: [...KEYED, 'headers'],
  start: [...PLACED, 'businessKey'],
  createRun: PLACED,
  enqueue: [...PLACED, 'runId', 'after', 'delay', 'runAt', 'retry', 'maxAttempts', 'timeout', 'priority'],
  setSchedule: [
    'signal',
    'tenant',
    'module',
    'cron',
    'timeZone',
    'overlap',
    'channel',
    'input',
    'retry',
    'timeout',
    'priority',
  ],
  listSchedules: ['signal', 'tenant', 'module', 'name', 'channel', 'cursor'],
  deleteSchedule: ['signal', 'tenant', 'module'],
  getRun: ['signal', 'cursor'],
  decide: ['signal', 'tenant', 'module'],
  getInstance: ['signal'],
  getStep: ['signal'],
  finishRun: ['signal'],
  waitForInstance: ['signal', 'timeout'],
  waitForResult: ['signal', 'timeout'],
} as const;

/** What other job queues call a delay, a schedule, a key and a number of attempts. */
const OF_OTHER_QUEUES =
  /^(?:(?:start)?delay(?:ms|until|seconds)?|(?:run|start|process|schedule|scheduled)(?:at|after|in)|cron|repeat|idem.*|(?:dedup\w*|singleton|job|unique)(?:key|id)|attempts|(?:max)?retries|retrylimit)$/;

const warnedOf = new Set<string>();

export function optionNames(method: keyof typeof OPTIONS): readonly string[] {
  return OPTIONS[method];
}

/** @throws TypeError */
export function checkOptions(method: keyof typeof OPTIONS, options: object): void {
  const known: readonly string[] = OPTIONS[method];
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name)) continue;
    const fault = `${method} has no option ${JSON.stringify(name)}; it has ${known.join(', ')}`;
    const isHarmful =
      OF_OTHER_QUEUES.test(plain(name)) || known.some((option) => plain(option) === plain(name));
    // Only the calls that make work have a key. No released program has a schedule, so those calls refuse any.
    if ((isHarmful && known.includes('idempotencyKey')) || method.includes('Schedule'))
      throw new TypeError(fault);
    if (!warnedOf.has(fault)) logToConsole(`${fault}. The option has no effect.`);
    warnedOf.add(fault);
  }
}

function plain(name: string): string {
  return name.toLowerCase().replaceAll(/[_-]/g, '');
}
