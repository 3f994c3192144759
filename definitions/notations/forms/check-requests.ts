/** Refuses a start whose requests could never be taken, and a second source for the variable of `started-by`. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { editableFieldsOf } from '../../../base/operate/form-fields.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { messageTriggersOf, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { startedByNamesOf } from '../../model/variables/started-by.ts';

type Channels = PackageModel['channels'];

export function* checkRequests(processes: PackageModel['processes'], channels: Channels): Generator<Finding> {
  for (const process of processes.values()) {
    for (const node of process.nodes.values()) yield* checkChannel(node, channels);
    for (const name of new Set(startedByNamesOf(process))) yield* checkWriters(process, name);
  }
}

function* checkChannel(node: FlowNode, channels: Channels): Generator<Finding> {
  if (node.kind !== 'startEvent' || node.request === undefined) return;
  for (const { source } of messageTriggersOf(node)) {
    const channel = channels.get(source.channel);
    if (channel === undefined) continue;
    const readsJson = (channel.folder?.formats ?? [channel.codec ?? 'json']).some(
      (format) => format === 'json',
    );
    if (!readsJson || channel.eventMode === 'structured' || channel.eventMode === 'binary')
      yield invalid(
        node.place,
        `a form is sent as plain JSON, which the channel ${quoteText(channel.name)} does not read; give the form a start on a JSON channel`,
      );
    if (source.messageType.kind === 'pattern')
      yield invalid(
        node.place,
        'a form is sent as a message of one type; give its start a type instead of a pattern',
      );
  }
}

function* checkWriters(
  { nodes, inputs, variables, place }: ProcessDefinition,
  name: string,
): Generator<Finding> {
  const subject = `${quoteText(name)} takes the name of the person who starts the process`;
  if (inputs?.has(name) === true || variables.get(name)?.isTransient === true)
    yield invalid(place, `${subject}, so it can be neither an input nor transient`);
  for (const node of nodes.values()) {
    const writes = readsAndWrites(node).writes.filter(({ path }) => path[0] === name);
    if (writes.some(({ origin }) => node.kind !== 'startEvent' || !node.request || origin.kind !== 'string'))
      yield invalid(node.place, `${subject}, so nothing else may set it; use another variable here`);
  }
}

/** The engine would drop what a person types into a field that has the name of `started-by`. */
export function* checkRequesterFields(
  process: ProcessDefinition,
  forms: PackageModel['forms'],
): Generator<Finding> {
  const names = startedByNamesOf(process);
  for (const node of names.length === 0 ? [] : process.nodes.values()) {
    const form = forms.get(mergedFormIdOf(node) ?? '');
    const field = editableFieldsOf(form?.schema ?? {}).find(({ path }) =>
      names.includes(path.split('.')[0] ?? ''),
    );
    if (form !== undefined && field !== undefined)
      yield invalid(
        node.place,
        `the field ${quoteText(field.path)} of the form ${quoteText(form.id)} would be lost, because that variable takes the name of the person who starts the process; rename the field`,
      );
  }
}

/** Returns the id of the node's form if each of its fields becomes a variable. */
function mergedFormIdOf(node: FlowNode): string | null | undefined {
  if (node.kind === 'userTask') return node.details?.output === undefined ? node.details?.formId : null;
  if (node.kind !== 'startEvent') return null;
  return messageTriggersOf(node).every(({ source }) => source.mergesPayload) ? node.request?.formId : null;
}

function invalid(place: Place, message: string): Finding {
  return { code: 'SUTRA.Q.VALUE_INVALID', severity: 'error', message, place };
}
