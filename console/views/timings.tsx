/** Shows where a process is slow, with a heat map on its diagram, the figures of each element, and a trend. */
import { withQuery } from '../api/client.ts';
import type { Deployment, ElementTiming, ProcessDiagram, Timing, Timings } from '../api/responses.ts';
import { useApi, type Resource } from '../api/use-api.ts';
import { TimeChart } from '../components/charts.tsx';
import { Select } from '../components/fields.tsx';
import { formatCount, formatMeasured, plural, unitOf } from '../components/format.ts';
import { Card, Empty, Notice, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table } from '../components/table.tsx';
import { Diagram } from '../diagram/diagram.tsx';
import { linkWith, navigate, query } from '../shell/location.ts';

const PERIODS = [
  ['60', '1 h'],
  ['', '24 h'],
  ['10080', '7 d'],
  ['43200', '30 d'],
] as const;
const VERSIONS = [
  ['', 'This version'],
  ['all', 'All versions'],
] as const;
const MEASURES = { duration: 'Whole time', waiting: 'Waiting for a worker', working: 'Working' } as const;
type Measure = keyof typeof MEASURES;

const HEATS = [1, 2, 3, 4] as const;

/** Loads the timings if the address asks for them. They never refresh, because the engine reads thousands of histories. */
export function useTimings(
  deploymentId: string,
  processId: string,
  deployment: Deployment | undefined,
): Resource<Timings> {
  const { view, minutes, versions } = query();
  const filter =
    versions === 'all'
      ? deployment && { tenant: deployment.tenant, module: deployment.module }
      : { deploymentId };
  const isWanted = view === 'timings' && filter !== undefined;
  return useApi(isWanted ? withQuery('/sutra/timings', { processId, ...filter, minutes }) : null, 'never');
}

