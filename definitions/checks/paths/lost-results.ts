/**
 * Reports a result that is overwritten before anything reads it, and hands the other decisions to `ignored-decisions.ts`.
 *
 * A result must be lost on every path. For a decision one path is enough, because a later Yes then hides an earlier No.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { overlap } from '../../model/variables/accesses.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { PlacedWrite, Point } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { formOf } from '../types/form-types.ts';
import { decisionsOf, type Decision } from './form-decisions.ts';
import { checkHeeded } from './ignored-decisions.ts';
import { isResult, type Path, type ProcessPaths } from './process-paths.ts';

export function* checkLostResults(paths: ProcessPaths): Generator<Finding> {
  for (const [point, write] of paths.writes) {
    if (!isResult(write)) continue;
    const decisions = decisionsOf(write, paths.types.facts);
    const results =
      decisions.length === 0 && write.path.length > 0
        ? [new Result(paths, point, write, write.path)]
        : decisions.map((decision) => new Result(paths, point, write, decision.path, decision));
    yield* results.flatMap((result) => result.finding() ?? []);
  }
}

class Result {
  readonly #paths: ProcessPaths;
  readonly #point: Point;
  readonly #write: PlacedWrite;
  readonly #path: Path;
  readonly #decision: Decision | undefined;

  constructor(paths: ProcessPaths, point: Point, write: PlacedWrite, path: Path, decision?: Decision) {
    this.#paths = paths;
    this.#point = point;
    this.#write = write;
    this.#path = path;
    this.#decision = decision;
  }

  finding(): Finding | null {
    const paths = this.#paths;
    const [name = ''] = this.#path;
    const decision = this.#decision;
    if (paths.watchedNames.has(name) || (!decision && paths.graph.writesByName.get(name)?.length === 1))
      return null;
    const isRead = this.#lifeFrom(this.#point, ({ next }) => next).some((point) => this.#isUsedAt(point));
    const overwriter = isRead && !this.#mayDecide ? undefined : this.#overwriter(isRead);
    if (overwriter !== undefined) return this.#overwritten(overwriter);
    if (decision === undefined) return null;
    const course = this.#lifeFrom(this.#point, (point) => paths.after(point));
    const untested = this.#lifeFrom(this.#point, (point) => {
      const splits = (paths.nodesByExit.get(point)?.outgoing.length ?? 0) > 1;
      return !decision.isApproval || splits || this.#isUsedAt(point) ? [] : paths.after(point);
    });
    return checkHeeded(paths, this.#write.node, decision, { course, untested, isRead });
  }

  /** Without a form, anything that a person submits may be a decision. */
  get #mayDecide(): boolean {
    const { origin } = this.#write;
    return (
      this.#decision !== undefined ||
      (origin.kind === 'person' && formOf(origin.task, this.#paths.types.facts.parts.forms) === null)
    );
  }

  /** Lists the points at which the variable can still have the value that it has at the start. */
  #lifeFrom(start: Point, nextOf: (point: Point) => readonly Point[]): readonly Point[] {
    return [
      ...this.#paths.walk([start], (point) => nextOf(point).filter((next) => !this.#replaces(next.write))),
    ];
  }

  #replaces(other: PlacedWrite | null): other is PlacedWrite {
    const { graph, process } = this.#paths;
    const [name = ''] = this.#path;
    const covers = (target: Path): boolean =>
      target.length <= this.#path.length && overlap(target, this.#path);
    if (other === null || !this.#paths.targetsOf(other).some(covers)) return false;
    const holder = graph.holderOf(this.#write, name);
    // Each run of a loop may have a variable of its own.
    return holder === graph.holderOf(other, name) && (other !== this.#write || holder === process.id);
  }

  /** A step that gets all variables may use the value. That does not count for an approval, on which the model itself must act. */
  #isUsedAt(point: Point): boolean {
    const { process, graph, types, nodesByEntry } = this.#paths;
    if (this.#paths.isReadAt(point, this.#path)) return true;
    if (point === graph.at(process.id).worked)
      return process.result === undefined && types.facts.callsOf(process).length > 0;
    const node = nodesByEntry.get(point);
    if (node === undefined || !readsAndWrites(node).readsAll) return false;
    if (node.kind === 'userTask') return !this.#mayDecide;
    const isWork = node.kind === 'serviceTask' || node.kind === 'sendTask';
    return !isWork || this.#decision?.isApproval !== true || process.isForeign === true;
  }

  /** Finds a write that replaces the unread value, and whose own value is read in its place. */
  #overwriter(isReadElsewhere: boolean): PlacedWrite | undefined {
    const paths = this.#paths;
    const unread = this.#unreadFrom(this.#point, isReadElsewhere);
    const later = unread.flatMap((point) =>
      this.#endsSearch(point, isReadElsewhere) ? [] : paths.after(point),
    );
    const found = [...later, ...this.#rivals(unread)].find(
      (point) =>
        this.#replaces(point.write) &&
        (!isReadElsewhere || isResult(point.write)) &&
        (point !== this.#point || this.#decision !== undefined) &&
        this.#lifeFrom(point, (each) => paths.after(each)).some((each) => paths.isReadAt(each, this.#path)),
    );
    return found?.write ?? undefined;
  }

  #unreadFrom(start: Point, stopsAtForks: boolean): readonly Point[] {
    return this.#lifeFrom(start, (point) =>
      this.#endsSearch(point, stopsAtForks) ? [] : this.#paths.after(point),
    );
  }

  /** A choice by another field of the same form may hand the decision to someone else. After a fork, any branch may read it. */
  #endsSearch(point: Point, stopsAtForks: boolean): boolean {
    const paths = this.#paths;
    const node = paths.nodesByExit.get(point);
    if (this.#isUsedAt(point)) return true;
    if (node === undefined || node.outgoing.length < 2) return false;
    if (stopsAtForks && node.kind !== 'exclusiveGateway') return true;
    return paths.targetsOf(this.#write).some((target) => paths.isReadAt(point, target));
  }

  /** Lists the earlier writes in the file that run in parallel with this decision, and are still unread where both are joined. */
  #rivals(unread: readonly Point[]): readonly Point[] {
    const paths = this.#paths;
    const joins = paths
      .nodesAt(unread)
      .filter(({ kind, incoming }) => kind === 'parallelGateway' && incoming.length > 1);
    if (this.#decision === undefined || joins.length === 0) return [];
    const own = new Set(unread);
    const earlier = paths.writes.slice(
      0,
      paths.writes.findIndex(([point]) => point === this.#point),
    );
    return earlier.flatMap(([point, write]) => {
      if (!isResult(write) || !this.#replaces(write)) return [];
      const first = paths.nodesAt(this.#unreadFrom(point, true).filter((each) => own.has(each)))[0];
      return first !== undefined && joins.includes(first) ? [point] : [];
    });
  }

  #overwritten({ node }: PlacedWrite): Finding {
    const text = `The result ${quoteText(this.#path.join('.'))} of ${labelOf(this.#write.node)}`;
    const message =
      node === this.#write.node
        ? `${text} can be overwritten by its next run before anything reads it, so only the last one counts; test it after each run, or collect the values`
        : `${text} can be overwritten by ${labelOf(node)} before anything reads it, so only one of them counts; give each an output of its own, or test the first value before the second is written`;
    return warning('SUTRA.LINT.RESULT_OVERWRITTEN', this.#write.node.place, message);
  }
}
