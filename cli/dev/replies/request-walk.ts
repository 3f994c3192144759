/**
 * Follows a waiting request from the node that takes it to the replies that it may get, by the rules of
 * engine/core/semantics/replies.ts. In doubt a reply counts, because a further one only makes a type wider.
 *
 * The walk counts the later requests that the path may have taken. With none, the next reply answers the request. With some, that
 * reply may still be its own, because any message can come without a waiting sender, as by SQL.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { takesRequest } from '../../../definitions/checks/held-senders.ts';
import { calledIdsOf } from '../../../definitions/checks/lint/called-processes.ts';
import { mayWait } from '../../../definitions/checks/lint/waiting-nodes.ts';
import { leavesEarlierRequests } from '../../../definitions/model/calls/later-replies.ts';
import {
  isActivity,
  isEventSubProcess,
  type CallActivity,
  type FlowNode,
  type ReplyDefinition,
} from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { isExclusive, nodesOf, staysOpen } from '../../../definitions/model/paths.ts';
import { undoes, type Point } from '../../../definitions/model/variables/write-graph.ts';
import {
  endsScopeAtOnce,
  eventOf,
  pathPlaceOf,
  scopesAround,
  triggerKindsOf,
  type Place,
  type ProcessRun,
  type Scope,
} from './process-run.ts';

/** A count above this stands for any number, so that the walk through a loop ends. */
const MAX_COUNTED = 4;
const MANY = Infinity;
/** Calls that fan out give a process many runs. This many steps take a fraction of a second. */
const MAX_STEPS = 200_000;

/** Only the paths that wait let these events in. */
const BETWEEN_TURNS: readonly string[] = ['message', 'timer'];

type Step = readonly [run: ProcessRun, point: Point, laterCount: number];

export class RequestWalk {
  readonly replies = new Set<ReplyDefinition>();
  /** The request may enter a call that is recursive, computed or of another package, or the package is too large to follow. */
  isLost = false;
  readonly #model: PackageModel;
  readonly #taker: Place;
  /** The request belongs to this run of a continuing handler. */
  readonly #ownRun: Scope | undefined;
  /** A path that ends, or is cut short, may be the only one that has the request, and hands it to the steps after its scope. */
  #isHandedOver: boolean;
  #steps: Step[] = [];
  #counts = new Map<ProcessRun, Map<Point, number>>();

  constructor(model: PackageModel, taker: Place) {
    this.#model = model;
    this.#taker = taker;
    this.#ownRun = scopesAround(taker).find(isHandlerRun);
    this.#isHandedOver = scopesAround(taker).some(mayHandOver);
    const wasHandedOver = this.#isHandedOver;
    this.#walk();
    if (this.#isHandedOver !== wasHandedOver) this.#walk();
  }

  #walk(): void {
    const { run, node } = this.#taker;
    const { worked } = run.graph.at(node.id);
    this.#steps = [];
    this.#counts = new Map();
    if (mayThrow(this.#taker)) this.#interrupt(this.#taker, 0, false);
    this.#goOn([run, worked, 0]);
    for (const step of this.#steps) {
      this.isLost ||= this.#steps.length > MAX_STEPS;
      if (this.isLost) return;
      this.#pass(step);
    }
  }

  #reach(run: ProcessRun, point: Point, laterCount: number): void {
    const count = laterCount > MAX_COUNTED ? MANY : laterCount;
    const counts = getOrAdd(this.#counts, run, () => new Map<Point, number>());
    if (count <= (counts.get(point) ?? -1)) return;
    counts.set(point, count);
    this.#steps.push([run, point, count]);
  }

  #goOn([run, point, laterCount]: Step): void {
    if (run.facts.sideEnds.has(point) && !this.#isHandedOver) return;
    for (const next of point.next) if (!run.facts.anywhere.has(next)) this.#reach(run, next, laterCount);
  }

  #pass(step: Step): void {
    const [run, point, laterCount] = step;
    const node = run.facts.nodeAt.get(point);
    if (point === run.graph.at(run.process.id).worked) this.#endProcess(run, laterCount);
    else if (node === undefined) this.#goOn(step);
    else {
      const count = this.#countAfter({ run, node }, point, laterCount);
      if (count !== null) this.#goOn([run, point, count]);
    }
  }

  /** Returns the number of later requests with which the request goes on from the point, or null if it does not. */
  #countAfter(place: Place, point: Point, count: number): number | null {
    const { run, node } = place;
    const { begun, worked, ran, ended } = run.graph.at(node.id);
    if (point === begun) return this.#begin(place, count);
    if (point === ran) return this.#reply(place, count);
    if (point === ended && isActivity(node) && node.loop !== null) return this.#unite(place, count);
    if (point !== worked) return count;
    if (this.#isOwnRun({ run, id: node.id }) && isExclusive(node)) return null;
    if (mayThrow(place)) this.#interrupt(place, count, false);
    if (node.kind === 'subProcess') return this.#unite(place, count);
    return count + Number(takesRequest(this.#model, node));
  }

  #begin(place: Place, count: number): number | null {
    const { run, node } = place;
    if (isEventSubProcess(node)) {
      this.#reach(run, run.graph.at(node.variant.startEventId).entry, count);
      return null;
    }
    const isScope = node.kind === 'subProcess' || node.kind === 'callActivity';
    if (!isScope && mayWait(node)) this.#interrupt(place, count, true);
    else if (mayThrow(place)) this.#interrupt(place, count, false);
    if (node.kind === 'callActivity') return this.#call(run, node, count);
    const isJoin = node.kind.endsWith('Gateway') && node.kind !== 'eventBasedGateway' && mayWait(node);
    return isJoin ? MANY : count;
  }

  #call(run: ProcessRun, node: CallActivity, count: number): null {
    this.isLost ||= node.binding !== 'caller' || node.called.kind === 'expression';
    for (const id of calledIdsOf(node)) {
      const process = this.#model.processes.get(id);
      if (process === undefined || run.isWithin(process)) this.isLost = true;
      else {
        const called = run.called(node, process);
        this.#reach(called, called.graph.at(id).begun, count);
      }
    }
    return null;
  }

  #endProcess(run: ProcessRun, count: number): void {
    const { caller, facts } = run;
    const scopes = [{ run, id: run.process.id }, ...(caller === null ? [] : scopesAround(caller))];
    if (facts.isConcurrent) this.#interruptScopes(scopes, MANY, true);
    if (caller !== null)
      this.#reach(caller.run, caller.run.graph.at(caller.node.id).worked, facts.isConcurrent ? MANY : count);
  }

