/** The interfaces through which the engine writes metrics and log lines. The server implements them with libraries. */

/** Metric names are rows of `engine/telemetry/metric-table.ts`. A label must have few values, so it is never an id. */
export interface Meter {
  add(name: string, amount: number, labels?: Readonly<Record<string, string>>): void;
  record(name: string, value: number, labels?: Readonly<Record<string, string>>): void;
  /** `read` is called at each scrape. A later registration under the same name replaces the earlier one. */
  gauge(name: string, read: () => number | readonly GaugeValue[]): void;
}

/** One series of a gauge with labels. */
export interface GaugeValue {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Never pass a payload, a header value, a lock token or a secret to the log. */
export interface Log {
  info(event: string, fields?: Readonly<Record<string, unknown>>): void;
  warn(event: string, fields?: Readonly<Record<string, unknown>>): void;
  error(event: string, fields?: Readonly<Record<string, unknown>>): void;
}

export const silentMeter: Meter = { add: () => {}, record: () => {}, gauge: () => {} };
export const silentLog: Log = { info: () => {}, warn: () => {}, error: () => {} };
