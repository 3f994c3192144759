/**
 * Reports two calls that race, although neither is harmless. Both may then keep their effects.
 *
 * They race in the branches of an `any`, or if a timer starts one beside the other. A call that first waits for a message, a signal,
 * a condition or a person reacts to that event, and a send, such as an alert, gives no result. Neither is a second way to do the same
 * work, unless a timer leads to it and it uses the call's own channel.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { timerPathsOf, type TimerPath } from '../../model/calls/timer-paths.ts';
import { isOwnProcess } from '../../model/intended.ts';
import { firstNodesOf, isActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { nextNodesOf, nodesOf, successorsOf } from '../../model/paths.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { effectLine } from './effect-lines.ts';
import { labelIn } from './located.ts';
import { PackageSteps, type Request } from './package-steps.ts';
import { racesOf, shownNodeOf, type Race } from './races.ts';

/** A request, and the node that makes it in the process of the race: itself, or a call activity. */
interface Contender {
  readonly request: Request;
  readonly at: FlowNode;
}

export const checkRacingCalls: LintCheck = (model) => {
  const steps = new PackageSteps(model);
  // An `any` interrupts its loser, which is then undone. Beside a timer, both calls finish, so their undo steps do not run.
  const [withLoser, withoutLoser] = [new RaceSearch(steps, true), new RaceSearch(steps, false)];
  const findings = [...model.processes.values()]
    .filter(isOwnProcess)
    .flatMap((process) => [
      ...racesOf(process).flatMap((race) => withLoser.inRace(process, race)),
      ...timerPathsOf(process).flatMap((path) => withoutLoser.besideTimer(process, path)),
    ]);
  return [...new Map(findings.map((finding) => [finding.place, finding])).values()];
};

class RaceSearch {
  readonly #steps: PackageSteps;
  readonly #isLoserUndone: boolean;
  readonly #unprompted = new Map<ProcessDefinition, readonly Request[]>();
  readonly #inside = new Map<FlowNode, readonly Request[]>();

  constructor(steps: PackageSteps, isLoserUndone: boolean) {
    this.#steps = steps;
    this.#isLoserUndone = isLoserUndone;
  }

