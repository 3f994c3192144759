/** Defines what the main thread and the decoding thread say to each other, and how a channel is described between them. */
import type { EngineError } from '../../../base/engine-error.ts';
import type { HeapLimits } from '../../../base/heap-limits.ts';
import { runInSlices } from '../../../base/steps.ts';
import { originalOf, withNearestDoubles } from '../../../definitions/data/formats/exact-keywords.ts';
import type { CsvOptions } from '../../../definitions/data/formats/read-csv.ts';
import { Shape } from '../../../definitions/data/formats/shape.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import type { XsdSource } from '../../../definitions/data/xsd/xsd-codec.ts';
import { XsdFiles } from '../../../definitions/data/xsd/xsd-files.ts';
import type { CodecFolder } from '../../../definitions/model/package-model.ts';
import type { InboundDelivery } from '../../ports/transport.ts';
import type { CheckedChannel } from '../checked-message.ts';
import { parseOwnJson, type Piece } from './value-pieces.ts';

/** Each request gets one reply. To read a body, send `decode` or `json`, and then `next` until the reply is not a piece. */
export type ToThread =
  | {
      readonly kind: 'channel';
      readonly channelId: number;
      readonly channel: ChannelData;
      readonly limits: HeapLimits;
    }
  | {
      readonly kind: 'decode';
      readonly channelId: number;
      readonly delivery: InboundDelivery;
      /** Whether the payload is checked against the channel's JSON Schemas. */
      readonly isValidated: boolean;
    }
  | { readonly kind: 'json'; readonly body: Uint8Array; readonly limits: HeapLimits }
  | { readonly kind: 'next' };

export type FromThread =
  | { readonly kind: 'piece'; readonly piece: Piece }
  | { readonly kind: 'done' }
  | ({ readonly kind: 'refused' } & Pick<EngineError, 'code' | 'message' | 'attributes'>);

/** Describes a channel without its classes and functions, which cannot be sent to a thread. */
export interface ChannelData {
  readonly plain: Omit<CheckedChannel, 'schemas' | 'csv' | 'folder'>;
  /** Each JSON Schema is its name and its text. */
  readonly schemas: readonly (readonly [string, string])[] | undefined;
  readonly csv:
    | (Omit<CsvOptions, 'columns'> & { readonly columns: Pick<Shape, 'root' | 'names'> | null })
    | undefined;
  readonly folder: { readonly formats: CodecFolder['formats']; readonly xsd: XsdSource | null } | undefined;
}

export function channelData(channel: CheckedChannel): ChannelData {
  const {
    name,
    codec,
    schemaName,
    charset,
    eventMode,
    auth,
    routesIssues,
    keepsText,
    query,
    schemas,
    csv,
    folder,
  } = channel;
  // The type makes the compiler ask for each key that a channel's reading comes to depend on.
  const plain: Record<keyof ChannelData['plain'], unknown> = {
    name,
    codec,
    schemaName,
    charset,
    eventMode,
    auth,
    routesIssues,
    keepsText,
    query,
  };
  return {
    plain: plain as ChannelData['plain'],
    schemas: schemas && [...schemas].map(([file, schema]) => [file, toPlainJson(originalOf(schema))]),
    csv: csv && { ...csv, columns: csv.columns && { root: csv.columns.root, names: csv.columns.names } },
    folder: folder && { formats: folder.formats, xsd: folder.xsd?.source ?? null },
  };
}

export async function channelOf({ plain, schemas, csv, folder }: ChannelData): Promise<CheckedChannel> {
  const source = folder?.xsd ?? null;
  const xsd = source && (await runInSlices(new XsdFiles(source.files).codecOf(source.paths)));
  const columns = csv?.columns ? new Shape(csv.columns.root, undefined, csv.columns.names) : null;
  return {
    ...plain,
    ...(schemas && {
      schemas: new Map(schemas.map(([file, json]) => [file, withNearestDoubles(parseOwnJson(json))])),
    }),
    ...(csv && { csv: { ...csv, columns } }),
    ...(folder && { folder: { formats: folder.formats, xsd } }),
  };
}
