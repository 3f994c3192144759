/** Reads the oldest messages that are on their way to the instances of a batch (`apply/in-transit.ts`). */
import type { Acceptance } from '../../core/mailbox/mailbox.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { readInTransit, readOldestSent } from '../../store/buffer/in-transit.ts';
import { channelText } from '../apply/in-transit.ts';
import type { MissingRows } from '../apply/missing-rows.ts';

/** Adds the missing entries to `known`. Returns false if none was missing. */
export async function readOldestInTransit(
  runner: StatementRunner,
  { transitKeys, sentChannels }: MissingRows,
  known: Map<string, Acceptance | null>,
): Promise<boolean> {
  if (transitKeys.size + sentChannels.size === 0) return false;
  const [buffered, sent] = await Promise.all([
    transitKeys.size === 0 ? [] : readInTransit(runner, [...transitKeys]),
    sentChannels.size === 0 ? [] : readOldestSent(runner, [...sentChannels.values()]),
  ]);
  for (const key of [...transitKeys, ...sentChannels.keys()]) known.set(key, null);
  for (const row of buffered) known.set(row.key, row);
  for (const row of sent) known.set(channelText(row), row);
  return true;
}
