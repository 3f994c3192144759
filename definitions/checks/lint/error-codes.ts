/**
 * Compares the codes of the errors that can be thrown with those that handlers name.
 *
 * A worker may throw any code unless its channel declares `errors`. So may a process of another package.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import { hasOwnUndoSteps } from '../../model/calls/undoable-calls.ts';
import { askedAt } from '../../model/channel-uses.ts';
import { isActivity, type FlowNode, type ProcessDefinition, type ServiceTask } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { nodesOf } from '../../model/paths.ts';
import { PackageSteps } from '../calls/package-steps.ts';
import { errorOfLoop, mayThrowError } from './boundary-hosts.ts';
import { OUTCOME_UNKNOWN, reasonAgainstCode, TERMINAL, TIMEOUT } from './engine-errors.ts';
import { labelOf, warning, type LintCheck } from './lint-check.ts';

interface Thrown {
  /** Null stands for any code. */
  readonly code: string | null;
  readonly thrower: FlowNode;
  /** The error has passed handlers for these codes. */
  readonly passed: readonly string[];
  /** The channel of the call lists the code under `errors`. */
  readonly isDeclared?: boolean;
}

/** A handler with a null code catches any. */
interface Handler {
  readonly code: string | null;
  readonly event: FlowNode;
}

export const checkErrorCodes: LintCheck = (model) => {
  const errors = new ErrorFlow(model);
  const uncaught = [...model.processes.values()].map(
    (process) => [process, errors.leaving(process)] as const,
  );
  const missed = uncaught
    .flatMap(([process, thrown]) => (errors.calledProcesses.has(process) ? [] : thrown))
    .flatMap((thrown) => uncaughtFinding(thrown) ?? []);
  const byPlace = new Map(missed.map((each) => [`${each.place.file ?? ''} ${each.message}`, each]));
  return [...errors.findings.values(), ...byPlace.values()];
};

function uncaughtFinding({ code, thrower, passed, isDeclared }: Thrown): Finding | null {
  if (code === null) return null;
  const uncaught = `No handler catches the error ${quoteText(code)} of ${labelOf(thrower)}`;
  const near = nearestName(code, passed);
  if (near !== null) {
    const message = `${uncaught}; if the handler for ${quoteText(near)} is meant, give both the same code`;
    return warning('SUTRA.LINT.ERROR_NOT_CAUGHT', thrower.place, message);
  }
  if (isDeclared !== true) return null;
  // This is only advice, because a worker may never report the code for this call's input.
  const message = `${uncaught}, which its channel declares, so it would fail the instance; add a handler for it`;
  return asAdvice(warning('SUTRA.LINT.ERROR_NOT_CAUGHT', thrower.place, message));
}

class ErrorFlow {
  readonly findings = new Map<FlowNode, Finding>();
  readonly calledProcesses = new Set<ProcessDefinition>();
  readonly #model: PackageModel;
  readonly #steps: PackageSteps;
  readonly #leaving = new Map<ProcessDefinition, readonly Thrown[]>();
  /** These processes are being followed, so a call of one is a recursion. */
  readonly #open = new Set<ProcessDefinition>();

  constructor(model: PackageModel) {
    this.#model = model;
    this.#steps = new PackageSteps(model);
  }