  /** A path that has ended waits for those beside it, whose requests then come after its own. */
  #unite(place: Place, count: number): number {
    if (!place.run.facts.isConcurrent) return count;
    this.#interrupt(place, count, true);
    return MANY;
  }

  #reply(place: Place, count: number): number | null {
    const { run, node } = place;
    if (!('reply' in node) || node.reply === null) return count;
    this.replies.add(node.reply);
    if (count === 0) return null;
    // A path beside this one may keep the request for a reply of its own, and then never come to that.
    const scopes = scopesAround(place).slice(endsScopeAtOnce(run.process, node) ? 2 : 1);
    this.#isHandedOver ||= scopes.some(mayHandOver);
    // An undo step goes on where the compensation was thrown, which its place does not tell.
    const isUndoing = scopesAround(place).some((scope) =>
      nodesOf(scope.run.process, [scope.id]).some(undoes),
    );
    if (!isUndoing && !leavesEarlierRequests(pathPlaceOf(place, this.#model))) return null;
    return count - 1;
  }

  #interrupt(place: Place, count: number, isWaiting: boolean): void {
    this.#interruptScopes(scopesAround(place), place.run.isConcurrent ? MANY : count, isWaiting);
  }

  /** Lets the handlers of the scopes take the request over. */
  #interruptScopes(scopes: readonly Scope[], count: number, isWaiting: boolean): void {
    // A request whose handler is interrupted from outside gets no reply at all.
    let ownRun: FlowNode | undefined;
    for (const scope of scopes) {
      const { run, id } = scope;
      const points = run.graph.at(id);
      for (const entry of points.anywhere.next) {
        const handler = run.facts.nodeAt.get(entry);
        if (handler !== undefined && mayTakeOver({ run, node: handler }, isWaiting, ownRun))
          this.#reach(run, entry, count);
      }
      if (isWaiting && this.#isHandedOver && ownRun === undefined && run.facts.cutIds.has(id)) {
        this.#reach(run, points.worked, MANY);
        this.#reach(run, points.ended, MANY);
      }
      if (this.#isOwnRun(scope)) ownRun = run.process.nodes.get(id);
    }
  }

  #isOwnRun({ run, id }: Scope): boolean {
    return run === this.#ownRun?.run && id === this.#ownRun.id;
  }
}

/** @param ownRun the continuing handler inside the handler's scope to which the request belongs */
function mayTakeOver({ run, node }: Place, isWaiting: boolean, ownRun: FlowNode | undefined): boolean {
  const event = eventOf(run.process, node);
  const kinds = triggerKindsOf(event);
  if (kinds.length === 0 || !kinds.every((kind) => BETWEEN_TURNS.includes(kind))) return true;
  if (!isWaiting || ownRun === undefined) return isWaiting;
  // The handlers of a block take turns, but an operator can fire a timer out of its turn.
  const takesTurns = isExclusive(node) && isExclusive(ownRun) && node.parentId === ownRun.parentId;
  return staysOpen(event) && (!takesTurns || kinds.includes('timer'));
}

function mayThrow({ run, node }: Place): boolean {
  if (run.facts.isRestless || (isActivity(node) && node.loop !== null)) return true;
  if (node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent') return node.results.length > 0;
  return node.kind === 'sendTask' || ('implementation' in node && node.implementation.kind !== 'data');
}

function isHandlerRun({ run: { process }, id }: Scope): boolean {
  const node = process.nodes.get(id);
  return node?.kind === 'subProcess' && staysOpen(eventOf(process, node)) && !process.rules.isOfOtherEngine;
}

/** Nothing follows the end of the outermost process. */
function mayHandOver({ run, id }: Scope): boolean {
  if (run.caller === null && id === run.process.id) return false;
  return run.facts.cutIds.has(id) || run.facts.sidePathIds.has(id);
}
