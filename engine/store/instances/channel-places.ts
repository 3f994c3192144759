/** Counts the live instances that a channel with `max-concurrent-instances` has started. Each holds an alias that says so. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { advisoryLocks } from '../advisory-locks.ts';
import type { AliasKey } from './aliases.ts';

/** The lock is held until the commit, so that two commits cannot together exceed a channel's `max-concurrent-instances`. */
export const LOCK_CHANNEL_PLACES = {
  name: 'lock_channel_places',
  text: `
SELECT pg_advisory_xact_lock(${advisoryLocks.channelPlaces('$1::text')})`,
};

/** Uses `alias_pkey`. A statement of its own, because only then does it see what the lock's last holder committed. */
export const COUNT_CHANNEL_PLACES = {
  name: 'count_channel_places',
  text: `
SELECT count(*)::integer AS count
FROM alias
WHERE tenant = $1::text AND module = $2::text AND name = $3::text AND value = $4::text`,
};

export async function lockAndCountPlaces(
  runner: StatementRunner,
  { tenant, module, name, value }: AliasKey,
): Promise<number> {
  const [, [row]] = await Promise.all([
    runner.run(LOCK_CHANNEL_PLACES, [`${tenant}/${module}/${value}`]),
    runner.run<{ count: number }>(COUNT_CHANNEL_PLACES, [tenant, module, name, value]),
  ]);
  return row?.count ?? 0;
}