  /** Returns the errors that nothing in the process catches. */
  leaving(process: ProcessDefinition): readonly Thrown[] {
    return getOrAdd(this.#leaving, process, () => {
      this.#open.add(process);
      const thrown = this.#ofScope(process, process.children);
      this.#open.delete(process);
      return [...new Map(thrown.map((each) => [`${each.thrower.id} ${each.code ?? ''}`, each])).values()];
    });
  }

  #ofScope(process: ProcessDefinition, ids: readonly string[]): readonly Thrown[] {
    const nodes = nodesOf(process, ids);
    const isEventSubProcess = (node: FlowNode): boolean =>
      node.kind === 'subProcess' && node.variant.kind === 'event';
    const events = nodes.filter(isEventSubProcess);
    const starts = events.flatMap((node) =>
      node.kind === 'subProcess' ? nodesOf(process, node.children) : [],
    );
    const handlers = handlersOf(starts.filter(({ kind }) => kind === 'startEvent'));
    const thrown = nodes.flatMap((node) => (isEventSubProcess(node) ? [] : this.#leavingNode(process, node)));
    return [
      ...this.#pass(process, thrown, handlers),
      ...events.flatMap((node) => this.#ofNode(process, node)),
    ];
  }

  #leavingNode(process: ProcessDefinition, node: FlowNode): readonly Thrown[] {
    const thrown = this.#ofNode(process, node);
    // Another check reports the handlers of an activity that throws nothing at all.
    if (!isActivity(node) || !mayThrowError(process, node)) return thrown;
    return this.#pass(process, thrown, handlersOf(nodesOf(process, node.boundaryEventIds)));
  }

  /** Returns the errors that get past the handlers, and reports each handler whose code is not among them. */
  #pass(
    process: ProcessDefinition,
    thrown: readonly Thrown[],
    handlers: readonly Handler[],
  ): readonly Thrown[] {
    if (handlers.length === 0) return thrown;
    for (const { code, event } of process.isCamunda7 ? [] : handlers) {
      const reason = code === null ? null : reasonAgainstCode(code, event, thrown, this.#model);
      if (code === null || reason === null) continue;
      const message = `${labelOf(event)} never catches ${quoteText(code)}, because ${reason}`;
      this.findings.set(event, asAdvice(warning('SUTRA.LINT.ERROR_NEVER_THROWN', event.place, message)));
    }
    const codes = new Set(thrown.map(({ code }) => code));
    // In Camunda 7, listeners and clients throw errors at elements whose model does not say so.
    for (const { code, event } of codes.has(null) || process.isCamunda7 ? [] : handlers) {
      if (code === null || codes.has(code)) continue;
      const near = nearestName(
        code,
        thrown.flatMap((each) => each.code ?? []),
      );
      const remedy = near === null ? 'correct the code or remove it' : `the nearest is ${quoteText(near)}`;
      const message = `${labelOf(event)} never runs, because nothing that it covers throws ${quoteText(code)}; ${remedy}`;
      this.findings.set(event, warning('SUTRA.LINT.ERROR_NEVER_THROWN', event.place, message));
    }
    const catchesAll = handlers.some(({ code }) => code === null);
    const named = handlers.flatMap(({ code }) => code ?? []);
    return thrown
      .filter(({ code }) => !catchesAll || code === OUTCOME_UNKNOWN)
      .filter(({ code }) => code === null || !named.includes(code))
      .map((each) => ({ ...each, passed: [...each.passed, ...named] }));
  }

  #ofNode(process: ProcessDefinition, node: FlowNode): readonly Thrown[] {
    const codes = [...this.#codesOf(node), errorOfLoop(node)].filter((code) => code !== undefined);
    if (this.#mayLackOutcome(process, node)) codes.push(OUTCOME_UNKNOWN);
    const channel = process.rules.isOfOtherEngine ? null : askedAt(node);
    const declared = channel === null ? [] : (this.#model.channels.get(channel)?.task?.errors ?? []);
    const own = [
      ...codes
        .filter((code) => code === null || !declared.includes(code))
        .map((code) => ({ code, thrower: node, passed: [] })),
      ...declared.map((code) => ({ code, thrower: node, passed: [], isDeclared: true })),
    ];
    if (node.kind === 'subProcess') return [...own, ...this.#ofScope(process, node.children)];
    if (node.kind !== 'callActivity') return own;
    const { called, binding } = node;
    const callee =
      called.kind === 'process' && binding === 'caller'
        ? this.#model.processes.get(called.processId)
        : undefined;
    if (callee === undefined || this.#open.has(callee)) return [{ code: null, thrower: node, passed: [] }];
    this.calledProcesses.add(callee);
    return [...own, ...this.leaving(callee)];
  }

  #mayLackOutcome(process: ProcessDefinition, node: FlowNode): boolean {
    const request = this.#steps.requestAt({ process, node });
    if (request?.isCall !== true) return false;
    return this.#steps.isUndoable(request) ? !hasOwnUndoSteps(process, node) : request.effect === 'guarded';
  }

  #codesOf(node: FlowNode): readonly (string | null)[] {
    if (node.kind === 'serviceTask' || node.kind === 'businessRuleTask')
      return [...node.throws.map(({ errorCode }) => errorCode), ...this.#codesOfCall(node)];
    if (node.kind === 'userTask') return node.listeners === undefined ? [] : [null];
    if (node.kind !== 'endEvent' && node.kind !== 'intermediateThrowEvent') return [];
    return node.results.flatMap((result) => {
      // The errors of compensation handlers come out of the event that runs them.
      if (result.kind === 'compensation' || result.kind === 'cancel') return [null];
      return result.kind === 'error'
        ? [result.computedCode === undefined && result.errorCode !== '' ? result.errorCode : null]
        : [];
    });
  }

  #codesOfCall({ implementation, timeoutMs, retry, job }: ServiceTask): readonly (string | null)[] {
    if (implementation.kind !== 'channel') return implementation.kind === 'registered' ? [null] : [];
    const declared = this.#model.channels.get(implementation.channel)?.task?.errors;
    // A call that is repeated as a whole throws the code of its last failure.
    const isOpen = declared === undefined || retry !== null || Boolean(job?.type);
    const timeout = timeoutMs === null ? [] : [TIMEOUT];
    return [...(isOpen ? [null] : declared), TERMINAL, ...timeout];
  }
}

function handlersOf(events: readonly FlowNode[]): readonly Handler[] {
  return events.flatMap((event) =>
    ('triggers' in event ? event.triggers : []).flatMap((trigger) =>
      trigger.kind === 'error' ? [{ code: trigger.errorCode, event }] : [],
    ),
  );
}
