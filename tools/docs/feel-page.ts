/** Writes `docs/reference/feel-functions.md`: the signatures of the built-in functions, with the examples that a test evaluates. */
import { readFileSync } from 'node:fs';
import { builtinsOf, type FeelDialect } from '../../definitions/feel/dialect.ts';
import type { Signature } from '../../definitions/feel/runtime.ts';
import { GENERATED, table } from './markdown.ts';

export interface FeelExample {
  readonly dialect: FeelDialect;
  /** The function beside which the page shows the example. It is empty if the page leaves the example out. */
  readonly name: string;
  readonly expression: string;
  readonly value: string;
}

export function feelExamples(): readonly FeelExample[] {
  const [, ...lines] = readFileSync(new URL('feel-examples.tsv', import.meta.url), 'utf8')
    .trimEnd()
    .split(/\r?\n/);
  return lines.map((text) => {
    const [dialect, name = '', expression = '', value = ''] = text.split('\t');
    return { dialect: dialect === 'camunda' ? 'camunda' : 'standard', name, expression, value };
  });
}

/** The page leaves out old names, and the functions into which JUEL and scripts are translated. */
const UNLISTED = /^(and|or|put|put all|juel.*|script.*)$/;

export function feelPage(): string {
  const listed = (dialect: FeelDialect): string[] =>
    [...builtinsOf[dialect].keys()].filter((name) => !UNLISTED.test(name));
  const standard = listed('standard');
  const added = listed('camunda').filter((name) => !standard.includes(name));
  const changed = feelExamples()
    .filter(({ dialect, name }) => dialect === 'camunda' && standard.includes(name))
    .map(({ name }) => name);
  return `${[
    "# FEEL's functions",
    GENERATED,
    `\`?\` marks a parameter that may be left out, and \`...\` any number of arguments or one list of them. An argument of the wrong type gives
null and a warning. [FEEL](feel.md#built-in-functions) has the rules that an example cannot show.`,
    functionTable('standard', standard),
    "## Added in Camunda's FEEL",
    functionTable('camunda', added),
    "## Changed in Camunda's FEEL",
    functionTable('camunda', changed),
  ].join('\n\n')}\n`;
}

function functionTable(dialect: FeelDialect, names: readonly string[]): string {
  const examples = feelExamples().filter((example) => example.dialect === dialect);
  const rows = names.toSorted().map((name) => {
    const example = examples.find((candidate) => candidate.name === name);
    if (example === undefined) throw new Error(`feel-examples.tsv has no example of ${name}`);
    const signatures = builtinsOf[dialect].get(name)?.signatures ?? [];
    return [
      signatures.map((signature) => `\`${name}(${parameters(signature)})\``).join(', '),
      `\`${example.expression}\``,
      `\`${example.value}\``,
    ];
  });
  return table(['function', 'example', 'is'], rows);
}

function parameters({ names, least = names.length, isVariadic = false }: Signature): string {
  return (
    names.map((name, index) => (index < least ? name : `${name}?`)).join(', ') + (isVariadic ? '...' : '')
  );
}
