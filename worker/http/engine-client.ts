/**
 * Makes the calls of the external task API, without repeating them.
 *
 * Only the engine's own answer counts: a 200 with the required fields, or a problem document with a `SUTRA.` code and the status
 * of a final refusal. A proxy's page, a cut body, 401, 429 and 5xx count as no answer, so the call may be repeated. Every call
 * about a lock carries its token, so that two processes with one worker id never act on each other's locks.
 */
import { retryAfterMs } from '../backoff.ts';
import { isObject } from '../task.ts';
import type { CallLimits } from './call-timer.ts';
import type { HttpAnswer, HttpCall, HttpCaller, Standing } from './http-call.ts';
import { hasUpgradeAdvice, isUnknownToEngine, withUpgradeAdvice } from './older-engine.ts';

export type Reply = TakenReply | RefusedReply | UnansweredReply;

/** The engine has carried out the call. */
export interface TakenReply {
  readonly kind: 'taken';
  readonly body: Readonly<Record<string, unknown>>;
  /** The times at which the call was made and its answer began are in monotonic milliseconds. */
  readonly sentAt: number;
  readonly headersAt: number;
  readonly firstPartAt?: number | undefined;
  /** The answer to a fetch has this duration if the engine keeps locks through an outage. */
  readonly outageGrace?: string | null;
  readonly warning?: string | null;
}

/** The engine has changed nothing and says why. */
export interface RefusedReply {
  readonly kind: 'refused';
  readonly status: number;
  readonly code: string;
  readonly detail: string;
  readonly attributes: Readonly<Record<string, unknown>>;
}

/** The call got no usable answer, so the engine may or may not have carried it out. */
export interface UnansweredReply {
  readonly kind: 'unanswered';
  readonly message: string;
  /** This is the status of the unusable response, or null if there was none. */
  readonly status: number | null;
  readonly retryAfterMs: number | null;
  /** The caller has aborted the call. */
  readonly isAborted: boolean;
  /** The engine's error code is present if it sent one, as with a 401, 429 or 503. */
  readonly code?: string;
}

export interface EngineClientOptions {
  /** Calls go over HTTP, or over the worker's stream. */
  readonly http: Pick<HttpCaller, 'call'>;
  /** The URL has no slash at its end. */
  readonly baseUrl: string;
  readonly workerId: string;
  readonly parseJson: (text: string) => unknown;
  /** This is called for each call that the engine refuses because the worker's registration is revoked. */
  readonly onRevoked?: (reply: RefusedReply) => void;
  /** This gets the message of each call about a task that shows the engine to be older than the SDK. */
  readonly onOlderEngine?: (call: TaskCall['call'], message: string) => void;
}

export type CallBounds = CallLimits & Pick<HttpCall, 'signal' | 'onHeaders' | 'onChunk'>;

export interface TaskCall {
  readonly call:
    | 'complete'
    | 'failure'
    | 'bpmn-error'
    | 'extend-lock'
    | 'unlock'
    | 'progress'
    | 'publish'
    | 'credentials';
  readonly taskId: string;
  readonly lockToken: string;
  readonly fields: Readonly<Record<string, unknown>>;
  /** The JSON of the field `values`, which was written when the handler published them. */
  readonly values?: string;
}

const TASKS = '/sutra/external-tasks';
const FETCH_HEADERS = { prefer: 'locks-first' };
/** The engine's answers have about 32 MB of bodies, or one task of any size; base64 makes a third more of it. */
const MAX_FETCH_BYTES = 256 * 1024 * 1024;
/** An answer other than a fetch's is only a problem document or a few fields. */
const MAX_ANSWER_BYTES = 1024 * 1024;
/** These fields say what a call has done. An answer without them is not the engine's. */
const ANSWER_FIELDS: Readonly<Record<string, Readonly<Record<string, readonly unknown[]>>>> = {
  complete: { outcome: ['ACCEPTED', 'DUPLICATE'] },
  'bpmn-error': { outcome: ['ACCEPTED', 'DUPLICATE'] },
  failure: { status: ['PENDING', 'TERMINAL', 'IGNORED', 'REJECTED', 'FAILED'] },
};
const REFUSAL_STATUSES: readonly number[] = [400, 404, 405, 409, 410, 413, 415, 422];
export const REVOKED = 'SUTRA.WORKER.REVOKED';
/** This 403 is about one secret, and not about the worker's own credentials. */
const DENIED = 'SUTRA.CREDENTIAL.DENIED';
const MAX_DETAIL_LENGTH = 300;

export class EngineClient {
  /** A registration replaces the worker's id. */
  workerId: string;
  readonly #options: EngineClientOptions;

  constructor(options: EngineClientOptions) {
    this.#options = options;
    this.workerId = options.workerId;
  }

