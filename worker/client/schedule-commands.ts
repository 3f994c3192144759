/** Pauses, resumes and runs a schedule. */
import { checkOptions, placeOf } from './call-options.ts';
import type { ClientCaller } from './client-caller.ts';
import type { CallOptions, Place } from './client-types.ts';
import { CALLER, type Client } from './client.ts';

export interface ResumedSchedule {
  readonly wasPaused: boolean;
  readonly nextAt: string | null;
  /** This describes the last pause, and is null if there has been none. `runSchedule` runs one of its times. */
  readonly missed: {
    readonly outcome: 'skipped';
    readonly from: string;
    readonly until: string;
    /** The first 100 times, without those that have been run by hand. */
    readonly times: readonly string[];
    readonly hasMore: boolean;
  } | null;
}

export interface ScheduleRunOptions extends CallOptions, Place {
  /** One of the schedule's past times. */
  readonly at: Date | string;
  /** Adds the job even if the engine cannot know whether that time has run. */
  readonly acknowledgeDuplicateRisk?: boolean;
}

type AnyClient = Pick<Client, 'getRun'>;

/** The pause lasts until `resumeSchedule`, also if the schedule is set again. @throws CallError */
export async function pauseSchedule(
  client: AnyClient,
  name: string,
  options: CallOptions & Place = {},
): Promise<{ readonly pausedAt: string }> {
  return command(client, 'pause', name, options);
}

/** Goes on with the next time. The missed times are skipped, and listed. @throws CallError */
export async function resumeSchedule(
  client: AnyClient,
  name: string,
  options: CallOptions & Place = {},
): Promise<ResumedSchedule> {
  return command(client, 'resume', name, options);
}

/** Adds the job of a past time. If that time has run, `duplicate` is true and `runId` names that run. @throws CallError */
export async function runSchedule(
  client: AnyClient,
  name: string,
  options: ScheduleRunOptions,
): Promise<{ readonly runId: string; readonly duplicate: boolean }> {
  const { at, acknowledgeDuplicateRisk } = options;
  const time = { at: at instanceof Date ? at.toISOString() : at, acknowledgeDuplicateRisk };
  return command(client, 'run', name, options, time);
}

function command<Answer>(
  client: AnyClient,
  verb: 'pause' | 'resume' | 'run',
  name: string,
  options: CallOptions & Place,
  time: Readonly<Record<string, string | boolean | undefined>> = {},
): Promise<Answer> {
  const caller = Reflect.get(client, CALLER) as ClientCaller | undefined;
  if (caller === undefined) throw new TypeError(`${verb}Schedule takes a client as its first argument`);
  checkOptions(`${verb}Schedule`, options);
  const path = `/sutra/schedules/${encodeURIComponent(name)}/${verb}`;
  const query = { ...time, ...placeOf(options, caller.place) };
  return caller.json<Answer>({ method: 'POST', path, query, signal: options.signal });
}
