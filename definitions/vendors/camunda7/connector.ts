/**
 * Translates `camunda:connector`. An HTTP or SOAP connector becomes a call of its own outbound HTTP channel.
 *
 * As in Camunda 7, no status is an error, and the output parameters see `statusCode`, `headers` and `response`.
 */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { joined, type Written } from '../../data/xml/source-text.ts';
import { valueProblem } from '../../notations/bpmn/q-values.ts';
import { type DialectContext, textAt, quietly } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { isJuel } from '../juel/written.ts';
import { addOutputs, becomeCall } from '../task-drafts.ts';
import { bindUnbound, ownChannel } from '../unbound-work.ts';
import { ownChildren } from '../vendor-settings.ts';
import { parameters } from './activities.ts';
import { innerText, operandOf, type WrittenCode } from './code-work.ts';
import { feelOfHolder } from './values.ts';

const READ_INPUTS = ['url', 'method', 'headers', 'payload', 'contentType'];

export function bindConnector(context: DialectContext, draft: ElementDraft, connector: XmlElement): void {
  const at = textAt(context, connector, '');
  const id = ownChildren(connector, 'connectorId')[0]?.text.trim() ?? '';
  const [io = connector] = ownChildren(connector, 'inputOutput');
  const inputs = byName(ownChildren(io, 'inputParameter'), 'name');
  const outputs = ownChildren(io, 'outputParameter');
  const isHttp = context.translatesConnectors && /^(?:soap-)?http-connector$/.test(id);
  const obstacle = isHttp ? obstacleOf(context, inputs, outputs) : null;
  if (isHttp && obstacle === null) {
    bindRequest(context, draft, at, inputs);
    draft.addExtension(context.make.q('local', at));
    addOutputs(context, draft, parameters(context, io, 'outputParameter'));
    return;
  }
  const texts = outputs.map(
    (output) => [attributeOf(output, 'name') ?? '', innerText(context, output).text] as const,
  );
  const code = (): WrittenCode => ({
    facts: { kind: 'connector', connector: id, outputs: Object.fromEntries(texts) },
    operands: [...inputs.values()].map((input) => operandOf(context, 'inputs', input)),
  });
  bindUnbound(context, draft, {
    what: `the connector${obstacle === null ? '' : ` (${obstacle})`}`,
    at,
    channel: null,
    code,
  });
}

function byName(elements: readonly XmlElement[], attribute: string): ReadonlyMap<string, XmlElement> {
  return new Map(elements.map((element) => [attributeOf(element, attribute) ?? '', element]));
}

/** Lists the connector's headers by their names in lower case. */
function headersOf(inputs: ReadonlyMap<string, XmlElement>): ReadonlyMap<string, XmlElement> {
  const entries = byName(inputs.get('headers')?.children[0]?.children ?? [], 'key');
  return new Map([...entries].map(([name, entry]) => [name.trim().toLowerCase(), entry]));
}

function contentTypeOf(inputs: ReadonlyMap<string, XmlElement>): string {
  const holder = headersOf(inputs).get('content-type') ?? inputs.get('contentType');
  return holder === undefined || !inputs.has('payload') ? 'text/plain' : holder.text.trim();
}

/** Returns the reason why a worker must send the request, or null if the engine can. */
function obstacleOf(
  context: DialectContext,
  inputs: ReadonlyMap<string, XmlElement>,
  outputs: readonly XmlElement[],
): string | null {
  const other = [...inputs.keys()].find((name) => !READ_INPUTS.includes(name));
  if (other !== undefined || !inputs.has('url'))
    return other === undefined ? 'it has no url' : `it has the input ${other}`;
  const headers = inputs.get('headers');
  if (headers !== undefined && (headers.children[0]?.localName ?? (headers.text.trim() || 'map')) !== 'map')
    return 'its headers are not written as a map';
  if ([...headersOf(inputs).keys()].some((name) => valueProblem('header-name', name) !== null))
    return 'a header has no valid name';
  const type = contentTypeOf(inputs);
  if (valueProblem('media-type', type) !== null || /octet-stream/i.test(type))
    return 'its content type is computed or binary';
  const code = [...inputs.values(), ...outputs].find((each) => feelOfHolder(quietly(context), each) === null);
  return code === undefined ? null : `its parameter ${attributeOf(code, 'name') ?? ''} has no translation`;
}

function bindRequest(
  context: DialectContext,
  draft: ElementDraft,
  at: Written,
  inputs: ReadonlyMap<string, XmlElement>,
): void {
  const { make } = context;
  const plain = (text: string): Written => ({ ...at, text });
  const feelOf = (holder: XmlElement | undefined, otherwise: string): Written =>
    (holder === undefined ? null : feelOfHolder(context, holder)) ?? plain(otherwise);
  const contentType = contentTypeOf(inputs);
  // The channel writes a JSON body itself, and would put a string in quotes.
  const [open, close] = /^[^;]*[/+]json\s*(?:;|$)/i.test(contentType)
    ? ['juelJson(', ')']
    : ['juelText(', ', null)'];
  const params = {
    url: feelOf(inputs.get('url'), 'null'),
    method: feelOf(inputs.get('method'), '"POST"'),
    body: joined(at, [open, feelOf(inputs.get('payload'), '""'), close]),
  };
  for (const [name, expression] of Object.entries(params))
    draft.addExtension(make.q('param', at, { name: plain(name), expression }));
  for (const [name, entry] of headersOf(inputs))
    if (name !== 'content-type')
      draft.addExtension(make.q('header', at, { name: plain(name), value: feelOf(entry, 'null') }));
  const channel = ownChannel(context, draft);
  const http = { origin: originOf(inputs.get('url')?.text.trim() ?? ''), contentType };
  context.channelRequests.push({ name: channel.text, use: 'work', place: at.place(), http });
  becomeCall(context, draft, channel);
}

/** Returns null if the URL's host is computed or invalid. */
function originOf(url: string): string | null {
  const [start] = /^https?:\/\/[^/?]*/i.exec(url) ?? [];
  return start === undefined || isJuel(start) || !URL.canParse(start) ? null : new URL(start).origin;
}
