/** Makes turns of the messages in the send queue, so that they share commits and still take effect in their order. */
import { withoutSentMarks } from '../codec/sender-marks.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import { isLackOfRoom } from '../scheduler/refusal.ts';
import { moduleKeyOf, type SentRow } from '../store/send-queue.ts';
import type { SentOutcome, SentPort } from '../turns/ports.ts';
import { settledTurn } from '../turns/turn-answers.ts';
import type { BufferedAnswer, SubmitTurn, TurnRequest } from '../turns/turn.ts';
import type { MessageRate } from './tenants/message-rate.ts';

export interface SentMessagesOptions {
  readonly deployments: Pick<DeploymentRegistry, 'sync'>;
  /** Builds the turn in the same way as for any message of the channel. @throws EngineError of the refusal. */
  readonly requestOf: (delivery: InboundDelivery) => Promise<TurnRequest>;
  readonly submit: SubmitTurn;
  readonly rate: MessageRate | null;
  readonly buffered: (answer: BufferedAnswer) => void;
}

export class SentMessages implements SentPort {
  readonly #options: SentMessagesOptions;

  constructor(options: SentMessagesOptions) {
    this.#options = options;
  }

  async take(rows: readonly SentRow[]): Promise<readonly SentOutcome[]> {
    let requests: readonly TurnRequest[];
    try {
      requests = await this.#firstGroupOfLatest(rows);
    } catch (error) {
      return [{ error }];
    }
    const outcomes = await takeWithinRate(this.#options.rate, rows[0]?.tenant ?? '', requests, (admitted) =>
      Promise.all(admitted.map((request) => this.#submit(request))),
    );
    // A message that was refused after an accepted one is tried again, because it may depend on that one's commit.
    const firstTaken = outcomes.findIndex((outcome) => typeof outcome === 'string');
    return outcomes.map((outcome, index) =>
      typeof outcome !== 'string' && firstTaken !== -1 && index > firstTaken ? 'busy' : outcome,
    );
  }

  async #submit(request: TurnRequest): Promise<SentOutcome> {
    try {
      const answer = await this.#options.submit(request);
      if (answer.kind === 'buffered') this.#options.buffered(answer);
      return settledTurn(answer);
    } catch (error) {
      return { error };
    }
  }

  /** The sender may have deployed the channel, or its new schema, through another replica a moment ago. */
  async #firstGroupOfLatest(rows: readonly SentRow[]): Promise<readonly TurnRequest[]> {
    try {
      return await this.#firstGroup(rows);
    } catch {
      await this.#options.deployments.sync();
      return this.#firstGroup(rows);
    }
  }

  /** The turns of the leading rows that may share a commit. @throws the refusal of the first row */
  async #firstGroup(rows: readonly SentRow[]): Promise<readonly TurnRequest[]> {
    const requests: TurnRequest[] = [];
    let group: string | undefined;
    for (const [index, row] of rows.entries()) {
      let request: TurnRequest;
      try {
        request = await this.#options.requestOf(deliveryOf(row));
      } catch (error) {
        if (index === 0) throw error;
        break;
      }
      group ??= groupOf(row, request);
      if (group !== groupOf(row, request)) break;
      const aheadIds = rows.slice(0, index).map(({ id }) => id);
      requests.push({
        ...request,
        shardKey: moduleKeyOf(row),
        settles: { kind: 'sent', id: row.id, sentAtMs: row.sentAtMs, position: row.position, aheadIds },
      });
    }
    return requests;
  }
}

/**
 * Gives `take` as many leading rows as the tenant's rate admits, so that none overtakes another. A row that stays in the
 * queue, or that another replica has taken, is not counted.
 */
export async function takeWithinRate<Row>(
  rate: MessageRate | null,
  tenant: string,
  rows: readonly Row[],
  take: (admitted: readonly Row[]) => Promise<readonly SentOutcome[]>,
): Promise<readonly SentOutcome[]> {
  if (rate === null) return take(rows);
  let count = 0;
  try {
    for (; count < rows.length; count += 1) rate.take(tenant);
  } catch (error) {
    if (count === 0) return [{ error }];
  }
  const outcomes = await take(rows.slice(0, count));
  for (let index = 0; index < count; index += 1) {
    const outcome = outcomes[index] ?? 'busy';
    if (typeof outcome === 'string' ? outcome !== 'done' : isLackOfRoom(outcome.error)) rate.giveBack(tenant);
  }
  return outcomes;
}

/**
 * A batch cannot see the aliases that it registers itself, so a message that correlates by alias must not share a batch with a
 * start.
 */
function groupOf({ id, channel }: SentRow, { targets }: TurnRequest): string {
  if (!targets.some(({ kind }) => kind === 'alias')) return 'without alias';
  return targets.some(({ kind }) => kind === 'start') ? id : `on ${channel}`;
}

/** The key is written as the SDKs write it into a header, so that it is the same key as over HTTP. */
export function deliveryOf({ tenant, module, channel, headers, body }: SentRow): InboundDelivery {
  const asSent = Object.entries(headers).map(([name, value]): [string, string] => [
    name,
    name === 'idempotency-key' && /[\u0100-\uffff]/.test(value)
      ? Buffer.from(value).toString('latin1')
      : value,
  ]);
  const contentType = headers['content-type'] ?? 'application/json';
  return withoutSentMarks({
    tenant,
    module,
    channel,
    headers: Object.fromEntries(asSent),
    contentType,
    body,
    hasSendersKey: true,
  });
}
