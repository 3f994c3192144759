/** Finds the parts of a message, a start or a signal that the models take for sensitive or transient. */
import { getOrAdd } from '../../base/get-or-add.ts';
import {
  isActivity,
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
} from '../../definitions/model/model.ts';
import { namesWrittenBy, outputMappingsOf } from '../../definitions/model/variables/reads-and-writes.ts';
import { writesOf, type Origin } from '../../definitions/model/variables/variable-writes.ts';
import { reachedFrom, writeGraphOf } from '../../definitions/model/variables/write-graph.ts';
import { callsOf } from '../../definitions/package/calls.ts';
import { ALL_RETURNED } from './copy-sources.ts';

/** The names of fields at any depth, or the whole value. */
export type HiddenFields = readonly string[] | 'all';

export type InputName = `channel ${string}` | `process ${string}` | 'signal';

/** Says what a version does with an input. Which of its names are sensitive depends on other versions too (secret-sources.ts). */
export interface InputUse {
  /** These variables take the whole value. */
  readonly variables: readonly string[];
  readonly hasRedactors: boolean;
  /** The value may reach a process that another has called. */
  readonly hasCallers: boolean;
  readonly transient: HiddenFields;
  /** The model may drop these top-level fields before the instance is deleted. */
  readonly overwritten: HiddenFields;
}

export interface HiddenInput extends Pick<InputUse, 'transient' | 'overwritten'> {
  readonly sensitive: HiddenFields;
  /** These sensitive variables take the whole value. */
  readonly holders: readonly string[];
  readonly copies: readonly SecretCopy[];
}

/** A field or variable is copied into a sensitive variable. */
export type SecretCopy = readonly [source: string, secret: string];

interface Receiver {
  readonly input: InputName;
  /** The variables that take the whole value. */
  readonly variables: readonly string[];
  /** The value's fields become variables. */
  readonly isMerged?: boolean;
  readonly hasRedactors?: boolean;
  /** This is absent for a start by id. */
  readonly node?: FlowNode;
}

/** Inputs that cannot come near a secret are left out. */
export function inputUsesOf(processes: readonly ProcessDefinition[]): Record<string, InputUse> {
  const mayHaveSecrets = processes.some(
    (process) => process.secrets !== undefined || callsOf(process).length > 0,
  );
  const found = new Map<string, InputUse[]>();
  for (const process of processes) {
    const transient = [...process.variables.values()].flatMap(({ name, isTransient }) =>
      isTransient ? name : [],
    );
    const byId: Receiver = { input: `process ${process.id}`, variables: [], isMerged: true };
    for (const receiver of [byId, ...[...process.nodes.values()].flatMap(receiversOf)]) {
      const { input, variables, hasRedactors = false, node } = receiver;
      const hasCallers = process.start.length > 0 && node !== undefined && !startsInstance(process, node);
      if (!mayHaveSecrets && !hasCallers && transient.length === 0) continue;
      getOrAdd(found, input, () => []).push({
        variables,
        hasRedactors,
        hasCallers,
        transient: transient.some((name) => variables.includes(name)) ? 'all' : transient,
        overwritten: hasCallers ? 'all' : overwrittenOf(process, receiver),
      });
    }
  }
  return Object.fromEntries([...found].map(([input, uses]) => [input, joinUses(uses)]));
}

function joinUses(uses: readonly InputUse[]): InputUse {
  return {
    variables: [...new Set(uses.flatMap(({ variables }) => variables))],
    hasRedactors: uses.some(({ hasRedactors }) => hasRedactors),
    hasCallers: uses.some(({ hasCallers }) => hasCallers),
    transient: joinFields(uses.map(({ transient }) => transient)),
    overwritten: joinFields(uses.map(({ overwritten }) => overwritten)),
  };
}

export function hiddenInputOf(
  use: InputUse,
  secretNames: ReadonlySet<string>,
  copies: readonly SecretCopy[],
): HiddenInput {
  const { variables, hasRedactors, hasCallers, transient, overwritten } = use;
  const holders = variables.filter((name) => secretNames.has(name));
  // A redactor is an expression, so it may name any part.
  const isWhole = hasRedactors || holders.length > 0 || (hasCallers && secretNames.has(ALL_RETURNED));
  const sensitive = isWhole ? 'all' : [...secretNames];
  return { sensitive, transient, holders, copies, overwritten };
}

