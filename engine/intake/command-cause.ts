/** Builds the history entry that records who gave a command. */
import type { TurnRequest } from '../turns/turn.ts';

/** The principal that gave a command, or null if authentication is off. */
export type Actor = { readonly id: string; readonly name: string } | null;

export function commandCause(
  command: Readonly<Record<string, string | null>>,
  actor: Actor,
): NonNullable<TurnRequest['cause']> {
  // The id is stored beside the name, because a principal can be renamed.
  const detail = actor === null ? command : { ...command, actor: actor.name, actorId: actor.id };
  return { event: 'commandReceived', elementId: null, detail };
}
