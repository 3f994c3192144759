/** Warns of the open waits that a message has reached so far and may now miss, and of tasks outside their concurrency limit. */
import { takesMessageType } from '../../../definitions/model/message-types.ts';
import type { MessageWait } from '../data/correlation.ts';
import { unreachableQueues } from '../mailbox/next-event.ts';
import { channelsAt } from '../semantics/send.ts';
import type { Step } from '../state/step.ts';
import { formOf, messageFormsOf, receiverOf, takesMessages, type Receiver } from './key-places.ts';
import { keyWarning, type MigrationWarning } from './reasons.ts';

/** The new version's events must already be armed. */
export function changedWaits(step: Step, next: Step): readonly MigrationWarning[] {
  const added = [...next.waits.values()].filter(takesMessages).filter(({ id }) => !step.waits.has(id));
  const addedByChannel = new Map(added.map((wait) => [wait.channel, wait]));
  return [...step.waits.values()].filter(takesMessages).flatMap((old) => {
    const wait = next.waits.get(old.id) ?? addedByChannel.get(old.channel);
    const facts =
      wait === undefined || !takesMessages(wait)
        ? [
            `no longer waits on channel ${receiverOf(step, old).source?.channel ?? ''}, so messages there will not reach it`,
          ]
        : [...missedMessages(step, old, next, wait), ...missedLimit(step, next, wait)];
    const { elementId } = wait ?? old;
    return facts.map((fact) => keyWarning(next.scopeOf(old).graph, elementId, `${elementId} ${fact}`));
  });
}

export function lostQueues(next: Step): readonly MigrationWarning[] {
  const { graph } = next.root;
  return unreachableQueues(next).map(({ channel }) =>
    keyWarning(
      graph,
      graph.process.id,
      `no wait of the new version would take the queued messages on channel ${channel}`,
    ),
  );
}

function* missedMessages(step: Step, old: MessageWait, next: Step, wait: MessageWait): Iterable<string> {
  const [before, after] = [receiverOf(step, old), receiverOf(next, wait)];
  if (!takesAllTypes(before, after))
    yield 'waits for another type of message in the new version, so its senders must change';
  if (old.id === wait.id && formOf(before.source?.computedName) !== formOf(after.source?.computedName))
    yield 'still waits for the message name that the old version has computed';
  if (old.aliases.length === 0) return;
  const held = after.aliases.filter(({ name }) => wait.aliases.some((each) => each.name === name));
  const forms = messageFormsOf({ ...after, aliases: held });
  const used = before.aliases.filter(({ name }) => old.aliases.some((each) => each.name === name));
  const names = (after.aliases.length > 0 ? after : before).aliases.map(({ name }) => name).join(', ');
  if (held.length === 0)
    yield `has no value for the correlation key ${names} in the new version, so messages will not find it by that key`;
  else if (messageFormsOf({ ...before, aliases: used }).some((form) => !forms.includes(form)))
    yield `reads the correlation key ${names} from messages in another way, so messages of the old form may not find it once the old version has retired`;
}

function takesAllTypes({ source: old }: Receiver, { source }: Receiver): boolean {
  if (source === null || source.messageType.kind === 'any') return true;
  if (old?.messageType.kind === 'exact') return takesMessageType(source, old.messageType.value);
  return JSON.stringify(old?.messageType) === JSON.stringify(source.messageType);
}

/** The key is computed from the task's stored input, which the instance does not have. */
function* missedLimit(step: Step, next: Step, wait: MessageWait): Iterable<string> {
  if (wait.kind !== 'call' || wait.kept !== undefined) return;
  const [old, now] = [step, next].map(
    (each) => channelsAt(each, each.scopeOf(wait))?.definitionOf?.(wait.requestChannel)?.task,
  );
  if (now?.keyLimit !== undefined && formOf(old?.fairnessKey) !== formOf(now.fairnessKey))
    yield 'has a pending task without the new concurrency-key, so it may run beside other tasks of that key; migrate the instance when that task is done';
}
