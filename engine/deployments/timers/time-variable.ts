/** Tells an instance the past time for which it is run, and finds a process that would read the clock instead. */
import type { Context } from '../../../definitions/data/values/value.ts';
import { writtenTextsOf } from '../../../definitions/dmn/written-text.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import { askedAt, destinationOf, sendsOf } from '../../../definitions/model/channel-uses.ts';
import { requestExpressionsOf } from '../../../definitions/model/connector.ts';
import type { FlowNode } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { mentionsOf } from '../../../definitions/model/variables/mentions.ts';
import { expressionsOf, namesReadIn } from '../../../definitions/model/variables/reads-and-writes.ts';
import { processesStartedBy } from '../../../definitions/package/calls.ts';
import { namedCallees } from '../../core/compensation/called-versions.ts';

const TIME_VARIABLE = 'scheduledAt';

export function variablesOfTime(model: PackageModel, processId: string, atMs: number): Context {
  const isDeclared = model.processes.get(processId)?.variables.has(TIME_VARIABLE) === true;
  return isDeclared ? { [TIME_VARIABLE]: new Date(atMs).toISOString() } : {};
}

/** Explains why a run for a past time may do today's work instead, or returns null. */
export function clockRiskOf(model: PackageModel, processId: string, atMs: number): string | null {
  const process = model.processes.get(processId);
  const readsTime = process?.variables.has(TIME_VARIABLE) === true && namesReadIn(process).has(TIME_VARIABLE);
  if (readsTime || !mayReadClock(model, processId)) return null;
  const at = new Date(atMs).toISOString();
  const kind = process?.inputs === undefined ? 'variable' : 'optional input';
  return `the process ${processId}, or a process, decision or channel that it uses, may read now() or today(), so a run for ${at} may do today's work instead; declare the ${kind} ${TIME_VARIABLE} in ${processId} and read that, or give acknowledgeDuplicateRisk (--acknowledge-duplicate-risk)`;
}

/** A called process or decision that is not known, or is of another package, is assumed to read the clock. */
function mayReadClock(model: PackageModel, processId: string): boolean {
  const reached = new Set([processId]);
  for (const id of reached) {
    const process = model.processes.get(id);
    if (process === undefined || expressionsOf(process).some(readsClock)) return true;
    for (const node of process.nodes.values()) {
      const callees = node.kind === 'callActivity' ? namedCallees(node) : [];
      if (callees === null || mayDecideByClock(node) || requestsOf(node, model).some(readsClock)) return true;
      for (const callee of callees) reached.add(callee);
    }
    for (const started of processesStartedBy(process, model)) reached.add(started.id);
  }
  return false;
}

function readsClock(expression: CompiledExpression): boolean {
  const names = mentionsOf(expression);
  return names.has('now') || names.has('today');
}

function mayDecideByClock(node: FlowNode): boolean {
  if (!('implementation' in node) || node.implementation.kind !== 'decision') return false;
  const { decision } = node.implementation;
  return decision === null || writtenTextsOf(decision).some((text) => /\b(?:now|today)\s*\(/.test(text));
}

function requestsOf(node: FlowNode, { channels }: PackageModel): readonly CompiledExpression[] {
  return [askedAt(node), ...sendsOf(node).map(destinationOf)]
    .flatMap((name) => channels.get(name ?? '')?.connector ?? [])
    .flatMap(requestExpressionsOf);
}