export function joinHidden(inputs: readonly HiddenInput[]): HiddenInput {
  const copies = new Map(inputs.flatMap((each) => each.copies).map((copy) => [copy.join('\0'), copy]));
  return {
    copies: [...copies.values()],
    sensitive: joinFields(inputs.map(({ sensitive }) => sensitive)),
    transient: joinFields(inputs.map(({ transient }) => transient)),
    holders: [...new Set(inputs.flatMap(({ holders }) => holders))],
    overwritten: joinFields(inputs.map(({ overwritten }) => overwritten)),
  };
}

export function joinFields(lists: readonly HiddenFields[]): HiddenFields {
  return lists.includes('all') ? 'all' : [...new Set(lists.flat())];
}

function overwrittenOf(
  process: ProcessDefinition,
  { input, node, variables, isMerged }: Receiver,
): HiddenFields {
  // A signal leaves its key even if no instance takes it.
  if (input === 'signal' || (node !== undefined && !keepsMessage(process, node))) return 'all';
  const others = [...process.nodes.values()].filter(
    (other) => other !== node && !startsInstance(process, other),
  );
  // A commit sees the loss of a secret that a start has given or an earlier turn has stored, but not of one that a wait has just taken.
  if (node !== undefined && !startsInstance(process, node) && mergesOwnValue(others)) return 'all';
  const written = others.flatMap((other) => namesWrittenBy(other).after);
  if (isMerged === true) return written;
  return written.some((name) => variables.includes(name)) ? 'all' : [];
}

/** The instance computes these values itself, so it may write them in the turn that has taken a message. */
const OWN_ORIGINS: ReadonlySet<Origin['kind']> = new Set([
  'mapping',
  'script',
  'store',
  'decision',
  'template',
  'called',
]);

function mergesOwnValue(nodes: readonly FlowNode[]): boolean {
  return nodes
    .filter((node) => namesWrittenBy(node).isOpen)
    .flatMap(writesOf)
    .filter(({ path }) => path.length === 0)
    .some(
      ({ origin }) => OWN_ORIGINS.has(origin.kind) || (origin.kind === 'signal' && nodes.some(maySignal)),
    );
}

/** An instance catches its own signal in the turn that throws it. */
function maySignal(node: FlowNode): boolean {
  if (node.kind === 'callActivity') return true;
  return 'results' in node && node.results.some(({ kind }) => kind === 'signal');
}

function startsInstance(process: ProcessDefinition, node: FlowNode): boolean {
  return node.kind === 'startEvent' && node.parentId === process.id;
}

/** Whether the node takes at most one message, and leaves all of it in the variables of the instance itself. */
function keepsMessage(process: ProcessDefinition, node: FlowNode): boolean {
  const outputs = outputMappingsOf(node);
  if (node.parentId !== process.id || outputs.length > 0) return false;
  if (node.kind === 'startEvent') return true;
  if (node.kind === 'boundaryEvent' || (isActivity(node) && node.loop !== null)) return false;
  const { entry, exit } = writeGraphOf(process).at(node.id);
  return !reachedFrom([exit], 'next').has(entry);
}

function receiversOf(node: FlowNode): readonly Receiver[] {
  const output = 'outputVariable' in node ? node.outputVariable : null;
  const messages = messageTriggersOf(node).map(({ source }): Receiver => ({
    input: `channel ${source.channel}`,
    node,
    variables: [source.variable, output].filter((name) => name !== null),
    isMerged: source.mergesPayload,
    hasRedactors: (source.rules?.redactors.length ?? 0) > 0,
  }));
  const signals = ('triggers' in node ? node.triggers : []).flatMap((event): Receiver[] =>
    event.kind === 'signal'
      ? [{ input: 'signal', node, variables: event.variable === null ? [] : [event.variable] }]
      : [],
  );
  return [...messages, ...signals];
}
