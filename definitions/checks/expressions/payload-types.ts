/** The types of payloads follow from the schemas of their channels. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { anyType, staticTypeOf, type StaticType } from '../../feel/check/static-type.ts';
import type { SourceDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import type { InputDeclaration } from '../../model/variables/signature.ts';
import { payloadTypeOf, type SchemaReading } from './schema-types.ts';
import { payloadTypeOfXsd } from './xsd-types.ts';

/** Gives the type of a channel's payloads, and reads each schema only once. */
export class PayloadTypes {
  readonly #channels: PackageModel['channels'];
  readonly #schemas: PackageModel['schemas'];
  readonly #known = new Map<string, StaticType>();
  readonly #reading: SchemaReading;

  constructor(parts: Pick<PackageModel, 'channels' | 'schemas'>, reading: SchemaReading = 'basic') {
    this.#reading = reading;
    this.#channels = parts.channels;
    this.#schemas = parts.schemas;
  }

  ofSource({ channel, messageType }: SourceDefinition): StaticType {
    return this.of(channel, messageType.kind === 'exact' ? messageType.value : null);
  }

  /** Returns the type of the channel's messages. A `messageType` of null stands for all of them. */
  of(channelName: string, messageType: string | null): StaticType {
    const { schemaName = null, folder } = this.#channels.get(channelName) ?? {};
    const xsd = folder?.xsd ?? null;
    if (xsd === null || this.#reading === 'basic') return this.#ofFolder(schemaName, messageType);
    return getOrAdd(this.#known, JSON.stringify([schemaName, messageType]), () =>
      payloadTypeOfXsd(xsd, messageType),
    );
  }

  /** Returns the type that the channel's `task: input` asks of a request. */
  ofInput(channelName: string): StaticType {
    return this.#ofFolder(
      this.#channels.get(channelName)?.task?.contract?.inputSchemaName ?? null,
      'default',
    );
  }

  ofDeclared({ type }: Pick<InputDeclaration, 'type'>): StaticType {
    return type.kind === 'schema' ? this.#ofFolder(type.schemaName, 'default') : staticTypeOf(type);
  }

  #ofFolder(schemaName: string | null, messageType: string | null): StaticType {
    const folder = schemaName === null ? undefined : this.#schemas.get(schemaName);
    if (folder === undefined) return anyType;
    const key = JSON.stringify([schemaName, messageType]);
    return getOrAdd(this.#known, key, () => payloadTypeOf(folder, messageType, this.#reading));
  }
}
