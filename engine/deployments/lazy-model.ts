/**
 * Builds the model of a version from its stored summary, without compiling its processes, decisions, forms or schemas.
 *
 * Reading any of those compiles the version at once, so a lazy model never gives another answer than the compiled one. A caller that
 * can wait asks the registry for the compiled model instead, and code that looks at all live versions reads only their summaries.
 */
import { InvariantError } from '../../base/invariant-error.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import type { PackageHead } from '../../definitions/package/package.ts';
import type { ChannelWait } from './channel-waits.ts';
import type { PartSizes } from './version-heap.ts';
import { keepSummary, summaryOf, type VersionSummary } from './version-summary.ts';

export interface StoredSummary extends Pick<PackageModel, 'channelRequests' | 'subjectKeys'> {
  readonly summary: VersionSummary;
  readonly retention: readonly (readonly [processId: string, retentionMs: number])[];
  readonly partSizes: PartSizes;
}

/** The type makes the compiler ask for each member that a model comes to have. */
const COMPILED_MEMBERS: Record<Exclude<keyof PackageModel, keyof PackageHead | keyof StoredSummary>, true> = {
  defaultsThatJobsLack: true,
  isOriginalFormat: true,
  services: true,
  searchable: true,
  plainPaths: true,
  versions: true,
  stores: true,
  processes: true,
  decisions: true,
  forms: true,
  schemas: true,
};

/** These members of a channel come from the schemas and processes (`definitions/package/channel-readers.ts`). */
const READERS = ['schemas', 'folder', 'routesIssues', 'keepsText', 'addsEventFacts'];

export function summaryText(model: PackageModel, partSizes: PartSizes): string {
  const { channelRequests, subjectKeys = [], retention = [] } = model;
  const stored: StoredSummary = {
    summary: summaryOf(model),
    channelRequests,
    subjectKeys,
    retention: [...retention],
    partSizes,
  };
  // An alias holds compiled expressions.
  return JSON.stringify(stored, (key, value: unknown) => (key === 'alias' ? undefined : value));
}

export function lazyModel(
  head: PackageHead,
  stored: StoredSummary,
  compiled: () => PackageModel,
): PackageModel {
  const { summary, channelRequests, subjectKeys = [] } = stored;
  const channels = new Map<string, ChannelDefinition>();
  for (const [name, channel] of head.channels)
    channels.set(
      name,
      withGetters(channel, READERS, () => compiled().channels.get(name)),
    );
  const known = { ...head, channels, channelRequests, subjectKeys, retention: new Map(stored.retention) };
  const model = withGetters(known, Object.keys(COMPILED_MEMBERS), compiled);
  const waits = summary.waits.map((wait, waitIndex): ChannelWait => {
    const aliases = wait.aliases.map((entry, index) =>
      withGetters(entry, ['alias'], () => summaryOf(compiled()).waits[waitIndex]?.aliases[index]),
    );
    return { ...wait, aliases };
  });
  keepSummary(model, { ...summary, waits });
  return model;
}

/** The getters are enumerable, so a copy of the object lacks nothing. */
function withGetters<Whole extends object>(
  known: Partial<NoInfer<Whole>>,
  keys: readonly string[],
  whole: () => Whole | undefined,
): Whole {
  const result = { ...known };
  for (const key of keys) {
    const get = (): unknown => {
      const source = whole();
      if (source === undefined) throw new InvariantError('a stored summary does not match its deployment');
      return Reflect.get(source, key);
    };
    Object.defineProperty(result, key, { enumerable: true, get });
  }
  return Object.freeze(result) as Whole;
}
