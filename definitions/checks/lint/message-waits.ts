/**
 * Reports waits that no message can end, and starts that no message can reach.
 *
 * A `pull` or `local` channel gets only the messages that the module's processes send. A worker's answer goes only to its call.
 *
 * A message finds a wait by an alias, or by the key of a message that the instance or one of its called processes has sent. The
 * alias needs a value, from its expression or from an earlier registration of its name. Nothing is reported if a process of
 * another package is called. A caller in another package that sends first is not considered.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import {
  channelUsesOf,
  messageWaitsOf,
  sendsOf,
  type ChannelUses,
  type MessageWait,
} from '../../model/channel-uses.ts';
import { valueOfNothing } from '../../model/constant-values.ts';
import type { AliasDefinition, ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { namesWrittenBy } from '../../model/variables/reads-and-writes.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import { PayloadTypes } from '../expressions/payload-types.ts';
import { variablesOf } from '../expressions/process-variables.ts';
import { familyOf } from './called-processes.ts';
import { labelOf, warning, type LintCheck } from './lint-check.ts';
import { registeredAliasesOf } from './registered-aliases.ts';

export const checkMessageWaits: LintCheck = (model) => {
  const uses = channelUsesOf(model);
  return [...model.processes.values()].flatMap((process) =>
    messageWaitsOf(process).flatMap((wait) => findingAt(model, process, wait, uses) ?? []),
  );
};

function findingAt(
  model: PackageModel,
  process: ProcessDefinition,
  wait: MessageWait,
  uses: ChannelUses,
): Finding | null {
  const { node, source, isStart } = wait;
  const reason = whyNoMessageArrives(model, source.channel, uses);
  if (reason !== null) {
    const what = isStart ? 'is started by' : 'waits for';
    const message = `${labelOf(node)} ${what} messages on channel ${quoteText(source.channel)}, and ${reason}`;
    return warning('SUTRA.LINT.NOTHING_ARRIVES', source.place, message);
  }
  if (isStart) return null;
  const keyProblem = whyNoKeyMatches(model, process, wait);
  return keyProblem === null
    ? null
    : warning('SUTRA.LINT.WAIT_WITHOUT_KEY', node.place, `No message finds ${labelOf(node)}: ${keyProblem}`);
}

/** Says why no message can arrive on the channel, and what to do about it. Returns null if one can. */
function whyNoMessageArrives({ channels }: PackageModel, name: string, uses: ChannelUses): string | null {
  const kind = transportKindOf(channels.get(name));
  if (kind === undefined || kind.isRemote || uses.isOpen || uses.sentTo.has(name)) return null;
  if (!uses.called.has(name)) {
    return `nothing in the package sends to this ${kind.name} channel; send to it, or take the messages from one that others reach`;
  }
  return kind.hasWorkers
    ? 'the package only makes calls on it, whose answers the calls themselves take; send the request by a send task, or drop this wait'
    : null;
}

function whyNoKeyMatches(model: PackageModel, process: ProcessDefinition, wait: MessageWait): string | null {
  const family = familyOf(model, process);
  if (family === null || family.some(sendsAnything)) return null;
  const { aliases } = wait;
  if (aliases.length === 0) {
    return 'it has no q:alias, and the instance sends nothing whose key a message could echo; give it a q:alias';
  }
  const hasValue = (alias: AliasDefinition): boolean =>
    mayHaveValue(model, process, wait, alias) ||
    family.some((member) => isRegisteredElsewhere(member, wait, alias));
  if (aliases.some(hasValue)) return null;
  const [{ name } = { name: '' }] = aliases;
  return `q:alias ${quoteText(name)} has no value when the instance comes there, since its expression reads the message alone and nothing registers one before; register it at the start event`;
}

function sendsAnything({ nodes }: ProcessDefinition): boolean {
  return [...nodes.values()].some((node) => sendsOf(node).length > 0);
}

function isRegisteredElsewhere(
  process: ProcessDefinition,
  { node }: MessageWait,
  { name }: AliasDefinition,
): boolean {
  return registeredAliasesOf(process).some(({ alias, node: other }) => alias.name === name && other !== node);
}

/** Tells whether an alias's expression may have a value when the wait begins, before its message has come. */
function mayHaveValue(
  model: PackageModel,
  process: ProcessDefinition,
  { node }: MessageWait,
  { expression }: AliasDefinition,
): boolean {
  if (valueOfNothing(expression) !== null) return true;
  if (!variablesOf(process, new PayloadTypes(model)).isComplete) return true;
  return [...process.nodes.values()].some((other) => {
    // The variables that the wait itself writes exist only after it.
    if (other === node) return false;
    const { before, after, isOpen } = namesWrittenBy(other);
    return isOpen || expression.names.some((name) => before.includes(name) || after.includes(name));
  });
}
