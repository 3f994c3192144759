/**
 * Summarises what the engine asks of every live version: where it waits, what it calls, and which of its names are sensitive.
 * A summary is stored with its deployment, so these questions compile no draining version (`lazy-model.ts`).
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { sha256 } from '../../base/sha256.ts';
import type { CompiledExpression } from '../../definitions/feel.ts';
import type { Pin } from '../../definitions/model/call-binding.ts';
import {
  messageTriggersOf,
  startPointsOf,
  type FlowNode,
  type ProcessDefinition,
} from '../../definitions/model/model.ts';
import { hasUserTasks, type PackageModel } from '../../definitions/model/package-model.ts';
import { declaredSecretsOf } from '../../definitions/model/variables/declarations.ts';
import { mentionsOf } from '../../definitions/model/variables/mentions.ts';
import { ANY_MESSAGE } from '../../definitions/model/vendor-model.ts';
import { callsOf, decisionsIn, tagIn, type Call, type CalledKind } from '../../definitions/package/calls.ts';
import { formOfReceivers } from '../../definitions/package/report/changes.ts';
import { waitsIn, type ChannelWait } from './channel-waits.ts';
import { copySourcesIn, spread, type CopySources } from './copy-sources.ts';
import { inputUsesOf, type InputUse, type SecretCopy } from './hidden-inputs.ts';

/** The value of the binding is null if an expression gives it. */
export type BoundCall = Omit<Call, 'binding'> & { readonly binding: Pin<string | null> };

/** Says which secrets a process makes, and which processes may make more of its data. */
export interface ProcessSecrets {
  readonly id: string;
  readonly declaredSecrets: readonly string[];
  readonly copySources: readonly CopySources[];
  /** Only the same version serves these calls. */
  readonly inwardIds: readonly (string | null)[];
  readonly outwardIds: readonly (string | null)[];
}

/** All of this is JSON data, except the definitions of the waits' aliases. */
export interface VersionSummary {
  readonly waits: readonly ChannelWait[];
  /** A running instance can catch a message on these channels. `ANY_MESSAGE` stands for computed names. */
  readonly caughtChannels: readonly string[];
  readonly messageStarts: readonly { readonly processId: string; readonly channel: string }[];
  /** The version tags of the processes and decisions, by names such as `process order`. */
  readonly tags: Readonly<Record<string, string | null>>;
  readonly boundCalls: readonly BoundCall[];
  /** The ids of the processes that this version calls. Null stands for a computed id. */
  readonly calledIds: readonly (string | null)[];
  /** Those of the called ids that another version may serve. */
  readonly outwardIds: readonly (string | null)[];
  /** A process declares a sensitive name, or has a redactor. */
  readonly hasSecrets: boolean;
  /** The names that are declared sensitive. */
  readonly hiddenNames: readonly string[];
  /** The model may derive these names from a secret. */
  readonly derivedNames: readonly string[];
  readonly processSecrets: readonly ProcessSecrets[];
  readonly secretCopies: readonly SecretCopy[];
  /** The keys are of the type `InputName`. */
  readonly inputUses: Readonly<Record<string, InputUse>>;
  /** The key of a message may be sensitive. */
  readonly hasSensitiveKey: boolean;
  /** A hash of the starts and waits, with their keys. */
  readonly receiversDigest: string;
  readonly hasUserTasks: boolean;
  /** The processes use these stores of `datastores.yaml`. */
  readonly usedStores: readonly string[];
}

const summaries = new WeakMap<PackageModel, VersionSummary>();

export function summaryOf(model: PackageModel): VersionSummary {
  return getOrAdd(summaries, model, () => summarise(model));
}

export function hasSecrets({ model }: { readonly model: PackageModel }): boolean {
  return summaryOf(model).hasSecrets;
}

/** Gives a model its stored summary, so that `summaryOf` does not compile it. */
export function keepSummary(model: PackageModel, summary: VersionSummary): void {
  summaries.set(model, summary);
}

/** Returns the version tag of the process or decision with that id, or null if the version has none. */
export function tagOf(model: PackageModel, kind: CalledKind, id: string): string | null {
  return summaryOf(model).tags[`${kind} ${id}`] ?? null;
}

