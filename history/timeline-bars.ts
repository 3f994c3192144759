/** Divides the time of a visit into phases. Only a task's last lock is stored, so its earlier attempts are one span. */
import type { Visit } from './open-visits.ts';

export type Phase = 'waiting' | 'person' | 'event' | 'answer' | 'working' | 'retrying' | 'stuck';

export interface Span {
  readonly phase: Phase;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Bar {
  readonly fromMs: number;
  readonly toMs: number;
  readonly isOpen: boolean;
  readonly attempts: number;
  readonly spans: readonly Span[];
}

const ENDED_TASK = new Set(['taskCompleted', 'taskBpmnError', 'taskFailed', 'taskResolved']);
const REPORTS = new Set(['lateSuccess', 'lateFailure', 'outcomeUnknown']);

const WAITS: ReadonlyMap<unknown, Phase> = new Map([
  ['userTask', 'person'],
  ['receiveTask', 'event'],
  ['intermediateCatchEvent', 'event'],
  ['eventBasedGateway', 'event'],
]);

interface TaskTimes {
  readonly attempts: number;
  readonly parkedMs: number;
  /** This is null if no worker had the task at its end. */
  readonly lockedMs: number | null;
  readonly endMs: number;
  readonly hasFailed: boolean;
}

export function barOf(visit: Visit, nowMs: number): Bar {
  const { fromMs, element, entries, runs } = visit;
  const endMs = endOf(visit);
  const toMs = endMs ?? Math.max(fromMs, nowMs);
  const tasks = tasksOf(visit, toMs);
  const isCall = tasks.length === 0 && entries.some(({ event }) => event === 'sent');
  const phase = runs.length > 0 ? undefined : (WAITS.get(element?.kind) ?? (isCall ? 'answer' : undefined));
  const spans = [
    ...(phase === undefined ? [] : [{ phase, fromMs, toMs }]),
    ...tasks.flatMap(spansOfTask),
    ...delaysOf(visit, toMs),
  ];
  return {
    fromMs,
    toMs,
    isOpen: endMs === null,
    attempts: tasks.reduce((sum, { attempts }) => sum + attempts, 0),
    spans: until(spans, toMs).reduce(overlaid, []),
  };
}

/** An interrupted call lasts until its report has come, if the instance waits for that. */
function endOf({ toMs, entries, openTask }: Visit): number | null {
  if (!entries.some(({ event }) => event === 'reportAwaited')) return toMs;
  const report = entries.findLast(({ event }) => REPORTS.has(event));
  if (report !== undefined) return Date.parse(report.at);
  return openTask === null ? toMs : null;
}

function tasksOf({ entries, openTask }: Visit, endMs: number): readonly TaskTimes[] {
  const ended = entries
    .filter(({ event, turn }) => turn !== null && ENDED_TASK.has(event))
    .map(({ at, event, detail: { attempts, parkedAt, lockedAt } }) => ({
      attempts: Number(attempts),
      parkedMs: Date.parse(String(parkedAt)),
      lockedMs: typeof lockedAt === 'string' && event !== 'taskResolved' ? Date.parse(lockedAt) : null,
      endMs: Date.parse(at),
      hasFailed: event === 'taskFailed',
    }));
  if (openTask === null) return ended;
  const { attempts, createdAt, lockedAt } = openTask;
  const lockedMs = lockedAt === null ? null : Date.parse(lockedAt);
  return [...ended, { attempts, parkedMs: Date.parse(createdAt), lockedMs, endMs, hasFailed: false }];
}

function spansOfTask({ attempts, parkedMs, lockedMs, endMs, hasFailed }: TaskTimes): readonly Span[] {
  const hasEarlierAttempts = attempts > (lockedMs === null ? 0 : 1);
  return [
    { phase: hasEarlierAttempts ? 'retrying' : 'waiting', fromMs: parkedMs, toMs: lockedMs ?? endMs },
    { phase: hasFailed ? 'retrying' : 'working', fromMs: lockedMs ?? endMs, toMs: endMs },
  ];
}

/** Returns the waits for a next attempt, and the times during which the visit had an incident. */
function delaysOf({ entries }: Visit, toMs: number): readonly Span[] {
  const spans: Span[] = [];
  let stuckMs: number | null = null;
  for (const { at, turn, event, detail } of entries) {
    const atMs = Date.parse(at);
    if (event === 'attemptFailed')
      spans.push({ phase: 'retrying', fromMs: atMs, toMs: Number(detail['dueAtMs']) });
    if (event === 'failed' || (turn === null && (event === 'taskFailed' || event === 'deliveryPoisoned')))
      stuckMs ??= atMs;
    if ((event === 'retried' || event === 'incidentResolved') && stuckMs !== null) {
      spans.push({ phase: 'stuck', fromMs: stuckMs, toMs: atMs });
      stuckMs = null;
    }
  }
  return stuckMs === null ? spans : [...spans, { phase: 'stuck', fromMs: stuckMs, toMs }];
}

/** Puts a span on top of others, and cuts those where it covers them. */
function overlaid(spans: readonly Span[], top: Span): readonly Span[] {
  const before = spans.map((span) => ({ ...span, toMs: Math.min(span.toMs, top.fromMs) }));
  const after = spans.map((span) => ({ ...span, fromMs: Math.max(span.fromMs, top.toMs) }));
  return [...before, top, ...after].filter(({ fromMs, toMs }) => toMs > fromMs);
}

function until(spans: readonly Span[], endMs: number): readonly Span[] {
  return spans
    .map((span) => ({ ...span, toMs: Math.min(span.toMs, endMs) }))
    .filter(({ fromMs, toMs }) => toMs > fromMs);
}
