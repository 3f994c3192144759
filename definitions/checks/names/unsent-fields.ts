/** Reports a field that a request lacks, on a channel that has no schema for its requests. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { isContext, ownProperty, type Context } from '../../data/values/value.ts';
import type { Expression } from '../../feel/ast.ts';
import type { FlowNode } from '../../model/model.ts';
import { labelOf } from '../lint/lint-check.ts';
import type { PackageFacts } from '../types/package-facts.ts';
import type { VariableTypes } from '../types/variable-types.ts';
import { requestsOf } from './requests.ts';
import type { Sample } from './samples.ts';
import type { Suspect } from './suspect.ts';
import { setsOnlyNamedVariables } from './unset-variables.ts';

interface Sender {
  readonly node: FlowNode;
  /** A variable that is sent with all the others has no expression. */
  readonly fields: ReadonlyMap<string, Expression | null>;
}

/** A field that fewer steps agree on is too often optional. */
const MIN_OTHER_SENDERS = 3;

export function* unsentFieldsOf(
  facts: PackageFacts,
  processes: readonly VariableTypes[],
  samples: readonly Sample[],
): Generator<Suspect> {
  for (const [channel, all] of sendersByChannel(processes)) {
    const senders = all.filter((sender) => sender !== null);
    // A connector builds its own body from the input.
    if (senders.length < all.length || (facts.parts.channels.get(channel)?.connector ?? null) !== null)
      continue;
    const suspect = ({ node }: Sender, name: string, reason: string): Suspect => ({
      code: 'SUTRA.LINT.FIELD_NOT_SENT',
      name,
      place: node.place,
      message: `${labelOf(node)} sends no field ${quoteText(name)} to channel ${quoteText(channel)}, although ${reason}; add it, or correct its spelling`,
    });
    for (const { kind, owner, value, file } of samples) {
      if (kind !== 'sent' || owner !== channel || !isContext(value) || facts.isExhausted) continue;
      const names = Object.keys(value);
      facts.spend(senders.length * names.length);
      const ranked = senders.map((sender) => ({ sender, distance: distanceOf(sender, value) }));
      const { sender } = ranked.reduce((best, each) => (each.distance < best.distance ? each : best));
      for (const name of names)
        if (!sender.fields.has(name)) yield suspect(sender, name, `${quoteText(file)} expects it`);
    }
    if (senders.length <= MIN_OTHER_SENDERS || facts.typeOfRequest(channel).kind !== 'any') continue;
    if (senders.some(({ fields }) => [...fields.values()].includes(null))) continue;
    for (const name of new Set(senders.slice(0, 2).flatMap(({ fields }) => [...fields.keys()]))) {
      const [odd, another] = senders.filter(({ fields }) => !fields.has(name));
      if (odd !== undefined && another === undefined)
        yield suspect(odd, name, `the ${senders.length - 1} other steps that use it do`);
    }
  }
}

/** A sender is null if its fields are not known. */
function sendersByChannel(
  processes: readonly VariableTypes[],
): ReadonlyMap<string, readonly (Sender | null)[]> {
  const senders = new Map<string, (Sender | null)[]>();
  for (const types of processes) {
    const { nodes, inputs } = types.graph.process;
    const names = [
      ...types.names(),
      ...(inputs?.keys() ?? []),
      ...[...nodes.keys()].flatMap((id) => [...types.graph.at(id).locals]),
    ];
    const variables = setsOnlyNamedVariables(types) ? new Map(names.map((name) => [name, null])) : 'computed';
    for (const { node, channel, fields: written } of [...nodes.values()].flatMap(requestsOf)) {
      const fields = written === 'all-variables' ? variables : written;
      getOrAdd(senders, channel, () => []).push(fields === 'computed' ? null : { node, fields });
    }
  }
  return senders;
}

/** A step that sends another constant is less likely to be meant than one that lacks the field. */
function distanceOf({ fields }: Sender, expected: Context): number {
  return Object.keys(expected).reduce((sum, name) => {
    const given = fields.get(name);
    if (given === undefined) return sum + 1;
    return given?.kind === 'string' && given.value !== ownProperty(expected, name) ? sum + 1.5 : sum;
  }, 0);
}
