/**
 * Keeps an event from passing an older message that is still on its way to the instance. The core orders only what has reached it.
 *
 * - A message that came before its instance is offered to it by a turn of its own, after the commit that opens the wait.
 * - A row of the send queue counts from the application's call. Only timers wait for it, because a sender cannot wait for a backlog.
 */
import { isOlder, type Acceptance } from '../../core/mailbox/mailbox.ts';
import type { Snapshot, WaitOf } from '../../core/state/snapshot.ts';
import type { Stimulus } from '../../core/state/stimulus.ts';
import type { Buffering } from '../../deployments/buffering.ts';
import type { ChannelName } from '../../ports/transport.ts';
import { waitKeyOf } from '../../turns/buffer-keys.ts';
import type { PartChoice } from '../../turns/instance-parts.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import type { MissingRows } from './missing-rows.ts';

export interface TransitState {
  readonly buffering: Buffering;
  /** The oldest message of each wait key or `channelText` that was read, or null if it has none. */
  readonly inTransit: ReadonlyMap<string, Acceptance | null>;
}

export function channelText({ tenant, module, channel }: ChannelName): string {
  return `${tenant}/${module}/${channel}`;
}

/** This id sorts after every other, so a message wins a tie with a timer. */
const LAST_ID = 'z';

/** Returns true also if rows must be read first, which are then added to `needs`. */
export function followsMessageInTransit(
  state: TransitState,
  needs: MissingRows,
  work: InstanceWork,
  stimulus: Stimulus,
  parts: PartChoice,
): boolean {
  const isOrderedMessage =
    stimulus.kind === 'message' && (stimulus.envelope ?? stimulus.dequeued) !== undefined;
  if (stimulus.kind !== 'timer' && !(isOrderedMessage && state.buffering.size > 0)) return false;
  const waits = waitsOf(work.snapshotWith(parts));
  const event = acceptanceOf(stimulus, waits);
  if (event === null) return false;
  const { tenant, module, id } = work.origin;
  const isOlderAt = (key: string): boolean => {
    const oldest = state.inTransit.get(key);
    return oldest === undefined || (oldest !== null && isOlder(oldest, event));
  };
  let mustWait = false;
  for (const wait of waits) {
    // The buffer itself keeps the messages of one channel in order.
    if (wait.kind !== 'message' || (stimulus.kind === 'message' && stimulus.channel === wait.channel))
      continue;
    const { channel, aliases } = wait;
    const isBuffered = (state.buffering.get(tenant)?.channels.get(channel)?.buffered.size ?? 0) > 0;
    for (const value of isBuffered ? [id, ...aliases.map((alias) => alias.value)] : []) {
      const key = waitKeyOf(tenant, channel, value);
      if (!state.inTransit.has(key)) needs.transitKeys.add(key);
      mustWait ||= isOlderAt(key);
    }
    if (stimulus.kind !== 'timer') continue;
    const text = channelText({ tenant, module, channel });
    if (!state.inTransit.has(text)) needs.sentChannels.set(text, { tenant, module, channel });
    mustWait ||= isOlderAt(text);
  }
  return mustWait;
}

function waitsOf(snapshot: Snapshot | null): readonly WaitOf<'message' | 'timer'>[] {
  return [snapshot, ...(snapshot?.parts ?? [])]
    .flatMap((contents) => contents?.waits ?? [])
    .filter((wait) => wait.kind === 'message' || wait.kind === 'timer');
}

function acceptanceOf(stimulus: Stimulus, waits: readonly WaitOf<'message' | 'timer'>[]): Acceptance | null {
  if (stimulus.kind === 'message' && stimulus.dequeued !== undefined) return stimulus.dequeued.head;
  if (stimulus.kind === 'message' && stimulus.envelope !== undefined)
    return { id: stimulus.envelope.id, atMs: stimulus.envelope.atMs ?? Infinity };
  const timer = stimulus.kind === 'timer' ? waits.find(({ id }) => id === stimulus.waitId) : undefined;
  return timer?.kind === 'timer' && timer.purpose === 'event' ? { id: LAST_ID, atMs: timer.dueAtMs } : null;
}
