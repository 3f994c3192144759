/** Reads what `q:send` and `q:reply` mean in the original format: a destination is an address, and the body is a variable. */
import { sha256 } from '../../../../base/sha256.ts';
import { attributeOf, type XmlElement } from '../../../data/xml/document.ts';
import type { SendDefinition } from '../../../model/model.ts';
import { replyBody, sendBody } from '../../../model/original-body.ts';
import { urlProblem } from '../../channels/bind.ts';
import { TEMPLATE_NAME } from '../../templates/template-directory.ts';
import type { ReadContext } from './context.ts';

/** @param message the `q:send` or `q:reply` of the element `owner` */
export function readBody(
  context: ReadContext,
  owner: XmlElement,
  message: XmlElement,
): Pick<SendDefinition, 'body' | 'isVerbatim'> {
  const body = context.expressions.attribute(message, 'body');
  const isRendered = TEMPLATE_NAME.test(attributeOf(owner, 'implementation') ?? '');
  if (body !== null || isRendered || !context.isOriginalFormat) return { body };
  return { body: message.localName === 'send' ? sendBody() : replyBody(), isVerbatim: true };
}

export function readTarget(
  context: ReadContext,
  send: XmlElement,
): Pick<SendDefinition, 'channel' | 'destination' | 'url'> {
  const url = attributeOf(send, 'destination')?.trim() ?? '';
  if (!/^[a-z][\w+.-]*:\/\//i.test(url))
    return {
      channel: attributeOf(send, 'channel'),
      destination: context.expressions.attribute(send, 'destination'),
    };
  const isPlainHttp = /^https?:/.test(url) && !url.includes('${') && urlProblem(url) === null;
  if (isPlainHttp && context.isOriginalFormat) {
    // The channel is named by the URL's hash, because channel names are logged and a webhook's path is often its secret.
    return { channel: `url-${sha256(url).toString('hex', 0, 6)}`, destination: null, url };
  }
  const message =
    'this address as a destination is not supported; declare an outbound channel for it, and name that channel';
  context.report.error('SUTRA.Q.VALUE_INVALID', send, message);
  return { channel: null, destination: null };
}
