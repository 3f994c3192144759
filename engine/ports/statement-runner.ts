import type { PayloadCipher } from './payload-cipher.ts';

/** A named prepared statement, as `engine/store` runs it. */
export interface StatementRunner {
  /** The cipher seals the payloads among a statement's values, and opens those in its rows. */
  readonly cipher: PayloadCipher;
  /** The database's encoding, as PostgreSQL names it. Without one, UTF8 is assumed. */
  readonly encoding?: string | undefined;
  run<Row>(
    statement: { readonly name: string; readonly text: string },
    values: readonly unknown[],
  ): Promise<Row[]>;
}
