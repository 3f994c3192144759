/** Says how a message that has just arrived is stored if no wait takes it at once. */
import { InvariantError } from '../../../base/invariant-error.ts';
import { newId } from '../../../base/new-id.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import type { InboundMessage } from '../../core/state/stimulus.ts';
import type { ChannelRoute } from '../../deployments/routing.ts';
import type { InboundDelivery } from '../../ports/transport.ts';
import type { StoredMessage } from '../../store/buffer/messages.ts';
import type { InboxKey } from '../../store/instances/inbox.ts';
import { channelBufferPlan, keepMsOf, mayBeQueued } from '../../turns/buffer-plan.ts';
import { inboxKeyOf } from '../../turns/message-targets.ts';
import type { BufferPlan, Mail, Target } from '../../turns/turn.ts';
import { asHeld, asUnawaited } from './buffered-requests.ts';

export interface Storage {
  /** The channel keeps messages that come before their instance. */
  readonly buffer?: BufferPlan;
  readonly mail: Mail;
}

interface StorageOptions {
  readonly budget: TurnBudget;
  /** A message without a dedup key gets this one. */
  readonly fallbackKey: string | null;
  readonly maxKeepMs: number;
  /** The sender does not wait, although its channel would hold it. */
  readonly isUnawaited: boolean;
}

/** Returns null if neither the buffer nor a mailbox could keep the message. */
export function storageOf(
  route: ChannelRoute,
  delivery: InboundDelivery,
  message: InboundMessage,
  targets: readonly Target[],
  { budget, fallbackKey, maxKeepMs, isUnawaited }: StorageOptions,
): Storage | null {
  const keepMs = keepMsOf(route, maxKeepMs);
  if (keepMs === 0 && !mayBeQueued(route, targets)) return null;
  const id = newId();
  const build = (): BufferPlan | null => {
    const plan = channelBufferPlan(route, delivery, message, budget, { id, keepMs, fallbackKey });
    if (plan !== null && message.requestId !== undefined) return asHeld(plan);
    return plan !== null && isUnawaited ? asUnawaited(plan) : plan;
  };
  let built = keepMs > 0 ? build() : null;
  const plan = (): BufferPlan => {
    built ??= build();
    if (built === null) throw new InvariantError('a message without a key has reached a mailbox');
    return built;
  };
  if (keepMs === 0) return { mail: { id, plan } };
  return built === null ? null : { buffer: built, mail: { id, plan } };
}

/** A message that comes out of the buffer keeps its row and its time. */
export function storageOfStored(message: StoredMessage): Storage {
  const buffer = { message, keepMs: 0, position: message.position, inboxKeys: null };
  return {
    buffer,
    mail: { id: message.id, atMs: message.acceptedAtMs, wasBuffered: true, plan: () => buffer },
  };
}

/** Returns the key that the inbox gets when an instance takes the stored message. */
export function heldKeyOf(route: ChannelRoute, storage: Storage | null): InboxKey | null {
  return inboxKeyOf(route, storage?.mail.plan().message.dedupKey ?? null);
}
