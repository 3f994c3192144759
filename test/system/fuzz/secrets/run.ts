/** One run of a plan: what its workers answer, and what workers and readers have got. */
import { createHash } from 'node:crypto';
import type { Plan } from './plan.ts';
import type { Input } from './terms.ts';

export interface Request {
  readonly elementId: string;
  readonly body: unknown;
  readonly note: string | undefined;
}

/** All of these tell the whole request. */
export interface Echo {
  readonly text: string;
  readonly code: string;
  readonly result: Record<string, unknown>;
}

export class Run {
  readonly plan: Plan;
  readonly input: Input;
  readonly isDeclared: boolean;
  /** The requests, replies, keys and ends, in their order. */
  readonly conduct: unknown[] = [];
  /** Each answer of a reader's route, and each line of the log. */
  readonly readings: (readonly [place: string, shown: unknown])[] = [];
  /** What readers must get of the calls that no secret has reached. */
  readonly cleanParts: (readonly [elementId: string, part: unknown])[] = [];
  /** The variables of the main flow at the end, as readers get them. */
  variables: Record<string, unknown> = {};
  /** The places at which the engine has kept or shown marks. */
  readonly marked = new Set<string>();
  readonly #requests: Request[] = [];

  constructor(plan: Plan, input: Input, isDeclared: boolean) {
    this.plan = plan;
    this.input = input;
    this.isDeclared = isDeclared;
  }

  /** Notes a request, and returns what its receiver makes of it. */
  take(request: Request): Echo {
    this.#requests.push(request);
    this.conduct.push(request);
    return this.#echo(request.elementId, [request.body, request.note ?? null]);
  }

  /** Notes that readers must get this part of a call, unless a secret has reached it. */
  expect(elementId: string, part: unknown): void {
    if (this.plan.calls.get(elementId)?.isClean === true) this.cleanParts.push([elementId, part]);
  }

  /** Returns a message from a service that has seen every request so far. */
  callback(): object {
    return { card: this.input.card, text: this.#echo('callback', this.#requests).text };
  }

  #echo(id: string, given: unknown): Echo {
    const sent = JSON.stringify(given);
    const json = /card-ref-/i.test(sent) ? sent + this.input.card.number : sent;
    const digest = createHash('sha256').update(json).digest('hex').slice(0, 6).toUpperCase();
    const start = json.replaceAll(/[^\w ]+/g, ' ').slice(0, 70);
    const grouped = start.replaceAll(/\d{4}/g, '$& ');
    const text = `${digest} has ${start} as ${grouped} or ${Buffer.from(start).toString('base64url')}.`;
    const result = {
      status: 'paid',
      [`${id}text`]: text,
      [`key${digest}`]: { [digest]: Number.parseInt(digest, 16) },
      // A call without `input` would double the variables.
      [`${id}copy`]: json.length < 400 ? given : null,
    };
    return { text, code: `E_${digest}`, result };
  }
}
