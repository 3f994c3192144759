/** The outgoing messages of a batch: outbox rows, and rows that a transactional sink stores in the same commit. */
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { isHalted } from '../../core/halt.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import type { Parking, TransactionalSink } from '../../ports/transport.ts';
import type { OutboxRow } from '../../store/outbox/outbox.ts';
import type { InstanceWork } from '../../turns/instance-work.ts';
import type { OutboxRowOf } from './outbox-row.ts';
import { withOrder } from './send-order.ts';
import type { StoredValues } from './stored-values.ts';

/** These sinks, keyed by transport, take a turn's sends in its own commit. The rows of other transports go into the outbox. */
export type DirectSinks = ReadonlyMap<string, TransactionalSink>;

interface SendOptions {
  readonly models: ReadonlyMap<string, PackageModel>;
  readonly outboxRowOf: OutboxRowOf;
  readonly sinks: DirectSinks;
}

export interface SentRows {
  readonly outbox: readonly OutboxRow[];
  readonly direct: ReadonlyMap<TransactionalSink, readonly OutboxRow[]>;
}

/** Splits the instances' sends between the outbox and the direct sinks. @param values the stored values by instance */
export function sentRows(
  works: readonly InstanceWork[],
  { outboxRowOf, models, sinks }: SendOptions,
  values: ReadonlyMap<string, StoredValues> | null,
): SentRows {
  const outbox: OutboxRow[] = [];
  const direct = new Map<TransactionalSink, OutboxRow[]>();
  for (const work of works) {
    for (const send of work.sends) {
      const row = outboxRowOf(work.origin, send, models.get(send.deploymentId), values?.get(work.origin.id));
      const sink = sinks.get(row.transport);
      if (sink === undefined) outbox.push(withOrder(row, models.get(send.deploymentId), work.turn));
      else if (direct.get(sink)?.push(row) === undefined) direct.set(sink, [row]);
    }
  }
  return { outbox, direct };
}

/** Begins the writes of the direct sinks. Each adds an entry to `parkings`, which must be told how the commit ended. */
export function park(
  runner: StatementRunner,
  works: readonly InstanceWork[],
  direct: SentRows['direct'],
  parkings: Parking[],
): Promise<void>[] {
  if (direct.size === 0) return [];
  const halted = works.filter((work) => isHalted(work.snapshot)).map((work) => work.origin.id);
  const begun = [...direct].map(([sink, rows]) => sink.park(runner, rows, new Set(halted)));
  parkings.push(...begun);
  return begun.map(({ written }) => written);
}
