/**
 * Finds the messages that one version takes, and that the next refuses, misroutes or no longer knows as repeats. The new version
 * takes over every incoming channel at once, so these conflicts need no running instance.
 */
import { isSigned } from '../../../base/http/channel-auth.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { MAX_DEDUP_KEY_LENGTH } from '../../model/messaging.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import { MESSAGE_NAMES, readsIn } from '../../model/variables/accesses.ts';
import { normalForm } from '../../model/variables/normal-form.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import { GITHUB_ID, keyHeaderOf } from '../omissions/webhook-keys.ts';
import { schemaOfInput } from './call-conflicts.ts';
import { mayLack, refusalsOf, schemaIn, xsdTextOf } from './channel-conflicts.ts';
import { addressChanges, intakeChanges } from './channel-settings.ts';
import { ChannelSteps } from './channel-steps.ts';
import { ofInputs } from './client-conflicts.ts';
import { mismatch, SchemaComparison, type Mismatch } from './compare-schemas.ts';
import { differences, type Conflict, type ConflictKind } from './conflict.ts';
import { FlowChanges } from './flow-changes.ts';
import { oneSidedKeys, successorsOf } from './key-conflicts.ts';
import { faultOf, newKeyValues, sizeOfKey } from './key-values.ts';
import { formOfXml, messageNamesOf } from './normal-forms.ts';
import { ReceivedValue } from './received-values.ts';
import { incomingChannels, sampleTypeOf, type Receiver, type Route } from './receivers.ts';
import type { Part } from './schema-shapes.ts';

export function* conflictsOfSenders(before: PackageModel, after: PackageModel): Steps<readonly Conflict[]> {
  const conflicts: Conflict[] = [];
  const steps = new ChannelSteps(before);
  const flows = new FlowChanges(before, after);
  for (const { old, next, routes, isStillUsed, isTooLarge } of incomingChannels(before, after)) {
    const about = { name: old.name, processId: null, place: next?.place ?? {} };
    const add = (
      kind: ConflictKind,
      mismatches: readonly Mismatch[],
      coveredBy: readonly ConflictKind[] = [],
    ): void => {
      conflicts.push({ ...about, kind, mismatches, coveredBy, isOfSenders: true });
    };
    // The senders on a local channel are the package's own steps, which change with it.
    const ownSenders = transportKindOf(old)?.isRemote === false ? steps.requestsOn(old.name) : [];
    const hasStarts = routes.some((route) => route.old[0]?.isStart);
    if (next === undefined) {
      if (routes.length === 0 || ownSenders.length > 0) continue;
      if (hasStarts) add('sender', differences(['it is gone, so its messages start nothing']));
      else add('address', differences(['the channel is gone']), ['channel-gone']);
      continue;
    }
    if (isTooLarge) add('sender', [mismatch('unknown', 'has too many steps that wait for it')]);
    add('address', addressChanges(old, next));
    if (ownSenders.length === 0) add('sender', intakeChanges(old, next));
    const hasOtherXsd = xsdTextOf(next) !== '' && xsdTextOf(old) !== xsdTextOf(next);
    const comparison = new SchemaComparison();
    for (const route of routes) {
      yield;
      const misrouted = differences([routingChange(route, isStillUsed, after)]);
      for (const { processId } of ownSenders)
        conflicts.push({ ...about, kind: 'sender', processId, mismatches: misrouted });
      const schema = schemaIn(before, old.schemaName, route.messageType);
      add('dedup', dedupChanges(old, next, route, schema));
      if (ownSenders.length > 0) continue;
      add('sender', misrouted);
      if (route.next.length === 0) continue;
      add('sender', receiverChanges(old, next, route));
      add('sender', ruleChanges(before, after, route));
      add('sender', newlyComparedQuery(old, next, route));
      const newSchema = schemaIn(after, next.schemaName, route.messageType);
      add('sender', startKeyChanges(route, comparison, schema));
      add('sender', startInputChanges(before, after, route, schema));
      conflicts.push(...startKeyValues(route, schema));
      for (const change of flows.ofMessage(route, (path) => mayLack(comparison, schema, path)))
        add(...change);
      add('sender', retypings(flows, route));
      if (holdsRequests(old, route.old) && holdsRequests(next, route.next))
        for (const change of flows.ofReplies(route)) add(...change);
      add(...flows.ofEarlyMessages(route, next));
      add('sender', oneSidedChanges(before, after, route));
      if (old.schemaName === null && next.schemaName === null) add('sender', renamedWithoutSchema(route));
      const coveredBy = route.old[0]?.isStart ? [] : (['message', 'refused-message'] as const);
      add('sender', refusalsOf(comparison, schema, newSchema, { withRenamed: true }), coveredBy);
      if (hasOtherXsd) add('sender', [mismatch('unknown', 'has an XSD that has changed')], coveredBy);
    }
  }
  return conflicts.filter(({ mismatches }) => mismatches.length > 0);
}

