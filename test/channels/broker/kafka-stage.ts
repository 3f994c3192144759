/** Steps that the tests of Kafka share. */
import { DEPLOY_ANYWAY } from '../../support/accept.ts';
import { filesOf, STARTS, type Stage } from './stage.ts';

/** Deploys a module that starts an instance for each record of `<module>-in`. */
export async function deployed(stage: Stage, module: string, keys: object) {
  const channels = { in: { ...stage.end.channel(`${module}-in`, 'inbound'), ...keys } };
  const files = Object.entries(filesOf(module, channels, STARTS)).map(([path, text]) => ({ path, text }));
  return (await stage.engine.post(DEPLOY_ANYWAY, { files })).body;
}

/** The sum of the offsets that the group has committed. */
export async function committed(stage: Stage, groupId: string, topic: string): Promise<number> {
  const stored = (await stage.peer.admin.fetchOffsets({ groupId })).find((each) => each.topic === topic);
  return (stored?.partitions ?? []).reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
}

/** Gives a group without members a committed offset in partition 0. */
export function startAt(stage: Stage, groupId: string, topic: string, offset: number): Promise<void> {
  return stage.peer.withBroker((broker) =>
    broker.offsetCommit({
      groupId,
      groupGenerationId: -1,
      memberId: '',
      topics: [{ topic, partitions: [{ partition: 0, offset: String(offset) }] }],
    }),
  );
}

export async function takenOffsets(stage: Stage, module: string): Promise<number[]> {
  const rows = await stage.rows(
    "SELECT split_part(dedup_key, ':', 3)::integer AS offset FROM inbox WHERE module = ? ORDER BY 1",
    module,
  );
  return rows.map(({ offset }) => offset);
}
