/** Reads the keys of a channel that say how its messages are written: `csv` and `cloudevents`. */
import { quoteText } from '../../base/quote-text.ts';
import { CSV_DELIMITERS, type CsvOptions } from '../formats/read-csv.ts';
import { Shape } from '../formats/shape.ts';
import type { CloudEventDefinition, PackageIdentity } from '../model/package-model.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readValues } from './read-connector.ts';

const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';

export function readCsvOptions(channel: YamlEntry): CsvOptions | undefined {
  const entry = channel.entry('csv', 'csv');
  if (entry === undefined) return undefined;
  entry.refuseUnknownKeys(['delimiter', 'decimal', 'header', 'charset', 'columns']);
  const hasHeader = entry.boolean('header') ?? true;
  if (!hasHeader && !entry.has('columns')) entry.missing('columns');
  const charset = entry.text('charset') ?? null;
  if (charset !== null && !isCharset(charset))
    entry.error(INVALID, `there is no charset ${quoteText(charset)}`, 'charset');
  const columns = entry.entry('columns', 'columns');
  const properties = columns
    ?.keys()
    .map((name) => [name, { type: [columns.choice(name, ['string', 'number', 'boolean'])] }] as const);
  return {
    delimiter: entry.choice('delimiter', CSV_DELIMITERS) ?? null,
    decimal: entry.choice('decimal', ['.', ','] as const) ?? null,
    hasHeader,
    charset,
    columns:
      properties === undefined
        ? null
        : new Shape({ properties: Object.fromEntries(properties) }, undefined, columns?.keys()),
  };
}

function isCharset(label: string): boolean {
  try {
    return new TextDecoder(label).encoding !== '';
  } catch {
    return false;
  }
}

/** Source of the names: CloudEvents 1.0, "Naming Conventions". */
export function readCloudEvent(
  channel: YamlEntry,
  { tenant, module }: PackageIdentity,
): CloudEventDefinition | undefined {
  const entry = channel.entry('cloudevents', 'cloudevents');
  if (entry === undefined) return undefined;
  if (!entry.has('type')) entry.missing('type');
  const attributes = new Map([['source', `/${tenant}/${module}`], ...readValues(entry)]);
  attributes.delete('mode');
  for (const [name, value] of attributes) {
    if (!/^[a-z0-9]+$/.test(name))
      entry.error(INVALID, `the name ${quoteText(name)} must be lower-case letters and digits`, name);
    else if (/^(?:data|datacontenttype|specversion)$/.test(name))
      entry.error(INVALID, `the engine sets ${name} itself`, name);
    else if (value === '') entry.error(INVALID, `${name} of cloudevents must not be empty`, name);
  }
  return { mode: entry.choice('mode', ['binary', 'structured'] as const) ?? 'binary', attributes };
}
