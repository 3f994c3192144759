/**
 * Sorts the entries of a history into visits: one for each time that a token was at an element.
 *
 * Most entries name no token. Where visits to one element overlap, an entry finds its own by the iterations that an audited package
 * records, by a call's key, or by the time at which a task was parked. Otherwise visits end in the order in which they began.
 */
import { getOrAdd } from '../base/get-or-add.ts';
import { detailIn, groupsOf, isOfInstance, type EntryGroup } from './entry-groups.ts';
import { OpenVisits, placeKey, type Visit } from './open-visits.ts';
import type { OpenTask, OutlineElement, ShownEntry } from './shown-entries.ts';

/** These events are about a visit that may have ended. */
const LATE: ReadonlySet<string> = new Set([
  'flowTaken',
  'leftInDoubt',
  'callAbandoned',
  'reportAwaited',
  'lateSuccess',
  'lateFailure',
  'outcomeUnknown',
  'resultDropped',
  'notUndone',
  'undoSkipped',
  'undoInterrupted',
]);

/** Returns the visits in the order in which they began. */
export function visitsOf(entries: readonly ShownEntry[], openTasks: readonly OpenTask[]): readonly Visit[] {
  const visits = new Visits();
  for (const group of groupsOf(entries)) visits.take(group);
  return visits.finish(entries, openTasks);
}

function iterationsOf(entries: readonly ShownEntry[]): string {
  const iterations = detailIn(entries, 'iterations');
  return typeof iterations === 'string' ? iterations : '';
}

function iterationOf(entry: ShownEntry | undefined): number | undefined {
  const counter = entry?.detail['loopCounter'];
  return typeof counter === 'number' ? counter : undefined;
}

function keyOf(entries: readonly ShownEntry[]): unknown {
  return detailIn(entries, 'idempotencyKey') ?? detailIn(entries, 'key');
}

/** Of the visits that began last before that time, this returns the first. */
function begunBefore(visits: Iterable<Visit>, atMs: number): Visit | undefined {
  let latest: Visit | undefined;
  for (const visit of visits)
    if (visit.fromMs <= atMs && visit.fromMs > (latest?.fromMs ?? -1)) latest = visit;
  return latest;
}

function first(visits: Iterable<Visit>, isWanted: (visit: Visit) => boolean = () => true): Visit | undefined {
  for (const visit of visits) if (isWanted(visit)) return visit;
  return undefined;
}

class Visits {
  readonly #all: Visit[] = [];
  readonly #open = new OpenVisits();
  readonly #byElement = new Map<string, Visit[]>();
  /** The keys are idempotency keys and the ids of tasks. */
  readonly #byKey = new Map<unknown, Visit>();
  /** The tokens that have come to each parallel join. */
  readonly #arrivals = new Map<string, number>();
  /** In the present turn, these visits have entries already and will enter their element: after a retry, or after their cause. */
  readonly #expected = new Map<string, Visit[]>();
  #turn: number | null = null;
  /** In the present turn, this error or escalation has been thrown and has not reached its handler. */
  #thrown: ShownEntry | null = null;

