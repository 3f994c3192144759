/** Route coverage records which declared routes through a process the instances of a deployment have taken. */

/** `q:coverage`. It is covered once an instance has taken these flows in this order, with any others between them. */
export interface Route {
  readonly path: string;
  readonly flowIds: readonly string[];
}

/** A service task `coverage:report:<process>` or `coverage:reset:<process>`. */
export interface CoverageTask {
  readonly kind: 'coverage';
  readonly action: 'report' | 'reset';
  readonly processId: string;
  readonly routes: readonly Route[];
}

export const COVERAGE_VARIABLES = { report: 'coverageReport', reset: 'coverageReset' } as const;
