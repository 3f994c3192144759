/**
 * Plans the migration of waits for boundary events, events after an event-based gateway, event sub-processes and the messages of
 * user tasks.
 *
 * N1 Two triggers match if they belong to the same event and have the same kind, and the same channel or signal name. The wait is
 *    then kept unchanged: a timer keeps its time, and a condition its last value.
 * N2 A trigger that only the old model has is withdrawn. A trigger that only the new model has gets a wait, if its token or scope
 *    still waits for events. A trigger that both have is not armed again, because it may have occurred.
 * N3 A parallel multiple event starts again unless all its triggers match.
 */
import { isActivity, type CatchDefinition, type FlowNode } from '../../../definitions/model/model.ts';
import { scopeFactsAt } from '../semantics/event-waits.ts';
import { isAdHoc } from '../semantics/token-flow.ts';
import type { Graph } from '../state/graph.ts';
import {
  hasReturned,
  isRun,
  keepsReturnedFlow,
  type LiveScope,
  type LiveToken,
} from '../state/live-state.ts';
import type { Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import type { MigrationReasons } from './reasons.ts';

/** The properties of an event that determine which waits it has. */
interface AwaitedEvent {
  readonly id: string;
  readonly triggers: readonly CatchDefinition[];
  readonly isParallelMultiple: boolean;
}

/** An event trigger that only the new model has, and for which the migration must open a wait. */
export interface AddedTrigger {
  readonly holder: { readonly tokenId: number } | { readonly scopeId: number };
  /** The element of the old model at which the waiting token or scope is. */
  readonly at: string;
  readonly eventId: string;
  readonly trigger: CatchDefinition;
  readonly index: number;
}

export interface EventPlan {
  /** Maps the id of each wait that survives the migration to its event and trigger index in the new model. */
  readonly kept: Map<number, { readonly eventId: string; readonly index: number }>;
  readonly withdrawnIds: Set<number>;
  readonly added: AddedTrigger[];
}

/** Plans which event waits a migration keeps, withdraws and adds. All tokens and scopes must already be known to fit the new model. */
export function planEvents(step: Step, pairs: ProcessPairs, reasons: MigrationReasons): EventPlan {
  const plan: EventPlan = { kept: new Map(), withdrawnIds: new Set(), added: [] };
  for (const token of step.tokens.values()) {
    const pair = pairs.of(token.scope);
    // A failed token may still wait for a deadline.
    if (pair !== null && (token.state === 'waiting' || token.waits.length > 0))
      planToken(pair, token, plan, reasons);
  }
  for (const scope of step.scopes.values()) {
    const pair = pairs.of(scope);
    if (pair !== null && hasEventSubProcesses(scope)) planScope(pair, scope, plan, reasons);
  }
  return plan;
}

function planToken(pair: ProcessPair, token: LiveToken, plan: EventPlan, reasons: MigrationReasons): void {
  const { id, elementId, waits } = token;
  const targetId = pair.nodeId(elementId);
  const events = eventsAt(pair.to, targetId, token);
  const matching = new Matching(pair, eventsAt(pair.from, elementId, token), events);
  for (const { one, other, eventId } of matching.ambiguous) {
    const message = `${one} and ${other} are both ${eventId} in the new model, and ${elementId} waits for them`;
    reasons.add(elementId, id, message);
  }
  keepOrWithdraw(matching, waits, plan);
  addNew(matching, plan, { tokenId: id }, elementId);
  const isGateway = pair.from.node(elementId).kind === 'eventBasedGateway';
  if (isGateway && events.every(({ triggers }) => !triggers.some(isAwaited))) {
    reasons.add(elementId, id, `in the new model there is nothing to wait for behind ${targetId}`);
  }
}

function eventsAt(graph: Graph, nodeId: string, token: LiveToken): readonly AwaitedEvent[] {
  const { node, boundaries, outgoing } = graph.facts(nodeId);
  if (node.kind === 'eventBasedGateway') {
    return outgoing.flatMap(({ targetId }) => awaited(graph.node(targetId)));
  }
  if (!isActivity(node) || keepsReturnedFlow(token) || token.compensating?.isDetached === true) return [];
  // In a user task with a loop or local data, the task's wait belongs to the token of a run, not to the outer token.
  const isWorkedOn = token.waits.some(({ kind }) => kind === 'user-task');
  return [...(isRun(token) ? [] : boundaries), ...(isWorkedOn ? awaited(node) : [])];
}

function awaited(node: FlowNode): readonly AwaitedEvent[] {
  if ('triggers' in node) return [node];
  if ((node.kind !== 'userTask' && node.kind !== 'receiveTask') || node.source === null) return [];
  const { id, source, aliases } = node;
  return [{ id, triggers: [{ kind: 'message', source, aliases }], isParallelMultiple: false }];
}

/** Whether event sub-processes can wait in the scope. That is so in a process or sub-process, unless reopened for compensation. */
function hasEventSubProcesses(scope: LiveScope): boolean {
  const { kind, owner } = scope;
  return kind === undefined || (kind === 'called' && owner?.compensating === null && !hasReturned(scope));
}

function planScope(pair: ProcessPair, scope: LiveScope, plan: EventPlan, reasons: MigrationReasons): void {
  const { id, elementId, waits } = scope;
  const startsOf = (at: LiveScope): readonly AwaitedEvent[] =>
    scopeFactsAt(at).handlers.map(({ start }) => start);
  const target = { ...scope, graph: pair.to, elementId: pair.nodeId(elementId) };
  const matching = new Matching(pair, startsOf(scope), startsOf(target));
  for (const { one, other, eventId } of matching.ambiguous) {
    const message = `${one} and ${other} are both ${eventId} in the new model`;
    reasons.add(one, null, message);
  }
  keepOrWithdraw(matching, waits, plan);
  if (mayBegin(scope)) addNew(matching, plan, { scopeId: id }, elementId);
}

/**
 * Whether the scope's event sub-processes can still start. They cannot if one has interrupted the scope, if nothing else runs in
 * it, if its instance or transaction is being cancelled, or if the start event that should have armed them has failed.
 */
function mayBegin(scope: LiveScope): boolean {
  if (scope.isCancelling) return false;
  const { graph, tokens } = scope;
  let isOccupied = isAdHoc(scope);
  for (const { elementId, state, phase } of tokens) {
    const node = graph.node(elementId);
    const isBeginning = state === 'failed' && phase === 'entering' && beginsEventSubProcess(graph, node);
    const isCancelling = node.kind === 'endEvent' && node.results.some(({ kind }) => kind === 'cancel');
    if (isBeginning || isCancelling) return false;
    if (node.kind !== 'subProcess' || node.variant.kind !== 'event') isOccupied = true;
    else if (interrupts(graph, node.variant.startEventId)) return false;
  }
  return isOccupied;
}

function beginsEventSubProcess(graph: Graph, { kind, parentId }: FlowNode): boolean {
  const parent = graph.process.nodes.get(parentId);
  return kind === 'startEvent' && parent?.kind === 'subProcess' && parent.variant.kind === 'event';
}

function interrupts(graph: Graph, startEventId: string): boolean {
  const start = graph.node(startEventId);
  return start.kind === 'startEvent' && start.isInterrupting;
}

// --- matching the triggers of the two models ---

/** Tells whether the trigger has a wait. The others are looked up when their event is thrown. */
function isAwaited({ kind }: CatchDefinition): boolean {
  return kind === 'message' || kind === 'timer' || kind === 'signal' || kind === 'conditional';
}

function isSame(one: CatchDefinition, other: CatchDefinition): boolean {
  if (one.kind === 'message') return other.kind === 'message' && one.source.channel === other.source.channel;
  if (one.kind === 'signal') return other.kind === 'signal' && one.name === other.name;
  return one.kind === other.kind;
}

/** Returns, for each trigger of the old event, the index of the matching trigger of the new event, or null. */
function sameTriggers(from: AwaitedEvent, to: AwaitedEvent): readonly (number | null)[] {
  const free = new Set(to.triggers.keys());
  const found = from.triggers.map((trigger) => {
    for (const index of free) {
      const other = to.triggers[index];
      if (other === undefined || !isSame(trigger, other)) continue;
      free.delete(index);
      return index;
    }
    return null;
  });
  const isWhole =
    from.isParallelMultiple === to.isParallelMultiple && free.size === 0 && !found.includes(null);
  return isWhole || (!from.isParallelMultiple && !to.isParallelMultiple) ? found : found.map(() => null);
}

/** Matches the events that one token or scope waits for in the old model with those in the new model. */
class Matching {
  readonly events: readonly AwaitedEvent[];
  /** Pairs of events of the old model that map to the same event of the new model. */
  readonly ambiguous: { readonly one: string; readonly other: string; readonly eventId: string }[] = [];
  /** Maps the id of an old event to the matching new event and the new indexes of its triggers. */
  readonly #found = new Map<
    string,
    { readonly to: AwaitedEvent; readonly indexes: readonly (number | null)[] }
  >();
  readonly #fromIds = new Set<string>();

  constructor(pair: ProcessPair, from: readonly AwaitedEvent[], to: readonly AwaitedEvent[]) {
    this.events = to;
    for (const event of from) {
      this.#fromIds.add(event.id);
      const same = to.find(({ id }) => id === pair.nodeId(event.id));
      if (same === undefined) continue;
      for (const [one, found] of this.#found) {
        if (found.to === same) this.ambiguous.push({ one, other: event.id, eventId: same.id });
      }
      this.#found.set(event.id, { to: same, indexes: sameTriggers(event, same) });
    }
  }

  /** Whether the wait is for one of the old model's events being matched, and not for the work of the token's own node. */
  isFor(wait: Wait): boolean {
    return this.#fromIds.has(wait.elementId) && wait.kind !== 'user-task';
  }

  /** Finds a wait's event and trigger in the new model, or returns null if that model lacks the trigger. */
  find({ elementId, trigger = 0 }: Wait): { readonly eventId: string; readonly index: number } | null {
    const found = this.#found.get(elementId);
    const index = found?.indexes[trigger] ?? null;
    return found === undefined || index === null ? null : { eventId: found.to.id, index };
  }

  isNew(event: AwaitedEvent, index: number): boolean {
    for (const { to, indexes } of this.#found.values()) if (to === event) return !indexes.includes(index);
    return true;
  }
}

function keepOrWithdraw(matching: Matching, waits: readonly Wait[], plan: EventPlan): void {
  for (const wait of waits) {
    if (!matching.isFor(wait)) continue;
    const found = matching.find(wait);
    if (found === null) plan.withdrawnIds.add(wait.id);
    else plan.kept.set(wait.id, found);
  }
}

function addNew(matching: Matching, plan: EventPlan, holder: AddedTrigger['holder'], at: string): void {
  for (const event of matching.events) {
    event.triggers.forEach((trigger, index) => {
      if (!isAwaited(trigger) || !matching.isNew(event, index)) return;
      plan.added.push({ holder, at, eventId: event.id, trigger, index });
    });
  }
}
