/**
 * Stores task bodies that refer to their instance's large values, so that a value is stored once for all its tasks. The column
 * `body` then has a line of JSON that says where the values belong, followed by the rest of the body.
 *
 * - Every reader gets the whole body, byte for byte. It is joined from stored bytes; no value is parsed. A claim leaves it in
 *   pieces, because a worker's stream sends each value only once.
 * - A value stays as long as a task refers to it (`dropValues` in `../instances/values.ts`).
 * - Only the column `value_bytes` says that a body has this form, so a sender cannot forge a reference.
 */
import { heapLimits } from '../../../base/heap-limits.ts';
import { SizedCache } from '../../../base/sized-cache.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { BodyPieces, BodyValue, SentContent } from '../../ports/transport.ts';
import { isDamage } from '../encryption/open-rows.ts';
import { forEachValue, READ_TASK_VALUES, type ValueKey } from '../instances/values.ts';

/** The size of the cache of large values. It is a guess, meant to cover some seconds of a replica's tasks at full load. */
const MAX_CACHED_BYTES = 32 * 1024 * 1024;

/**
 * Caches the bytes of large values that are stored as plain JSON, by id. An id is the hash of these bytes, so an entry is never
 * stale, and all engines in a process can share the cache and its size limit.
 */
export const valueBytes = new SizedCache<Buffer>(Math.min(MAX_CACHED_BYTES, heapLimits.batchBytes));

/** SQL: the size of the whole body of a task `t`. */
export const BODY_BYTES = 'octet_length(t.body) + COALESCE(t.value_bytes, 0)';

const LINE_FEED = 0x0a;

/** Returns the id of the `instance_value` row that contains the value. */
export function storedIdOf({ id, partOf }: BodyValue): string {
  return partOf?.id ?? id;
}

/** Returns the content of the column `body`, before encryption. */
export function storedBody({ body, bodyValues }: SentContent): Uint8Array {
  if (body instanceof Uint8Array) return body;
  return Buffer.concat([Buffer.from(`${JSON.stringify(bodyValues)}\n`), ...body.around]);
}

export function bodyPieces(around: readonly Uint8Array[], values: readonly Uint8Array[]): BodyPieces {
  return { length: [...around, ...values].reduce((sum, { length }) => sum + length, 0), around, values };
}

/** Returns the pieces of a body in their order. */
export function piecesOf(body: SentContent['body']): readonly Uint8Array[] {
  if (body instanceof Uint8Array) return [body];
  return body.around.flatMap((piece, index) => [piece, ...body.values.slice(index, index + 1)]);
}

export function wholeBody(body: SentContent['body']): Uint8Array {
  return body instanceof Uint8Array ? body : Buffer.concat(piecesOf(body));
}

/** A task's row, decrypted. */
export interface StoredTask {
  readonly instanceId: string;
  /** The body is null unless it was asked for. */
  readonly body: Uint8Array | null;
  /** The total size of the large values that the stored body refers to, or null if the body is stored whole. */
  readonly valueBytes?: number | null;
}

/**
 * Gives the tasks their whole bodies. It runs a statement only for values that this process has not cached. A task whose
 * values are gone is left out: it has ended since its row was read.
 */
export function withWholeBodies<Task extends StoredTask>(
  runner: StatementRunner,
  tasks: readonly Task[],
): Promise<readonly Task[]> {
  return withBodies(runner, tasks, 'read');
}

/** Works like `withWholeBodies`, but joins no pieces. A task with a damaged value is left out too, so that it does not hold up the others. */
export function withClaimedBodies<Task extends StoredTask & { readonly body: Uint8Array }>(
  runner: StatementRunner,
  tasks: readonly Task[],
): Promise<readonly (Omit<Task, 'body'> & Pick<SentContent, 'body'>)[]> {
  return withBodies(runner, tasks, 'claim');
}

async function withBodies<Task extends StoredTask>(
  runner: StatementRunner,
  tasks: readonly Task[],
  purpose: 'read' | 'claim',
): Promise<readonly Task[]> {
  if (tasks.every((task) => typeof task.valueBytes !== 'number')) return tasks;
  const found = new Map<string, Buffer>();
  const missing = new Map<string, ValueKey>();
  const splits = tasks.map(splitOf);
  tasks.forEach(({ instanceId }, index) => {
    for (const id of splits[index]?.bodyValues.map(storedIdOf) ?? []) {
      const bytes = valueBytes.get(id);
      if (bytes === undefined) missing.set(`${instanceId} ${id}`, { instanceId, id });
      else found.set(id, bytes);
    }
  });
  const read = (keys: readonly ValueKey[]): Promise<void> =>
    forEachValue(
      runner,
      keys,
      ({ id, data }) => {
        const bytes = Buffer.from(data);
        found.set(id, bytes);
        valueBytes.set(id, bytes);
      },
      READ_TASK_VALUES,
    );
  const skipDamage = (error: unknown): void => {
    if (purpose === 'read' || !isDamage(error)) throw error;
  };
  await read([...missing.values()]).catch(async (error: unknown) => {
    skipDamage(error);
    for (const key of missing.values()) if (!found.has(key.id)) await read([key]).catch(skipDamage);
  });
  return tasks.filter((task, index) => {
    const split = splits[index];
    if (split === undefined) return true;
    const pieces = withValues(split, found);
    if (pieces === null) return false;
    Object.assign(task, {
      body: purpose === 'claim' ? pieces : wholeBody(pieces),
      bodyValues: split.bodyValues,
    });
    return true;
  });
}

interface SplitBody {
  readonly bodyValues: readonly BodyValue[];
  readonly rest: Uint8Array;
}

function splitOf({ body, valueBytes: leftOut }: StoredTask): SplitBody | undefined {
  if (body === null || typeof leftOut !== 'number') return undefined;
  const end = body.indexOf(LINE_FEED);
  const line = Buffer.from(body.buffer, body.byteOffset, end).toString();
  return { bodyValues: JSON.parse(line) as readonly BodyValue[], rest: body.subarray(end + 1) };
}

function withValues({ bodyValues, rest }: SplitBody, found: ReadonlyMap<string, Buffer>): BodyPieces | null {
  const around: Uint8Array[] = [];
  const values: Uint8Array[] = [];
  let [position, leftOut] = [0, 0];
  for (const value of bodyValues) {
    const { offset, length } = value;
    const start = value.partOf?.offset ?? 0;
    const bytes = found.get(storedIdOf(value))?.subarray(start, start + length);
    if (bytes?.length !== length) return null;
    around.push(rest.subarray(position, offset - leftOut));
    values.push(bytes);
    position = offset - leftOut;
    leftOut += length;
  }
  return bodyPieces([...around, rest.subarray(position)], values);
}
