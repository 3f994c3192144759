/** Lists what a paused instance would take at once if it were resumed. */
import { shownName } from '../core/secrets/event-names.ts';
import type { Snapshot, Wait } from '../core/state/snapshot.ts';
import type { DryTurn } from './turn-preview.ts';

export const DUE_KINDS = ['result', 'timer', 'message', 'signal'] as const;

export interface DueEvent {
  readonly kind: (typeof DUE_KINDS)[number];
  readonly elementId: string | null;
  /** The channel of a result or message, or the name of a signal. */
  readonly name: string | null;
  /** A timer has been due since then, or a message or signal has waited. A result has no time. */
  readonly since: Date | null;
  /** So many messages are queued for the wait. `since` is that of the first. */
  readonly count?: number;
}

export interface HeldSignal {
  readonly name: string;
  readonly createdAt: Date;
}

/** The kept results come first, and then the rest, oldest first. An earlier event may end the wait of a later one. */
export function dueOnResume(
  { before, after, nowMs }: DryTurn,
  signals: readonly HeldSignal[],
): readonly DueEvent[] {
  const waitsAfter = waitsOf(after);
  const leftIds = new Set(waitsAfter.map(({ id }) => id));
  const results = waitsOf(before)
    .filter((wait) => wait.kind === 'call')
    .filter(({ id, kept }) => kept !== undefined && !leftIds.has(id))
    .sort((one, other) => (one.kept?.sequence ?? 0) - (other.kept?.sequence ?? 0))
    .map(({ elementId, channel }): DueEvent => ({ kind: 'result', elementId, name: channel, since: null }));
  // An instance that stays failed takes only its deadlines.
  const open = waitsAfter.filter(
    ({ id }) => after.status !== 'failed' || after.deadlineIds?.includes(id) === true,
  );
  const later = queuedFor(open, after);
  for (const wait of open) {
    const { elementId } = wait;
    if (wait.kind === 'timer' && wait.dueAtMs <= nowMs)
      later.push({ kind: 'timer', elementId, name: null, since: new Date(wait.dueAtMs) });
    if (wait.kind !== 'signal') continue;
    const since = signals.find(({ name }) => name === wait.name)?.createdAt;
    if (since !== undefined)
      later.push({ kind: 'signal', elementId, name: shownName(wait.name, wait), since });
  }
  return [...results, ...later.sort((one, other) => Number(one.since) - Number(other.since))];
}

/** Lists the queues on whose channels a wait is open. */
function queuedFor(waits: readonly Wait[], { mailbox }: Snapshot): DueEvent[] {
  return (mailbox?.queues ?? []).flatMap(({ channel, head, count }): DueEvent[] => {
    const wait = waits.find((each) => each.kind === 'message' && each.channel === channel);
    if (wait === undefined) return [];
    const { elementId } = wait;
    return [
      { kind: 'message', elementId, name: shownName(channel, wait), since: new Date(head.atMs), count },
    ];
  });
}

function waitsOf({ waits, parts = [] }: Snapshot): readonly Wait[] {
  return [...waits, ...parts.flatMap((part) => part.waits)];
}
