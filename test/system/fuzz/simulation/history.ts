/** What the rules ask of an instance's history. */
import { firstIdOf } from './versions.ts';
import type { View } from './world.ts';

/** With these entries, the history says that an input or an effect was left alone. */
export const LEFT_ALONE = [
  'resultDropped',
  'signalDropped',
  'outcomeUnknown',
  'callAbandoned',
  'notUndone',
  'undoInterrupted',
];

export function count({ history }: View, events: readonly string[], id: string): number {
  return history.filter(
    ({ event, elementId, detail }) => events.includes(event) && firstIdOf(elementId ?? detail.channel) === id,
  ).length;
}

/** A block lasts until the instance is cancelled. */
export function isBlocked({ history }: View): boolean {
  return history.findLast(({ event }) => event === 'blocked' || event === 'cancelled')?.event === 'blocked';
}
