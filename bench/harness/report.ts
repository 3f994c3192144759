/** Collects one value of each figure in each round. It prints the medians with their ranges, and writes all values as JSON. */
import { mkdir, writeFile } from 'node:fs/promises';
import { cpus, loadavg } from 'node:os';
import { dirname, join } from 'node:path';
import { cleanUpOnSignals, withCleanup } from './cleanup.ts';
import { root } from './engine-process.ts';
import { median, quantile } from './statistics.ts';

/** A bound for a figure's median. A miss sets the exit code. */
type Target = { readonly atMost: number } | { readonly atLeast: number };

interface Figure {
  readonly values: number[];
  readonly target: Target | undefined;
}

const MIN_PUBLISHED_ROUNDS = 3;
const MIN_VALUES_FOR_QUARTILES = 8;

export class Report {
  readonly #figures = new Map<string, Figure>();
  readonly #notes: string[] = [];
  #table: { readonly rows: readonly string[]; readonly columns: readonly string[] } | null = null;

  get isEmpty(): boolean {
    return this.#figures.size === 0;
  }

  /** `name` includes the unit. NaN stands for a value that could not be measured. */
  record(name: string, value: number, target?: Target): void {
    this.#figures.set(name, { values: [...this.values(name), value], target });
  }

  /** Divides two figures round by round, because the machine's speed changes between rounds. */
  recordRatio(name: string, dividend: string, divisor: string): void {
    for (const [round, value] of this.values(dividend).entries()) {
      this.record(name, value / (this.values(divisor)[round] ?? NaN));
    }
  }

  /** Records the p50 and the p99 of one round's latencies. */
  recordLatencies(name: string, latenciesMs: readonly number[]): void {
    this.record(`${name}, p50 in ms`, median(latenciesMs));
    this.record(`${name}, p99 in ms`, quantile(latenciesMs, 0.99));
  }

  values(name: string): readonly number[] {
    return this.#figures.get(name)?.values ?? [];
  }

  /** Prints a line at once, and keeps it for the JSON. */
  note(text: string): void {
    this.#notes.push(text);
    console.log(text);
  }

  /** Sets the exit code, and lets the benchmark continue. */
  fail(reason: string): void {
    this.note(`FAILED: ${reason}`);
    process.exitCode = 1;
  }

  /** Lets the report end with a table in Markdown. Each cell shows the figure that is named `<row>: <column>`. */
  showAsTable(rows: readonly string[], columns: readonly string[]): void {
    this.#table = { rows, columns };
  }

  print(): void {
    this.#printFigures();
    if (this.#table === null) return;
    const { rows, columns } = this.#table;
    const lines = [
      ['load', ...columns],
      ['---', ...columns.map(() => '--:')],
      ...rows.map((row) => [row, ...columns.map((column) => cellOf(this.values(`${row}: ${column}`)))]),
    ];
    console.log(`\n${lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n')}`);
  }

  #printFigures(): void {
    const width = Math.max(...[...this.#figures.keys()].map((name) => name.length));
    console.log();
    for (const [name, { values, target }] of this.#figures) {
      const measured = values.filter((value) => !Number.isNaN(value));
      if (measured.length === 0) continue;
      console.log(`${name.padEnd(width)}  ${summarise(measured)}`);
      if (target === undefined) continue;
      if ('atMost' in target && median(measured) > target.atMost)
        this.fail(`the target for "${name}" is at most ${target.atMost}`);
      if ('atLeast' in target && median(measured) < target.atLeast)
        this.fail(`the target for "${name}" is at least ${target.atLeast}`);
    }
  }

  async write(file: string, options: unknown): Promise<void> {
    const content = { options, notes: this.#notes, figures: Object.fromEntries(this.#figures) };
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, `${JSON.stringify(content, null, 2)}\n`);
    console.log(`\nwritten to ${file}`);
  }
}

function cellOf(values: readonly number[]): string {
  const measured = values.filter((value) => !Number.isNaN(value));
  return measured.length > 1 ? summarise(measured) : measured.map(rounded).join();
}

function rounded(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 3 });
}

/** Returns the median with the range, such as `2,400 (2,310–2,520)`. */
export function summarise(values: readonly number[]): string {
  const at = (share: number): string => rounded(quantile(values, share));
  const summary = `${at(0.5)} (${at(0)}–${at(1)})`;
  if (values.length < MIN_PUBLISHED_ROUNDS) return `${summary}, too few rounds to publish`;
  return values.length < MIN_VALUES_FOR_QUARTILES ? summary : `${summary}, quartiles ${at(0.25)}–${at(0.75)}`;
}

/** Runs a benchmark, cleans up, and reports. The figures that were recorded before an error are reported too. */
export async function runBenchmark(
  name: string,
  options: { readonly json: string | undefined },
  measure: (report: Report) => Promise<void>,
): Promise<void> {
  const report = new Report();
  const [load = NaN] = loadavg();
  report.note(
    `Node ${process.version}, ${cpus().length} cores of ${String(cpus()[0]?.model)}, load ${load.toFixed(2)}`,
  );
  cleanUpOnSignals();
  await withCleanup(() => measure(report)).catch((error: unknown) => report.fail(String(error)));
  if (report.isEmpty) return;
  report.print();
  const time = new Date().toISOString().replaceAll(':', '-');
  await report.write(options.json ?? join(root, 'bench/results', `${name}-${time}.json`), options);
}
