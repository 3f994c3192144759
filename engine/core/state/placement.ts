/** Tracks the work that a step has left in bringing tokens to a position. */
import type { LiveScope, LiveToken } from './live-state.ts';
import type { Position } from './position.ts';

/** Nothing here is stored: tokens reach their position in the step that places them. */
export class Placement {
  /** For a token at a sub-process or a call activity. */
  readonly #inside = new Map<LiveToken, Position>();
  /** By the scope of a process. */
  readonly #timers = new Map<LiveScope, ReadonlyMap<string, number>>();
  readonly #unarmed = new Map<LiveScope, Set<string>>();

  /** A token has failed, or was interrupted, before it got to its position. */
  get isPending(): boolean {
    return this.#inside.size > 0;
  }

  putInside(token: LiveToken, position: Position): void {
    this.#inside.set(token, position);
  }

  /** Undefined: the activity begins at its start. One with data of its own runs in a frame, under another token. */
  takeInside(token: LiveToken): Position | undefined {
    const placed = (token.scope.kind === 'frame' ? token.scope.owner : null) ?? token;
    const position = this.#inside.get(placed);
    this.#inside.delete(placed);
    return position;
  }

  setTimers(process: LiveScope, timers: ReadonlyMap<string, number>): void {
    this.#timers.set(process, timers);
    this.#unarmed.set(process, new Set(timers.keys()));
  }

  /** Call this when a timer is armed. It returns undefined if the model is to say when the timer is due. */
  takeDueAtMs(from: LiveScope, elementId: string): number | undefined {
    let scope = from;
    while (scope.kind !== 'called' && scope.parent !== null) scope = scope.parent;
    this.#unarmed.get(scope)?.delete(elementId);
    return this.#timers.get(scope)?.get(elementId);
  }

  unarmedTimerIds(): readonly string[] {
    return [...this.#unarmed.values()].flatMap((ids) => [...ids]);
  }
}
