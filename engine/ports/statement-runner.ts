/** A named prepared statement, as `engine/store` runs it. */
export interface StatementRunner {
  run<Row>(
    statement: { readonly name: string; readonly text: string },
    values: readonly unknown[],
  ): Promise<Row[]>;
}