  take(group: EntryGroup): void {
    const { head, entries, leaving } = group;
    const atMs = Date.parse(head.at);
    if (head.turn !== this.#turn) {
      this.#turn = head.turn;
      this.#expected.clear();
      this.#thrown = null;
    }
    const visit = isOfInstance(head)
      ? this.#add({ ...head, elementId: null }, entries)
      : this.#visitOf(group);
    for (const entry of entries) {
      visit.entries.push(entry);
      this.#note(visit, entry);
    }
    if (leaving !== undefined) this.#close(visit, atMs, leaving.event === 'interrupted');
    for (const entry of entries) this.#goOn(visit, entry);
    if (head.event === 'ended') for (const each of this.#all) this.#close(each, atMs, true);
  }

  finish(entries: readonly ShownEntry[], openTasks: readonly OpenTask[]): readonly Visit[] {
    // The iterations of a long loop are removed without entries.
    for (const visit of this.#all) {
      const { around } = visit;
      if (around?.isInterrupted === true && around.toMs !== null) this.#close(visit, around.toMs, true);
    }
    for (const task of openTasks) {
      const visit = this.#byKey.get(task.idempotencyKey);
      if (visit === undefined) continue;
      visit.openTask = task;
      this.#byKey.set(task.id, visit);
    }
    for (const fact of entries.filter(({ turn }) => turn === null))
      this.#visitOfFact(fact).entries.push(fact);
    for (const visit of this.#all) visit.entries.sort((one, other) => one.number - other.number);
    return this.#all.toSorted((one, other) => one.number - other.number);
  }

  #visitOf(group: EntryGroup): Visit {
    const { head, entries, entering } = group;
    if (entering !== undefined) return this.#enter(entering, entries);
    const known = this.#knownVisit(group);
    if (known !== undefined) return known;
    const visit = this.#add(head, entries, iterationOf(group.leaving));
    // A gateway is never entered, so its visit begins with its failure.
    if (entries.some(({ event }) => event === 'failed')) this.#begin(visit);
    else if (group.leaving === undefined) this.#expect(visit);
    return visit;
  }

  #enter(entry: ShownEntry, entries: readonly ShownEntry[]): Visit {
    const [iteration, iterations] = [iterationOf(entry), iterationsOf([entry])];
    const expected = this.#expected.get(placeKey(entry)) ?? [];
    const index = expected.findIndex(
      (each) => each.iteration === iteration && each.iterations === iterations,
    );
    const isRetry = entries[0]?.event === 'retried';
    const visit =
      (index >= 0 ? expected.splice(index, 1)[0] : undefined) ??
      (isRetry ? first(this.#open.exactlyAt(entry, iterations, iteration), hasFailed) : undefined) ??
      this.#add(entry, [entry], iteration);
    const kind = entry.element?.kind;
    const mayCatch = kind === 'boundaryEvent' || kind === 'startEvent';
    if (mayCatch && visit.entries.length === 0 && entries[0] === entry)
      [visit.thrown, this.#thrown] = [this.#thrown, null];
    this.#begin(visit);
    return visit;
  }

  #knownVisit({ head, entries, leaving }: EntryGroup): Visit | undefined {
    const isLate = leaving === undefined && LATE.has(head.event);
    const byKey = this.#byKey.get(keyOf(entries));
    const fits = leaving === undefined || (byKey?.toMs === null && byKey.iteration === iterationOf(leaving));
    if (byKey !== undefined && fits && placeKey(byKey) === placeKey(head)) return byKey;
    if (isLate) return this.#byElement.get(placeKey(head))?.at(-1);
    const iterations = iterationsOf(leaving === undefined ? entries : [leaving]);
    const runs = leaving === undefined ? this.#open.runsAt(head, iterations) : null;
    const fitting = runs?.size ? runs : this.#open.exactlyAt(head, iterations, iterationOf(leaving));
    // A migration may change whether the history names iterations.
    const open = fitting.size > 0 ? fitting : this.#open.at(head);
    // An event that ends its block is removed with that block, after it has completed.
    if (open.size === 0 && (head.event === 'interrupted' || head.event === 'exited')) {
      const last = this.#byElement.get(placeKey(head))?.at(-1);
      return last?.entries.at(-1)?.turn === head.turn ? last : undefined;
    }
    const tokenId = detailIn(entries, 'tokenId');
    const parkedMs = Date.parse(String(detailIn(entries, 'parkedAt')));
    return (
      (tokenId === undefined
        ? undefined
        : first(open, (each) => detailIn(each.entries, 'tokenId') === tokenId)) ??
      (head.event === 'retried' ? first(open, hasFailed) : undefined) ??
      (Number.isNaN(parkedMs) ? undefined : begunBefore(open, parkedMs)) ??
      first(open)
    );
  }

  /** An event that no turn wrote belongs to the visit of its task, or else to the last that began before it. */
  #visitOfFact(fact: ShownEntry): Visit {
    const id = fact.detail['taskId'] ?? fact.detail['deliveryId'];
    const visit =
      this.#byKey.get(id) ??
      begunBefore(this.#byElement.get(placeKey(fact)) ?? [], Date.parse(fact.at)) ??
      // A delivery does not name its process.
      this.#all.findLast(({ elementId, number }) => elementId === fact.elementId && number < fact.number) ??
      this.#add(fact, []);
    if (id !== undefined) this.#byKey.set(id, visit);
    return visit;
  }

  #note(visit: Visit, entry: ShownEntry): void {
    const { event, detail } = entry;
    if (event === 'sent') this.#byKey.set(detail['idempotencyKey'], visit);
    if (typeof detail['taskId'] === 'string') this.#byKey.set(detail['taskId'], visit);
    if (event === 'errorThrown' || event === 'escalationThrown') this.#thrown = entry;
    if (event === 'interrupted' && this.#thrown?.event === 'errorThrown') visit.thrown = this.#thrown;
    if (event === 'retried') this.#expect(visit);
    if (event === 'entered') this.#unexpect(visit);
    if (event !== 'elementMigrated' || visit.toMs !== null) return;
    this.#open.delete(visit);
    visit.elementId = String(detail['to']);
    [visit.outline, visit.element] = [entry.outline, entry.outline?.element(visit.elementId)];
    getOrAdd(this.#byElement, placeKey(visit), () => []).push(visit);
    this.#open.add(visit);
  }

  #expect(visit: Visit): void {
    getOrAdd(this.#expected, placeKey(visit), () => []).push(visit);
  }

  #unexpect(visit: Visit): void {
    const expected = this.#expected.get(placeKey(visit));
    if (expected?.at(-1) === visit) expected.pop();
  }

  /** Follows a token that leaves an element, because the history omits its arrival at a gateway that waits for events. */
  #goOn(visit: Visit, entry: ShownEntry): void {
    const { event, detail, element, outline } = entry;
    const isOnlyWay =
      event === 'completed' && visit.iteration === undefined && element?.outgoing.length === 1;
    let next: OutlineElement | undefined;
    if (isOnlyWay) next = outline?.targetOf(element.outgoing[0]);
    else if (event === 'flowTaken') next = outline?.targetOf(String(detail['flowId']));
    else if (event === 'moved') next = outline?.element(String(detail['to']));
    if (next !== undefined && event === 'flowTaken' && element?.kind === 'eventBasedGateway') {
      // The event that came first has been awaited as long as its gateway.
      const winner = this.#expected.get(placeKey({ ...entry, elementId: next.id }))?.[0];
      if (winner !== undefined) winner.fromMs = visit.fromMs;
    }
    let mayComeAgain = false;
    for (const passed = new Set<string>(); next?.kind.endsWith('Gateway') === true && !passed.has(next.id);) {
      const place = { ...entry, elementId: next.id, element: next };
      if (next.kind === 'eventBasedGateway') return this.#arrive(place, mayComeAgain);
      if (next.outgoing.length !== 1 || !this.#passes(place, next)) return;
      passed.add(next.id);
      mayComeAgain ||= next.kind === 'inclusiveGateway' || next.kind === 'complexGateway';
      next = outline?.targetOf(next.outgoing[0]);
    }
  }

  #passes(place: ShownEntry, { kind, incoming }: OutlineElement): boolean {
    if (kind !== 'parallelGateway') return true;
    const key = `${placeKey(place)} ${iterationsOf([place])}`;
    const count = (this.#arrivals.get(key) ?? 0) + 1;
    this.#arrivals.set(key, count);
    return count % incoming.length === 0;
  }

  /** @param mayComeAgain a join lets only the last of its tokens pass, and it is not known which that is */
  #arrive(place: ShownEntry, mayComeAgain: boolean): void {
    const earlier = mayComeAgain
      ? first(this.#open.exactlyAt(place, iterationsOf([place]), undefined))
      : undefined;
    if (earlier === undefined) this.#begin(this.#add(place, [place]));
    else earlier.fromMs = Date.parse(place.at);
  }

  /** Adds a visit that takes no time, unless it is begun. */
  #add(place: ShownEntry, entries: readonly ShownEntry[], iteration?: number): Visit {
    const { elementId, calledProcessId, outline, number } = place;
    const atMs = Date.parse(place.at);
    const visit: Visit = {
      elementId,
      calledProcessId,
      outline,
      element: elementId === null ? undefined : place.element,
      number,
      iteration,
      iterations: iterationsOf(entries),
      around: null,
      runs: [],
      fromMs: atMs,
      toMs: atMs,
      isInterrupted: false,
      thrown: null,
      openTask: null,
      entries: [],
    };
    visit.around = this.#open.around(visit);
    if (iteration !== undefined) this.#open.loopOf(visit)?.runs.push(visit);
    this.#all.push(visit);
    getOrAdd(this.#byElement, placeKey(visit), () => []).push(visit);
    return visit;
  }

  #begin(visit: Visit): void {
    visit.toMs = null;
    this.#open.add(visit);
  }

  /** The end of a whole loop also ends its open iterations, which get no entries. */
  #close(visit: Visit, toMs: number, isInterrupted: boolean): void {
    if (visit.toMs !== null) return;
    this.#open.delete(visit);
    [visit.toMs, visit.isInterrupted] = [toMs, isInterrupted];
    for (const run of visit.runs) this.#close(run, toMs, true);
  }
}

function hasFailed({ entries }: Visit): boolean {
  return entries.at(-1)?.event === 'failed';
}