  inRace(process: ProcessDefinition, race: Race): readonly Finding[] {
    const cause = `in ${labelOf(shownNodeOf(process, race))}`;
    const findings: Finding[] = [];
    let earlier: Request | undefined;
    for (const [branch, first] of nodesOf(process, successorsOf(process, race.split)).entries()) {
      const calls = this.#contendersFrom(process, [first], (node) => race.branchOf.get(node) === branch);
      if (earlier === undefined) earlier = calls[0]?.request;
      else
        for (const rival of calls)
          findings.push(this.#finding(process, earlier, rival, cause, 'give the calls undo steps'));
    }
    return findings;
  }

  besideTimer(process: ProcessDefinition, { timer, hosts, nodes }: TimerPath): readonly Finding[] {
    const calls = this.#requestsIn(process, hosts).filter(({ isCall }) => isCall);
    const [first] = calls;
    if (first === undefined) return [];
    const report = (call: Request, rival: Contender): Finding =>
      this.#finding(process, call, rival, `after ${labelOf(timer)}`, 'let the timer interrupt the call');
    const byChannel = new Map(calls.map((call) => [call.channel, call]));
    const repetitions = [...nodes].flatMap((at) =>
      this.#requestsIn(process, [at]).flatMap((request) => {
        const call = byChannel.get(request.channel);
        return call === undefined
          ? []
          : report(call, { request, at: request.process === process ? request.node : at });
      }),
    );
    const isOnPath = (node: FlowNode): boolean => timer.kind === 'startEvent' || nodes.has(node);
    return [
      ...this.#contendersFrom(process, [timer], isOnPath).map((rival) => report(first, rival)),
      ...repetitions,
    ];
  }

  #finding(
    process: ProcessDefinition,
    call: Request,
    rival: Contender,
    cause: string,
    remedy: string,
  ): Finding {
    const name = rival.request.channel ?? '';
    const line = effectLine(name, this.#steps.model.channels.get(name), 'harmless');
    const message =
      `${labelIn(process, rival.request)} races with ${labelIn(process, call)} ${cause}, so both may have their effects, and nothing undoes either. ` +
      `If that does no harm, ${line}. Otherwise ${remedy}`;
    return warning('SUTRA.LINT.CALLS_RACE', rival.at.place, message);
  }

  #lastingRequestsAt(process: ProcessDefinition, node: FlowNode): readonly Request[] {
    const request = this.#steps.requestAt({ process, node });
    return request === null || (this.#isLoserUndone && this.#steps.isUndoable(request)) ? [] : [request];
  }

  /** Lists one call and one send for each channel that is used at or under the nodes. */
  #requestsIn(process: ProcessDefinition, nodes: readonly FlowNode[]): readonly Request[] {
    const all = nodes.flatMap((node) => {
      if (!this.#inside.has(node)) {
        // This entry ends the search in a recursive process.
        this.#inside.set(node, []);
        this.#inside.set(node, this.#requestsAt(process, node));
      }
      return this.#inside.get(node) ?? [];
    });
    const firsts = new Map<string, Request>();
    for (const request of all) getOrAdd(firsts, `${request.isCall} ${request.channel ?? ''}`, () => request);
    return [...firsts.values()];
  }

  #requestsAt(process: ProcessDefinition, node: FlowNode): readonly Request[] {
    if (isActivity(node) && node.isForCompensation) return [];
    if (node.kind === 'subProcess') return this.#requestsIn(process, nodesOf(process, node.children));
    if (node.kind !== 'callActivity') return this.#lastingRequestsAt(process, node);
    return this.#steps
      .calledBy(node)
      .flatMap((called) => this.#requestsIn(called, nodesOf(called, called.children)));
  }

  /** Lists the calls that are made without an event from outside. `isOwn` bounds the path in the scope of its first nodes. */
  #contendersFrom(
    process: ProcessDefinition,
    firsts: readonly FlowNode[],
    isOwn: (node: FlowNode) => boolean,
  ): readonly Contender[] {
    const found: Contender[] = [];
    const reached = new Set(firsts);
    for (const node of reached) {
      if (waitsForOthers(node) || (node.parentId === firsts[0]?.parentId && !isOwn(node))) continue;
      const called = node.kind === 'callActivity' ? this.#steps.calledBy(node) : [];
      const requests = [
        ...this.#lastingRequestsAt(process, node),
        ...called.flatMap((each) => this.#of(each)),
      ];
      for (const request of requests) if (request.isCall) found.push({ request, at: node });
      const inner = node.kind === 'subProcess' ? nodesOf(process, node.start) : [];
      const isPassed = node.kind !== 'subProcess' || passesUnprompted(process, node);
      const after = nextNodesOf(process, node).filter((next) => isPassed || next.kind === 'boundaryEvent');
      for (const next of [...inner, ...after]) reached.add(next);
    }
    return found;
  }

  /** The first such call stands for all those of a called process. */
  #of(process: ProcessDefinition): readonly Request[] {
    if (!this.#unprompted.has(process)) {
      this.#unprompted.set(process, []);
      const all = this.#contendersFrom(process, nodesOf(process, firstNodesOf(process)), () => true);
      this.#unprompted.set(
        process,
        all.slice(0, 1).map(({ request }) => request),
      );
    }
    return this.#unprompted.get(process) ?? [];
  }
}

const passable = new WeakMap<FlowNode, boolean>();

/** Tells whether some path through the sub-process needs no event from outside. */
function passesUnprompted(
  process: ProcessDefinition,
  scope: Extract<FlowNode, { kind: 'subProcess' }>,
): boolean {
  return getOrAdd(passable, scope, () => {
    const reached = new Set(nodesOf(process, scope.start));
    for (const node of reached) {
      if (waitsForOthers(node) || (node.kind === 'subProcess' && !passesUnprompted(process, node))) continue;
      if (node.outgoing.length === 0) return true;
      for (const next of nodesOf(process, successorsOf(process, node))) reached.add(next);
    }
    return reached.size === 0;
  });
}

function waitsForOthers(node: FlowNode): boolean {
  if (node.kind === 'userTask' || node.kind === 'receiveTask') return true;
  if (node.kind !== 'intermediateCatchEvent' && node.kind !== 'boundaryEvent') return false;
  return node.triggers.every(({ kind }) => kind === 'message' || kind === 'signal' || kind === 'conditional');
}
