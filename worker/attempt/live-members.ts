/**
 * Gives a handler's context the two members that are computed when they are read. They are own properties, so a spread copies them.
 *
 * All contexts share their accessors. V8 puts those of an object literal into its old generation, where they would keep the whole
 * task in memory until the next full collection.
 */
import type { HandlerContext } from '../task.ts';

export interface LiveSource {
  readonly takeSignal: () => AbortSignal;
  /** A wrapper around a handler may replace the signal, as it can any plain property. */
  readonly replaceSignal: (other: AbortSignal) => void;
  readonly lockExpiresAt: () => Date;
}

type LiveMembers = Pick<HandlerContext, 'signal' | 'lockExpiresAt'>;

/** Unlike a private field, a symbol is also found through a proxy or a prototype. */
const SOURCE = Symbol('source');

interface WithSource {
  readonly [SOURCE]: LiveSource;
}

const ACCESSORS: PropertyDescriptorMap = {
  signal: {
    enumerable: true,
    configurable: true,
    get(this: WithSource): AbortSignal {
      return this[SOURCE].takeSignal();
    },
    set(this: WithSource, other: AbortSignal): void {
      this[SOURCE].replaceSignal(other);
    },
  },
  lockExpiresAt: {
    enumerable: true,
    configurable: true,
    get(this: WithSource): Date {
      return this[SOURCE].lockExpiresAt();
    },
  },
};

export function withLiveMembers<Members extends object>(
  source: LiveSource,
  members: Members,
): Members & LiveMembers {
  Object.defineProperty(members, SOURCE, { value: source, configurable: true });
  return Object.defineProperties(members, ACCESSORS) as Members & LiveMembers;
}
