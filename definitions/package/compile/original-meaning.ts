/** Gives calls the meaning that they have in the original format, and reports the constructs whose meaning differs here. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import {
  messageTriggersOf,
  type DataMapping,
  type FlowNode,
  type ProcessDefinition,
  type ServiceTask,
  type SequenceFlow,
} from '../../model/model.ts';
import { ANSWER, REQUEST_NAMES } from '../../model/original-body.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import { isReply } from '../../model/paths.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { ChannelRequest } from '../../model/vendor-model.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';

const DEDUP_KEY = 'take a key from the payload, or from header where the message arrives';

/** The original engine gives a process these facts about its message. Each value says how to get the fact here. */
const EVENT_FACTS: Readonly<Record<string, string>> = {
  body: 'use sourceXml',
  channel: 'set a variable in a mapping of each start event',
  cloudEvent: 'event has the attributes itself, as in event.type',
  contentType: 'read header where the message arrives',
  dedupKey: DEDUP_KEY,
  headers: 'read header where the message arrives',
  idempotencyKey: DEDUP_KEY,
  receivedAt: 'use now()',
};

/** Lists the facts that the engine adds to `event`. It adds them before any dedup key is computed, so such a process gets none. */
function givenFacts({ nodes }: ProcessDefinition, channels: PackageModel['channels']): readonly string[] {
  const hasComputedKey = [...nodes.values()]
    .flatMap(messageTriggersOf)
    .some(({ source }) => (source.dedupKey ?? channels.get(source.channel)?.dedupKey ?? null) !== null);
  return hasComputedKey ? [] : ['channel', 'contentType', 'dedupKey', 'idempotencyKey'];
}

/** The original's `dedupKey` is no expression, but has one of these forms. */
const DEDUP_FORMS: readonly (readonly [form: RegExp, ourWay: string])[] = [
  [/^body\./, 'begin it with payload'],
  [/^(?:ce\.id|amqp\.message-id)$/, 'leave it out, because that id is the key by default'],
  [/^header\.(?=.*[A-Z-])[\w-]+$/, 'name the header in idempotency-key-header of the channel'],
];

/** The original engine reads these variables when it replies. */
const REPLY_VARIABLES: ReadonlyMap<string, string> = new Map([
  ['responseContentType', 'set contentType of q:reply'],
  ['replyTo', 'use q:send with a channel'],
]);

/** Replaces the processes of BPMN files in the map, and asks for a channel for each URL that they send to. */
export function applyOriginalMeaning(
  processes: Map<string, ProcessDefinition>,
  channels: PackageModel['channels'],
  { findings, channelRequests }: { readonly findings: Finding[]; readonly channelRequests: ChannelRequest[] },
): void {
  for (const process of processes.values()) {
    if (process.place.file?.startsWith('flows/') === true) continue;
    const nodes = new Map(process.nodes);
    for (const node of nodes.values()) {
      for (const { channel, url, place } of sendsOf(node))
        if (channel !== null && url !== undefined)
          channelRequests.push({ name: channel, use: 'throw', url, place });
      findings.push(...unsupportedWrites(node), ...unsupportedKeys(node));
      if (node.kind !== 'serviceTask' || node.implementation.kind !== 'channel') continue;
      const call = originalCall(node, channels.get(node.implementation.channel), findings);
      nodes.set(node.id, Object.freeze(call));
    }
    const readsEventFacts = checkFacts(process, channels, findings);
    findings.push(...missingReply(process, channels));
    processes.set(
      process.id,
      Object.freeze({ ...process, nodes, ...(readsEventFacts && { readsEventFacts }) }),
    );
  }
}

/** Workers and connectors keep our request and our merging of the answer, because they are written against those. */
function originalCall(
  node: ServiceTask,
  channel: ChannelDefinition | undefined,
  findings: Finding[],
): ServiceTask {
  const name = node.responseSource?.variable ?? 'payload';
  let outputs: readonly DataMapping[] = node.data.outputs.map((mapping) => withAnswer(mapping, name));
  // A call with `q:output` says itself where its answer goes.
  if (node.outputVariable !== null) {
    if (node.outputVariable !== name && outputs.some((mapping) => !node.data.outputs.includes(mapping)))
      findings.push(
        unsupported(
          `Reading the answer as ${name} beside q:output`,
          `read ${node.outputVariable}`,
          node.place,
        ),
      );
    ({ outputs } = node.data);
  }
  const isChanged = outputs.some((mapping, index) => mapping !== node.data.outputs[index]);
  const mapped = isChanged ? { ...node, data: { ...node.data, outputs } } : node;
  if (channel?.connector !== undefined) return mapped;
  const hasOwnRequest =
    node.params.length > 0 && !node.params.some((param) => REQUEST_NAMES.includes(param.name));
  if (hasOwnRequest || transportKindOf(channel)?.hasWorkers === true) {
    const request =
      node.params.length > 0 ? 'its q:param values' : 'all variables, unless q:param chooses them,';
    const what = `Sending requestBody alone from ${quoteText(node.id)}`;
    findings.push(
      unsupported(
        what,
        `this call sends ${request} as one object, and the entries of its answer become variables`,
        node.place,
      ),
    );
    return mapped;
  }
  if (outputs.length === 0)
    return { ...mapped, hasOriginalRequest: true, outputVariable: node.outputVariable ?? name };
  return { ...mapped, hasOriginalRequest: true, dropsAnswer: isChanged };
}