function routingChange({ old, next }: Route, isStillUsed: boolean, after: PackageModel): string | false {
  const [[first], [newFirst]] = [old, next];
  if (first === undefined) return false;
  const type = sampleTypeOf(first);
  const messages = type === null ? 'some messages' : `messages of the type ${quoteText(type)}`;
  if (first.isStart) {
    const { id } = first.process;
    // A process that is gone may only have been renamed.
    const isKept = next.some(
      ({ isStart, process }) => isStart && (process.id === id || !after.processes.has(id)),
    );
    return !isKept && `${messages} no longer start ${quoteText(id)}`;
  }
  // A flow may stop waiting for a message, because its old instances still get theirs.
  if (newFirst === undefined) return isStillUsed && `no new step waits for ${messages}`;
  return (
    newFirst.isStart &&
    `${messages} now start ${quoteText(newFirst.process.id)}, instead of going to the instance that waits`
  );
}

function receiverChanges(old: ChannelDefinition, next: ChannelDefinition, route: Route): readonly Mismatch[] {
  const [ackMode, newAckMode] = [ackModeOf(old, route.old), ackModeOf(next, route.next)];
  return differences([
    transportKindOf(old)?.canReply === true &&
      ackMode !== newAckMode &&
      `its ack-mode was ${ackMode}, and is now ${newAckMode}`,
    ...route.old.flatMap((receiver) => {
      const successors = successorsOf(receiver, route);
      if (successors.length === 0) return [];
      if (receiver.isStart) return repeatChange(receiver, successors);
      return (
        keyDemand(receiver, successors) || (old.bufferMs !== undefined && bufferChange(receiver, successors))
      );
    }),
  ]);
}

function retypings(flows: FlowChanges, route: Route): readonly Mismatch[] {
  return route.old.flatMap((old) => successorsOf(old, route).flatMap((next) => flows.ofTypes(old, next)));
}

/** Without a schema, only the flows show what a start message must have. A field that is only added may be optional. */
function renamedWithoutSchema(route: Route): readonly Mismatch[] {
  const [old, next] = [startOf(route.old), startOf(route.next)].map((start) => start && messageOf(start));
  if (old === undefined || next === undefined) return [];
  const [lost, gained] = [old.fieldBeyond(next), next.fieldBeyond(old)];
  if (lost === undefined || gained === undefined) return [];
  return [
    mismatch(
      'unknown',
      `has no schema, and the flow now reads ${quoteText(gained)} and no longer ${quoteText(lost)}`,
    ),
  ];
}

function messageOf({ process, source }: Receiver): ReceivedValue {
  return new ReceivedValue(
    { processes: new Map([[process.id, process]]), files: [] },
    (origin) => origin.kind === 'message' && origin.source === source,
  );
}

function ackModeOf(channel: ChannelDefinition, receivers: readonly Receiver[]): ChannelDefinition['ackMode'] {
  return startOf(receivers)?.source?.ack ?? channel.ackMode;
}

function holdsRequests(channel: ChannelDefinition, receivers: readonly Receiver[]): boolean {
  return transportKindOf(channel)?.canReply === true && ackModeOf(channel, receivers) === 'on-complete';
}

function startKeyValues(route: Route, schema: Part | null): readonly Conflict[] {
  return route.old.flatMap((old) => {
    const [next] = old.isStart ? successorsOf(old, route) : [];
    return next === undefined ? [] : newKeyValues(old, next, ofPayload(schema));
  });
}

