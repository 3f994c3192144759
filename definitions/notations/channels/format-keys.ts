/** The values that say how a channel's messages are written: `codec`, `charset`, `csv` and `cloudevents`. */
import { isCharset } from '../../../base/http/charset.ts';
import { nearestHint } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { CSV_DELIMITERS, type CsvOptions } from '../../data/formats/read-csv.ts';
import { Shape } from '../../data/formats/shape.ts';
import type { Computed } from '../../model/connector.ts';
import { schemaNameOf } from '../../model/messaging.ts';
import type { ChannelDefinition, Codec } from '../../model/package-model.ts';
import { unsupportedIn } from '../original-words.ts';
import { filledForm, optional, required } from '../yaml/forms.ts';
import { checked, mapOf, mapped, withSchema } from '../yaml/kinds.ts';
import { choice, flag, text } from '../yaml/scalars.ts';
import { computed, withVariables } from './kinds.ts';

const CODECS = ['json', 'yaml', 'text', 'bytes', 'xml', 'csv', 'form'] as const satisfies readonly Codec[];
/** Formats that people ask for, and for which the engine has no decoder. */
const NOT_BUILT_IN = ['avro', 'protobuf', 'cbor', 'msgpack'];
const CODEC_URN = 'urn:sutra:codec:';

export const codec = mapped(
  withSchema(text, { anyOf: [{ enum: CODECS }, { title: 'URN', pattern: '^(urn:|schemas/)' }] }),
  (written, value): Pick<ChannelDefinition, 'codec' | 'schemaName'> | null => {
    const name = written.startsWith(CODEC_URN) ? written.slice(CODEC_URN.length) : written;
    const builtIn = CODECS.find((candidate) => candidate === name);
    if (builtIn !== undefined) return { codec: builtIn, schemaName: null };
    if (NOT_BUILT_IN.includes(name))
      return value.error('SUTRA.CHANNELS.CODEC_NOT_BUILT_IN', `the codec ${name} is not built in; use bytes`);
    const isPath = written.startsWith('schemas/');
    const schemaName = schemaNameOf(
      isPath ? written.replace('schemas', 'urn').replaceAll('/', ':') : written,
    );
    if (schemaName !== null) return { codec: null, schemaName };
    const unsupported = unsupportedIn('codec')(name);
    const unknown = `there is no codec ${quoteText(written)}${nearestHint(name, CODECS)}`;
    return value.error(
      'SUTRA.CHANNELS.CODEC_UNKNOWN',
      unsupported === null ? unknown : `the codec ${name} ${unsupported}`,
    );
  },
);

const noCharset = (label: string): string => `there is no charset ${quoteText(label)}`;

export const charset = checked(text, (label) => (isCharset(label) ? null : noCharset(label)));

const csvCharset = checked(text, (label) =>
  isReadable(label) || isCharset(label) ? null : noCharset(label),
);

function isReadable(label: string): boolean {
  try {
    return new TextDecoder(label).encoding !== '';
  } catch {
    return false;
  }
}

const columns = mapped(mapOf(choice(['string', 'number', 'boolean'])), (types) => {
  const properties = Object.fromEntries([...types].map(([name, type]) => [name, { type: [type] }]));
  return new Shape({ properties }, undefined, [...types.keys()]);
});

const csvForm = filledForm({
  delimiter: optional(choice(CSV_DELIMITERS), 'The sign between cells.'),
  decimal: optional(choice(['.', ',']), 'The decimal mark of numbers.'),
  header: optional(flag, 'Whether the first row names the columns. Default: true.'),
  charset: optional(csvCharset, 'The charset of the text.'),
  columns: optional(columns, 'The columns in their order, each with its type.'),
  'per-row': optional(flag, 'Whether each row of a file is a message.'),
});

export const csv = mapped(csvForm, (entry): CsvOptions => {
  const { header, 'per-row': isPerRow, ...options } = entry.values;
  if (header === false) entry.need('columns');
  return { ...options, hasHeader: header ?? true, ...(isPerRow === true && { isPerRow }) };
});

/** Source of the names: CloudEvents 1.0, "Naming Conventions". */
const attribute = checked(computed, (read, { key: name }) => {
  if (!/^[a-z0-9]+$/.test(name)) return `the name ${quoteText(name)} must be lower-case letters and digits`;
  if (/^(?:data|datacontenttype|specversion)$/.test(name)) return `the engine sets ${name} itself`;
  return read === '' ? `${name} of cloudevents must not be empty` : null;
});

const eventForm = filledForm(
  {
    mode: optional(choice(['binary', 'structured']), 'How the event is written. Default: `binary`.'),
    type: required(attribute, 'The type of the event. Any further key is an attribute too.'),
    source: optional(withVariables(attribute), 'The source of the event. Default: `/<tenant>/<module>`.'),
  },
  { others: attribute.schema },
);

export const cloudEvents = mapped(eventForm, (entry) => {
  const attributes = new Map<string, Computed>();
  const typedConstants = new Map<string, number | boolean>();
  for (const { value } of entry.without('mode').entries) {
    const { key: name, scalar } = value;
    const read = name === 'type' || name === 'source' ? entry.values[name] : attribute.read(value, null);
    if (read !== null) attributes.set(name, read);
    if ((typeof scalar === 'number' || typeof scalar === 'boolean') && String(scalar) === read)
      typedConstants.set(name, scalar);
  }
  return { mode: entry.values.mode, attributes, typedConstants };
});
