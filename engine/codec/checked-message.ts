/** Decodes and validates a message. If the package handles invalid messages itself, the message carries its issues along. */
import { EngineError } from '../../base/engine-error.ts';
import { namedCharset } from '../../base/http/charset.ts';
import { bodyText } from '../../definitions/data/formats/body-text.ts';
import { formatOf } from '../../definitions/data/formats/media-format.ts';
import type { ChannelDefinition } from '../../definitions/model/package-model.ts';
import type { InboundMessage } from '../core/state/inbound-message.ts';
import type { InboundDelivery } from '../ports/transport.ts';
import type { DecodedChannel } from './codec.ts';
import { cleanHeaders, decodeMessage, queryAttribute } from './decode.ts';
import { asCodecErrors, xmlText } from './text-formats.ts';
import { issuesOf, validatePayload, type Schemas } from './validate.ts';

export type CheckedChannel = DecodedChannel & Pick<ChannelDefinition, 'routesIssues' | 'keepsText'>;

/** @param model if it is undefined, JSON Schemas are not checked @throws EngineError */
export function checkedMessage(
  model: Schemas | undefined,
  channel: CheckedChannel,
  delivery: InboundDelivery,
): InboundMessage {
  const { body, contentType } = delivery;
  const message =
    channel.routesIssues === true
      ? withIssues(model, channel, delivery)
      : validMessage(model, channel, delivery);
  if (channel.keepsText !== true || message.check?.isUnreadable === true || channel.codec === 'bytes')
    return message;
  const text = asCodecErrors(channel, 'text', () =>
    channel.codec === 'xml' || formatOf(contentType) === 'xml'
      ? xmlText(body, contentType, channel.charset)
      : bodyText(body, namedCharset(contentType) ?? channel.charset ?? null),
  );
  return { ...message, check: { text, ...message.check } };
}

function validMessage(
  model: Schemas | undefined,
  channel: CheckedChannel,
  delivery: InboundDelivery,
): InboundMessage {
  const message = decodeMessage(channel, delivery);
  if (model !== undefined) validatePayload(model, channel, message, delivery.body.length);
  return message;
}

function withIssues(
  model: Schemas | undefined,
  channel: CheckedChannel,
  delivery: InboundDelivery,
): InboundMessage {
  try {
    const message = decodeMessage(channel, delivery);
    const issues = model === undefined ? [] : issuesOf(model, channel, message, delivery.body.length);
    return issues.length === 0 ? message : { ...message, check: { issues } };
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'SUTRA.CODEC.PAYLOAD_INVALID') throw error;
    const headers = cleanHeaders(delivery.headers);
    const issue = {
      code: 'SUTRA.RUNTIME.CODEC.DECODE_FAILED',
      severity: 'ERROR',
      path: '',
      message: error.message,
      value: null,
    } as const;
    return {
      payload: null,
      headers,
      event: queryAttribute(channel, delivery),
      messageType: headers['message-type'] ?? null,
      check: { issues: [issue], isUnreadable: true },
    };
  }
}