function withAnswer(mapping: DataMapping, name: string): DataMapping {
  if (mapping.from.kind !== 'expression' || !mapping.from.expression.names.includes(name)) return mapping;
  const { expression } = mapping.from;
  const evaluate: CompiledExpression['evaluate'] = (lookup, turn) =>
    expression.evaluate((each) => lookup(each === name ? ANSWER : each), turn);
  return { ...mapping, from: { kind: 'expression', expression: { ...expression, evaluate } } };
}

/** Reports the facts of `event` that the process reads in vain, and returns whether it reads any that it gets. */
function checkFacts(
  process: ProcessDefinition,
  channels: PackageModel['channels'],
  findings: Finding[],
): boolean {
  const given = givenFacts(process, channels);
  let readsGiven = false;
  for (const part of [...process.nodes.values(), ...process.flows.values()])
    for (const [fact, ourWay] of factsReadBy(part)) {
      if (given.includes(fact)) readsGiven = true;
      else findings.push(unsupported(`event.${fact}`, `it is null, so ${ourWay}`, part.place));
    }
  return readsGiven;
}

function factsReadBy(part: FlowNode | SequenceFlow): readonly [fact: string, ourWay: string][] {
  const expressions = 'kind' in part ? readsAndWrites(part).expressions : [part.condition ?? []].flat();
  const readers = expressions.filter(({ names }) => names.includes('event'));
  return Object.entries(EVENT_FACTS).filter(([fact]) =>
    readers.some((expression) => readsFact(expression, fact)),
  );
}

function unsupportedKeys(node: FlowNode): readonly Finding[] {
  return messageTriggersOf(node).flatMap(({ source: { dedupKey, variable, place } }) => {
    const text = dedupKey?.text.trim() ?? '';
    const ourWay = text.startsWith(`${variable}.`)
      ? undefined
      : DEDUP_FORMS.find(([form]) => form.test(text))?.[1];
    return ourWay === undefined ? [] : [unsupported(`The dedupKey ${quoteText(text)}`, ourWay, place)];
  });
}

/** The tree of a template is the list of the names that it mentions. */
function readsFact({ text, tree }: CompiledExpression, fact: string): boolean {
  if (tree.kind === 'list' && tree.items.some((item) => item.kind === 'string' && item.value === fact))
    return true;
  return new RegExp(String.raw`\bevent\s*\.\s*${fact}\b`).test(text);
}

function targetsOf(node: FlowNode): readonly string[] {
  return readsAndWrites(node).writes.flatMap(({ origin, path }) =>
    origin.kind === 'mapping' || origin.kind === 'store' ? path.slice(0, 1) : [],
  );
}

function unsupportedWrites(node: FlowNode): readonly Finding[] {
  return targetsOf(node).flatMap((name) => {
    const ourWay = REPLY_VARIABLES.get(name);
    return ourWay === undefined
      ? []
      : [unsupported(`Steering a reply by the variable ${name}`, ourWay, node.place)];
  });
}

/** The original engine answers a request with `responseBody` even if no element replies. */
function missingReply({ nodes }: ProcessDefinition, channels: PackageModel['channels']): readonly Finding[] {
  const all = [...nodes.values()];
  if (all.some(isReply)) return [];
  if (all.some((node) => node.kind === 'serviceTask' && node.implementation.kind === 'channel')) return [];
  const hasWaitingSender = all.flatMap(messageTriggersOf).some(({ source }) => {
    const channel = channels.get(source.channel);
    return !channel?.broker && (source.ack ?? channel?.ackMode) === 'on-complete';
  });
  if (!hasWaitingSender && all.some((node) => sendsOf(node).length > 0)) return [];
  const rendersText = (node: FlowNode): boolean =>
    node.kind === 'serviceTask' &&
    node.implementation.kind === 'template' &&
    node.implementation.gives === 'text';
  const writer = all.find(
    (node) => rendersText(node) || targetsOf(node).some((name) => /^response(?:Body|Object)$/.test(name)),
  );
  return writer === undefined
    ? []
    : [unsupported('Replying without q:reply', `add one to ${quoteText(writer.id)}`, writer.place)];
}

function unsupported(what: string, ourWay: string, place: Place): Finding {
  const message = `${what}, as in the original format, is not supported; ${ourWay}.`;
  return { code: 'SUTRA.PACKAGE.ORIGINAL_UNSUPPORTED', severity: 'warning', message, place };
}
