/** Finds the parts of a message, a start or a signal that the models take for sensitive or transient. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { messageTriggersOf, type FlowNode, type ProcessDefinition } from '../../definitions/model/model.ts';
import {
  declaredIn,
  declaredSensitiveNames,
  namesCopiedToSensitive,
} from '../../definitions/package/sensitive-names.ts';

/** The names of fields at any depth, or the whole value. */
export type HiddenFields = readonly string[] | 'all';

export interface HiddenInput {
  readonly sensitive: HiddenFields;
  readonly transient: HiddenFields;
}

export type InputName = `channel ${string}` | `process ${string}` | 'signal';

interface Receiver {
  readonly input: InputName;
  /** The variables that take the whole value. */
  readonly variables: readonly (string | null)[];
  readonly hasRedactors?: boolean;
}

/** Inputs that have nothing hidden are left out. */
export function hiddenInputsOf(processes: readonly ProcessDefinition[]): Record<string, HiddenInput> {
  const sensitive = [
    ...new Set([...declaredSensitiveNames(processes), ...namesCopiedToSensitive(processes)]),
  ];
  const found = new Map<string, HiddenInput[]>();
  for (const process of processes) {
    const transient = declaredIn(process).flatMap(({ name, isTransient }) => (isTransient ? name : []));
    const byId: Receiver = { input: `process ${process.id}`, variables: [] };
    for (const { input, variables, hasRedactors } of [
      byId,
      ...[...process.nodes.values()].flatMap(receiversOf),
    ]) {
      const among = (names: readonly string[]): HiddenFields =>
        names.some((name) => variables.includes(name)) ? 'all' : names;
      // A redactor is an expression, so it may name any part.
      const hidden = {
        sensitive: hasRedactors === true ? 'all' : among(sensitive),
        transient: among(transient),
      } as const;
      if (hidden.sensitive.length + hidden.transient.length > 0)
        getOrAdd(found, input, () => []).push(hidden);
    }
  }
  return Object.fromEntries([...found].map(([input, each]) => [input, joinHidden(each)]));
}

export function joinHidden(inputs: readonly HiddenInput[]): HiddenInput {
  return {
    sensitive: joinFields(inputs.map(({ sensitive }) => sensitive)),
    transient: joinFields(inputs.map(({ transient }) => transient)),
  };
}

export function joinFields(lists: readonly HiddenFields[]): HiddenFields {
  return lists.includes('all') ? 'all' : [...new Set(lists.flat())];
}

function receiversOf(node: FlowNode): readonly Receiver[] {
  const output = 'outputVariable' in node ? node.outputVariable : null;
  const messages = messageTriggersOf(node).map(({ source }): Receiver => ({
    input: `channel ${source.channel}`,
    variables: [source.variable, output],
    hasRedactors: (source.rules?.redactors.length ?? 0) > 0,
  }));
  const signals = ('triggers' in node ? node.triggers : []).flatMap((event): Receiver[] =>
    event.kind === 'signal' ? [{ input: 'signal', variables: [event.variable] }] : [],
  );
  return [...messages, ...signals];
}
