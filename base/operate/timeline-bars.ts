/**
 * Turns an instance's history into a bar for each visit to an element.
 *
 * An entry names no token. So where visits to one element overlap, a task is paired by the time at which it was parked, and
 * other visits end in the order in which they began. Only a task's last lock is stored, so its earlier attempts are one span.
 */

interface HistoryEntry {
  readonly at: string;
  readonly turn: number | null;
  readonly event: string;
  readonly elementId: string | null;
  readonly calledProcessId?: string;
  readonly detail: Readonly<Record<string, unknown>>;
}

interface Task {
  readonly id: string;
  readonly processId: string;
  readonly elementId: string;
  readonly attempts: number;
  readonly createdAt: string;
  readonly lockedAt: string | null;
}

export type Phase = 'waiting' | 'working' | 'retrying' | 'stuck';

export interface Span {
  readonly phase: Phase;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Bar {
  readonly elementId: string;
  readonly processId: string | undefined;
  readonly iteration: number | undefined;
  readonly fromMs: number;
  /** This is null while the visit lasts. */
  toMs: number | null;
  isInterrupted: boolean;
  attempts: number;
  spans: readonly Span[];
}

const ENDED_TASK = new Set(['taskCompleted', 'taskBpmnError', 'taskFailed', 'taskResolved']);
const LEAVING = new Set(['completed', 'interrupted', 'exited', 'moved', 'elementMigrated']);

export function barsOf(
  entries: readonly HistoryEntry[],
  { openTasks, processId: ownId }: { readonly openTasks: readonly Task[]; readonly processId: string },
  nowMs: number,
): readonly Bar[] {
  const bars: Bar[] = [];
  const elements = new Map<string, ElementVisits>();
  const visitsOf = (elementId: string, processId: string | undefined): ElementVisits => {
    const key = `${processId ?? ownId} ${elementId}`;
    const visits = elements.get(key) ?? new ElementVisits({ elementId, processId }, bars, nowMs);
    elements.set(key, visits);
    return visits;
  };
  for (const entry of entries) {
    const { event, elementId, calledProcessId, detail } = entry;
    if (elementId !== null) visitsOf(elementId, calledProcessId).take(entry);
    if (event === 'elementMigrated')
      visitsOf(String(detail['to']), calledProcessId).take({ ...entry, event: 'entered' });
  }
  for (const task of openTasks) visitsOf(task.elementId, task.processId).takeOpen(task);
  return bars;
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

interface TaskTimes {
  readonly id: unknown;
  readonly attempts: number;
  readonly parkedMs: number;
  /** This is null if no worker had the task at its end. */
  readonly lockedMs: number | null;
  readonly endMs: number;
  readonly hasFailed: boolean;
}

class ElementVisits {
  readonly #place: Pick<Bar, 'elementId' | 'processId'>;
  readonly #all: Bar[];
  readonly #nowMs: number;
  #open: Bar[] = [];
  /** The times during which each task was out of attempts, by its id. */
  readonly #stuck = new Map<unknown, readonly Span[]>();
  /** The visit that the last task was given to, and its spans before that. The next entry may show that it was another's. */
  #last: {
    readonly bar: Bar;
    readonly before: Pick<Bar, 'spans' | 'attempts'>;
    readonly task: TaskTimes;
  } | null = null;
  /** So many visits are being retried, and enter their element again. */
  #retriedCount = 0;

  constructor(place: Pick<Bar, 'elementId' | 'processId'>, all: Bar[], nowMs: number) {
    this.#place = place;
    this.#all = all;
    this.#nowMs = nowMs;
  }

  take({ at, turn, event, detail }: HistoryEntry): void {
    const atMs = Date.parse(at);
    const { taskId: id, loopCounter, attempts, parkedAt, lockedAt, dueAtMs } = detail;
    const iteration = typeof loopCounter === 'number' ? loopCounter : undefined;
    if (turn === null) this.#noteIncident(event, id, atMs);
    else if (event === 'entered') this.#enter(iteration, atMs);
    else if (LEAVING.has(event)) this.#leave(iteration, atMs, event === 'interrupted');
    else if (event === 'failed') this.#add({ phase: 'stuck', fromMs: atMs, toMs: this.#nowMs });
    else if (event === 'retried') this.#retry(atMs);
    else if (event === 'attemptFailed')
      this.#add({ phase: 'retrying', fromMs: atMs, toMs: Math.min(Number(dueAtMs), this.#nowMs) });
    else if (ENDED_TASK.has(event))
      this.#pair({
        id,
        attempts: Number(attempts),
        parkedMs: Date.parse(String(parkedAt)),
        lockedMs: typeof lockedAt === 'string' && event !== 'taskResolved' ? Date.parse(lockedAt) : null,
        endMs: atMs,
        hasFailed: event === 'taskFailed',
      });
  }

  takeOpen({ id, attempts, createdAt, lockedAt }: Task): void {
    const lockedMs = lockedAt === null ? null : Date.parse(lockedAt);
    this.#pair({
      id,
      attempts,
      parkedMs: Date.parse(createdAt),
      lockedMs,
      endMs: this.#nowMs,
      hasFailed: false,
    });
    this.#open = this.#open.filter((bar) => bar !== this.#last?.bar);
  }

  #enter(iteration: number | undefined, fromMs: number): void {
    if (this.#retriedCount > 0) {
      this.#retriedCount -= 1;
      if (this.#open.some((bar) => bar.iteration === iteration)) return;
    }
    const bar = {
      ...this.#place,
      iteration,
      fromMs,
      toMs: null,
      isInterrupted: false,
      attempts: 0,
      spans: [],
    };
    this.#open.push(bar);
    this.#all.push(bar);
  }

  #leave(iteration: number | undefined, toMs: number, isInterrupted: boolean): void {
    const last = this.#last?.task.endMs === toMs ? this.#last : null;
    const fitting = this.#open.filter((bar) => bar.iteration === iteration);
    const own = fitting.find((bar) => bar === last?.bar) ?? fitting[0];
    if (last !== null && own !== undefined && own !== last.bar && iteration !== undefined) {
      Object.assign(last.bar, last.before);
      this.#give(own, last.task);
    }
    // The end of a whole loop also ends its open iterations, which get no entries.
    const endsLoop = iteration === undefined && fitting.length === 1;
    for (const bar of this.#open.filter((each) => each === own || endsLoop))
      Object.assign(bar, {
        toMs,
        isInterrupted: isInterrupted || bar !== own,
        spans: until(bar.spans, toMs),
      });
    this.#open = this.#open.filter((bar) => bar.toMs === null);
    this.#last = null;
    this.#retriedCount = 0;
  }

  #retry(atMs: number): void {
    this.#retriedCount += 1;
    for (const bar of this.#open) bar.spans = until(bar.spans, atMs);
  }

  #noteIncident(event: string, taskId: unknown, atMs: number): void {
    const spans = this.#stuck.get(taskId) ?? [];
    if (event === 'taskFailed')
      this.#stuck.set(taskId, [...spans, { phase: 'stuck', fromMs: atMs, toMs: this.#nowMs }]);
    if (event === 'incidentResolved') this.#stuck.set(taskId, until(spans, atMs));
  }

  #add(span: Span): void {
    const bar = this.#last?.bar ?? this.#open.at(-1);
    if (bar !== undefined) bar.spans = overlaid(bar.spans, span);
  }

  /** Of the visits that began last before the task was parked, the first gets it. An iteration is preferred to its loop. */
  #pair(task: TaskTimes): void {
    const latest = this.#open.findLast(({ fromMs }) => fromMs <= task.parkedMs) ?? this.#open.at(-1);
    const bar = this.#open.find(
      (each) => each.fromMs === latest?.fromMs && typeof each.iteration === typeof latest.iteration,
    );
    if (bar === undefined) return;
    this.#last = { bar, task, before: { spans: bar.spans, attempts: bar.attempts } };
    this.#give(bar, task);
  }

  #give(bar: Bar, { id, attempts, parkedMs, lockedMs, endMs, hasFailed }: TaskTimes): void {
    const hasEarlierAttempts = attempts > (lockedMs === null ? 0 : 1);
    const spans: Span[] = [
      { phase: hasEarlierAttempts ? 'retrying' : 'waiting', fromMs: parkedMs, toMs: lockedMs ?? endMs },
      { phase: hasFailed ? 'retrying' : 'working', fromMs: lockedMs ?? endMs, toMs: endMs },
      ...(this.#stuck.get(id) ?? []),
    ];
    bar.spans = until(spans, endMs).reduce(overlaid, bar.spans);
    bar.attempts += attempts;
  }
}
