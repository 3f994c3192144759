/** Finds the parts of a message, a start or a signal that the models take for sensitive or transient. */
import { getOrAdd } from '../../base/get-or-add.ts';
import {
  isActivity,
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
} from '../../definitions/model/model.ts';
import { namesWrittenBy, outputMappingsOf } from '../../definitions/model/variables/reads-and-writes.ts';
import { reachedFrom, writeGraphOf } from '../../definitions/model/variables/write-graph.ts';
import {
  declaredIn,
  declaredSecretsOf,
  declaredSensitiveNames,
  namesComputedIn,
  namesCopiedToSensitive,
} from '../../definitions/package/sensitive-names.ts';

/** The names of fields at any depth, or the whole value. */
export type HiddenFields = readonly string[] | 'all';

export interface HiddenInput {
  readonly sensitive: HiddenFields;
  readonly transient: HiddenFields;
  /** These sensitive variables take the whole value, or a copy of a field that has another name. */
  readonly holders: readonly string[];
  /** An instance may lose these top-level fields before it is deleted. */
  readonly overwritten: HiddenFields;
}

export type InputName = `channel ${string}` | `process ${string}` | 'signal';

interface Receiver {
  readonly input: InputName;
  /** The variables that take the whole value. */
  readonly variables: readonly (string | null)[];
  /** The value's fields become variables. */
  readonly isMerged?: boolean;
  readonly hasRedactors?: boolean;
  /** This is absent for a start by id, and for a signal. */
  readonly node?: FlowNode;
}

/** Inputs that have nothing hidden are left out. @param called the processes of other packages that these may call */
export function hiddenInputsOf(
  processes: readonly ProcessDefinition[],
  called: readonly ProcessDefinition[] = [],
): Record<string, HiddenInput> {
  const declared = declaredSensitiveNames(processes);
  const sources = namesCopiedToSensitive([...processes, ...called]);
  const copied = [...sources].filter((name) => !declared.includes(name));
  const sensitive = [...new Set([...declared, ...copied])];
  const secrets = processes.flatMap(declaredSecretsOf);
  const copies = namesComputedIn(processes, copied).filter((name) => secrets.includes(name));
  const found = new Map<string, HiddenInput[]>();
  for (const process of processes) {
    const transient = declaredIn(process).flatMap(({ name, isTransient }) => (isTransient ? name : []));
    const byId: Receiver = { input: `process ${process.id}`, variables: [], isMerged: true };
    for (const receiver of [byId, ...[...process.nodes.values()].flatMap(receiversOf)]) {
      const { input, variables, hasRedactors } = receiver;
      const among = (names: readonly string[]): HiddenFields =>
        names.some((name) => variables.includes(name)) ? 'all' : names;
      // A redactor is an expression, so it may name any part.
      const hidden = {
        sensitive: hasRedactors === true ? 'all' : among(sensitive),
        transient: among(transient),
        holders: [...declared.filter((name) => variables.includes(name)), ...copies],
      } as const;
      if (hidden.sensitive.length + hidden.transient.length > 0)
        getOrAdd(found, input, () => []).push({ ...hidden, overwritten: overwrittenOf(process, receiver) });
    }
  }
  return Object.fromEntries([...found].map(([input, each]) => [input, joinHidden(each)]));
}

export function joinHidden(inputs: readonly HiddenInput[]): HiddenInput {
  return {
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
  const written = [...process.nodes.values()]
    .filter((other) => other !== node && (other.kind !== 'startEvent' || other.parentId !== process.id))
    .flatMap((other) => namesWrittenBy(other).after);
  if (isMerged === true) return written;
  return written.some((name) => variables.includes(name)) ? 'all' : [];
}

/** Whether the node takes at most one message, and leaves all of it in the variables of the instance itself. */
function keepsMessage(process: ProcessDefinition, node: FlowNode): boolean {
  const outputs = outputMappingsOf(node);
  if (node.parentId !== process.id || outputs.length > 0) return false;
  if (node.kind === 'startEvent') return true;
  const mayBeCalled = process.start.length > 0;
  if (mayBeCalled || node.kind === 'boundaryEvent' || (isActivity(node) && node.loop !== null)) return false;
  const { entry, exit } = writeGraphOf(process).at(node.id);
  return !reachedFrom([exit], 'next').has(entry);
}

function receiversOf(node: FlowNode): readonly Receiver[] {
  const output = 'outputVariable' in node ? node.outputVariable : null;
  const messages = messageTriggersOf(node).map(({ source }): Receiver => ({
    input: `channel ${source.channel}`,
    node,
    variables: [source.variable, output],
    isMerged: source.mergesPayload,
    hasRedactors: (source.rules?.redactors.length ?? 0) > 0,
  }));
  const signals = ('triggers' in node ? node.triggers : []).flatMap((event): Receiver[] =>
    event.kind === 'signal' ? [{ input: 'signal', variables: [event.variable] }] : [],
  );
  return [...messages, ...signals];
}
