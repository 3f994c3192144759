/**
 * A count from the database that scrapes and requests share.
 *
 * - It is read only when somebody asks. A reading is reused for `REUSE_FACTOR` times as long as it took, so a large table
 *   makes the figures a few seconds old instead of making the database busy.
 * - A scrape neither fails nor hangs because of the database. Without a recent reading the gauges are absent, not zero.
 */
import { within } from '../../base/within.ts';
import type { GaugeValue, Meter } from './observe.ts';

/** At most a twentieth of one connection's time goes into counting. */
const REUSE_FACTOR = 20;
const MAX_REUSE_MS = 30_000;
/** A scrape waits this long for a reading, which is well below Prometheus's default timeout of ten seconds. */
const SCRAPE_WAIT_MS = 2_000;
const STALE_MS = 60_000;

export class SharedReading<Value> {
  readonly #count: () => Promise<Value>;
  #reading: { readonly value: Promise<Value>; reusableUntil: number } | null = null;
  #latest: { readonly value: Value; readonly at: number } | null = null;

  constructor(count: () => Promise<Value>) {
    this.#count = count;
  }

  /** Registers a gauge whose series come from the latest reading. */
  gauge(meter: Meter, name: string, seriesOf: (value: Value) => readonly GaugeValue[]): void {
    meter.gauge(name, () => {
      const latest = this.#latest;
      return latest === null || performance.now() - latest.at > STALE_MS ? [] : seriesOf(latest.value);
    });
  }

  read(): Promise<Value> {
    const startedAt = performance.now();
    if (this.#reading !== null && startedAt < this.#reading.reusableUntil) return this.#reading.value;
    const reading = { value: this.#count(), reusableUntil: Infinity };
    this.#reading = reading;
    reading.value.then(
      (value) => {
        const at = performance.now();
        reading.reusableUntil = at + Math.min(REUSE_FACTOR * (at - startedAt), MAX_REUSE_MS);
        this.#latest = { value, at };
      },
      () => {
        reading.reusableUntil = 0;
        this.#latest = null;
      },
    );
    return reading.value;
  }

  /** Makes the next `read` count anew. */
  outdate(): void {
    this.#reading = null;
  }

  /** Refreshes the reading before the gauges are read. It never rejects. */
  async beforeScrape(): Promise<void> {
    await within(SCRAPE_WAIT_MS, this.read(), null).catch(() => {});
  }
}
