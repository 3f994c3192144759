/** Checks the list of `enqueueMany` or `sendMany`, and sends it in chunks. */
import { BulkError, CallError, messageOf, type ItemOutcome } from '../errors.ts';
import { isObject } from '../task.ts';
import { MAX_BATCH_LENGTH, MAX_MESSAGES, PASSING_STATUSES } from './send-batches.ts';

interface Prepared {
  readonly text: string;
}

/** Prepares every item before any is sent. @throws TypeError which names the first bad item */
export function prepareEach<Item, Result>(
  items: readonly Item[],
  required: 'input' | 'body',
  prepare: (item: Item) => Result,
): Result[] {
  if (!Array.isArray(items)) throw new TypeError(`the list must be an array, such as [{ ${required}: … }]`);
  return Array.from(items, (item: Item, index) => {
    try {
      if (!isObject(item) || item[required] === undefined) throw new TypeError(`it has no "${required}"`);
      return prepare(item);
    } catch (cause) {
      throw new TypeError(`nothing was sent, because of item ${index}: ${messageOf(cause)}`, { cause });
    }
  });
}

/** An item that is longer than `maxLength` is a chunk of its own. */
export function* chunksOf<Item extends Prepared>(
  items: readonly Item[],
  maxCount: number,
  maxLength: number,
): Generator<Item[]> {
  let chunk: Item[] = [];
  let length = 0;
  for (const item of items) {
    if (chunk.length === maxCount || (chunk.length > 0 && length + item.text.length > maxLength)) {
      yield chunk;
      [chunk, length] = [[], 0];
    }
    chunk.push(item);
    length += item.text.length;
  }
  if (chunk.length > 0) yield chunk;
}

/** Sends the items of a chunk at the same moment, so that they share a batch, and waits for them before the next. @throws BulkError */
export async function sendInChunks<Item extends Prepared, Result>(
  items: readonly Item[],
  signal: AbortSignal | undefined,
  send: (item: Item, signal: AbortSignal | undefined) => Promise<Result>,
): Promise<Result[]> {
  const outcomes: ItemOutcome<Result>[] = [];
  for (const chunk of chunksOf(items, MAX_MESSAGES, MAX_BATCH_LENGTH)) {
    // Each item gets a signal of its own, because Node warns of more than ten listeners on one.
    const sent = await Promise.allSettled(
      chunk.map((item) => send(item, signal && AbortSignal.any([signal]))),
    );
    outcomes.push(...sent);
    if (sent.some((outcome) => outcome.status === 'rejected' && endsList(outcome.reason))) break;
  }
  const results = outcomes.filter((outcome) => outcome.status === 'fulfilled').map(({ value }) => value);
  if (results.length === items.length) return results;
  throw new BulkError(items.map((_, index) => outcomes[index] ?? { status: 'unsent' }));
}

/** The later items would fail in the same way, and each chunk might first be repeated for `retryFor`. */
function endsList(error: unknown): boolean {
  if (!(error instanceof CallError) || error.status === null) return true;
  return [401, 403, ...PASSING_STATUSES].includes(error.status) || error.code === 'SUTRA.HTTP.ROUTE_UNKNOWN';
}
