/** Starts an operation on a set of instances in the engine, follows it, and reads what became of each instance. */
import { setTimeout as sleep } from 'node:timers/promises';
import { EngineError } from '../../../base/engine-error.ts';
import { isMostlyFailing } from '../../../base/operate/mostly-failing.ts';
import { Refusal, type EngineClient } from '../../client/engine-client.ts';
import { numberOf, rowOf, rowsOf, shown, type Row } from '../../client/row.ts';
import type { ChangeResult } from '../changes.ts';
import { note } from '../command.ts';
import { readPages } from '../pages.ts';

export const OPERATIONS = '/sutra/operations';

const FIRST_POLL_MS = 20;
const POLL_MS = 250;
/** The command tolerates an unavailable engine for this long, so that a replica can restart. The value is a guess. */
const PATIENCE_MS = 30_000;
const BAR_WIDTH = 30;

/** Returns a progress bar such as `[#########.....................] 3000 of 10000, 2 failed`. */
export function progressLine(operation: Row): string {
  const [matched = 0, succeeded = 0, failed = 0] = ['matched', 'succeeded', 'failed'].map(
    (name) => numberOf(operation, name) ?? 0,
  );
  if (operation['action'] === 'erase')
    return `instances erased: ${succeeded}${operation['isSelecting'] === true ? '; the search goes on' : ''}`;
  if (operation['action'] === 'remove-tenant')
    return `instances and runs deleted: ${succeeded}${operation['isSelecting'] === true ? '; it goes on' : ''}`;
  if (operation['isSelecting'] === true) return `selecting: ${matched} so far`;
  const filled = matched === 0 ? BAR_WIDTH : Math.floor((BAR_WIDTH * (succeeded + failed)) / matched);
  return `[${'#'.repeat(filled).padEnd(BAR_WIDTH, '.')}] ${succeeded + failed} of ${matched}, ${failed} failed`;
}

function draw(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${text}`);
}

type Observer = (operation: Row) => void;

/** Returns an observer that warns once if nearly all instances fail, for an operation that does not pause itself. */
export function warnWhenFailing(): Observer {
  let hasWarned = false;
  return (operation) => {
    const failed = numberOf(operation, 'failed') ?? 0;
    const tried = failed + (numberOf(operation, 'succeeded') ?? 0);
    if (hasWarned || !isMostlyFailing(tried, failed)) return;
    hasWarned = true;
    draw('');
    const remedy = operation['state'] === 'running' ? ' Ctrl-C pauses the operation.' : '';
    note(
      `warning: ${failed} of ${tried} instances have failed.${remedy} With --stop-when-failing, such an operation pauses itself.`,
    );
  };
}

/** Resolves when the operation no longer runs. A terminal shows a progress bar meanwhile. */
export async function follow(client: EngineClient, begun: Row, observe?: Observer): Promise<Row> {
  let operation = begun;
  let answeredAt = performance.now();
  try {
    for (
      let waitMs = FIRST_POLL_MS;
      operation['state'] === 'running';
      waitMs = Math.min(2 * waitMs, POLL_MS)
    ) {
      draw(progressLine(operation));
      await sleep(waitMs);
      try {
        operation = await client.get(`${OPERATIONS}/${shown(begun, 'id')}`);
        answeredAt = performance.now();
        observe?.(operation);
      } catch (error) {
        const isPassing = error instanceof Refusal ? error.status >= 500 : error instanceof EngineError;
        if (isPassing && performance.now() - answeredAt < PATIENCE_MS) continue;
        draw('');
        note(`the operation may still be running: sutra operation show ${shown(begun, 'id')}`);
        throw error;
      }
    }
    return operation;
  } finally {
    draw('');
  }
}

/** Works like `follow`, but an interrupt pauses the operation, because a person who presses Ctrl-C wants the changes to stop. */
export async function followOwn(client: EngineClient, begun: Row, observe?: Observer): Promise<Row> {
  const signals = ['SIGINT', 'SIGTERM'] as const;
  const forget = (): void => signals.forEach((signal) => process.off(signal, pause));
  const pause = (): void => {
    forget();
    const id = shown(begun, 'id');
    client
      .post(`${OPERATIONS}/${id}/pause`)
      .catch(() => note(`it could not be paused: sutra operation show ${id}`));
  };
  for (const signal of signals) process.on(signal, pause);
  return follow(client, begun, observe).finally(forget);
}

/** Returns a message that says why the operation has stopped, or null if it is done or still runs. */
export function stopNotice(operation: Row): string | null {
  const id = shown(operation, 'id');
  if (operation['state'] === 'cancelled') return `operation ${id} was cancelled`;
  if (operation['state'] !== 'paused') return null;
  const cause = rowOf(operation, 'pausedBy');
  const why =
    cause === null ? 'The operation is paused.' : `${shown(cause, 'meaning')} [${shown(cause, 'code')}]`;
  return `${why}\n  sutra operation resume|cancel ${id}`;
}

/** Yields each instance's result in the form that the route for a single instance has. Pending instances are left out. */
export async function* resultsOf(client: EngineClient, operation: Row): AsyncGenerator<ChangeResult> {
  const { action, deploymentId } = operation;
  const more =
    action === 'migrate' ? { deploymentId, isDryRun: false } : action === 'move' ? { isDryRun: false } : {};
  const route = { path: `${OPERATIONS}/${shown(operation, 'id')}/items`, field: 'items' };
  for await (const items of readPages(client, route, {})) {
    for (const item of items.filter(({ outcome }) => outcome !== 'pending')) {
      const id = shown(item, 'instanceId');
      const refusal = rowOf(item, 'refusal');
      if (refusal === null) {
        const { status, warnings, notes } = item;
        yield { id, answer: { instanceId: id, status, ...more, warnings, notes }, error: null };
        continue;
      }
      const reasons = rowsOf(refusal, 'reasons');
      const error = { code: shown(item, 'code'), detail: shown(refusal, 'message') };
      yield { id, answer: null, error: reasons.length === 0 ? error : { ...error, reasons } };
    }
  }
}
