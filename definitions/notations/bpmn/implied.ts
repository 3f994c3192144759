/** Adds the parts of a process that no element states: the correlation key of its waits, and undeclared variables. */
import type { XmlElement } from '../../data/xml/document.ts';
import { compileExpression, type CompiledExpression } from '../../feel.ts';
import { enclosingIdsOf } from '../../model/compensation.ts';
import { MESSAGE_VARIABLES, type MessageVariable } from '../../model/messaging.ts';
import {
  messageTriggersOf,
  type AliasDefinition,
  type FlowNode,
  type ProcessDefinition,
  type SubProcess,
} from '../../model/model.ts';
import { expressionsOf, namesWrittenBy } from '../../model/variables/reads-and-writes.ts';
import type { GraphDraft } from './graph.ts';
import type { ReadContext } from './read/context.ts';
import { declaredNamesOf } from './read/variables.ts';

/** An alias that gives null stands for the value that the instance has registered under its name. */
const REGISTERED = compileExpression('null');

export function withImplied(
  context: ReadContext,
  element: XmlElement,
  graph: GraphDraft,
  process: ProcessDefinition,
): ProcessDefinition {
  const alias = startAliasOf(process);
  const declared = declaredNamesOf(element);
  const [nodes, variables] = [new Map(process.nodes), new Map(process.variables)];
  for (const node of process.nodes.values()) {
    if (node.kind === 'subProcess') {
      const shared = [...node.variables].filter(([name]) =>
        isShared(context, graph, process, node, name, declared.has(name)),
      );
      if (shared.length === 0) continue;
      for (const [name, declaration] of shared) variables.set(name, variables.get(name) ?? declaration);
      const own = [...node.variables].filter(([name]) => !shared.some(([other]) => other === name));
      nodes.set(node.id, Object.freeze({ ...node, variables: new Map(own) }));
    } else if (alias !== null && lacksAlias(process, node)) {
      nodes.set(node.id, Object.freeze(withAlias(node, alias)));
    }
  }
  const messageVariables = messageVariablesOf(process, context.isOriginalFormat);
  return { ...process, nodes, variables, ...(messageVariables.length > 0 && { messageVariables }) };
}

function startAliasOf({ id, nodes }: ProcessDefinition): AliasDefinition | null {
  const starts = [...nodes.values()].filter(({ kind, parentId }) => kind === 'startEvent' && parentId === id);
  for (const { source, aliases } of starts.flatMap(messageTriggersOf)) {
    const alias = aliases.find(({ onConflict }) => onConflict === 'correlate');
    if (alias === undefined) continue;
    const own = alias.messageExpression ?? alias.expression;
    const evaluate: CompiledExpression['evaluate'] = (lookup, turn) =>
      own.evaluate((name) => lookup(name === source.variable ? 'payload' : name), turn);
    return { ...alias, expression: REGISTERED, messageExpression: { ...own, evaluate } };
  }
  return null;
}

/** Whether a node waits for a message without a correlation alias. A call needs none, as its reply carries the request's key. */
function lacksAlias({ id }: ProcessDefinition, node: FlowNode): boolean {
  const isStart =
    (node.kind === 'startEvent' && node.parentId === id) ||
    (node.kind === 'receiveTask' && node.instantiates);
  return (
    !isStart &&
    !('implementation' in node) &&
    messageTriggersOf(node).some(({ aliases }) => aliases.length === 0)
  );
}

function withAlias(node: FlowNode, alias: AliasDefinition): FlowNode {
  if (node.kind === 'receiveTask' || node.kind === 'userTask') return { ...node, aliases: [alias] };
  if (!('triggers' in node)) return node;
  const triggers = node.triggers.map((each) =>
    each.kind === 'message' && each.aliases.length === 0 ? { ...each, aliases: [alias] } : each,
  );
  return { ...node, triggers };
}

/**
 * Whether a sub-process shares a variable with its process. In the original format all are shared. Otherwise one is if
 * `q:variables` declares it too and it would stay null outside. Parallel loop iterations never share theirs.
 */
function isShared(
  context: ReadContext,
  graph: GraphDraft,
  process: ProcessDefinition,
  { id, loop }: SubProcess,
  name: string,
  isDeclared: boolean,
): boolean {
  if (loop?.kind === 'multiInstance' && !loop.isSequential) return false;
  if (context.isOriginalFormat) return true;
  if (!isDeclared || process.start.length > 0) return false;
  return [...process.nodes.values()].every((node) => {
    const { before, after, isOpen } = namesWrittenBy(node);
    return (
      enclosingIdsOf(graph, node.id).includes(id) ||
      !(isOpen || before.includes(name) || after.includes(name))
    );
  });
}

/** Lists the message variables to keep: those that a template reads or, in the original format, that any expression reads. */
function messageVariablesOf(
  { nodes, flows }: ProcessDefinition,
  isOriginalFormat: boolean,
): readonly MessageVariable[] {
  const readers = isOriginalFormat
    ? expressionsOf({ nodes, flows })
    : [...nodes.values()].flatMap((node) =>
        node.kind === 'serviceTask' && node.implementation.kind === 'template'
          ? [node.implementation.template]
          : [],
      );
  return MESSAGE_VARIABLES.filter((name) => readers.some(({ names }) => names.includes(name)));
}
