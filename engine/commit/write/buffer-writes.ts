import { isHalted } from '../../core/halt.ts';
/**
 * Writes a batch's changes to the message buffer, and the checks that get buffered messages delivered.
 *
 * A check is written for each message that is buffered, for each wait that opens on a channel that can buffer, for all
 * such waits of an instance that is repaired or migrated, and for the keys of an instance that ends, because a
 * buffered message may start the next one.
 */
import { calledIn } from '../../core/state/called-instance.ts';
import type { Wait } from '../../core/state/snapshot.ts';
import { bufferingChannel, type Buffering, type TenantBuffering } from '../../deployments/buffering.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { insertBufferChecks } from '../../store/buffer/checks.ts';
import {
  deleteBufferedMessages,
  insertBufferedMessages,
  recordReceivers,
  releaseBufferedKeys,
} from '../../store/buffer/messages.ts';
import { waitKeyOf } from '../../turns/buffer-keys.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import type { BufferWrites } from '../apply/buffered-turns.ts';

const NO_WRITES: readonly Promise<unknown>[] = [];

/** Sends its statements at once and waits for none. If it sends any, the buffer's loop should be woken. */
export function writeBuffer(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  buffer: BufferWrites | null,
  buffering: Buffering,
): readonly Promise<unknown>[] {
  if (buffer === null && buffering.size === 0) return NO_WRITES;
  const { inserts = [], receivers = [], deletedIds = [], releasedIds = [] } = buffer ?? {};
  const checks = new Set(inserts.map(({ queueKey }) => queueKey));
  for (const work of works) {
    const ofTenant = buffering.get(work.origin.tenant);
    if (ofTenant !== undefined) (work.hasEnded ? addStartKeys : addWaitKeys)(checks, work, ofTenant);
  }
  const writes: Promise<unknown>[] = [];
  if (deletedIds.length > 0) writes.push(deleteBufferedMessages(runner, deletedIds));
  if (receivers.length > 0) writes.push(recordReceivers(runner, receivers));
  if (releasedIds.length > 0) writes.push(releaseBufferedKeys(runner, releasedIds));
  if (inserts.length > 0) writes.push(insertBufferedMessages(runner, inserts));
  if (checks.size > 0) writes.push(insertBufferChecks(runner, [...checks]));
  return writes;
}

function addStartKeys(checks: Set<string>, work: InstanceWork, { starts }: TenantBuffering): void {
  const { tenant, processId } = work.origin;
  for (const channel of starts.get(processId) ?? []) {
    for (const { value } of work.readSnapshot?.aliases ?? []) checks.add(waitKeyOf(tenant, channel, value));
  }
}

function addWaitKeys(checks: Set<string>, work: InstanceWork, buffering: TenantBuffering): void {
  const { origin, readSnapshot: before } = work;
  const after = work.snapshotWith('all');
  if (after === null) return;
  const isCarriedOn = before !== null && !isHalted(before) && before.deploymentId === after.deploymentId;
  const firstNewId = isCarriedOn ? before.nextSequence : 0;
  const add = (wait: Wait): void => {
    if (wait.id < firstNewId || (wait.kind !== 'message' && wait.kind !== 'call')) return;
    const modules = bufferingChannel(buffering, wait.channel);
    if (modules === undefined) return;
    const { buffered, published } = modules;
    // A called process may belong to any module.
    const isConcerned =
      buffered.has(origin.module) || published.has(origin.module) || calledIn(after).length > 0;
    if (!isConcerned) return;
    for (const { value } of wait.aliases) checks.add(waitKeyOf(origin.tenant, wait.channel, value));
    if (wait.kind === 'message' && buffered.size > 0)
      checks.add(waitKeyOf(origin.tenant, wait.channel, origin.id));
  };
  // A halted instance takes no message but that of a deadline.
  const isOpen = ({ id }: Wait): boolean => !isHalted(after) || after.deadlineIds?.includes(id) === true;
  for (const { waits } of [after, ...(after.parts ?? [])])
    for (const wait of waits) if (isOpen(wait)) add(wait);
}
