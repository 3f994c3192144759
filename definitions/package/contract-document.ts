/** The part of a contract that workers rely on, and that therefore cannot change under a version. */
import { createHash } from 'node:crypto';
import { withSortedKeys } from '../data/formats/compile-schema.ts';
import type { ChannelDefinition, PackageModel } from '../model/package-model.ts';
import { DEFAULT_TERMS, type TaskTerms } from '../model/task-contract.ts';
import { transportKindOf } from '../notations/channels/transports.ts';

export interface ContractDocument {
  readonly effect: string;
  /** This maps message types to their schemas. It is null if any input is allowed. */
  readonly input: Readonly<Record<string, unknown>> | null;
  /** Schemas by message type, or the name of a codec. */
  readonly output: Readonly<Record<string, unknown>> | string | null;
}

/** Whether the channel hands out tasks. Every such channel has a contract, even if it states none of its terms. */
export function hasContract(channel: ChannelDefinition): boolean {
  return transportKindOf(channel)?.hasWorkers === true;
}

export function contractTermsOf({ task }: ChannelDefinition): TaskTerms {
  return task?.contract?.terms ?? DEFAULT_TERMS;
}

export function contractDocumentOf(model: PackageModel, channel: ChannelDefinition): ContractDocument {
  const schemasOf = (name: string | null): ContractDocument['input'] =>
    name === null ? null : Object.fromEntries(model.schemas.get(name) ?? []);
  const contract = channel.task?.contract;
  return {
    effect: contract?.terms.effect ?? 'unknown',
    input: schemasOf(contract?.inputSchemaName ?? null),
    output: schemasOf(channel.schemaName) ?? channel.codec,
  };
}

/** Returns the contract's SHA-256 in hex. White space, the order of keys and the names of schema folders do not change it. */
export function contractDigest(document: ContractDocument): string {
  return createHash('sha256').update(JSON.stringify(document, withSortedKeys)).digest('hex');
}

/** Names the parts that differ. */
export function contractDifferences(one: ContractDocument, other: ContractDocument): readonly string[] {
  const names = { effect: 'effect', input: 'input schema', output: 'output schema' } as const;
  const sortedJson = (part: unknown): string => JSON.stringify(part, withSortedKeys);
  return (['effect', 'input', 'output'] as const)
    .filter((key) => sortedJson(one[key]) !== sortedJson(other[key]))
    .map((key) => names[key]);
}
