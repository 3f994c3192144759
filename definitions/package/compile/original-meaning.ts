/** Gives the calls of a package in the original format their meaning there, and reports what means something else here. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour, keptMeaning } from '../../edition.ts';
import type { CompiledExpression } from '../../feel.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import type {
  DataMapping,
  FlowNode,
  ProcessDefinition,
  ServiceTask,
  SequenceFlow,
} from '../../model/model.ts';
import { ANSWER, REQUEST_NAMES } from '../../model/original-body.ts';
import type { ChannelDefinition, PackageModel } from '../../model/package-model.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { ChannelRequest } from '../../model/vendor-model.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';

const DEDUP_KEY = 'take a key from the payload, or from header where the message arrives';

/** The original gives a process these facts about its message. Each is listed with our way to get it. */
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

/** The original reads these variables when it replies. */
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
      findings.push(...unsupportedWrites(node));
      if (node.kind !== 'serviceTask' || node.implementation.kind !== 'channel') continue;
      const call = originalCall(node, channels.get(node.implementation.channel), findings);
      if (hasBehaviour(process, 'original-messages')) nodes.set(node.id, Object.freeze(call));
      else if (call !== node)
        findings.push({
          ...keptMeaning('the request and the answer of this call are not those of the original format'),
          place: node.place,
        });
    }
    findings.push(
      ...[...process.nodes.values(), ...process.flows.values()].flatMap(unsupportedReads),
      ...missingReply(process),
    );
    processes.set(process.id, Object.freeze({ ...process, nodes }));
  }
}

/** Workers and connectors keep our request and our merging of the answer, because they are written against those. */
function originalCall(
  node: ServiceTask,
  channel: ChannelDefinition | undefined,
  findings: Finding[],
): ServiceTask {
  // A call with `q:output` says itself where its answer goes.
  const name = node.responseSource?.variable ?? 'payload';
  const outputs = node.data.outputs.map((mapping) =>
    node.outputVariable === null ? withAnswer(mapping, name) : mapping,
  );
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

function unsupportedReads(part: FlowNode | SequenceFlow): readonly Finding[] {
  const expressions = 'kind' in part ? readsAndWrites(part).expressions : [part.condition ?? []].flat();
  const readers = expressions.filter(({ names }) => names.includes('event'));
  return Object.entries(EVENT_FACTS)
    .filter(([fact]) => readers.some((expression) => readsFact(expression, fact)))
    .map(([fact, ourWay]) => unsupported(`event.${fact}`, `it is null, so ${ourWay}`, part.place));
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

/** The original answers a request with `responseBody` even if no element replies. */
function missingReply({ nodes }: ProcessDefinition): readonly Finding[] {
  const all = [...nodes.values()];
  const kindOf = (node: FlowNode): string | null =>
    node.kind === 'serviceTask' ? node.implementation.kind : null;
  if (
    all.some(
      (node) =>
        ('reply' in node && node.reply !== null) || sendsOf(node).length > 0 || kindOf(node) === 'channel',
    )
  )
    return [];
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