  /** `body.tasks` of a taken reply is an array. */
  async fetchAndLock(
    fields: Readonly<Record<string, unknown>>,
    bounds: CallBounds,
    open?: Standing<Reply>,
  ): Promise<Reply> {
    const standing = open && {
      total: () => open.total(),
      onTasks: (answer: HttpAnswer) => open.onTasks(withTasks(this.#read(answer))),
    };
    const reply = await this.#request(
      'POST',
      `${TASKS}/fetch-and-lock`,
      this.#bodyOf(fields),
      { frame: { type: 'fetch' }, headers: FETCH_HEADERS, standing, ...bounds },
      MAX_FETCH_BYTES,
    );
    return withTasks(reply);
  }

  /**
   * A call about a locked task, which sends the same bytes however often it is made. `body` of a taken reply has the task's
   * id and what `ANSWER_FIELDS` says, or the value of a credential.
   */
  about({ call, taskId, lockToken, fields, values }: TaskCall): (bounds: CallBounds) => Promise<Reply> {
    const path = `${TASKS}/${encodeURIComponent(taskId)}/${call}`;
    const head = this.#bodyOf({ lockToken, ...fields });
    const body = values === undefined ? head : `${head.slice(0, -1)},"values":${values}}`;
    const frame =
      call === 'credentials' || call === 'publish' ? undefined : ({ type: 'call', call, taskId } as const);
    return async (bounds) => {
      const reply = await this.#request('POST', path, body, { frame, ...bounds }, MAX_ANSWER_BYTES);
      const checked = reply.kind === 'taken' && !isComplete(reply, call, taskId) ? incompleteReply() : reply;
      const message = checked.kind === 'taken' ? '' : describe(checked);
      if (hasUpgradeAdvice(message)) this.#options.onOlderEngine?.(call, message);
      return checked;
    };
  }

  /** Makes any other call. An undefined body is not sent. */
  send(method: string, path: string, body: unknown, bounds: CallBounds): Promise<Reply> {
    return this.#request(
      method,
      path,
      body === undefined ? null : JSON.stringify(body),
      bounds,
      MAX_ANSWER_BYTES,
    );
  }

  #bodyOf(fields: Readonly<Record<string, unknown>>): string {
    return JSON.stringify({ workerId: this.workerId, ...fields });
  }

  async #request(
    method: string,
    path: string,
    body: string | null,
    bounds: CallBounds & Pick<HttpCall, 'frame' | 'headers' | 'standing'>,
    maxAnswerBytes: number,
  ): Promise<Reply> {
    const { http, baseUrl, onRevoked } = this.#options;
    const answer = await http.call({ method, url: `${baseUrl}${path}`, body, maxAnswerBytes, ...bounds });
    if (answer.kind === 'answer') {
      const reply = this.#read(answer);
      if (reply.kind === 'refused' && reply.code === REVOKED) onRevoked?.(reply);
      return reply;
    }
    const { message, isAborted } = answer;
    return { kind: 'unanswered', message, status: null, retryAfterMs: null, isAborted };
  }

  #read(answer: HttpAnswer): Reply {
    const { status, headers, sentAt, headersAt, firstPartAt } = answer;
    const body = this.#parse(answer);
    if (status === 200 || status === 201) {
      return body === null
        ? malformedReply(status)
        : {
            kind: 'taken',
            body,
            sentAt,
            headersAt,
            firstPartAt,
            outageGrace: headers.get('sutra-outage-grace'),
            warning: headers.get('sutra-warning'),
          };
    }
    const code = body?.['code'];
    const isEngines = typeof code === 'string' && code.split('.')[0] === 'SUTRA';
    if (isEngines && (REFUSAL_STATUSES.includes(status) || code === DENIED)) {
      const { detail, attributes } = body ?? {};
      return {
        kind: 'refused',
        status,
        code,
        detail: typeof detail === 'string' ? detail.slice(0, MAX_DETAIL_LENGTH) : '',
        attributes: isObject(attributes) ? attributes : {},
      };
    }
    // A proxy that limits the size of a body would refuse every repetition too.
    if (status === 413) {
      const detail = 'a proxy before the engine takes no body of this size';
      return { kind: 'refused', status, code: 'SUTRA.HTTP.BODY_TOO_LARGE', detail, attributes: {} };
    }
    const message = isEngines ? `${status} ${code}` : `${status}, not from an engine that can answer`;
    const serverWaitMs = retryAfterMs(headers.get('retry-after'), headers.get('date'));
    return {
      kind: 'unanswered',
      message,
      status,
      retryAfterMs: serverWaitMs,
      isAborted: false,
      ...(isEngines ? { code } : {}),
    };
  }

  #parse({ text, fillIn }: HttpAnswer): Readonly<Record<string, unknown>> | null {
    try {
      const value = this.#options.parseJson(text);
      fillIn?.(value);
      return isObject(value) ? value : null;
    } catch {
      return null;
    }
  }
}

function withTasks(reply: Reply): Reply {
  return reply.kind === 'taken' && !Array.isArray(reply.body['tasks']) ? incompleteReply() : reply;
}

function isComplete({ body }: TakenReply, call: TaskCall['call'], taskId: string): boolean {
  if (call === 'credentials') return typeof body['value'] === 'string';
  const expected = Object.entries(ANSWER_FIELDS[call] ?? {});
  return body['taskId'] === taskId && expected.every(([name, values]) => values.includes(body[name]));
}

/** The answer is a JSON object, but it lacks a field that the worker needs. */
function incompleteReply(): UnansweredReply {
  const reply = malformedReply(200);
  return { ...reply, message: withUpgradeAdvice(reply.message) };
}

function malformedReply(status: number): UnansweredReply {
  const message = `${status} without what an engine's answer has`;
  return { kind: 'unanswered', message, status, retryAfterMs: null, isAborted: false };
}

/** Describes a failed reply in one line. */
export function describe(reply: RefusedReply | UnansweredReply): string {
  if (reply.kind === 'unanswered') return reply.message;
  const message = `${reply.code}: ${reply.detail}`;
  return isUnknownToEngine(reply) ? withUpgradeAdvice(message) : message;
}
