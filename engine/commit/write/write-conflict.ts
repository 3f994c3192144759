/** Write conflicts: a batch's write detects that a concurrent commit came first. */

/** Another commit has taken an inbox key, a unique alias or a record. The batch must run again, and then sees that row. */
export class WriteConflict extends Error {
  override readonly name = 'WriteConflict';
}

/** Throws a `WriteConflict` unless the statement has changed exactly `count` rows. */
export async function expectCount(changed: Promise<number>, count: number, conflict: string): Promise<void> {
  if ((await changed) !== count) throw new WriteConflict(conflict);
}
