/** `sutra explain`: evaluates FEEL as a process would, and says why a result is null. */
import { randomUUID } from 'node:crypto';
import { createInterface } from 'node:readline';
import { Command } from 'commander';
import { ownProperty, type Context } from '../definitions/data/values/value.ts';
import {
  compileExpression,
  defaultCostLimits,
  FeelEvaluationError,
  FeelSyntaxError,
  TurnBudget,
  TurnBudgetError,
  type FeelDialect,
} from '../definitions/feel.ts';
import { readInputFile } from './decision-files.ts';
import { readInputs } from './decision-input.ts';
import { formatJson } from './decision-output.ts';

interface ExplainOptions {
  readonly context?: string;
  readonly camunda?: true;
}

export function explainCommand(): Command {
  return new Command('explain')
    .description('Evaluate a FEEL expression and print its value as JSON. Exit code 1 when it has an error.')
    .argument('[expression]', 'without one, each line of standard input is evaluated')
    .option('--context <file>', 'a JSON object with the variables')
    .option('--camunda', 'evaluate it as in a model that was made for Camunda')
    .action(async (expression: string | undefined, { context, camunda }: ExplainOptions) => {
      const variables = context === undefined ? {} : readInputs(await readInputFile(context));
      const isPrompted = expression === undefined && process.stdin.isTTY;
      for await (const text of expression === undefined ? lines(isPrompted) : [expression]) {
        if (!explain(text, variables, camunda ? 'camunda' : 'standard') && !isPrompted) process.exitCode = 1;
      }
    });
}

/** The prompt goes to standard error, so that standard output has only values. */
async function* lines(isPrompted: boolean): AsyncGenerator<string> {
  const reader = createInterface({
    input: process.stdin,
    ...(isPrompted && { output: process.stderr, prompt: 'feel> ' }),
  });
  if (isPrompted) reader.prompt();
  for await (const line of reader) {
    if (line.trim() !== '') yield line;
    if (isPrompted) reader.prompt();
  }
}

/** Returns false if the expression has no value. */
function explain(text: string, variables: Context, dialect: FeelDialect): boolean {
  // A loop gives the same warning for each element.
  const notes = new Set<string>();
  try {
    const expression = compileExpression(text, dialect);
    const value = expression.evaluate(
      (name) => ownProperty(variables, name),
      new TurnBudget(Date.now(), defaultCostLimits, { nextSeed: randomUUID }),
      ({ code, message, from, to }) =>
        notes.add(`warning: \`${expression.text.slice(from, to)}\`: ${message} [${code}]`),
    );
    for (const note of notes) process.stderr.write(`${note}\n`);
    process.stdout.write(`${formatJson(value)}\n`);
    return true;
  } catch (error) {
    process.stderr.write(`${describe(error, text)}\n`);
    return false;
  }
}

function describe(error: unknown, text: string): string {
  if (error instanceof FeelSyntaxError) {
    const line = text.split(/\r\n|\r|\n/)[error.line - 1] ?? '';
    return `error: ${error.message} [${error.code}]\n  ${line}\n  ${'^'.padStart(error.column)}`;
  }
  if (!(error instanceof FeelEvaluationError) && !(error instanceof TurnBudgetError)) throw error;
  return `error: ${error.message} [SUTRA.FEEL.EVALUATION_FAILED]`;
}
