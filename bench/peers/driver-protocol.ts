/** The messages between a benchmark and its driver process. One request runs at a time, and each gets one answer. */
import type { AdapterOptions } from './adapter.ts';

export type DriverRequest =
  | { readonly kind: 'start'; readonly peer: string; readonly options: AdapterOptions }
  /** Starts to send in a closed loop. */
  | { readonly kind: 'load' }
  | { readonly kind: 'count' }
  /** Ends the closed loop. The answer comes when the last send has finished. */
  | { readonly kind: 'unload' }
  | { readonly kind: 'oneAtATime'; readonly seconds: number }
  | { readonly kind: 'pickUp'; readonly units: number }
  | { readonly kind: 'stop' };

export interface Count {
  readonly sent: number;
  readonly recorded: number;
  /** The units done. Five-call orders end in waves, which a measurement could hit or miss, so each call counts as a fifth. */
  readonly progress: number;
}

export interface OneAtATime {
  readonly units: number;
  readonly elapsedMs: number;
}

export interface PickUpTimes {
  readonly afterCommitMs: readonly number[];
  readonly afterRequestMs: readonly number[];
}

export interface DriverAnswers {
  readonly start: null;
  readonly load: null;
  readonly count: Count;
  readonly unload: null;
  readonly oneAtATime: OneAtATime;
  readonly pickUp: PickUpTimes;
  readonly stop: null;
}

export type DriverAnswer =
  | { readonly kind: 'answer'; readonly value: unknown }
  | { readonly kind: 'failed'; readonly message: string };
