/** The error codes of `channels.yaml`. A deployment with one of them is refused whole. */
import type { CodeTable } from '../../../base/engine-error.ts';
import { mistake, refusal } from '../../codes.ts';

export const channelsCodes = {
  'SUTRA.CHANNELS.YAML_INVALID': refusal(
    'channels.yaml is not readable YAML, nests too deep, or uses anchors or aliases.',
    'Correct the file at the named line and column.',
  ),
  'SUTRA.CHANNELS.KEY_UNKNOWN': mistake(
    'channels.yaml has a key that does not exist.',
    'Move or correct the key as the finding says, or remove it.',
  ),
  'SUTRA.CHANNELS.KEY_MISSING': mistake('A channel lacks a key that it needs.', 'Add the named key.'),
  'SUTRA.CHANNELS.KEY_NOT_APPLICABLE': mistake(
    'A channel has a key that means nothing on its transport or direction.',
    'Remove the key, or change the transport.',
  ),
  'SUTRA.CHANNELS.KEY_NOT_EXECUTED': mistake(
    'A channel has a key that has no effect on its transport or direction.',
    'Remove the key, or move it to the channel on which messages come in.',
  ),
  'SUTRA.CHANNELS.KEYS_CONTRADICT': mistake(
    "Two keys of a channel's task block cannot both apply.",
    'Remove one of the two keys that the finding names.',
  ),
  'SUTRA.CHANNELS.VALUE_INVALID': mistake(
    'A value in channels.yaml has the wrong type or is out of its range.',
    'Write a value as the finding describes it.',
  ),
  'SUTRA.CHANNELS.CEILING_EXCEEDED': mistake(
    "A channel, a service or a call asks for more than the operator's ceiling allows.",
    'Lower the value, or have the operator raise the ceiling sutra.external-task.max-*.',
  ),
  'SUTRA.CHANNELS.NAME_INVALID': mistake(
    'A channel name is blank, longer than 255 characters, or holds control characters.',
    'Choose another name.',
  ),
  'SUTRA.CHANNELS.NAME_DUPLICATE': mistake(
    'Two channels of the package have the same name.',
    'Rename or remove one of them.',
  ),
  'SUTRA.CHANNELS.TRANSPORT_UNKNOWN': mistake(
    'A channel names a transport that does not exist.',
    'Use http, pull, local, rabbitmq, nats, mqtt, kafka or file.',
  ),
  'SUTRA.CHANNELS.TRANSPORT_NOT_BUILT_IN': mistake(
    'A channel names a transport that this build of the engine does not contain.',
    'Use one that the finding names. For AMQP 0-9-1, that is rabbitmq.',
  ),
  'SUTRA.CHANNELS.DIRECTION_INVALID': mistake(
    "A channel's direction does not fit its transport or its bind.",
    'Leave the direction out, or write the one that the finding names.',
  ),
  'SUTRA.CHANNELS.BIND_INVALID': mistake(
    "A channel's bind is not one that its transport can use.",
    'Leave the bind out to have it derived, or write it as the finding describes.',
  ),
  'SUTRA.CHANNELS.BIND_DUPLICATE': mistake(
    'Two channels take messages in at the same address.',
    'Give one of them another path.',
  ),
  'SUTRA.CHANNELS.CODEC_UNKNOWN': mistake(
    'A channel names a codec that does not exist.',
    'Use json, yaml, csv, xml, text, bytes, or urn: and the name of a folder under schemas/.',
  ),
  'SUTRA.CHANNELS.CODEC_NOT_BUILT_IN': mistake(
    'A channel names a codec that this build of the engine does not contain.',
    'Use bytes, and let a worker decode the body.',
  ),
  'SUTRA.CHANNELS.DEDUP_KEY_INVALID': mistake(
    'A dedup-key reads something other than the message.',
    'Use only header, payload and event in the expression.',
  ),
  'SUTRA.CHANNELS.VARIABLE_UNSET': mistake(
    'A channel uses an environment variable that the engine does not have, and gives no default.',
    'Set the variable for every replica and restart them, or write a default.',
  ),
  'SUTRA.CHANNELS.VARIABLE_NOT_READ': mistake(
    'Text in channels.yaml looks like an environment variable, but is used as it stands.',
    'List the name under environment in package.yaml, and use it only in addresses and names.',
  ),
  'SUTRA.CHANNELS.SECRET_LITERAL': mistake(
    'A secret is written into channels.yaml.',
    'Write env:NAME or secret:NAME, and treat the written secret as disclosed: replace it.',
  ),
  'SUTRA.CHANNELS.EFFECT_DROPPED': mistake(
    'Advice: the default `effect: once` does not apply to a channel, because its own `lost-lock` excludes that effect.',
    'Remove `lost-lock`. If the work may be repeated, give the channel `effect: idempotent` or `effect: unknown`.',
  ),
  'SUTRA.CHANNELS.CODEC_MISSING': mistake(
    'Advice: fields of an HTTP response are read, and its channel has no codec. A response that is labelled as text or HTML then has no fields.',
    'Give the channel codec: json, or the codec of its service.',
  ),
  'SUTRA.CHANNELS.PATH_HAS_NO_PARAMETERS': mistake(
    'Advice: the path of a channel has a segment such as `:id`, which matches only that very text.',
    'Use a fixed path, and have the sender put the value into the body, a header or the query.',
  ),
  'SUTRA.CHANNELS.QUERY_NOT_LISTED': mistake(
    'An expression reads a parameter under event.query that no channel lists, so it is always null.',
    'Add the parameter to query of the channel, or correct its name.',
  ),
  'SUTRA.CHANNELS.WEBHOOK_KEY_MISSING': mistake(
    'A channel for webhooks has no key that its signature covers, so a repeated event could be processed twice.',
    'Add a dedup-key from the payload. With hmac or github, idempotency-key-header can also name the header of the signature.',
  ),
} as const satisfies CodeTable;
