/**
 * How long the elements of a process took in a period, from the histories of its instances. See docs/reference/operate.md.
 *
 * T1 A visit belongs to the period in which it ended.
 * T2 The work is bounded, whatever the period holds. Beyond that it reads a sample, and the answer says so.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { PackageFile } from '../../../definitions/data/package-file.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import { labelOf } from '../../../definitions/package/diagram/model-graph.ts';
import { stepWordsOf, type StepWords } from '../../../definitions/package/diagram/step-words.ts';
import type { SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import { readHistories } from '../../../engine/store/instances/histories.ts';
import { INTERVAL_COUNT } from '../../../engine/store/queries/statistics.ts';
import {
  sampleInstances,
  type Period,
  type Sample,
  type TimingFilter,
} from '../../../engine/store/queries/timings.ts';
import type { JournalEntry } from '../../../engine/turns/instance-work.ts';
import { CalledVisits, type Caller } from './called-visits.ts';
import { Visits, type Measure, type OnMeasured } from './visits.ts';

/** With 2,000 values, the 95th percentile of the sample is nearly always between the 94th and the 96th of all. */
export const SAMPLE_SIZE = 2_000;
/** At most this much history is read. It is a guess at the amount that is read and parsed in a quarter of a second. */
const MAX_CHARACTERS = 12_000_000;

/** Durations in milliseconds, grouped by measure and then by the interval in which they ended. */
type Measured = Record<Measure, Map<number, number[]>>;

interface Spread {
  /** The number of visits. If only a sample of instances was read, it is extrapolated to all of them. */
  readonly count: number;
  readonly measuredCount: number;
  readonly p50Ms: number;
  readonly p95Ms: number;
}

/** The answer that `Timings` in the OpenAPI document describes. */
export async function timingsOf(
  deps: SensitiveDeps,
  filter: TimingFilter,
  period: Period,
  callers: readonly Caller[],
): Promise<Readonly<Record<string, unknown>> & Pick<Sample, 'instanceCount'>> {
  const sample = await sampleInstances(deps.database, filter, period, SAMPLE_SIZE, callers);
  const fromMs = period.from.getTime();
  const intervalMs = (period.to.getTime() - fromMs) / INTERVAL_COUNT;
  const measured = new Map<string | null, Measured>();
  const report: OnMeasured = (elementId, measure, atMs, ms) => {
    if (atMs <= fromMs || atMs > period.to.getTime()) return;
    const all = getOrAdd(measured, elementId, () => ({
      duration: new Map(),
      waiting: new Map(),
      working: new Map(),
    }));
    // A turn's time is the start of its transaction, which may precede the lock that it ends, so `ms` can be negative.
    getOrAdd(all[measure], Math.ceil((atMs - fromMs) / intervalMs) - 1, () => []).push(Math.max(0, ms));
  };
  const { nodes, sampledCount, isWhole } = await replay(deps, { ...filter, callers }, sample, report);
  const scale = sample.instanceCount / Math.max(1, sampledCount);
  const timingOf = (id: string | null, measure: Measure) => {
    const intervals = [...(measured.get(id)?.[measure] ?? [])].toSorted(([one], [other]) => one - other);
    if (intervals.length === 0) return null;
    const trend = intervals.map(([interval, values]) => ({ interval, ...spreadOf(values, scale) }));
    return {
      ...spreadOf(
        intervals.flatMap(([, values]) => values),
        scale,
      ),
      trend,
    };
  };
  const elements = [...nodes.values()]
    .filter(({ node }) => measured.has(node.id))
    .map(({ node, ...source }) => ({
      elementId: node.id,
      name: labelOf(node),
      ...wordsOf(source, node),
      kind: node.kind,
      duration: timingOf(node.id, 'duration'),
      waiting: timingOf(node.id, 'waiting'),
      working: timingOf(node.id, 'working'),
    }));
  return {
    ...period,
    intervalMs,
    instanceCount: sample.instanceCount,
    sampledCount,
    isSampled: !isWhole || sampledCount < sample.instanceCount,
    isCut: sample.isCut,
    duration: timingOf(null, 'duration'),
    elements: elements.toSorted((one, other) => (other.duration?.p95Ms ?? 0) - (one.duration?.p95Ms ?? 0)),
  };
}

/** A process, with the files of its package. */
interface Source {
  readonly process: ProcessDefinition;
  readonly files: readonly PackageFile[];
}

/** The wait for the first of several events is measured at their gateway, so the events themselves take no time. */
function wordsOf({ process, files }: Source, node: FlowNode): Pick<StepWords, 'label' | 'isStep'> {
  const { label, isStep } = stepWordsOf(process, files, node);
  const before = process.nodes.get(process.flows.get(node.incoming[0] ?? '')?.sourceId ?? '');
  return { label, isStep: isStep && before?.kind !== 'eventBasedGateway' };
}

/** Measures the sampled histories. Returns the nodes of all versions of the process, and whether every history was read. */
async function replay(
  { database, deployments }: SensitiveDeps,
  { processId, callers }: { readonly processId: string; readonly callers: readonly Caller[] },
  { instances }: Sample,
  report: OnMeasured,
): Promise<{
  nodes: ReadonlyMap<string, Source & { node: FlowNode }>;
  sampledCount: number;
  isWhole: boolean;
}> {
  const sources = new Map<string, Source>();
  for (const id of new Set(instances.map(({ deploymentId }) => deploymentId))) {
    const model = await deployments.model(id);
    const process = model?.processes.get(processId);
    if (model !== null && process !== undefined) sources.set(id, { process, files: model.files });
  }
  const nodes = new Map(
    [...callers.map(({ called, files }) => ({ process: called, files })), ...sources.values()].flatMap(
      (source) => [...source.process.nodes.values()].map((node) => [node.id, { node, ...source }] as const),
    ),
  );
  const known = instances.flatMap(
    ({ id, deploymentId, ...root }): { id: string; visits: Visits | CalledVisits }[] => {
      const caller = callers.find(
        (each) =>
          each.processId === root.processId && each.module === root.module && each.tenant === root.tenant,
      );
      if (caller !== undefined) return [{ id, visits: new CalledVisits(caller, report) }];
      const process = sources.get(deploymentId)?.process;
      return process === undefined ? [] : [{ id, visits: new Visits(process, report) }];
    },
  );
  let [characters, lastPlace] = [0, 0];
  for await (const turns of readHistories(
    database,
    known.map(({ id }) => id),
  )) {
    for (const { place, at, entries } of turns) {
      if (characters > MAX_CHARACTERS) return { nodes, sampledCount: lastPlace + 1, isWhole: false };
      const visits = known[place]?.visits;
      const all = JSON.parse(entries) as JournalEntry[];
      visits?.take(
        visits instanceof Visits ? all.filter((entry) => entry.calledProcessId === undefined) : all,
        at.getTime(),
      );
      characters += entries.length;
      lastPlace = place;
    }
  }
  return { nodes, sampledCount: known.length, isWhole: true };
}

/** Computes the count, the median and the 95th percentile, by the nearest-rank method. */
function spreadOf(values: readonly number[], scale: number): Spread {
  const sorted = Float64Array.from(values).toSorted();
  const percentile = (hundredths: number): number =>
    sorted[Math.ceil((hundredths * sorted.length) / 100) - 1] ?? 0;
  return {
    count: Math.round(values.length * scale),
    measuredCount: values.length,
    p50Ms: percentile(50),
    p95Ms: percentile(95),
  };
}
