/** Checks a channel's `csv`, `charset`, `cloudevents` and `cloudevents-mode` against each other and against its transport. */
import type { BrokerAddress } from '../../../base/broker-address.ts';
import { isCharset } from '../../../base/http/charset.ts';
import type { ChannelDefinition, CloudEventDefinition, PackageIdentity } from '../../model/package-model.ts';
import { withoutNulls } from '../yaml/forms.ts';
import type { ChannelEntry } from './channel-keys.ts';
import { NOT_APPLICABLE } from './kinds.ts';

type Formats = Pick<ChannelDefinition, 'csv' | 'charset' | 'cloudEvent' | 'eventMode'>;

export function readFormats(
  entry: ChannelEntry,
  direction: ChannelDefinition['direction'],
  identity: PackageIdentity,
): Formats {
  const { csv, codec, transport } = entry.values;
  if (csv !== null && codec?.codec !== 'csv') entry.refuse('csv', 'needs codec: csv');
  if (csv?.isPerRow && (transport?.broker?.place !== 'folder' || direction !== 'inbound'))
    entry.errorAt('csv', NOT_APPLICABLE, 'per-row of csv is for an inbound file channel');
  if (csv?.charset) entry.get('charset')?.error(NOT_APPLICABLE, 'csv names a charset already');
  const charset = entry.values.charset ?? (csv?.charset && isCharset(csv.charset) ? csv.charset : null);
  const mode = entry.values['cloudevents-mode'] ?? 'auto';
  const isSent =
    (mode === 'binary' || mode === 'structured') && direction !== 'inbound' && transport?.isRemote === true;
  const cloudEvent = cloudEventOf(entry, identity, isSent ? mode : null);
  const isFixed = mode === 'none' || (mode !== 'auto' && direction === 'inbound');
  return withoutNulls({ csv, charset, cloudEvent, eventMode: isFixed ? mode : null });
}

/** Picks the settings of a channel's formats that its transport must know. */
export function brokerFormats({ csv, charset, eventMode }: Formats): Pick<BrokerAddress, 'rows' | 'events'> {
  const events =
    eventMode === 'none' || eventMode === 'structured' ? eventMode : eventMode === 'binary' && 'typed';
  if (csv?.isPerRow !== true) return events ? { events } : {};
  const { delimiter, decimal, hasHeader, columns } = csv;
  return {
    events: 'none',
    rows: { delimiter, decimal, hasHeader, charset: charset ?? csv.charset, names: columns?.names ?? [] },
  };
}

/** `mode` comes from `cloudevents-mode`. With it, a channel without `cloudevents` sends events too. */
function cloudEventOf(
  { values: { cloudevents: written, name } }: ChannelEntry,
  { tenant, module }: PackageIdentity,
  mode: CloudEventDefinition['mode'] | null,
): CloudEventDefinition | null {
  const source = ['source', `/${tenant}/${module}`] as const;
  if (written === null) return mode && { mode, attributes: new Map([source, ['type', name ?? '']]) };
  return {
    ...written,
    mode: written.mode ?? mode ?? 'binary',
    attributes: new Map([source, ...written.attributes]),
  };
}