/** The `inputs` of a process check its start message too. An old message has passed the old inputs and the old schema. */
function startInputChanges(
  before: PackageModel,
  after: PackageModel,
  route: Route,
  schema: Part | null,
): readonly Mismatch[] {
  const inputOf = (model: PackageModel, { process, source }: Receiver): Part | null => {
    const input = source?.mergesPayload === false ? process.inputs?.get(source.variable) : undefined;
    return input === undefined ? null : schemaOfInput(model, input);
  };
  return route.old.flatMap((old) => {
    const [next] = old.isStart ? successorsOf(old, route) : [];
    if (next === undefined) return [];
    const input = inputOf(after, next);
    if (input === null) return ofInputs(before, old.process, after, next.process);
    const refusalsAfter = (passed: Part | null): readonly Mismatch[] =>
      refusalsOf(new SchemaComparison(), passed, input);
    return refusalsAfter(schema).length === 0 ? [] : refusalsAfter(inputOf(before, old) ?? schema);
  });
}

function ofPayload(schema: Part | null): (variable: string) => Part | null {
  return (variable) => (variable === 'payload' ? schema : null);
}

function startKeyChanges(
  route: Route,
  comparison: SchemaComparison,
  schema: Part | null,
): readonly Mismatch[] {
  return route.old.flatMap((old) => {
    const [next] = old.isStart ? successorsOf(old, route) : [];
    if (next === undefined) return [];
    const sent = new Set(fieldsOfKeys(old).flat());
    // A further key may have no value, but one that replaces an old key must have.
    const keepsNames = old.aliases.every(({ name }) => next.aliases.some((each) => each.name === name));
    const aliases = next.aliases.filter(
      ({ name }) => !keepsNames || old.aliases.some((each) => each.name === name),
    );
    const lacking = fieldsOfKeys({ ...next, aliases })
      .flat()
      .filter((field) => !sent.has(field) && mayLack(comparison, schema, field.split('.').slice(1)));
    return differences(
      lacking.map((field) => `a correlation key now needs ${quoteText(field)}, which may be missing`),
    );
  });
}

function oneSidedChanges(before: PackageModel, after: PackageModel, route: Route): readonly Mismatch[] {
  const names = route.old.flatMap((old) => {
    const [next] = successorsOf(old, route);
    return next === undefined ? [] : oneSidedKeys(before, old, after, next);
  });
  return differences(
    names.map(
      (name) => `new instances compute the key ${quoteText(name)} in another way, but their messages do not`,
    ),
  );
}

function repeatChange(old: Receiver, successors: readonly Receiver[]): string | false {
  const outcomeAt = ({ aliases }: Receiver): string => {
    const unique = aliases.find(({ isUnique }) => isUnique);
    if (unique === undefined) return 'starts another instance';
    return unique.onConflict === 'reject' ? 'is refused' : 'goes to the running instance';
  };
  const outcomes = successors.map(outcomeAt);
  if (!outcomes.includes(outcomeAt(old)))
    return `a second message with the same key now ${outcomes.join(' or ')}`;
  const uniqueCountOf = ({ aliases }: Receiver): number => aliases.filter(({ isUnique }) => isUnique).length;
  return (
    !successors.map(uniqueCountOf).includes(uniqueCountOf(old)) &&
    'its start has gained or lost a unique key, so other messages count as the same'
  );
}

/** A buffered message is stored under the values of its keys, whatever their names. */
function bufferChange(old: Receiver, successors: readonly Receiver[]): string | false {
  const readingsOf = (receiver: Receiver): readonly string[] =>
    receiver.aliases.map((alias) =>
      normalForm(alias.messageExpression ?? alias.expression, messageNamesOf(receiver, alias)),
    );
  const kept = new Set(successors.flatMap(readingsOf));
  return (
    readingsOf(old).some((each) => !kept.has(each)) &&
    'the messages in its buffer are stored under their old correlation keys'
  );
}

/** Says why a message that found an old instance would not find a new one. */
function keyDemand(old: Receiver, successors: readonly Receiver[]): string | false {
  if (old.aliases.length === 0) return false;
  const reachesAll = ({ aliases }: Receiver): boolean => aliases.some(({ isMulti }) => isMulti);
  if (reachesAll(old) && !successors.some(reachesAll))
    return 'a message for several instances is now refused';
  const sent = new Set(fieldsOfKeys(old).flat());
  const lacking = successors.flatMap(fieldsOfKeys).map((fields) => fields.find((field) => !sent.has(field)));
  if (lacking.includes(undefined)) return false;
  return lacking[0] === undefined
    ? 'a wait no longer has a correlation key'
    : `a message now needs ${quoteText(lacking[0])} to find its instance`;
}

