/**
 * Binds each BPMN message for which the file names no channel to a channel with the message's name.
 *
 * A caught message finds its instance by the key of Zeebe's subscription, or else by the variable `businessKey`.
 * The message brings the key in a header, or else in its payload; the rest of its payload becomes variables.
 */
import { attributeOf, findAttribute, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { type Written, writtenAttribute } from '../data/xml/source-text.ts';
import { ANY_MESSAGE, channelOfMessage, keyExpression } from '../model/vendor-model.ts';
import { type DialectContext, textAt, refuse, requestChannel } from './dialect-context.ts';
import type { ElementDraft } from './element-draft.ts';
import { feelOfJuel, isJuel } from './juel/written.ts';
import { ownAttribute, zeebeElement } from './vendor-settings.ts';
import { constantText, feelOfZeebe, isZeebeExpression } from './zeebe/expressions.ts';

/** The variable that holds the business key, and the alias by which an instance is found. */
const BUSINESS_KEY = 'businessKey';

/** Returns a message's name, or its id if it has no name. */
function nameOf(context: DialectContext, message: XmlElement): Written | null {
  const attribute = findAttribute(message, 'name');
  if (attribute !== null && attribute.value.trim() !== '')
    return writtenAttribute(context.document, message, attribute);
  const id = attributeOf(message, 'id');
  return id === null ? null : textAt(context, message, id);
}

/** Returns null if the message's name depends on variables. */
function constantName(name: Written): string | null {
  const isExpression = isZeebeExpression(name) || isJuel(name.text);
  if (!isExpression) return name.text.trim();
  return isZeebeExpression(name) ? (constantText(name)?.text.trim() ?? null) : null;
}

/** Requests a message's channel. @param waiter the element that may compute the name, or null if the name must be fixed */
function channelOf(
  context: DialectContext,
  message: XmlElement,
  use: 'catch' | 'throw',
  waiter: ElementDraft | null,
): Written | null {
  const written = nameOf(context, message);
  if (written === null) return null;
  const name = constantName(written);
  if (name !== null) {
    const text = channelOfMessage(name);
    return requestChannel(context, { ...written, text }, use, text === name ? undefined : name);
  }
  if (waiter === null) {
    const why =
      use === 'catch' ? 'a process starts on a fixed name only' : 'only a fixed name can be sent here';
    const text = `the message name ${shown(written.text)} depends on variables, and ${why}`;
    refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', written, text);
  } else {
    const expression = isZeebeExpression(written) ? feelOfZeebe(written) : feelOfJuel(context, written);
    if (expression !== null)
      waiter.addExtension(context.make.semantics('computedName', written, { expression }));
  }
  return requestChannel(context, { ...written, text: ANY_MESSAGE }, use);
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
  const channel = channelOf(context, message, 'catch', isStart ? null : draft);
  if (channel === null) return;
  const { make } = context;
  const at = textAt(context, draft.base, '');
  draft.addExtension(make.q('source', at, { channel, merge: { ...at, text: 'true' } }));
  if (!isStart) draft.addExtension(make.q('alias', at, keyOf(context, draft, message, channel)));
  else if (context.isCamunda7) registerBusinessKey(context, draft, keyExpression('business-key'));
}

/**
 * Registers the business key as an alias, so that an instance can be found by it from its start, as in Camunda 7. An instance
 * without a business key gets no alias.
 */
export function registerBusinessKey(context: DialectContext, draft: ElementDraft, feel = BUSINESS_KEY): void {
  if (draft.hasQ('alias')) return;
  const name = textAt(context, draft.base, BUSINESS_KEY);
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
        name: textAt(context, draft.base, BUSINESS_KEY),
        expression: textAt(context, draft.base, BUSINESS_KEY),
        message: textAt(context, draft.base, keyExpression('business-key')),
      }
    : {
        name: channel,
        // Camunda 8 refuses a key without `=`. Before version 0.23 Zeebe read it as the path of a variable.
        expression: isZeebeExpression(key) ? feelOfZeebe(key) : key,
        message: textAt(context, draft.base, keyExpression('correlation-key')),
      };
}

/** Lets the holder (a definition or a send task) send its message on the channel of its name. */
export function sendOnChannel(context: DialectContext, draft: ElementDraft, message: XmlElement): void {
  const channel = channelOf(context, message, 'throw', null);
  if (channel === null) return;
  draft.addExtension(context.make.q('send', textAt(context, draft.base, ''), { channel }));
}
