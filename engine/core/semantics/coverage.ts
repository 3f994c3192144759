/**
 * Tracks route coverage. A process's scope counts how many flows of each route it has taken. Its covered routes are one record in
 * a data store of the deployment, so they are written in the turn's commit. The record is locked only when it changes.
 */
import type { Value } from '../../../definitions/data/values/value.ts';
import { COVERAGE_VARIABLES, type CoverageTask } from '../../../definitions/model/coverage.ts';
import { assign, processScopeOf } from '../data/scope-variables.ts';
import type { RecordKey } from '../state/effect.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import { putRecord, recordAt } from './store-records.ts';

export function noteFlow(step: Step, from: LiveScope, flowId: string): void {
  const { id, routes } = from.graph.process;
  if (routes === undefined) return;
  const scope = processScopeOf(from);
  for (const { path, flowIds } of routes) {
    const count = scope.routes?.get(path) ?? 0;
    if (flowIds[count] !== flowId) continue;
    (scope.routes ??= new Map()).set(path, count + 1);
    if (count + 1 === flowIds.length) (step.covered ??= []).push({ record: keyOf(scope, id), path });
  }
}

/**
 * Stores the routes that this turn has completed. It is deferred so that the rollback of a transaction does not undo it.
 * @throws NeedsRecord
 */
export function markCovered(step: Step): void {
  for (const { record, path } of step.covered?.splice(0) ?? []) {
    if (marksIn(step, record).includes(path)) continue;
    const locked = { ...record, isForUpdate: true };
    putRecord(step, locked, [...new Set([...marksIn(step, locked), path])]);
  }
}

/** Reports or resets a process's route coverage. @throws NeedsRecord if the coverage record is not loaded */
export function runCoverageTask(
  step: Step,
  { scope }: LiveToken,
  { action, processId, routes }: CoverageTask,
): void {
  markCovered(step);
  const record = { ...keyOf(scope, processId), isForUpdate: action === 'reset' };
  const marks = marksIn(step, record);
  const paths = routes.map(({ path }) => path);
  const [covered, total] = [marks.length, paths.length];
  if (action === 'reset') putRecord(step, record, null);
  const report = {
    percentage: Math.round((covered * 10_000) / total) / 100,
    covered,
    coveredPaths: paths.filter((path) => marks.includes(path)),
    uncoveredPaths: paths.filter((path) => !marks.includes(path)),
  };
  assign(scope, COVERAGE_VARIABLES[action], {
    process: processId,
    total,
    ...(action === 'reset' ? { cleared: covered } : report),
  });
}

function keyOf({ deploymentId }: LiveScope, processId: string): RecordKey {
  return { store: `coverage:${deploymentId}`, key: processId, isForUpdate: false };
}

function marksIn(step: Step, key: RecordKey): readonly Value[] {
  const marks = recordAt(step, key);
  return Array.isArray(marks) ? (marks as readonly Value[]) : [];
}