export function ProcessTimings({
  timings,
  diagram,
}: {
  timings: Resource<Timings>;
  diagram: ProcessDiagram;
}) {
  const { elementId, measure: requested } = query();
  const measure = requested === 'waiting' || requested === 'working' ? requested : 'duration';
  const chosen = (data: Timings) =>
    elementId === undefined
      ? data.duration
      : data.elements.find((each) => each.elementId === elementId)?.[measure];
  return (
    <>
      {timings.data?.isSampled === true && <SampleNotice {...timings.data} />}
      <Card
        title="Heat map"
        actions={
          <>
            <Tabs name="minutes" label="Period" tabs={PERIODS} />
            <Tabs name="versions" label="Versions" tabs={VERSIONS} />
            <Select
              label="Measure"
              value={measure}
              options={Object.entries(MEASURES)}
              onChange={(value) => navigate(linkWith({ measure: value }), true)}
            />
          </>
        }
      >
        <HeatMap diagram={diagram} elements={timings.data?.elements ?? []} measure={measure} />
      </Card>
      <Loaded of={timings}>
        {(data) => (
          <>
            <Card
              title={trendTitle(data, diagram, measure)}
              actions={
                elementId !== undefined && <a href={linkWith({ elementId: null })}>Show whole instances</a>
              }
            >
              <Trend timings={data} timing={chosen(data)} />
            </Card>
            <Card title="Elements, slowest first">
              <ElementTable
                elements={data.elements.filter(({ isStep }) => isStep)}
                measure={measure}
                isSampled={data.isSampled}
              />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}

function trendTitle({ elements }: Timings, diagram: ProcessDiagram, measure: Measure): string {
  const { elementId } = query();
  if (elementId === undefined) return 'Trend of whole instances';
  const element =
    elements.find((each) => each.elementId === elementId) ??
    diagram.elements.find(({ id }) => id === elementId);
  return `Trend of ${element?.label ?? elementId}: ${MEASURES[measure].toLowerCase()}`;
}

function SampleNotice({ sampledCount, instanceCount, isCut }: Timings) {
  return (
    <Notice>
      These figures come from a sample: {formatCount(sampledCount)} of {isCut && 'more than '}
      {plural(instanceCount, 'instance')}. The counts are estimates{isCut && ', and too low'}.
    </Notice>
  );
}

/** The heat shows as colour, as the width of the outline, and as filled bars beside the figure. */
function HeatMap(props: { diagram: ProcessDiagram; elements: readonly ElementTiming[]; measure: Measure }) {
  const { diagram, elements, measure } = props;
  const timed = elements
    .map((each) => ({ ...each, ms: each[measure]?.p95Ms ?? 0 }))
    .filter(({ ms }) => ms > 0);
  // A sub-process takes as long as all that is in it, and would make the rest look fast.
  const slowest = timed.reduce(
    (most, { kind, ms }) => (kind === 'subProcess' ? most : Math.max(most, ms)),
    1,
  );
  const heated = timed.map(({ elementId, ms }) => ({
    elementId,
    ms,
    heat: HEATS.find((heat) => ms <= (slowest * heat) / 4) ?? 4,
  }));
  return (
    <>
      <Diagram
        diagram={diagram}
        marks={[
          ...heated.map(({ elementId, heat }) => [elementId, `heat-${heat}`] as const),
          [query()['elementId'] ?? '', 'selected'],
        ]}
        badges={heated.map(({ elementId, ms, heat }) => ({
          elementId,
          kind: `heat-${heat}`,
          text: formatMeasured(ms),
        }))}
        onSelect={(elementId) => navigate(linkWith({ elementId }), true)}
      />
      {timed.length > 0 && (
        <div class="row heat-legend">
          <span class="muted">p95 of {MEASURES[measure].toLowerCase()}, up to</span>
          {HEATS.map((heat) => (
            <span class={`diagram-badge is-heat-${heat}`}>{formatMeasured((slowest * heat) / 4)}</span>
          ))}
        </div>
      )}
    </>
  );
}

function Trend({
  timings: { from, to, intervalMs },
  timing,
}: {
  timings: Timings;
  timing: Timing | null | undefined;
}) {
  if (!timing) return <Empty icon="inbox">Nothing ended here in this period.</Empty>;
  const [unit, size] = unitOf(Math.max(...timing.trend.map(({ p95Ms }) => p95Ms)));
  const valuesOf = (field: 'p50Ms' | 'p95Ms'): number[] =>
    Array.from(
      { length: Math.round((Date.parse(to) - Date.parse(from)) / intervalMs) },
      (_, at) => (timing.trend.find(({ interval }) => interval === at)?.[field] ?? 0) / size,
    );
  return (
    <TimeChart
      from={from}
      intervalMs={intervalMs}
      unit={unit}
      series={[
        { label: 'p50', total: formatMeasured(timing.p50Ms), tone: 'info', values: valuesOf('p50Ms') },
        { label: 'p95', total: formatMeasured(timing.p95Ms), tone: 'warn', values: valuesOf('p95Ms') },
      ]}
    />
  );
}

function ElementTable(props: { elements: readonly ElementTiming[]; measure: Measure; isSampled: boolean }) {
  const { elements, measure, isSampled } = props;
  const selected = query()['elementId'];
  const column = (title: string, of: Measure, field: 'p50Ms' | 'p95Ms') =>
    [
      title,
      ({ [of]: timing }: ElementTiming) => (timing ? formatMeasured(timing[field]) : '–'),
      'number',
    ] as const;
  return (
    <Table
      rows={elements.toSorted((one, other) => (other[measure]?.p95Ms ?? -1) - (one[measure]?.p95Ms ?? -1))}
      keyOf={({ elementId }) => elementId}
      empty="No element ended in this period."
      columns={[
        [
          'Element',
          ({ elementId, label }) => (
            <a class="strong" href={linkWith({ elementId })} aria-current={elementId === selected}>
              {label}
            </a>
          ),
        ],
        [
          'Count',
          ({ duration }) => (duration ? `${isSampled ? '≈ ' : ''}${formatCount(duration.count)}` : '–'),
          'number',
        ],
        column('p50', 'duration', 'p50Ms'),
        column('p95', 'duration', 'p95Ms'),
        column('Waiting p50', 'waiting', 'p50Ms'),
        column('Waiting p95', 'waiting', 'p95Ms'),
        column('Working p50', 'working', 'p50Ms'),
        column('Working p95', 'working', 'p95Ms'),
      ]}
    />
  );
}
