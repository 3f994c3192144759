/** Rewrites a snapshot for the new model. Tokens, scopes and waits keep their numeric ids, and get the new element ids. */
import { withUserTaskFacts } from '../data/user-task-facts.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Failure, Part, Scope, Snapshot, Token, Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { migratedGroups, migratedRecords, migratedCall } from './compensations.ts';
import type { EventPlan } from './events.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';

type Contents = Pick<Snapshot, 'scopes' | 'tokens' | 'waits' | 'compensations'>;

/** Returns the snapshot with the new model's ids. Waits that `events` withdraws stay unchanged; the caller removes them afterwards. */
export function migratedSnapshot(
  step: Step,
  before: Snapshot,
  pairs: ProcessPairs,
  deploymentId: string,
  events: EventPlan,
): Snapshot {
  const contents = ({ scopes, tokens, waits, compensations }: Contents): Contents => ({
    scopes: scopes.map((scope) => migratedScope(step, pairs, deploymentId, scope)),
    tokens: tokens.map((token) => migratedToken(step, pairs, token)),
    waits: waits.map((wait) => migratedWait(step, pairs, events, wait)),
    ...(compensations && { compensations: migratedRecords(step, pairs, compensations) }),
  });
  const parts = before.parts?.map((part): Part => ({ ...part, ...contents(part) }));
  return {
    ...before,
    deploymentId,
    // The migration lists what an earlier release may have dropped (lost-undo-steps.ts).
    ...(pairs.of(step.root)?.to.mayOweUndo === true && { knowsDrops: true }),
    ...contents(before),
    ...(parts === undefined ? {} : { parts }),
    ...(before.interruptedCalls && {
      interruptedCalls: before.interruptedCalls.map((call) => migratedCall(step, pairs, call)),
    }),
    failure: before.failure === null ? null : migratedFailure(step, pairs, before.failure),
  };
}

function migratedScope(step: Step, pairs: ProcessPairs, deploymentId: string, stored: Scope): Scope {
  const scope = step.scopes.get(stored.id);
  if (scope === undefined) return stored;
  const pair = pairs.of(scope);
  // A called scope's element is its call activity, so its id is mapped by the caller's process.
  const pairOfId = scope.kind === 'called' && scope.parent !== null ? pairs.of(scope.parent) : pair;
  const { called, complexGateways } = stored;
  return {
    ...stored,
    elementId: pairOfId?.nodeId(stored.elementId) ?? stored.elementId,
    // This turn may have begun a series (K5 in keys/places.ts).
    ...(scope.visits === null ? {} : { visits: [...scope.visits.values()] }),
    ...(called === undefined || pair === null ? {} : { called: { ...called, deploymentId } }),
    ...(complexGateways === undefined || pair === null
      ? {}
      : { complexGateways: migratedGateways(pair, complexGateways) }),
  };
}

function migratedGateways(
  pair: ProcessPair,
  gateways: NonNullable<Scope['complexGateways']>,
): NonNullable<Scope['complexGateways']> {
  const entries = Object.entries(gateways).map(
    ([id, flowIds]) => [pair.nodeId(id), flowIds.flatMap((flowId) => pair.flowId(flowId) ?? [])] as const,
  );
  return Object.fromEntries(entries);
}

function migratedToken(step: Step, pairs: ProcessPairs, stored: Token): Token {
  const scope = step.scopes.get(stored.scopeId);
  const pair = scope === undefined ? null : pairs.of(scope);
  const { compensating, arrivedByFlowId, caught } = stored;
  const moved =
    compensating === undefined
      ? stored
      : {
          ...stored,
          compensating: { ...compensating, groups: migratedGroups(step, pairs, compensating.groups) },
        };
  if (pair === null) return moved;
  return {
    ...moved,
    elementId: pair.nodeId(stored.elementId),
    ...(caught && { caught: caught.map((each) => ({ ...each, catcherId: pair.nodeId(each.catcherId) })) }),
    // A flow that the new model lacks becomes null. Only joins read this field, and their flows have been checked.
    arrivedByFlowId: arrivedByFlowId === null ? null : pair.flowId(arrivedByFlowId),
  };
}

function migratedWait(step: Step, pairs: ProcessPairs, { kept, withdrawnIds }: EventPlan, wait: Wait): Wait {
  if (withdrawnIds.has(wait.id)) return wait;
  const event = kept.get(wait.id);
  if (event !== undefined) {
    const { eventId: elementId, index } = event;
    if (index === (wait.trigger ?? 0)) return { ...wait, elementId };
    const { trigger: _, ...rest } = wait;
    return index === 0 ? { ...rest, elementId } : { ...rest, elementId, trigger: index };
  }
  const pair = pairs.of(step.scopeOf(wait));
  if (pair === null) return wait;
  const elementId = pair.nodeId(wait.elementId);
  // A user task's missing settings are filled in, because the commit updates its row only if it has settings.
  return { ...withUserTaskFacts(step, wait), elementId };
}

function migratedFailure(step: Step, pairs: ProcessPairs, failure: Failure): Failure {
  const { elementId, tokenId } = failure;
  const token = tokenId === null ? undefined : step.tokens.get(tokenId);
  const pair = token === undefined ? pairHaving(step, pairs, elementId) : pairs.of(token.scope);
  return pair === null ? failure : { ...failure, elementId: pair.nodeId(elementId) };
}

/** A stuck join or a failed condition has no failed token, so its process is found by any token or wait at the element. */
function pairHaving(step: Step, pairs: ProcessPairs, elementId: string): ProcessPair | null {
  const places: LiveScope[] = [];
  for (const token of step.tokens.values()) if (token.elementId === elementId) places.push(token.scope);
  for (const wait of step.waits.values()) {
    if (wait.elementId !== elementId) continue;
    places.push(step.scopeOf(wait));
  }
  const [scope] = places;
  return scope === undefined ? null : pairs.of(scope);
}
