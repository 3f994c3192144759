/** Checks for a migration that every compensation record, including those being undone, has its handler in the new model too. */
import { compensationHandlerIn } from '../compensation/undo-steps.ts';
import { scopeFactsAt } from '../semantics/event-waits.ts';
import type { InterruptedCall } from '../state/interrupted-call.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { CompensationGroup, CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { endedFlowsOf, type ProcessPair, type ProcessPairs } from './processes.ts';
import type { MigrationReasons } from './reasons.ts';
import { checkNode } from './tokens.ts';

export function checkCompensations(step: Step, pairs: ProcessPairs, reasons: MigrationReasons): void {
  const gone = endedFlowsOf(step.before).filter(
    (flow) => pairs.isOfOld(flow) && pairs.ofEnded(flow) === null,
  );
  for (const id of new Set(gone.map(({ processId }) => processId)))
    reasons.add(
      null,
      null,
      `the deployment ${pairs.deploymentId} has no process ${id}, which has left steps to undo`,
    );
  for (const record of step.compensations.all())
    checkRecord(pairs, pairOf(step, pairs, record.scopeId), record, reasons);
  for (const token of step.tokens.values()) checkLoop(pairs.of(token.scope), token, reasons);
  for (const { compensating } of step.tokens.values()) {
    for (const { record, scopeId } of compensating?.groups.flat() ?? []) {
      const scope = step.scopes.get(scopeId);
      const pair = scope === undefined ? null : pairs.of(scope);
      // A record without a handler is undone by the compensation event sub-process of its scope.
      if (record.handlerId !== null || record.records !== undefined)
        checkRecord(pairs, pair, record, reasons);
      else if (scope !== undefined && pair !== null) checkUndoing(pair, scope, reasons);
    }
  }
}

/** A loop has a record for each finished run, or one for all at its end. A mixture would undo some runs twice, or never. */
function checkLoop(
  pair: ProcessPair | null,
  { id, elementId, loop }: LiveToken,
  reasons: MigrationReasons,
): void {
  if (pair === null || (loop?.completed ?? 0) === 0) return;
  if (pair.from.facts(elementId).compensationHandlerId === null) return;
  if (pair.from.compensatesWithoutSnapshots === pair.to.compensatesWithoutSnapshots) return;
  const message = `${elementId} has finished some of its runs, and only one of the two models undoes each run by itself; migrate when the loop has ended`;
  reasons.add(elementId, id, message);
}

function pairOf(step: Step, pairs: ProcessPairs, scopeId: number): ProcessPair | null {
  const scope = step.scopes.get(scopeId);
  return scope === undefined ? null : pairs.of(scope);
}

function pairOfCall(
  step: Step,
  pairs: ProcessPairs,
  { scopeId, called }: InterruptedCall,
): ProcessPair | null {
  return called === undefined ? pairOf(step, pairs, scopeId) : pairs.ofEnded(called);
}

/** @param pair null if the record's process is not migrated. It may have called one that is. */
function checkRecord(
  pairs: ProcessPairs,
  pair: ProcessPair | null,
  record: CompensationRecord,
  reasons: MigrationReasons,
): void {
  const { elementId, handlerId, records, variables, called } = record;
  const target = pair && checkNode(pair, elementId, null, [], reasons);
  for (const inner of records ?? [])
    checkRecord(pairs, called ? pairs.ofEnded(called) : pair, inner, reasons);
  if (pair === null || target === null) return;
  if (handlerId !== null) {
    const handler = pair.to.facts(target.id).compensationHandlerId;
    if (handler === pair.nodeId(handlerId)) return;
    const message = `${elementId} has completed and can be undone by ${handlerId}, and in the new model ${target.id} ${handler === null ? 'cannot be undone' : `is undone by ${handler}`}`;
    reasons.add(elementId, null, message);
    return;
  }
  // A record without variables holds a loop's runs and needs no further check. One with variables is a sub-process's.
  if (variables === undefined) return;
  const undoes = (graph: ProcessPair['from'], id: string): boolean =>
    compensationHandlerIn(graph.scopeFacts(id).handlers) !== undefined;
  const isUndone = undoes(pair.from, elementId);
  if (isUndone === undoes(pair.to, target.id)) return;
  const [old, now] = isUndone ? ['is', 'is not'] : ['is not', 'is'];
  const message = `${elementId} ${old} undone by an event sub-process of its own, and in the new model ${target.id} ${now}`;
  reasons.add(elementId, null, message);
}

function checkUndoing(pair: ProcessPair, scope: LiveScope, reasons: MigrationReasons): void {
  const target = { ...scope, graph: pair.to, elementId: pair.nodeId(scope.elementId) };
  if (compensationHandlerIn(scopeFactsAt(target).handlers) !== undefined) return;
  const message = `an event sub-process is to undo ${scope.elementId}, and in the new model ${target.elementId} has none for that`;
  reasons.add(scope.elementId, null, message);
}

function migratedRecord(
  pairs: ProcessPairs,
  pair: ProcessPair | null,
  record: CompensationRecord,
): CompensationRecord {
  const { elementId, handlerId, records, called } = record;
  const inside = called === undefined ? pair : pairs.ofEnded(called);
  return {
    ...record,
    elementId: pair?.nodeId(elementId) ?? elementId,
    handlerId: handlerId === null ? null : (pair?.nodeId(handlerId) ?? handlerId),
    ...(called && { called: pairs.migratedReference(called) }),
    ...(records === undefined
      ? {}
      : { records: records.map((inner) => migratedRecord(pairs, inside, inner)) }),
  };
}

/** Maps compensation records to the new model's ids. Records of scopes that are not migrated stay unchanged. */
export function migratedRecords(
  step: Step,
  pairs: ProcessPairs,
  records: readonly CompensationRecord[],
): readonly CompensationRecord[] {
  return records.map((record) => migratedRecord(pairs, pairOf(step, pairs, record.scopeId), record));
}

export function migratedGroups(
  step: Step,
  pairs: ProcessPairs,
  groups: readonly CompensationGroup[],
): readonly CompensationGroup[] {
  return groups.map((group) =>
    group.map((run) => {
      const pair = pairOf(step, pairs, run.scopeId);
      return { ...run, record: migratedRecord(pairs, pair, run.record) };
    }),
  );
}

export function migratedCall(step: Step, pairs: ProcessPairs, call: InterruptedCall): InterruptedCall {
  const callers = call.callers?.map(({ process, elementId, ...rest }) => ({
    process: pairs.migratedReference(process),
    elementId: pairs.ofEnded(process)?.nodeId(elementId) ?? elementId,
    ...rest,
  }));
  return {
    ...call,
    elementId: pairOfCall(step, pairs, call)?.nodeId(call.elementId) ?? call.elementId,
    ...(call.called && { called: pairs.migratedReference(call.called) }),
    ...(callers && { callers }),
  };
}
