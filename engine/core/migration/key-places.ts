/** Finds the elements at which an instance has computed its aliases, and tells whether two versions compute them alike. */
import type { CompiledExpression } from '../../../definitions/feel.ts';
import {
  messageTriggersOf,
  startPointsOf,
  type AliasDefinition,
  type FlowNode,
  type SourceDefinition,
} from '../../../definitions/model/model.ts';
import { normalForm } from '../../../definitions/model/variables/normal-form.ts';
import type { MessageWait } from '../data/correlation.ts';
import type { Graph } from '../state/graph.ts';
import type { Wait } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import type { ProcessPair, ProcessPairs } from './processes.ts';
import { historyOf } from './read-history.ts';

/** A start, wait or call of one version. */
export interface Receiver {
  readonly id: string;
  readonly source: SourceDefinition | null;
  readonly aliases: readonly AliasDefinition[];
}

export interface KeyPlace {
  readonly pair: ProcessPair;
  readonly old: Receiver;
  readonly now: Receiver;
  readonly isStart: boolean;
  /** This is the wait before the migration. It is absent if the instance has passed the element. */
  readonly wait?: MessageWait;
}

export function receiverAt(node: FlowNode, trigger?: number): Receiver {
  const found = messageTriggersOf(node).find((each) => each.trigger === (trigger ?? each.trigger));
  const aliases = found?.aliases ?? ('aliases' in node ? node.aliases : []);
  return { id: node.id, source: found?.source ?? null, aliases };
}

export function receiverOf(step: Step, wait: Wait): Receiver {
  return receiverAt(step.scopeOf(wait).graph.node(wait.elementId), wait.trigger ?? 0);
}

export function takesMessages(wait: Wait): wait is MessageWait {
  return wait.kind === 'message' || wait.kind === 'call';
}

/** Returns a text that is equal for expressions which differ only in their layout, or in their name for the message. */
export function formOf(expression: CompiledExpression | undefined, messageName?: string): string {
  return normalForm(expression, (name) => (name === messageName ? 'payload' : name));
}

/** Lists the ways in which the element reads a key from an arriving message. */
export function messageFormsOf({ aliases, source }: Receiver): readonly string[] {
  return aliases.map((alias) => formOf(alias.messageExpression ?? alias.expression, source?.variable));
}

/** Lists the start, the passed elements and the open waits, in that order. It is empty if no alias has changed. @throws NeedsHistory */
export function keyPlaces(
  step: Step,
  next: Step,
  pairs: ProcessPairs,
  withdrawnIds: ReadonlySet<number>,
): readonly KeyPlace[] {
  const root = pairs.of(step.root);
  const starts = root === null ? [] : startPlaces(root);
  const others = pairs.all.flatMap(laterPlaces);
  const open = [...step.waits.values()].filter(takesMessages).flatMap((wait) => {
    const [pair, kept] = [pairs.of(step.scopeOf(wait)), next.waits.get(wait.id)];
    if (pair === null || kept === undefined || withdrawnIds.has(wait.id)) return [];
    return { pair, old: receiverOf(step, wait), now: receiverOf(next, kept), isStart: false, wait };
  });
  if (![...starts, ...others, ...open].some(hasChanged)) return [];
  const completed = historyOf(step)?.firstCompleted;
  const positionOf = ({ old }: KeyPlace): number => completed?.get(old.id) ?? 0;
  const isStartKnown = startsOf(step.root.graph).some(({ id }) => completed?.has(id));
  const passed = others.filter((place) => completed === undefined || positionOf(place) > 0);
  return [
    ...starts.filter((place) => !isStartKnown || positionOf(place) > 0),
    ...passed.toSorted((one, other) => positionOf(one) - positionOf(other)),
    ...open,
  ];
}

function hasChanged({ old, now }: KeyPlace): boolean {
  const [before, after] = [old, now].map(({ aliases }) =>
    JSON.stringify(aliases.map(({ name, expression, isUnique }) => [name, expression.text, isUnique])),
  );
  return before !== after;
}

function startsOf({ process }: Graph): readonly Receiver[] {
  const ids = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
  return [...process.nodes.values()]
    .filter(({ id, kind, parentId }) => ids.has(id) || (kind === 'startEvent' && parentId === process.id))
    .map((node) => receiverAt(node));
}

/** Nobody has to map a start, so its counterpart may also be the start on the same channel, or the only one. */
function startPlaces(pair: ProcessPair): readonly KeyPlace[] {
  const starts = startsOf(pair.to);
  return startsOf(pair.from).flatMap((old) => {
    const now =
      starts.find(({ id }) => id === pair.nodeId(old.id)) ??
      starts.find(({ source }) => starts.length === 1 || source?.channel === old.source?.channel);
    return now === undefined ? [] : { pair, old, now, isStart: true };
  });
}

export function laterPlaces(pair: ProcessPair): readonly KeyPlace[] {
  const startIds = startsOf(pair.from).map(({ id }) => id);
  return [...pair.from.process.nodes.values()].flatMap((node) => {
    const target = pair.node(node.id);
    if (target === undefined || startIds.includes(node.id)) return [];
    return { pair, old: receiverAt(node), now: receiverAt(target), isStart: false };
  });
}
