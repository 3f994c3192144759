/** A timer event has a duration, a date or a cycle, as a literal or as an expression. BPMN 2.0.2 §10.5.5. */
import type { Place } from '../../../base/engine-error.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { OpenDays } from './open-days.ts';

export type TimerKind = 'duration' | 'date' | 'cycle';

/** The engine that the file was made for, where engines read the same text differently. */
export type TimerDialect = 'camunda7' | 'camunda8';

/** Either the expression or the time is null. */
export type TimerDefinition = {
  readonly expression: CompiledExpression | null;
  readonly place: Place;
  readonly dialect?: TimerDialect;
  /** The text of a time that ends in months alone, as `P5M` does. Lint asks whether minutes were meant. */
  readonly monthsText?: string;
  /** The timer counts, and fires on, only the open days of this calendar (open-times.ts). */
  readonly calendar?: OpenDays;
} & Timed<null>;

/** This is the time that a timer's text or expression gives. */
export type TimerTime = Timed<never>;

type Timed<Unknown> =
  /** The months are added first, on the calendar of UTC. */
  | { readonly kind: 'duration'; readonly durationMs: number | Unknown; readonly months?: number }
  | { readonly kind: 'date'; readonly dueAtMs: number | Unknown }
  | { readonly kind: 'cycle'; readonly cycle: RepeatingInterval | CalendarCycle | Unknown };

/** A cycle of fixed length that counts from the moment when the timer begins. */
export interface RepeatingInterval {
  /** The timer fires this often in all, which is at least once. Null means without end. */
  readonly repetitions: number | null;
  readonly intervalMs: number;
}

export type CalendarCycle =
  | CronCycle
  | {
      readonly kind: 'period';
      readonly repetitions: number | null;
      readonly period: Period;
      /** The timer first fires at this time. If it is null, the timer first fires one period after it begins. */
      readonly start: ZonedTime | null;
      /** `start` is the last time, and the others are counted back from it. */
      readonly isCountedBack?: true;
    };

export interface CronCycle {
  readonly kind: 'cron';
  readonly text: string;
  readonly dialect: TimerDialect | null;
}

/** Years are counted as 12 months, and weeks as 7 days. */
export interface Period {
  readonly months: number;
  readonly days: number;
  readonly ms: number;
}

export interface ZonedTime {
  /** Milliseconds since the epoch. */
  readonly atMs: number;
  /** The time of day and date as written, counted as if they were of UTC. */
  readonly localMs: number;
  /** An IANA name, or a fixed offset in milliseconds. */
  readonly zone: string | number;
}
