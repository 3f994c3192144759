/**
 * Undoes an interrupted call as soon as it has succeeded, unless a throw event has taken its record already.
 *
 * The handler runs under a token of the root, with a copy of the variables around the call. So it goes on whatever becomes of the
 * scopes in between, and neither an end nor an event of the process interrupts it.
 */
import { mergeContext, type Context } from '../../../definitions/data/values/value.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import { callIdsIn } from '../state/interrupted-call-book.ts';
import type { InterruptedCall } from '../state/interrupted-call.ts';
import type { CompensationRecord } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { wrapFlow } from './called-flows.ts';
import { activated, splitRecords } from './compensation-records.ts';
import { interruptedCallsOf, undoBesideFlow } from './compensation.ts';
import { localsOf } from './interrupted-calls.ts';
import { outermostCallOf } from './interrupted-flows.ts';

/** Returns whether it has started a handler. @throws NeedsParts */
export function undoLateSuccesses(step: Step): boolean {
  const { interruptedCalls: calls } = step;
  const succeeded = calls?.all.filter((call) => call.state === 'succeeded' && call.undoScopeId === undefined);
  if (calls === null || succeeded === undefined || succeeded.length === 0) return false;
  if (succeeded.some((call) => calls.isAbsent(call))) step.requireParts();
  const taken = new Set([...step.tokens.values()].flatMap((token) => interruptedCallsOf(step, token)));
  let hasStarted = false;
  for (const call of succeeded.filter((each) => !taken.has(each))) {
    const records = takeToRoot(step, call);
    if (records.length === 0) calls.loseUndo(call.id);
    else undoBesideFlow(step, records);
    hasStarted ||= records.length > 0;
  }
  return hasStarted;
}

/** Takes the call's record out of its scope, and returns it as one of the root. The list is empty if the record has been dropped. */
function takeToRoot(step: Step, { id }: InterruptedCall): readonly CompensationRecord[] {
  const { compensations, root } = step;
  const outer = compensations.all().find((record) => callIdsIn(record).includes(id));
  const scope = outer && step.scopes.get(outer.scopeId);
  if (outer === undefined || scope === undefined) return [];
  const { pendingTokenId } = outer;
  const list =
    pendingTokenId === undefined
      ? compensations.take(scope.id, null)
      : compensations.takePending(pendingTokenId);
  const { taken, left } = splitRecords(list, ({ interruptedCallId }) => interruptedCallId === id);
  for (const record of left) compensations.add(record);
  const records = taken.map((record) => withLocals(step, activated(record), localsOf(scope)));
  const process = processScopeOf(scope);
  if (process === root) return records.map((record) => ({ ...record, scopeId: root.id }));
  const elementId = outermostCallOf(process);
  return wrapFlow(step, process, records).map((record) => ({ ...record, scopeId: root.id, elementId }));
}

/** Adds the variables of the scopes that a record leaves. A called flow sees none of them. */
function withLocals(step: Step, record: CompensationRecord, locals: Context): CompensationRecord {
  const { called, handlerId, records = [] } = record;
  if (called !== undefined) return record;
  if (handlerId === null && record.variables === undefined)
    return { ...record, records: records.map((run) => withLocals(step, run, locals)) };
  const whole = step.compensations.values.restore(record);
  return { ...whole, variables: mergeContext(locals, whole.variables ?? {}) };
}