function fieldsOfKeys(receiver: Receiver): readonly (readonly string[])[] {
  return receiver.aliases.map((alias) =>
    readsIn(alias.messageExpression ?? alias.expression).flatMap(({ path: [variable = '', ...fields] }) => {
      const name = messageNamesOf(receiver, alias)(variable);
      return MESSAGE_NAMES.includes(name) ? [name, ...fields].join('.') : [];
    }),
  );
}

function ruleChanges(before: PackageModel, after: PackageModel, { old, next }: Route): readonly Mismatch[] {
  const validatorsOf = ({ files }: PackageModel, receivers: readonly Receiver[]): readonly string[] => {
    const paths = new Set(
      receivers.flatMap(({ source }) => source?.rules?.validators ?? []).map(({ place }) => place.file),
    );
    return files
      .filter(({ path }) => paths.has(path))
      .map(({ path, content }) => {
        const text = new TextDecoder().decode(content);
        return path.endsWith('.dmn') ? formOfXml(text) : text;
      });
  };
  const takesInvalid = ({ source }: Receiver): boolean => source?.rules?.mode === 'route';
  if (next.every(takesInvalid)) return [];
  if (old.every(takesInvalid)) return differences(['an invalid message is now refused']);
  const known = validatorsOf(before, old);
  const areKnown = validatorsOf(after, next).every((text) => known.includes(text));
  return areKnown ? [] : [mismatch('unknown', 'has a validator that is new or has changed')];
}

/** The content under a sender's key includes the listed query parameters, and was recorded without the new ones. */
function newlyComparedQuery(
  old: ChannelDefinition,
  next: ChannelDefinition,
  route: Route,
): readonly Mismatch[] {
  const hasOwnKey = (startOf(route.next)?.source?.dedupKey ?? next.dedupKey) !== null;
  if (hasOwnKey || isSigned(next.auth?.kind)) return [];
  return differences(
    (next.query ?? []).map(
      (name) =>
        old.query?.includes(name) !== true &&
        `its query now has ${quoteText(name)}, so the repeat of an earlier message with that parameter is refused`,
    ),
  );
}

function dedupChanges(
  old: ChannelDefinition,
  next: ChannelDefinition,
  route: Route,
  schema: Part | null,
): readonly Mismatch[] {
  const [was, is] = [dedupKeyOf(old, startOf(route.old)), dedupKeyOf(next, startOf(route.next))];
  const [receiver] = route.next;
  const key = startOf(route.next)?.source?.dedupKey ?? next.dedupKey;
  const fault =
    key !== null &&
    receiver !== undefined &&
    faultOf(sizeOfKey(key, receiver, ofPayload(schema)), MAX_DEDUP_KEY_LENGTH);
  const [broker, newBroker] = [old.broker, next.broker];
  return differences([
    was.form !== is.form && `its dedup-key was ${was.words}, and is now ${is.words}`,
    was.form !== is.form && fault && `the new key ${fault}, so a message may be refused`,
    old.name !== next.name && `it is now named ${quoteText(next.name)}, and each name has its own dedup keys`,
    broker?.source === newBroker?.source &&
      broker?.consumer !== newBroker?.consumer &&
      'its consumer or group.id has changed, so the broker may deliver old messages again',
  ]);
}

/** The order is that of `engine/codec/dedup.ts`. */
function dedupKeyOf(
  channel: ChannelDefinition,
  start: Receiver | undefined,
): { form: string; words: string } {
  const expression = start?.source?.dedupKey ?? channel.dedupKey;
  const header = keyHeaderOf(channel);
  if (expression === null) return { form: header, words: `the header ${quoteText(header)}` };
  // Lint offers this expression as the way to keep GitHub's id, which every event has.
  const readsId = channel.auth?.kind === 'github' && expression.text === `get value(header, "${GITHUB_ID}")`;
  const form = readsId ? GITHUB_ID : normalForm(expression, start && messageNamesOf(start));
  return { form, words: quoteText(expression.text) };
}

function startOf(receivers: readonly Receiver[]): Receiver | undefined {
  return receivers.find(({ isStart }) => isStart);
}
