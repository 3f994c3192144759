/**
 * Carries an instance's trace to all that it sends, and records the spans of a batch.
 *
 * - An instance keeps the first trace that it gets, in its snapshot. A later message of another trace becomes a link.
 * - Without a tracer the sender's context is passed on unchanged. With one, the instance's first span takes its place.
 * - A `traceparent` header that the model sets is left alone.
 * - Spans end only after the commit, so a batch that is rolled back or run again exports none.
 */
import { partsOf, type TraceContext } from '../../base/http/trace-context.ts';
import type { SendEffect } from '../core/state/effect.ts';
import type { Span, SpanAttributes, SpanStart, Tracer } from '../telemetry/tracer.ts';
import type { InstanceWork, JournalEntry } from '../turns/instance-work.ts';

export type OpenSpan = readonly [span: Span, error: string | null];

/** Call it once for each changed instance, before the writes. It adds its spans to `spans`. */
export function traceInstance(work: InstanceWork, tracer: Tracer | null, spans: OpenSpan[]): void {
  const kept = work.readSnapshot?.trace;
  const trace =
    tracer === null ? (kept ?? work.inboundTraces?.values().next().value) : traceTurns(work, tracer, spans);
  if (trace === undefined || work.snapshot === null) return;
  work.snapshot = { trace, ...work.snapshot };
  work.sends.forEach((send, index) => {
    if (Object.keys(send.headers).some((name) => name.toLowerCase() === 'traceparent')) return;
    const span = tracer?.start(sendSpan(work, send, trace));
    if (span !== undefined) spans.push([span, null]);
    work.sends[index] = { ...send, headers: { ...(span?.context ?? trace), ...send.headers } };
  });
}

/** Returns the context of the instance's first span. */
function traceTurns(work: InstanceWork, tracer: Tracer, spans: OpenSpan[]): TraceContext | undefined {
  let first = work.readSnapshot?.trace;
  for (const { turn, entries } of work.journal) {
    const inbound = work.inboundTraces?.get(turn);
    const isForeign =
      first !== undefined && inbound !== undefined && partsOf(inbound).traceId !== partsOf(first).traceId;
    const { attributes, ...named } = turnSpan(work, turn, entries[0]);
    const isLast = turn === work.turn;
    const span = tracer.start({
      parent: first ?? inbound ?? null,
      link: isForeign ? inbound : undefined,
      attributes: {
        'sutra.instance.status': isLast ? work.snapshot?.status : undefined,
        ...instanceAttributes(work),
        ...attributes,
      },
      ...named,
    });
    const failure = isLast && work.snapshot?.status === 'failed' ? work.snapshot.failure?.code : undefined;
    spans.push([
      span,
      failure ?? (entries[0]?.event === 'taskFailed' ? (detailString(entries[0], 'code') ?? null) : null),
    ]);
    first ??= span.context;
  }
  return first;
}

/** A turn that ends a task spans the task's whole life, from when it was stored. */
function turnSpan(
  { origin: { processId } }: InstanceWork,
  turn: number,
  cause: JournalEntry | undefined,
): Pick<SpanStart, 'name' | 'kind' | 'attributes' | 'startedAtMs'> {
  if (turn === 1 || cause === undefined) {
    return {
      name: `${turn === 1 ? 'start' : 'turn'} ${processId}`,
      kind: turn === 1 ? 'consumer' : 'internal',
      attributes: {},
    };
  }
  const [channel, parkedAt] = [detailString(cause, 'channel'), detailString(cause, 'parkedAt')];
  const attributes = {
    'sutra.cause': cause.event,
    'sutra.element.id': cause.elementId ?? undefined,
    'sutra.channel': channel,
    'sutra.task.id': detailString(cause, 'taskId'),
    'sutra.task.locked_at': detailString(cause, 'lockedAt'),
    'sutra.worker.id': detailString(cause, 'workerId'),
  };
  return parkedAt === undefined
    ? { name: `turn ${processId}`, kind: 'internal', attributes }
    : { name: `task ${channel ?? ''}`, kind: 'internal', attributes, startedAtMs: Date.parse(parkedAt) };
}

function sendSpan(work: InstanceWork, { channel, elementId }: SendEffect, parent: TraceContext): SpanStart {
  const attributes = { 'sutra.channel': channel, 'sutra.element.id': elementId, ...instanceAttributes(work) };
  return { name: `send ${channel}`, kind: 'producer', parent, attributes };
}

function instanceAttributes({ origin: { id, tenant, module, processId } }: InstanceWork): SpanAttributes {
  return {
    'sutra.instance.id': id,
    'sutra.tenant': tenant,
    'sutra.module': module,
    'sutra.process.id': processId,
  };
}

function detailString({ detail }: JournalEntry, name: string): string | undefined {
  const value = detail[name];
  return typeof value === 'string' ? value : undefined;
}
