/**
 * Implements the `Meter` to which the engine's parts write their metrics.
 *
 * M1 A name or label that the metric table lacks is a bug. It throws under `isStrict`, and is otherwise logged once and dropped,
 * because a metric must not fail the work that it counts.
 * M2 Each server has its own registry, so that several engines in one process do not mix.
 */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import { InvariantError } from '../../base/invariant-error.ts';
import { metricTable, type MetricName, type MetricRow } from './metric-table.ts';
import type { GaugeValue, Log, Meter } from './observe.ts';

export const METRICS_CONTENT_TYPE: string = Registry.PROMETHEUS_CONTENT_TYPE;

export interface Metrics {
  readonly meter: Meter;
  /** Renders all metrics in the Prometheus text format. */
  render(): Promise<{ readonly contentType: string; readonly text: string }>;
}

export interface MetricsOptions {
  readonly log: Log;
  /** Tests set this, so that an unknown metric or label throws. Default: false. */
  readonly isStrict?: boolean;
  /** This adds the process's CPU, memory, event loop and garbage collection. Default: true. */
  readonly hasProcessMetrics?: boolean;
}

type Reading = number | readonly GaugeValue[];

type Labels = Readonly<Record<string, string>>;

export function createMetrics(options: MetricsOptions): Metrics {
  const registry = new Registry();
  if (options.hasProcessMetrics ?? true) collectDefaultMetrics({ register: registry });
  return {
    meter: new TableMeter(registry, options),
    render: async () => ({ contentType: METRICS_CONTENT_TYPE, text: await registry.metrics() }),
  };
}

/**
 * Caches a metric's series for each combination of label values. Without it, the library would hash and check the labels on every
 * write, which is the largest cost of counting a request.
 */
class Family<Child> {
  readonly #make: (labels: Labels) => Child;
  readonly #labelNames: readonly string[];
  /** There is one child for each combination of labels, and the table of metrics keeps those few. */
  readonly #children = new Map<string, Child>();
  /** A frozen object of labels is a constant, so its series can be looked up by identity. */
  readonly #ofConstants = new WeakMap<Labels, Child>();

  constructor(make: (labels: Labels) => Child, labelNames: readonly string[]) {
    this.#make = make;
    this.#labelNames = labelNames;
  }

  /** @throws Error for a label that was not declared. */
  child(labels: Labels): Child {
    const constant = this.#ofConstants.get(labels);
    if (constant !== undefined) return constant;
    const child = this.#found(labels);
    if (Object.isFrozen(labels)) this.#ofConstants.set(labels, child);
    return child;
  }

  children(): Iterable<Child> {
    return this.#children.values();
  }

  #found(labels: Labels): Child {
    let key = '';
    for (const name in labels) key += `${name}\0${labels[name] ?? ''}\0`;
    const known = this.#children.get(key);
    if (known !== undefined) return known;
    const unknown = Object.keys(labels).find((name) => !this.#labelNames.includes(name));
    if (unknown !== undefined) throw new InvariantError(`label ${unknown} is not in the table`);
    const child = this.#make(labels);
    this.#children.set(key, child);
    return child;
  }
}

/** A tally collects counts, and passes them to the library only when the metrics are read. */
class Tally {
  readonly #labels: Labels;
  #amount = 0;

  constructor(labels: Labels) {
    this.#labels = { ...labels };
  }

  inc(amount: number): void {
    if (!Number.isFinite(amount) || amount < 0) throw new InvariantError('a counter only rises');
    this.#amount += amount;
  }

  moveTo(counter: Counter): void {
    counter.inc(this.#labels, this.#amount);
    this.#amount = 0;
  }
}

/** This many observations are passed to the library at once, so that its code stays in the CPU's caches. The number is a guess. */
const MAX_OBSERVATIONS = 256;

/** This collects observations, and passes them to the library when there are many or when the metrics are read. */
class Observations {
  readonly #histogram: Histogram.Internal<string>;
  readonly #values: number[] = [];

  constructor(histogram: Histogram.Internal<string>) {
    this.#histogram = histogram;
  }

  observe(value: number): void {
    if (!Number.isFinite(value)) throw new InvariantError('only a number can be observed');
    if (this.#values.push(value) === MAX_OBSERVATIONS) this.tell();
  }

  tell(): void {
    for (const value of this.#values.splice(0)) this.#histogram.observe(value);
  }
}

const NO_LABELS: Labels = Object.freeze({});

class TableMeter implements Meter {
  readonly #counters = new Map<string, Family<Tally>>();
  readonly #histograms = new Map<string, Family<Observations>>();
  readonly #readings = new Map<string, () => Reading>();
  readonly #reported = new Set<string>();
  readonly #options: MetricsOptions;

  constructor(registry: Registry, options: MetricsOptions) {
    this.#options = options;
    for (const [name, row] of Object.entries<MetricRow>(metricTable)) this.#register(registry, name, row);
  }

  add(name: string, amount: number, labels = NO_LABELS): void {
    const counter = this.#counters.get(name);
    if (counter === undefined) this.#reject(name, 'is not a counter of the table');
    else this.#guard(name, () => counter.child(labels).inc(amount));
  }

  record(name: string, value: number, labels = NO_LABELS): void {
    const histogram = this.#histograms.get(name);
    if (histogram === undefined) this.#reject(name, 'is not a histogram of the table');
    else this.#guard(name, () => histogram.child(labels).observe(value));
  }

  gauge(name: string, read: () => Reading): void {
    if (Object.hasOwn(metricTable, name) && metricTable[name as MetricName].kind === 'gauge') {
      this.#readings.set(name, read);
    } else {
      this.#reject(name, 'is not a gauge of the table');
    }
  }

  #register(registry: Registry, name: string, row: MetricRow): void {
    const { help, labels: labelNames = [] } = row;
    const common = { name, help, labelNames, registers: [registry] };
    switch (row.kind) {
      case 'counter': {
        const tallies = new Family((labels) => new Tally(labels), labelNames);
        new Counter({
          ...common,
          collect() {
            for (const tally of tallies.children()) tally.moveTo(this);
          },
        });
        this.#counters.set(name, tallies);
        return;
      }
      case 'histogram': {
        const observed = new Family((given) => new Observations(histogram.labels(given)), labelNames);
        const histogram: Histogram = new Histogram({
          ...common,
          buckets: [...row.buckets],
          collect() {
            for (const observations of observed.children()) observations.tell();
          },
        });
        this.#histograms.set(name, observed);
        return;
      }
      case 'gauge': {
        const read = (): Reading | null => this.#readings.get(name)?.() ?? null;
        const guard = (write: () => void): void => this.#guard(name, write);
        new Gauge({
          ...common,
          collect() {
            const value = read();
            this.reset();
            if (typeof value === 'number') this.set(value);
            else if (value !== null) {
              // The library's reset leaves a zero in a gauge that has no labels.
              this.remove({});
              for (const series of value) guard(() => this.set(series.labels, series.value));
            }
          },
        });
      }
    }
  }

  /** The library throws for a label that was not declared, or a value that is no number. */
  #guard(name: string, write: () => void): void {
    try {
      write();
    } catch {
      this.#reject(name, 'was written with a label or value that the table does not allow');
    }
  }

  #reject(name: string, reason: string): void {
    if (this.#options.isStrict === true) throw new InvariantError(`metric ${name} ${reason}`);
    if (this.#reported.has(name) || this.#reported.size > 1_000) return;
    this.#reported.add(name);
    this.#options.log.warn('metrics.unknown', { metric: name, reason });
  }
}
