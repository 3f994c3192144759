/** Pauses and resumes an instance. Both need the role `operator`. */
import { checkOptions } from './call-options.ts';
import type { ClientCaller } from './client-caller.ts';
import type { CallOptions, ChangedInstance } from './client-types.ts';
import { CALLER, type Client } from './client.ts';
import { newKey } from './new-key.ts';

export interface PauseOptions extends CallOptions {
  /** The instance's history shows this text, and so does the instance while it is paused. */
  readonly reason?: string;
}

export interface ResumeOptions extends PauseOptions {
  /** Nothing is changed, and `preview.due` lists what the instance would take at once. */
  readonly dryRun?: boolean;
}

export interface ResumedInstance extends ChangedInstance {
  readonly preview?: {
    readonly due: readonly {
      readonly kind: 'result' | 'timer' | 'message' | 'signal';
      readonly elementId: string | null;
      /** The channel of a result or message, or the name of a signal. */
      readonly name: string | null;
      readonly since: string | null;
      /** So many messages are queued for the wait. */
      readonly count?: number;
    }[];
  };
}

type AnyClient = Pick<Client, 'getRun'>;

/** Nothing begins or leaves until `resumeInstance`. Running work may finish, and its result is kept. @throws CallError */
export async function pauseInstance(
  client: AnyClient,
  id: string,
  options: PauseOptions = {},
): Promise<ChangedInstance> {
  return command(client, 'pause', id, options);
}

/** The instance takes its kept results first, and then what has become due, oldest first. @throws CallError */
export async function resumeInstance(
  client: AnyClient,
  id: string,
  options: ResumeOptions = {},
): Promise<ResumedInstance> {
  return command(client, 'resume', id, options);
}

function command(
  client: AnyClient,
  verb: 'pause' | 'resume',
  id: string,
  options: ResumeOptions,
): Promise<ResumedInstance> {
  const caller = Reflect.get(client, CALLER) as ClientCaller | undefined;
  if (caller === undefined) throw new TypeError(`${verb}Instance takes a client as its first argument`);
  checkOptions(`${verb}Instance`, options);
  const { reason, dryRun, signal } = options;
  const path = `/admin/instances/${encodeURIComponent(id)}/${verb}`;
  const headers = { 'idempotency-key': newKey() };
  return caller.json({ method: 'POST', path, headers, body: { reason, dryRun }, signal });
}
