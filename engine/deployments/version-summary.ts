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
import { ANY_MESSAGE } from '../../definitions/model/vendor-model.ts';
import { callsOf, decisionsIn, tagIn, type Call, type CalledKind } from '../../definitions/package/calls.ts';
import { spread, type Derivation } from '../../definitions/package/derivations.ts';
import { formOfReceivers } from '../../definitions/package/report/changes.ts';
import {
  ANYTHING,
  declaredSecretsOf,
  declaredSensitiveNames,
  mentionsOf,
} from '../../definitions/package/sensitive-names.ts';
import { waitsIn, type ChannelWait } from './channel-waits.ts';
import { copySourcesIn } from './copy-sources.ts';
import { inputUsesOf, type InputUse, type SecretCopy } from './hidden-inputs.ts';

/** The value of the binding is null if an expression gives it. */
export type BoundCall = Omit<Call, 'binding'> & { readonly binding: Pin<string | null> };

/** Says which secrets a process makes, and which processes may make more of its data. */
export interface ProcessSecrets {
  readonly id: string;
  readonly declaredSecrets: readonly string[];
  readonly copySources: readonly Derivation[];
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
  /** The names that are declared sensitive, and the names of all data derived from them. */
  readonly sensitiveNames: readonly string[];
  /** Operators are never shown the values with these names. */
  readonly hiddenNames: readonly string[];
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
  // All processes of a package have the same set.
  const sensitiveNames = processes[0]?.sensitiveNames ?? new Set<string>();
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
    sensitiveNames: [...sensitiveNames],
    hiddenNames: [...new Set(declaredSensitiveNames(processes))],
    processSecrets,
    secretCopies: secretCopiesIn(processSecrets),
    inputUses: inputUsesOf(processes),
    hasSensitiveKey: hasSensitiveKey(model, sensitiveNames),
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
function hasSensitiveKey(model: PackageModel, names: ReadonlySet<string>): boolean {
  if (names.size === 0) return false;
  const nodes = [...model.processes.values()].flatMap((process) => [...process.nodes.values()]);
  const keys = [...nodes.flatMap(keysOf), ...[...model.channels.values()].map(({ dedupKey }) => dedupKey)];
  return keys.some(
    (key) => key !== null && (names.has(ANYTHING) || [...mentionsOf(key)].some((name) => names.has(name))),
  );
}

function keysOf(node: FlowNode): readonly (CompiledExpression | null)[] {
  const triggers = messageTriggersOf(node);
  const aliases = [...('aliases' in node ? node.aliases : []), ...triggers.flatMap((each) => each.aliases)];
  return [
    ...aliases.flatMap(({ expression, messageExpression }) => [expression, messageExpression]),
    ...triggers.map(({ source }) => source.dedupKey),
  ];
}
