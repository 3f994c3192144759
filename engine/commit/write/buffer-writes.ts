/**
 * Writes a batch's changes to the message buffer, and the checks that get buffered messages delivered.
 *
 * A check is written for each message that is buffered, for each new key or wait of a channel that can buffer, for all
 * such waits of an instance that is repaired or migrated, and for the keys of an instance that ends, because a
 * buffered message may start the next one. A mailbox asks for its own checks.
 */
import { isHalted } from '../../core/halt.ts';
import { calledIn } from '../../core/state/called-instance.ts';
import type { Wait } from '../../core/state/snapshot.ts';
import { bufferingChannel, type Buffering, type TenantBuffering } from '../../deployments/buffering.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { insertBufferChecks } from '../../store/buffer/checks.ts';
import { adoptMessages, mailboxCheckKey, returnToBuffer } from '../../store/buffer/mailboxes.ts';
import {
  deleteBufferedMessages,
  insertBufferedMessages,
  recordReceivers,
  releaseBufferedKeys,
  type QueueName,
} from '../../store/buffer/messages.ts';
import { waitKeyOf } from '../../turns/buffer-keys.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import { isEngineAlias } from '../../turns/message-targets.ts';
import type { BufferWrites } from '../apply/buffered-turns.ts';

const NO_WRITES: readonly Promise<unknown>[] = [];

/** Sends its statements at once and waits for none. If it sends any, the buffer's loop should be woken. */
export function writeBuffer(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  buffer: BufferWrites | null,
  { buffering, maxBufferMs }: { readonly buffering: Buffering; readonly maxBufferMs: number },
): readonly Promise<unknown>[] {
  if (buffer === null && buffering.size === 0 && works.every((work) => work.mailboxEffects === null))
    return NO_WRITES;
  const { inserts = [], adoptions = [], receivers = [], deletedIds = [], releasedIds = [] } = buffer ?? {};
  const checks = new Set(inserts.filter(({ place }) => !place).map(({ queueKey }) => queueKey));
  const returned: QueueName[] = [];
  for (const work of works) {
    addMailboxWork(checks, returned, work);
    const ofTenant = buffering.get(work.origin.tenant);
    if (ofTenant !== undefined) (work.hasEnded ? addStartKeys : addWaitKeys)(checks, work, ofTenant);
  }
  const writes: Promise<unknown>[] = [];
  if (deletedIds.length > 0) writes.push(deleteBufferedMessages(runner, deletedIds));
  if (receivers.length > 0) writes.push(recordReceivers(runner, receivers));
  if (releasedIds.length > 0) writes.push(releaseBufferedKeys(runner, releasedIds));
  if (inserts.length > 0) writes.push(insertBufferedMessages(runner, inserts));
  if (adoptions.length > 0) writes.push(adoptMessages(runner, adoptions));
  if (returned.length > 0) writes.push(returnToBuffer(runner, returned, maxBufferMs));
  if (checks.size > 0) writes.push(insertBufferChecks(runner, [...checks]));
  return writes;
}

function addMailboxWork(
  checks: Set<string>,
  returned: QueueName[],
  { origin, mailboxEffects }: InstanceWork,
): void {
  for (const effect of mailboxEffects ?? []) {
    const queue = { instanceId: origin.id, queueId: effect.queueId };
    if (effect.kind === 'messageDue') checks.add(mailboxCheckKey({ ...queue, number: effect.number }));
    if (effect.kind !== 'queueDropped') continue;
    if (effect.mayStart) returned.push(queue);
    else checks.add(mailboxCheckKey({ ...queue, number: null }));
  }
}

/** The messages that came before a key was registered join the instance's mailbox, where they no longer expire. */
function addNewKeys(
  checks: Set<string>,
  { origin, aliases }: InstanceWork,
  { channels }: TenantBuffering,
): void {
  const keys = aliases.filter(({ name }) => !isEngineAlias(name));
  for (const [channel, { buffered }] of keys.length === 0 ? [] : channels) {
    if (!buffered.has(origin.module)) continue;
    for (const { value } of keys) checks.add(waitKeyOf(origin.tenant, channel, value));
  }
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
  addNewKeys(checks, work, buffering);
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
