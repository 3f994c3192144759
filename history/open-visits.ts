/** The visits that have begun and not ended, with the indexes by which an entry finds its own among thousands. */
import { getOrAdd } from '../base/get-or-add.ts';
import type { OpenTask, Outline, OutlineElement, ShownEntry } from './shown-entries.ts';

/** One stay of a token at an element, or one event of the whole instance. */
export interface Visit {
  /** This is null for an event of the whole instance. */
  elementId: string | null;
  readonly calledProcessId: string | undefined;
  outline: Outline | undefined;
  element: OutlineElement | undefined;
  /** The number of the entry with which the visit began. */
  readonly number: number;
  /** The visit is this iteration of its element's loop. */
  readonly iteration: number | undefined;
  /** The iterations of all loops that it is in, such as `2.1`. It is empty if the history does not name them. */
  readonly iterations: string;
  /** The nearest iteration or call that contains the visit. It is null if there is none, or if several could. */
  around: Visit | null;
  /** The iterations of a loop. */
  readonly runs: Visit[];
  fromMs: number;
  /** This is null while the visit lasts. */
  toMs: number | null;
  isInterrupted: boolean;
  /** The entry of the error or escalation that has interrupted this visit, or that this handler has caught. */
  thrown: ShownEntry | null;
  openTask: OpenTask | null;
  readonly entries: ShownEntry[];
}

export interface ElementPlace {
  readonly elementId: string | null;
  readonly calledProcessId?: string | undefined;
}

export function placeKey({ calledProcessId = '', elementId }: ElementPlace): string {
  return `${calledProcessId} ${elementId ?? ''}`;
}

const NONE: ReadonlySet<Visit> = new Set();

function only(visits: ReadonlySet<Visit>): Visit | null {
  const [first] = visits;
  return visits.size === 1 ? (first ?? null) : null;
}

/** The iterations around a visit do not include its own. */
function outerIterations({ iteration, iterations }: Visit): string {
  return iteration === undefined ? iterations : iterations.replace(/\.?\d+$/, '');
}

export class OpenVisits {
  /** Each set has its visits in the order in which they began. */
  readonly #index = new Map<string, Set<Visit>>();

  add(visit: Visit): void {
    for (const key of keysOf(visit)) getOrAdd(this.#index, key, () => new Set()).add(visit);
  }

  delete(visit: Visit): void {
    for (const key of keysOf(visit)) this.#index.get(key)?.delete(visit);
  }

  /** Returns all visits to an element. */
  at(place: ElementPlace): ReadonlySet<Visit> {
    return this.#get(`at ${placeKey(place)}`);
  }

  /** Returns the visits to an element that are in these iterations, and are that iteration of its own loop. */
  exactlyAt(place: ElementPlace, iterations: string, iteration: number | undefined): ReadonlySet<Visit> {
    return this.#get(`slot ${placeKey(place)} ${iterations} ${iteration ?? ''}`);
  }

  /** Returns the iterations of an element's loop, of which there is one for each value of `iterations` if the history names them. */
  runsAt(place: ElementPlace, iterations: string): ReadonlySet<Visit> {
    return this.#get(`run ${placeKey(place)} ${iterations}`);
  }

  /** Returns the whole loop of an iteration, or null if several could be it. */
  loopOf(run: Visit): Visit | null {
    return only(this.exactlyAt(run, outerIterations(run), undefined));
  }

  /** Finds the value of `Visit.around`. An undo step runs when the iteration or the call of its step may be long over. */
  around(visit: Visit): Visit | null {
    const { outline, element, calledProcessId } = visit;
    if (element === undefined || element.isUndo) return null;
    const iterations = outerIterations(visit);
    for (let block = outline?.element(element.parentId); block; block = outline?.element(block.parentId)) {
      const runs = this.runsAt({ elementId: block.id, calledProcessId }, iterations);
      if (runs.size > 0) return only(runs);
    }
    if (calledProcessId === undefined) return null;
    const calls = this.#get(`call ${calledProcessId} ${iterations}`);
    // Where the history names no iterations, a looped call is listed beside its one open iteration.
    return only(calls.size === 2 ? new Set([...calls].filter(({ runs }) => runs.length === 0)) : calls);
  }

  #get(key: string): ReadonlySet<Visit> {
    return this.#index.get(key) ?? NONE;
  }
}

function keysOf(visit: Visit): readonly string[] {
  const { iteration, iterations, element } = visit;
  const place = placeKey(visit);
  return [
    `at ${place}`,
    `slot ${place} ${iterations} ${iteration ?? ''}`,
    ...(iteration === undefined ? [] : [`run ${place} ${iterations}`]),
    ...(element?.calledProcessIds ?? []).map((id) => `call ${id} ${iterations}`),
  ];
}
