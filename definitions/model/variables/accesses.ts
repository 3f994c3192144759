/** Lists the variables that a node reads and writes by name, in the order in which it does so. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { isActivity, messageTriggersOf, type FlowNode, type ProcessDefinition } from '../model.ts';
import {
  expressionsIn,
  namesWrittenBy,
  readsAndWrites,
  type Origin,
  type Write,
} from './reads-and-writes.ts';

export interface Access {
  /** An update is a write whose value is computed from its own target. It is not listed as a read too. */
  readonly kind: 'read' | 'write' | 'update';
  /** The path names a variable and properties inside it. A write with an empty path may set any variable. */
  readonly path: readonly string[];
  readonly origin?: Origin;
  /** The name stands in a filter or in the check of an answer, where it may mean a property instead. */
  readonly isDoubtful?: boolean;
}

export interface NodeAccesses {
  /** These happen before a loop's first run. */
  readonly beforeRuns: readonly Access[];
  /** These happen before the node waits, or before the nodes inside it run. */
  readonly atBegin: readonly Access[];
  readonly atEnd: readonly Access[];
  /** These happen after a loop's last run, or as the token leaves. */
  readonly afterRuns: readonly Access[];
}

/** At the end of a call, these names describe its answer. */
export const MESSAGE_NAMES: readonly string[] = ['payload', 'header', 'event'];

const known = new WeakMap<FlowNode, NodeAccesses>();

export function accessesOf(process: ProcessDefinition, node: FlowNode): NodeAccesses {
  return getOrAdd(known, node, () => listAccesses(process, node));
}

export function allAccessesOf(process: ProcessDefinition, node: FlowNode): readonly Access[] {
  const { beforeRuns, atBegin, atEnd, afterRuns } = accessesOf(process, node);
  return [...beforeRuns, ...atBegin, ...atEnd, ...afterRuns];
}

function listAccesses(process: ProcessDefinition, node: FlowNode): NodeAccesses {
  const { atBegin, decisionInputs, locals, writes } = readsAndWrites(node);
  const loop = isActivity(node) ? node.loop : null;
  const at = (...stages: readonly Write['stage'][]): readonly Access[] =>
    writes.filter(({ stage }) => stages.includes(stage)).flatMap(accessesOfWrite);
  const counts = loop?.kind === 'multiInstance' ? [loop.collection, loop.cardinality] : [];
  const first = loop?.kind === 'standard' && loop.isTestedBefore ? loop.condition : null;
  const last = loop?.kind === 'standard' ? loop.condition : loop?.completionCondition;
  const keys = aliasesOf(node)
    .filter(({ messageExpression }) => messageExpression !== null)
    .map(({ expression }) => expression);
  const collected = writes.flatMap(({ origin }) =>
    origin.kind === 'collected' && origin.variable !== null ? [{ ...readOf(origin.variable), origin }] : [],
  );
  const own = node.kind === 'startEvent' ? [] : [keys, node.kind === 'userTask' ? node.details : null];
  return {
    beforeRuns: readsIn([counts, first]),
    atBegin: [
      ...readsIn([atBegin.filter((each) => !counts.includes(each)), own]).filter(isNoParameterOf(node)),
      ...decisionInputs.map(readOf),
      ...at('input').filter(({ kind, path: [name = ''] }) => kind === 'read' || !locals.includes(name)),
    ],
    atEnd: [
      // The channel of a call's answer takes no variable of its own.
      ...at('work').filter(({ origin }) => origin?.kind !== 'message' || !('responseSource' in node)),
      ...checksOfAnswer(node),
      ...at('output'),
      ...readsIn(['reply' in node ? node.reply : null, last]),
      ...collected,
    ],
    afterRuns: [...at('collect'), ...readsIn(node.outgoing.map((id) => process.flows.get(id)?.condition))],
  };
}

/** Lists the reads of a node's aliases, and of the conditions for which it waits. They happen at no fixed stage. */
export function readsWhileWaiting(node: FlowNode): readonly Access[] {
  const conditions = 'triggers' in node ? node.triggers.filter(({ kind }) => kind === 'conditional') : [];
  return readsIn([conditions, aliasesOf(node).map(({ expression }) => expression)]).filter(
    ({ path: [name = ''] }) => !MESSAGE_NAMES.includes(name),
  );
}

function aliasesOf(node: FlowNode) {
  return 'aliases' in node ? node.aliases : messageTriggersOf(node).flatMap(({ aliases }) => aliases);
}

/** A template sees its parameters under their names. */
function isNoParameterOf(node: FlowNode): (access: Access) => boolean {
  if (node.kind !== 'serviceTask' || node.implementation.kind !== 'template') return () => true;
  const passed = new Set(node.params.flatMap(({ expression }) => expression.names));
  return ({ path: [name = ''] }) => passed.has(name) || !node.params.some((param) => param.name === name);
}

function checksOfAnswer(node: FlowNode): readonly Access[] {
  if (!('throws' in node)) return [];
  const seesProperties = node.dropsAnswer === true || namesWrittenBy(node).isOpen;
  return readsIn(node.throws)
    .filter(({ path: [name = ''] }) => !MESSAGE_NAMES.includes(name))
    .map((read) => (seesProperties ? { ...read, isDoubtful: true } : read));
}

function accessesOfWrite({ path, origin }: Write): readonly Access[] {
  const reads = origin.kind === 'mapping' ? readsIn(origin.expression) : [];
  const others = reads.filter((read) => !overlap(read.path, path));
  return [...others, { kind: others.length < reads.length ? 'update' : 'write', path, origin }];
}

/** Whether one path lies inside the other. */
export function overlap(one: readonly string[], other: readonly string[]): boolean {
  return one.every((key, index) => key === (other[index] ?? key));
}

function readOf(name: string): Access {
  return { kind: 'read', path: [name] };
}

/** Lists the reads of all expressions in a part of a model. */
export function readsIn(part: unknown): readonly Access[] {
  return expressionsIn(part).flatMap(readsOf);
}

function readsOf({ tree, names }: CompiledExpression): readonly Access[] {
  const reads: Access[] = [];
  const visit = (node: Expression, properties: readonly string[], isDoubtful: boolean): void => {
    if (node.kind === 'path') visit(node.source, [node.property.name, ...properties], isDoubtful);
    else if (node.kind === 'name') reads.push({ kind: 'read', path: [node.name, ...properties], isDoubtful });
    else
      for (const child of childExpressions(node))
        visit(child, [], isDoubtful || (node.kind === 'filter' && child === node.condition));
  };
  visit(tree, [], false);
  // A template has names that its tree does not show.
  return names.flatMap((name) => {
    const found = reads.filter(({ path }) => path[0] === name);
    return found.length > 0 ? found : [readOf(name)];
  });
}
