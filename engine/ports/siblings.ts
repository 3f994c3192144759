/** The replicas that `sutra serve --processes` runs behind one port. A probe or a scrape reaches one of them, which asks them all. */

/** A process gives these reports when its siblings ask for them. */
export interface ProcessReports {
  /** The metrics are in the Prometheus text format. */
  readonly metrics: string;
  readonly readiness:
    | { readonly isReady: true; readonly degraded: readonly string[] }
    | { readonly isReady: false; readonly reason: string; readonly message: string };
}

export type Question = keyof ProcessReports;

export interface Siblings {
  /** Registers the function by which this process answers a sibling's question. */
  answer<Asked extends Question>(question: Asked, report: () => Promise<ProcessReports[Asked]>): void;
  /**
   * Returns the answer of each process, including this one, by process number. An entry is null if that process did not answer in
   * time.
   */
  ask<Asked extends Question>(question: Asked): Promise<readonly (ProcessReports[Asked] | null)[]>;
}
