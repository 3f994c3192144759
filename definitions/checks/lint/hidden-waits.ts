/**
 * Reports waits whose messages a start takes, because a message goes to a start before it looks for a wait.
 *
 * A start gives its message away only by a unique alias with `onConflict="correlate"`, and only to a wait with an alias of that
 * name. Other engines' models are left out, because their APIs look for a wait first.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { messageWaitsOf, type MessageWait } from '../../model/channel-uses.ts';
import { takesMessageType } from '../../model/message-types.ts';
import type { AliasDefinition, ProcessDefinition, SourceDefinition } from '../../model/model.ts';
import { labelOf, warning, type LintCheck } from './lint-check.ts';

interface Receiver extends MessageWait {
  readonly process: ProcessDefinition;
}

export const checkHiddenWaits: LintCheck = ({ processes }) => {
  const receivers = [...processes.values()].flatMap((process) =>
    messageWaitsOf(process).map((wait): Receiver => ({ process, ...wait })),
  );
  const starts = receivers.filter(({ isStart }) => isStart);
  return receivers.flatMap((wait) => {
    if (wait.isStart || wait.process.rules.isOfOtherEngine) return [];
    const rivals = starts.filter(({ source }) => source.channel === wait.source.channel);
    const isPassedOn = ({ name }: AliasDefinition): boolean =>
      rivals.some(({ aliases }) => aliases.some((alias) => correlates(alias) && alias.name === name));
    if (wait.aliases.some(isPassedOn)) return [];
    const hiding = rivals.filter(({ source }) => takesAll(source, wait.source));
    const start = hiding.find(({ process }) => process === wait.process) ?? hiding[0];
    if (start === undefined) return [];
    const message = `No message reaches ${labelOf(wait.node)}: each one on channel ${quoteText(wait.source.channel)} ${adviceFor(start, wait)}`;
    return [warning('SUTRA.LINT.WAIT_HIDDEN_BY_START', wait.node.place, message)];
  });
};

function correlates({ isUnique, onConflict }: AliasDefinition): boolean {
  return isUnique && onConflict === 'correlate';
}

/** Whether the start takes every message type that the wait takes. */
function takesAll(start: SourceDefinition, { messageType: wanted }: SourceDefinition): boolean {
  const taken = start.messageType;
  if (wanted.kind === 'exact') return takesMessageType(start, wanted.value);
  if (taken.kind === 'any') return true;
  return taken.kind === 'pattern' && wanted.kind === 'pattern' && taken.pattern === wanted.pattern;
}

function adviceFor(start: Receiver, wait: Receiver): string {
  const passing = start.aliases.find(correlates);
  if (passing !== undefined)
    return `goes to the start, which passes it on only by the alias ${quoteText(passing.name)}; give the wait an alias of that name`;
  const effect = start.aliases.some(({ isUnique }) => isUnique)
    ? 'goes to the start, which refuses it while its key is taken'
    : `starts another instance of ${quoteText(start.process.id)}`;
  const other = 'give the wait another channel or message type';
  if (start.process !== wait.process) return `${effect}; ${other}`;
  const name = wait.aliases[0]?.name;
  const alias = name === undefined ? 'an alias' : `the alias ${quoteText(name)}`;
  const isFlow = /\.ya?ml$/i.test(start.node.place.file ?? '');
  const keys = isFlow
    ? 'unique: true and on-conflict: correlate'
    : 'unique="true" and onConflict="correlate"';
  return `${effect}; give the start ${alias} with ${keys}, or ${other}`;
}
