import type { PayloadCipher } from './payload-cipher.ts';
import type { WorkEvent } from './work-event.ts';

/** Runs SQL statements, on the pool or inside a transaction. */
export interface StatementRunner {
  /** The cipher seals the payloads among a statement's values, and opens those in its rows. */
  readonly cipher: PayloadCipher;
  /** The database's encoding, as PostgreSQL names it. Without one, UTF8 is assumed. */
  readonly encoding?: string | undefined;
  run<Row>(
    statement: { readonly name: string; readonly text: string },
    values: readonly unknown[],
  ): Promise<Row[]>;
  /** Reports a fact that a statement has stored. A transaction passes it on only when it has committed. */
  report?(event: WorkEvent): void;
}
