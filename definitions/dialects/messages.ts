/**
 * Messages of BPMN whose file names no channel: they come and go on the channel of the message's name.
 *
 * A caught message finds its instance by the key that Zeebe's subscription says, else by the variable `businessKey`.
 * The message brings the key in a header, or else in its payload; the rest of its payload becomes variables.
 */
import { attributeOf, type XmlElement } from '../xml/document.ts';
import { shown } from '../xml/shown.ts';
import { type Written, writtenAttribute } from '../xml/source-text.ts';
import { type DialectContext, isCorrected, made, refuse, requestChannel } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { isJuel } from './juel-written.ts';
import { ownAttribute, zeebeElement } from './vendor-settings.ts';
import { constantText, feelOfZeebe, isZeebeExpression } from './zeebe-expressions.ts';

/** The variable that holds the business key, and the alias by which an instance is found. */
const BUSINESS_KEY = 'businessKey';

/** Requests the channel of a message: its name, with `-` for spaces; without a name its id. */
function channelOf(context: DialectContext, message: XmlElement, use: 'catch' | 'throw'): Written | null {
  const attribute = message.attributes.find(
    ({ namespace, localName, value }) => namespace === '' && localName === 'name' && value.trim() !== '',
  );
  const id = attributeOf(message, 'id');
  if (attribute === undefined)
    return id === null ? null : requestChannel(context, made(context, message, id), use);
  const written = writtenAttribute(context.document, message, attribute);
  const name = constantName(context, written).trim();
  const text = name.replace(/\s+/g, '-');
  return requestChannel(context, { ...written, text }, use, text === name ? undefined : name);
}

/** Channels exist from the deployment on, so a name that depends on variables is refused. */
function constantName(context: DialectContext, name: Written): string {
  const isExpression = isZeebeExpression(name) || isJuel(name.text);
  if (!isExpression || !isCorrected(context, name, 'this expression is taken for the name itself'))
    return name.text;
  const constant = isZeebeExpression(name) ? constantText(name) : null;
  if (constant !== null) return constant.text;
  const message = `the message name ${shown(name.text)} is an expression, which is not evaluated; use a fixed name, and tell instances apart by the correlation key`;
  refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', name, message);
  return name.text;
}

/** The message that a `messageRef` names. */
export function messageOf({ roots }: DialectContext, holder: XmlElement): XmlElement | null {
  const reference = (attributeOf(holder, 'messageRef') ?? '').trim().replace(/^[^:]*:/, '');
  const message = roots.get(reference);
  return message?.localName === 'message' ? message : null;
}

/** Lets the holder (a definition or a receive task) wait on the channel of its message. */
export function waitOnChannel(
  context: DialectContext,
  draft: ElementDraft,
  message: XmlElement,
  isStart: boolean,
): void {
  const channel = channelOf(context, message, 'catch');
  if (channel === null) return;
  const { make } = context;
  const at = made(context, draft.base, '');
  draft.addExtension(make.q('source', at, { channel, merge: { ...at, text: 'true' } }));
  if (!isStart) draft.addExtension(make.q('alias', at, keyOf(context, draft, message, channel)));
  else if (context.isCamunda7) registerBusinessKey(context, draft, brought('business-key', BUSINESS_KEY));
}

/**
 * In Camunda 7 an instance has its business key from the start on, also before it waits for a message: the alias lets
 * it be found by. Without a business key there is no alias.
 */
export function registerBusinessKey(context: DialectContext, draft: ElementDraft, feel = BUSINESS_KEY): void {
  if (draft.hasQ('alias')) return;
  const name = made(context, draft.base, BUSINESS_KEY);
  draft.addExtension(context.make.q('alias', name, { name, expression: { ...name, text: feel } }));
}

function keyOf(
  context: DialectContext,
  draft: ElementDraft,
  message: XmlElement,
  channel: Written,
): Readonly<Record<string, Written>> {
  const subscription = zeebeElement(message, 'subscription');
  const key = subscription === null ? null : ownAttribute(context, subscription, 'correlationKey');
  return key === null
    ? {
        name: made(context, draft.base, BUSINESS_KEY),
        expression: made(context, draft.base, BUSINESS_KEY),
        message: made(context, draft.base, brought('business-key', BUSINESS_KEY)),
      }
    : {
        name: channel,
        expression: isPath(context, key) ? key : feelOfZeebe(key),
        message: made(context, draft.base, brought('correlation-key', 'correlationKey')),
      };
}

/** Camunda 8 refuses a key without `=`. Before version 0.23 Zeebe read it as the path of a variable. */
function isPath(context: DialectContext, key: Written): boolean {
  return !isZeebeExpression(key) && isCorrected(context, key, 'this correlation key is a fixed text');
}

function brought(header: string, variable: string): string {
  const inHeader = `get value(header, "${header}")`;
  return `if ${inHeader} != null then ${inHeader} else payload.${variable}`;
}

/** Lets the holder (a definition or a send task) send its message on the channel of its name. */
export function sendOnChannel(context: DialectContext, draft: ElementDraft, message: XmlElement): void {
  const channel = channelOf(context, message, 'throw');
  if (channel === null) return;
  draft.addExtension(context.make.q('send', made(context, draft.base, ''), { channel }));
}
