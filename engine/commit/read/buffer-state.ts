/** Reads the message buffer for a batch. Only a batch with a message that may be buffered, or with a request that may have its key, does this. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { Settings } from '../../../config/settings.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import {
  findBufferedDuplicates,
  lockSharedKeys,
  readBufferQueues,
  readBufferRoom,
  type BufferedDuplicate,
  type BufferRoom,
  type MessageGroup,
  type SharedKey,
} from '../../store/buffer/messages.ts';
import type { BufferPlan } from '../../turns/turn.ts';
import { inboxText } from '../apply/key-texts.ts';

/** The operator's ceilings on messages that no process has received. */
export interface BufferLimits {
  readonly maxCount: number;
  readonly maxPerKey: number;
  readonly maxPerInstance: number;
  readonly maxDurationMs: number;
  readonly maxDeadLetters: number;
}

export function bufferLimitsOf({
  buffer,
  deadLetter,
}: Pick<Settings, 'buffer' | 'deadLetter'>): BufferLimits {
  const { maxCount, maxPerKey, maxPerInstance, maxDurationMs } = buffer;
  return { maxCount, maxPerKey, maxPerInstance, maxDurationMs, maxDeadLetters: deadLetter.maxCount };
}

export class BufferState {
  readonly limits: BufferLimits;
  /** The keys are the messages' queue keys. */
  readonly queues = new Map<string, MessageGroup[]>();
  /** The keys are made by `inboxText`. */
  readonly duplicates = new Map<string, BufferedDuplicate>();
  /** The room is null until a turn needs to know it. */
  room: BufferRoom | null = null;
  /** The plans of the turns that turned out to concern a mailbox, by the ids of their messages. */
  readonly mailPlans = new Map<string, BufferPlan>();
  readonly #runner: StatementRunner;
  readonly #tenants = new Set<string>();

  constructor(runner: StatementRunner, limits: BufferLimits) {
    this.#runner = runner;
    this.limits = limits;
  }

  /** Sends its statements before it returns, so they share a round trip with what the caller sends next. */
  async read(plans: readonly BufferPlan[], sharedKeys: readonly SharedKey[]): Promise<void> {
    for (const { message } of plans) this.#tenants.add(message.tenant);
    const ordered = plans.filter(({ keepMs, position }) => keepMs > 0 || position !== null);
    const queueKeys = [...new Set(ordered.map(({ message }) => message.queueKey))];
    const keys = plans.flatMap(({ message: { tenant, module, channel, dedupKey }, position }) =>
      dedupKey === null || position !== null ? [] : [{ tenant, module, channel, dedupKey }],
    );
    keys.push(...sharedKeys.filter(({ isRequest }) => isRequest));
    const [, groups, duplicates] = await Promise.all([
      sharedKeys.length === 0 ? null : lockSharedKeys(this.#runner, sharedKeys),
      queueKeys.length === 0 ? [] : readBufferQueues(this.#runner, queueKeys),
      keys.length === 0 ? [] : findBufferedDuplicates(this.#runner, keys),
    ]);
    for (const group of groups) getOrAdd(this.queues, group.queueKey, () => []).push(group);
    for (const duplicate of duplicates) this.duplicates.set(inboxText(duplicate), duplicate);
  }

  async readForMail(plans: readonly BufferPlan[]): Promise<void> {
    for (const plan of plans) this.mailPlans.set(plan.message.id, plan);
    await Promise.all([this.read(plans, []), this.readRoom()]);
  }

  async readRoom(): Promise<void> {
    const { maxCount, maxDeadLetters } = this.limits;
    this.room = await readBufferRoom(this.#runner, maxCount, maxDeadLetters, [...this.#tenants]);
  }
}
