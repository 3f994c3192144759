/** The entry by which the history says that somebody asked for a turn. */
import type { TurnRequest } from '../turns/turn.ts';

/** The principal that asked. Null: authentication is off. */
export type Actor = { readonly id: string; readonly name: string } | null;

export function commandCause(
  command: Readonly<Record<string, string | null>>,
  actor: Actor,
): NonNullable<TurnRequest['cause']> {
  // The id as well, because a principal can be renamed.
  const detail = actor === null ? command : { ...command, actor: actor.name, actorId: actor.id };
  return { event: 'commandReceived', elementId: null, detail };
}