function summarise(model: PackageModel): VersionSummary {
  const processes = [...model.processes.values()];
  // All processes of a package have the same declared names.
  const secrets = processes[0]?.secrets;
  const hiddenNames = secrets?.names ?? [];
  const derivedNames = [...new Set(processes.flatMap((each) => [...(each.secrets?.derived.keys() ?? [])]))];
  const tagsOf = (kind: CalledKind, owners: readonly { readonly id: string }[]) =>
    owners.map(({ id }) => [`${kind} ${id}`, tagIn(model, kind, id)] as const);
  const calls = processes.flatMap(callsOf);
  const isOutward = ({ id, binding }: Call): boolean =>
    id === null || binding !== 'caller' || !model.processes.has(id);
  const processSecrets = processes.map((process): ProcessSecrets => ({
    id: process.id,
    declaredSecrets: declaredSecretsOf(process),
    copySources: copySourcesIn(process),
    inwardIds: processIdsOf(callsOf(process).filter((call) => !isOutward(call))),
    outwardIds: processIdsOf(callsOf(process).filter(isOutward)),
  }));
  return {
    waits: waitsIn(processes),
    caughtChannels: [...new Set(processes.flatMap(caughtChannelsOf))],
    messageStarts: processes.flatMap((process) =>
      startPointsOf(process).flatMap(({ event }) =>
        event.kind === 'message' ? { processId: process.id, channel: event.source.channel } : [],
      ),
    ),
    tags: Object.fromEntries([...tagsOf('process', processes), ...tagsOf('decision', decisionsIn(model))]),
    boundCalls: calls.flatMap(boundCallOf),
    calledIds: processIdsOf(calls),
    outwardIds: processIdsOf(calls.filter(isOutward)),
    hasSecrets: secrets !== undefined,
    hiddenNames,
    derivedNames,
    processSecrets,
    secretCopies: secretCopiesIn(processSecrets),
    inputUses: inputUsesOf(processes),
    hasSensitiveKey: secrets !== undefined && hasSensitiveKey(model, [...hiddenNames, ...derivedNames]),
    receiversDigest: sha256(formOfReceivers(model)).toString('base64url'),
    hasUserTasks: hasUserTasks(model),
    usedStores: (model.stores ?? []).flatMap(({ name, isUsed }) => (isUsed ? name : [])),
  };
}

function secretCopiesIn(processes: readonly ProcessSecrets[]): readonly SecretCopy[] {
  const declared = new Set(processes.flatMap(({ declaredSecrets }) => declaredSecrets));
  const copies = processes.flatMap(({ copySources }) => copySources);
  return [...declared].flatMap((secret) =>
    [...spread([secret], copies)]
      .filter((source) => !declared.has(source))
      .map((source): SecretCopy => [source, secret]),
  );
}

function processIdsOf(calls: readonly Call[]): readonly (string | null)[] {
  return [...new Set(calls.flatMap(({ kind, id }) => (kind === 'process' ? [id] : [])))];
}

/** A process's own start event does not count. */
function caughtChannelsOf({ id, nodes }: ProcessDefinition): readonly string[] {
  return [...nodes.values()]
    .filter((node) => !(node.kind === 'startEvent' && node.parentId === id))
    .flatMap(messageTriggersOf)
    .map(({ source }) => (source.computedName === undefined ? source.channel : ANY_MESSAGE));
}

function boundCallOf({ kind, id, binding }: Call): readonly BoundCall[] {
  if (typeof binding === 'string') return [];
  const value = typeof binding.value === 'string' ? binding.value : null;
  return [{ kind, id, binding: { kind: binding.kind, value } }];
}

/** Every alias counts, as a message may compute the same key differently. */
function hasSensitiveKey(model: PackageModel, names: readonly string[]): boolean {
  const nodes = [...model.processes.values()].flatMap((process) => [...process.nodes.values()]);
  const keys = [...nodes.flatMap(keysOf), ...[...model.channels.values()].map(({ dedupKey }) => dedupKey)];
  const hidesPayload = nodes
    .flatMap(messageTriggersOf)
    .some(({ source }) => names.includes(source.variable) || (source.rules?.redactors.length ?? 0) > 0);
  const hidden = new Set([...names, ...(hidesPayload ? ['payload'] : [])]);
  return keys.some((key) => key !== null && [...mentionsOf(key)].some((name) => hidden.has(name)));
}

function keysOf(node: FlowNode): readonly (CompiledExpression | null)[] {
  const triggers = messageTriggersOf(node);
  const aliases = [...('aliases' in node ? node.aliases : []), ...triggers.flatMap((each) => each.aliases)];
  return [
    ...aliases.flatMap(({ expression, messageExpression }) => [expression, messageExpression]),
    ...triggers.map(({ source }) => source.dedupKey),
  ];
}
