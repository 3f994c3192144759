import type { PayloadCipher } from './payload-cipher.ts';

/** A named prepared statement, as `engine/store` runs it. */
export interface StatementRunner {
  /** For the payloads among the values and the rows. */
  readonly cipher: PayloadCipher;
  run<Row>(
    statement: { readonly name: string; readonly text: string },
    values: readonly unknown[],
  ): Promise<Row[]>;
}
