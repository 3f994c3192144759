/** Reads the keys of a channel that say how its messages are written: `csv`, `charset`, `cloudevents` and `cloudevents-mode`. */
import type { BrokerAddress } from '../../../base/broker-address.ts';
import { isCharset } from '../../../base/http/charset.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { CSV_DELIMITERS, type CsvOptions } from '../../data/formats/read-csv.ts';
import { Shape } from '../../data/formats/shape.ts';
import { hasBehaviour, keptMeaning, type Edition } from '../../edition.ts';
import type { ChannelDefinition, CloudEventDefinition, PackageIdentity } from '../../model/package-model.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readValues } from './read-connector.ts';
import type { TransportKind } from './transports.ts';

const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';
const NOT_APPLICABLE = 'SUTRA.CHANNELS.KEY_NOT_APPLICABLE';

type Formats = Pick<ChannelDefinition, 'csv' | 'charset' | 'cloudEvent' | 'eventMode'>;

export function readFormats(
  entry: YamlEntry,
  { name, codec, direction }: Pick<ChannelDefinition, 'name' | 'codec' | 'direction'>,
  transport: TransportKind | null,
  identity: PackageIdentity,
  edition: Edition | undefined,
): Formats {
  const isCurrent = hasBehaviour({ edition }, 'declared-formats');
  const csv = readCsvOptions(entry, isCurrent);
  if (csv !== undefined && codec !== 'csv') entry.error(NOT_APPLICABLE, 'csv needs codec: csv', 'csv');
  if (csv?.isPerRow && (transport?.broker?.place !== 'folder' || direction !== 'inbound'))
    entry.error(NOT_APPLICABLE, 'per-row of csv is for an inbound file channel', 'csv');
  if (csv?.charset && entry.has('charset'))
    entry.error(NOT_APPLICABLE, 'csv names a charset already', 'charset');
  const charset =
    readCharset(entry, isCharset) ??
    (isCurrent && csv?.charset && isCharset(csv.charset) ? csv.charset : null);
  const mode =
    entry.choice('cloudevents-mode', ['auto', 'binary', 'structured', 'wrap', 'none'] as const) ?? 'auto';
  const isSent =
    (mode === 'binary' || mode === 'structured') && direction !== 'inbound' && transport?.isRemote === true;
  const cloudEvent = readCloudEvent(entry, name, identity, isSent ? mode : null);
  const isFixed = mode === 'none' || (mode !== 'auto' && direction === 'inbound');
  if (!isCurrent) {
    const isOnMqtt = cloudEvent?.mode === 'binary' && transport?.broker?.place === 'topic';
    const newer = { charset: true, 'cloudevents-mode': true, codec: codec === 'form', cloudevents: isOnMqtt };
    for (const [key, isNew] of Object.entries(newer))
      if (isNew && entry.has(key)) entry.error(INVALID, `this ${key} needs release 0.3.0`, key);
    const { code, message } = keptMeaning('CSV is written in UTF-8');
    if (csv?.charset && direction !== 'inbound') entry.file.note('warning', code, message, entry.at('csv'));
  }
  return {
    ...(csv && { csv }),
    ...(charset && { charset }),
    ...(cloudEvent && { cloudEvent }),
    ...(isFixed && { eventMode: mode }),
  };
}

/** Picks the settings of a channel's formats that its transport must know. */
export function brokerFormats(
  { csv, charset, eventMode }: Formats,
  edition: Edition | undefined,
): Pick<BrokerAddress, 'rows' | 'events'> {
  const isTyped = eventMode === 'binary' || !hasBehaviour({ edition }, 'declared-formats');
  const events = eventMode === 'none' || eventMode === 'structured' ? eventMode : isTyped && 'typed';
  if (csv?.isPerRow !== true) return events ? { events } : {};
  const { delimiter, decimal, hasHeader, columns } = csv;
  return {
    events: 'none',
    rows: { delimiter, decimal, hasHeader, charset: charset ?? csv.charset, names: columns?.names ?? [] },
  };
}

export const CSV_KEYS = ['delimiter', 'decimal', 'header', 'charset', 'columns'];

function readCsvOptions(channel: YamlEntry, isCurrent: boolean): CsvOptions | undefined {
  const entry = channel.entry('csv', 'csv');
  if (entry === undefined) return undefined;
  entry.refuseUnknownKeys([...CSV_KEYS, ...(isCurrent ? ['per-row'] : [])]);
  const hasHeader = entry.boolean('header') ?? true;
  if (!hasHeader && !entry.has('columns')) entry.missing('columns');
  const charset = readCharset(entry, (label) => isReadable(label) || (isCurrent && isCharset(label)));
  const columns = entry.entry('columns', 'columns');
  const properties = columns
    ?.keys()
    .map((name) => [name, { type: [columns.choice(name, ['string', 'number', 'boolean'])] }] as const);
  return {
    delimiter: entry.choice('delimiter', CSV_DELIMITERS) ?? null,
    decimal: entry.choice('decimal', ['.', ','] as const) ?? null,
    hasHeader,
    charset,
    ...(entry.boolean('per-row') && { isPerRow: true }),
    columns:
      properties === undefined
        ? null
        : new Shape({ properties: Object.fromEntries(properties) }, undefined, columns?.keys()),
  };
}

function readCharset(entry: YamlEntry, isKnown: (label: string) => boolean): string | null {
  const charset = entry.text('charset') ?? null;
  if (charset !== null && !isKnown(charset))
    entry.error(INVALID, `there is no charset ${quoteText(charset)}`, 'charset');
  return charset;
}

function isReadable(label: string): boolean {
  try {
    return new TextDecoder(label).encoding !== '';
  } catch {
    return false;
  }
}

/** Reads `cloudevents`. `mode` comes from `cloudevents-mode`. Source of the names: CloudEvents 1.0, "Naming Conventions". */
function readCloudEvent(
  channel: YamlEntry,
  channelName: string,
  { tenant, module }: PackageIdentity,
  mode: CloudEventDefinition['mode'] | null,
): CloudEventDefinition | undefined {
  const entry = channel.entry('cloudevents', 'cloudevents');
  const source = ['source', `/${tenant}/${module}`] as const;
  if (entry === undefined)
    return mode === null ? undefined : { mode, attributes: new Map([source, ['type', channelName]]) };
  if (!entry.has('type')) entry.missing('type');
  const attributes = new Map([source, ...readValues(entry)]);
  attributes.delete('mode');
  const typedConstants = new Map<string, number | boolean>();
  for (const [name, value] of attributes) {
    const typed: unknown = entry.node(name)?.toJSON();
    if ((typeof typed === 'number' || typeof typed === 'boolean') && String(typed) === value)
      typedConstants.set(name, typed);
    if (!/^[a-z0-9]+$/.test(name))
      entry.error(INVALID, `the name ${quoteText(name)} must be lower-case letters and digits`, name);
    else if (/^(?:data|datacontenttype|specversion)$/.test(name))
      entry.error(INVALID, `the engine sets ${name} itself`, name);
    else if (value === '') entry.error(INVALID, `${name} of cloudevents must not be empty`, name);
  }
  return {
    mode: entry.choice('mode', ['binary', 'structured'] as const) ?? mode ?? 'binary',
    attributes,
    typedConstants,
  };
}
