/** Tracks the remaining work while a turn places tokens at elements that a command has named. */
import type { LiveScope, LiveToken } from './live-state.ts';
import type { Position } from './position.ts';

/** The state of placing tokens at named elements. It is never stored, because the tokens arrive within the same turn. */
export class Placement {
  /** Maps a token at a sub-process or call activity to the elements inside at which that activity must begin. */
  readonly #inside = new Map<LiveToken, Position>();
  /** The due times that the command has given for timers, by process scope and then by event id. */
  readonly #timers = new Map<LiveScope, ReadonlyMap<string, number>>();
  readonly #unarmed = new Map<LiveScope, Set<string>>();

  /** Whether a token has not reached its named element, as happens if it fails or is interrupted on the way. */
  get isPending(): boolean {
    return this.#inside.size > 0;
  }

  putInside(token: LiveToken, position: Position): void {
    this.#inside.set(token, position);
  }

  /** Removes and returns the elements at which the token's activity must begin, or undefined if it begins at its usual start. */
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

  /** Notes that a timer is armed, and returns the due time that the command gave for it, or undefined to use the model's time. */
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
