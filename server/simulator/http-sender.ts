/**
 * Sends a scenario's messages to the engine's own HTTP intake, with the channel's credentials and without a port. A held request
 * is released when `sutra.http.max-hold` has passed on the scenario's clock.
 */
import { EngineError } from '../../base/engine-error.ts';
import { newId } from '../../base/new-id.ts';
import { inboundPathOf, type PathBinding } from '../../channels/http/bindings.ts';
import { withBodySecret } from '../../channels/http/body-secret.ts';
import { credentialHeaders } from '../../channels/http/credentials.ts';
import type { HttpIntake, HttpIntakeAnswer } from '../../channels/http/intake.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import type { SendStep } from '../../definitions/package/scenarios/scenario.ts';
import type { BufferedOutcome, InboundOutcome, InboundPort } from '../../engine/ports/transport.ts';
import { silentLog } from '../../engine/telemetry/observe.ts';
import { makeProblem, problemOf, PROBLEM_CONTENT_TYPE, type ProblemAnswer } from '../api/errors/problem.ts';
import type { FoundReply } from './judge.ts';

export interface HttpSenderOptions {
  readonly intake: () => HttpIntake;
  readonly maxHoldMs: number;
}

/** A request that was sent: the engine has taken the message, or has refused it. */
export interface SentRequest {
  readonly outcome: InboundOutcome | BufferedOutcome;
  /** Resolves when the engine answers. */
  readonly reply: Promise<FoundReply>;
}

interface Held {
  readonly leave: AbortController;
  readonly untilMs: number;
  readonly reply: Promise<FoundReply>;
}

export class HttpSender {
  readonly #options: HttpSenderOptions;
  readonly #held = new Set<Held>();
  #taken: ((outcome: Promise<SentRequest['outcome']>) => void) | null = null;

  constructor(options: HttpSenderOptions) {
    this.#options = options;
  }

  /** Notices when the engine has taken or refused a message, which is before its sender gets an answer. */
  before(engine: InboundPort): InboundPort {
    return {
      deliver: (delivery) => {
        const outcome = engine.deliver(delivery);
        this.#taken?.(outcome);
        return outcome;
      },
    };
  }

  /** Returns null if the channel is bound to no path. @throws EngineError when the message is refused. */
  async send({ bind }: ChannelDefinition, step: SendStep, nowMs: number): Promise<SentRequest | null> {
    const path = inboundPathOf(bind);
    const match = path === null ? null : this.#options.intake().match(path);
    if (match === null) return null;
    const leave = new AbortController();
    const taken = new Promise<SentRequest['outcome']>((resolve) => {
      this.#taken = resolve;
    });
    const handled = this.#options.intake().handle(match, {
      headers: { ...step.headers, 'content-type': step.contentType, ...credentialsOf(match, step) },
      rawQuery: step.query,
      signal: leave.signal,
      readBody: () => Promise.resolve(bodyFor(match, step.body)),
    });
    // A refusal rejects this race, even if the sender gets a receipt for its dead letter.
    const outcome = await Promise.race([taken, handled.then(() => taken)]);
    const held: Held = {
      leave,
      untilMs: nowMs + this.#options.maxHoldMs,
      reply: handled.then(replyOf, givenUpReply),
    };
    this.#held.add(held);
    void held.reply.finally(() => this.#held.delete(held)).catch(() => {});
    return { outcome, reply: held.reply };
  }

  /** Releases the requests whose hold has ended by `nowMs`. */
  async releaseExpired(nowMs: number): Promise<void> {
    for (const held of [...this.#held]) {
      if (held.untilMs > nowMs) continue;
      held.leave.abort();
      await held.reply;
    }
  }
}

export function credentialsOf(
  binding: PathBinding,
  { body, headers }: Pick<SendStep, 'body' | 'headers'>,
): Readonly<Record<string, string>> {
  if (binding.kind === 'ambiguous') return {};
  const id =
    headers['webhook-id'] ??
    headers['svix-id'] ??
    headers['x-github-delivery'] ??
    headers['idempotency-key'] ??
    newId();
  return credentialHeaders(binding.credentials, body, id);
}

/** Returns the body with the channel's secret, if that belongs there. */
export function bodyFor(binding: PathBinding, body: Uint8Array): Uint8Array {
  return binding.kind === 'channel' && binding.credentials.kind === 'body-secret'
    ? withBodySecret(binding.credentials, body)
    : body;
}

function replyOf(answer: HttpIntakeAnswer): FoundReply {
  switch (answer.kind) {
    case 'reply':
      return answer;
    case 'json':
      return jsonReply(answer.status, 'application/json', answer.value, answer.headers);
    case 'problem':
      return problemReply(makeProblem(answer.status, answer.code, answer.detail, answer.attributes));
  }
}

/** A held sender is refused if its message leaves the buffer without an instance. */
function givenUpReply(error: unknown): FoundReply {
  if (error instanceof EngineError && error.code === 'SUTRA.BUFFER.NOT_TAKEN') return refusalReply(error);
  throw error;
}

/** Builds the response that the sender of a refused message gets. */
export function refusalReply(error: unknown): FoundReply {
  return problemReply(problemOf(error, silentLog));
}

function problemReply({ problem, headers }: ProblemAnswer): FoundReply {
  return jsonReply(problem.status, PROBLEM_CONTENT_TYPE, problem, headers);
}

function jsonReply(
  status: number,
  contentType: string,
  value: object,
  headers: Readonly<Record<string, string>>,
): FoundReply {
  return { status, contentType, body: Buffer.from(JSON.stringify(value)), headers };
}
