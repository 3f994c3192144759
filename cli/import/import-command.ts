/** `sutra import-instances`: starts an instance for each line of a file, at the elements where it waited in another engine. */
import type { Command } from 'commander';
import { EngineError } from '../../base/engine-error.ts';
import { Refusal, statusOf, type EngineClient } from '../client/engine-client.ts';
import { stringField } from '../client/row.ts';
import { readInputFile } from '../decision-files.ts';
import {
  EXIT_REFUSED,
  note,
  operateCommand,
  print,
  printJson,
  runAgainstEngine,
  type OperateOptions,
} from '../operate/command.ts';
import { onOneLine } from '../operate/table.ts';
import { invalid, linesOf, requestOf, type ImportLine, type ImportRequest } from './import-lines.ts';

/** This many requests run at once, so that they share commits but leave the engine room for other work. It is a guess. */
const CONCURRENCY = 16;

interface ImportOptions extends OperateOptions {
  readonly dryRun?: true;
}

type Outcome = { readonly line: number } & (
  | {
      readonly outcome: 'imported' | 'duplicate';
      readonly importId: string;
      readonly instanceId: string | null;
    }
  | { readonly outcome: 'refused'; readonly code: string; readonly message: string }
);

export function importCommand(): Command {
  return operateCommand('import-instances')
    .description('Start instances at the elements where they waited in another engine. It can be repeated.')
    .argument('<file>', 'JSON lines: processId, importId, businessKey, variables, elements, timers, calls')
    .option('--dry-run', 'try every line, and change nothing')
    .action((file: string, options: ImportOptions) =>
      runAgainstEngine(options, async (client) => {
        const lines = linesOf(await readInputFile(file));
        const run = new ImportRun(client, options.dryRun === true);
        const outcomes: Outcome[] = [];
        for (let from = 0; from < lines.length; from += CONCURRENCY) {
          const done = await Promise.all(lines.slice(from, from + CONCURRENCY).map((line) => run.take(line)));
          outcomes.push(...done);
          for (const each of options.json === true ? [] : done)
            if (each.outcome === 'refused')
              print(`line ${each.line}: ${each.code}: ${onOneLine(each.message)}`);
        }
        report(outcomes, options);
      }),
    );
}

class ImportRun {
  readonly #client: EngineClient;
  readonly #isDry: boolean;
  /** This has the number of the first line for each process and import id, to detect duplicates. */
  readonly #seen = new Map<string, number>();

  constructor(client: EngineClient, isDry: boolean) {
    this.#client = client;
    this.#isDry = isDry;
  }

  /** Imports one line. @throws EngineError if every later line would fail in the same way */
  async take({ line, text }: ImportLine): Promise<Outcome> {
    let request: ImportRequest;
    try {
      request = requestOf(text);
      this.#claim(request, line);
    } catch (error) {
      if (error instanceof EngineError) return refused(line, error);
      throw error;
    }
    const { path, body, importId } = request;
    try {
      const answer = await this.#client.postFromUser(path, this.#isDry ? { ...body, dryRun: true } : body);
      const outcome = answer['duplicate'] === true ? 'duplicate' : 'imported';
      return { line, outcome, importId, instanceId: stringField(answer, 'instanceId') };
    } catch (error) {
      const isOfLine = error instanceof Refusal && !error.affectsAllRequests && error.status !== 503;
      if (isOfLine) return refused(line, error);
      // A proxy's limit on bodies concerns only this line too.
      if (error instanceof EngineError && statusOf(error) === 413) return refused(line, error);
      throw error;
    }
  }

  /** Refuses an id that an earlier line has. The engine would treat the line as a repetition, and silently start nothing. */
  #claim({ path, importId, body }: ImportRequest, line: number): void {
    if ('dryRun' in body) throw invalid('dryRun is not a field of a line: use --dry-run');
    const key = `${path} ${importId}`;
    const first = this.#seen.get(key);
    if (first !== undefined)
      throw invalid(`line ${first} has the same id: give each instance its own importId`);
    this.#seen.set(key, line);
  }
}

function refused(line: number, { code, message }: EngineError): Outcome {
  return { line, outcome: 'refused', code, message };
}

function report(lines: readonly Outcome[], { json, dryRun }: ImportOptions): void {
  const countOf = (wanted: Outcome['outcome']): number =>
    lines.filter(({ outcome }) => outcome === wanted).length;
  const counts = {
    imported: countOf('imported'),
    duplicate: countOf('duplicate'),
    refused: countOf('refused'),
  };
  if (counts.refused > 0) process.exitCode = EXIT_REFUSED;
  if (json === true) {
    printJson({ isDryRun: dryRun === true, ...counts, lines });
    return;
  }
  const verb = dryRun === true ? 'would be imported' : 'imported';
  print(`${counts.imported} ${verb}, ${counts.duplicate} imported before, ${counts.refused} refused`);
  if (dryRun === true) note('a dry run: nothing was changed');
}
