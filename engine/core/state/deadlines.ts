/** A deadline is the wait of an interrupting timer or message around a failed token. It still ends that token's activity. */
import type { CatchDefinition, FlowNode } from '../../../definitions/model/model.ts';
import type { CoreCode } from './codes.ts';
import { isSuspended, type LiveScope, type LiveToken } from './live-state.ts';
import type { Failure, Snapshot, Wait } from './snapshot.ts';

interface FailedState {
  readonly tokens: ReadonlyMap<number, LiveToken>;
  readonly waits: ReadonlyMap<number, Wait>;
  readonly before: Snapshot;
  hasAbsentParts(): boolean;
}

/** An administrator or a task option has asked that nothing happens in an instance with one of these failures. */
const STANDSTILLS: readonly string[] = ['SUTRA.CORE.BLOCKED', 'SUTRA.CORE.SUSPENDED'] satisfies CoreCode[];

/** Lists the deadlines around the loaded tokens, or returns null if the whole instance must stand still. */
export function deadlinesOf({ tokens, waits }: FailedState, { code }: Failure): ReadonlySet<Wait> | null {
  if (STANDSTILLS.includes(code) || [...waits.values()].some(isSuspended)) return null;
  const deadlines = new Set<Wait>();
  for (const failed of tokens.values()) {
    if (failed.state !== 'failed') continue;
    for (let token: LiveToken | null = failed; token !== null; token = token.scope.owner) {
      const { scope } = token;
      for (const wait of [...token.waits, ...scope.waits]) if (isDeadline(scope, wait)) deadlines.add(wait);
    }
  }
  return deadlines;
}

/** Lists the waits that the commit must not hold. The earlier ones stay if their failed token may be in a part that is not loaded. */
export function deadlineIdsOf(state: FailedState, failure: Failure): readonly number[] {
  const deadlines = deadlinesOf(state, failure);
  if (deadlines === null) return [];
  const ids = [...deadlines].map(({ id }) => id);
  return state.hasAbsentParts() ? [...new Set([...(state.before.deadlineIds ?? []), ...ids])] : ids;
}

/** Whether the wait, which belongs to the scope or to one of its tokens, would be a deadline around a failed token. */
export function isDeadline(scope: LiveScope, { elementId, trigger = 0 }: Wait): boolean {
  const node = scope.graph.node(elementId);
  return 'triggers' in node && isDeadlineTrigger(node, node.triggers[trigger]);
}

export function isDeadlineTrigger(node: FlowNode, trigger: CatchDefinition | undefined): boolean {
  if (node.kind !== 'boundaryEvent' && node.kind !== 'startEvent') return false;
  if (!node.isInterrupting || node.isParallelMultiple) return false;
  return trigger?.kind === 'timer' || trigger?.kind === 'message';
}
