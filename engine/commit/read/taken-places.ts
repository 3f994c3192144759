/** Reads how many places are taken on the channels with `max-concurrent-instances` on which a batch starts instances. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { AliasKey } from '../../store/instances/aliases.ts';
import { lockAndCountPlaces } from '../../store/instances/channel-places.ts';
import type { StartTarget } from '../../turns/turn.ts';
import { aliasText } from '../apply/key-texts.ts';
import { WriteConflict } from '../write/write-conflict.ts';

export type StartLimit = NonNullable<StartTarget['limit']>;

/**
 * Returns the counts by `aliasText`. Every commit locks the channels in the same order, so that two commits do not deadlock.
 * @param limits has an entry for each start
 */
export async function readTakenPlaces(
  runner: StatementRunner,
  limits: readonly StartLimit[],
): Promise<Map<string, number>> {
  const requests = new Map<string, { key: AliasKey; maxCounts: number[] }>();
  for (const { key, maxCount } of limits)
    getOrAdd(requests, aliasText(key), () => ({ key, maxCounts: [] })).maxCounts.push(maxCount);
  const counts = [...requests]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(async ([text, request]) => {
      const count = await lockAndCountPlaces(runner, request);
      if (count === null) throw new WriteConflict('other commits have brought a channel near its limit');
      return [text, count] as const;
    });
  return new Map(await Promise.all(counts));
}
