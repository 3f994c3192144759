/** The port that says whether a request's errors, progress notes and published values are hidden from readers. */
import type { RequestSecrets } from '../core/secrets/mark-types.ts';

export interface MarkedRow {
  readonly deploymentId: string;
  readonly secrets?: RequestSecrets | null;
}

export interface TextHiding {
  /** Lists the live deployments with secrets. Their rows from releases before 0.9.0 have no marks, and are hidden whole. */
  secretDeploymentIds(): readonly string[];
  /** Returns the cause for which the texts are hidden, or null. */
  hiddenBy(row: MarkedRow): Promise<string | null>;
}
