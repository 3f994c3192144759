/** The documented examples of FEEL are what the language does, and `docs/reference/feel.md` has all types and warnings. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { Meter, TurnBudget, defaultCostLimits } from '../../../definitions/feel/budget.ts';
import { refusedBuiltins } from '../../../definitions/feel/builtins/index.ts';
import { namedTypes } from '../../../definitions/feel/compile/conformance.ts';
import { Evaluation } from '../../../definitions/feel/compile/evaluation.ts';
import { compileProgram } from '../../../definitions/feel/compile/program.ts';
import { builtinsOf, type FeelDialect } from '../../../definitions/feel/dialect.ts';
import { sameValues } from '../../../definitions/feel/equality.ts';
import { parseExpression } from '../../../definitions/feel/parse-expression.ts';
import type { FeelValue, WarningCode } from '../../../definitions/feel/runtime.ts';
import { feelExamples } from '../../../tools/docs/feel-page.ts';
import { NOW_MS, show } from './compile-run.ts';

const page = readFileSync(new URL('../../../docs/reference/feel.md', import.meta.url), 'utf8');

interface Table {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

function tablesOf(text: string): readonly Table[] {
  const blocks = text.match(/(?:^\|.*\n)+/gm) ?? [];
  return blocks.map((block) => {
    const [columns = [], , ...rows] = block.trim().split('\n').map(cellsOf);
    return { columns, rows };
  });
}

function cellsOf(line: string): readonly string[] {
  return line
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map((cell) => cell.replaceAll('\\|', '|').trim());
}

/** What stands between backquotes. */
function codesOf(cell: string): readonly string[] {
  return [...cell.matchAll(/`([^`]+)`/g)].map(([, code = '']) => code);
}

const tables = tablesOf(page);
const run = newRun();

function newRun(): Evaluation {
  return new Evaluation(new Meter(new TurnBudget(NOW_MS, defaultCostLimits, { nextSeed: () => 'seed' })));
}

function valueOf(text: string, dialect: FeelDialect = 'standard'): FeelValue {
  return compileProgram(parseExpression(text, { dialect }), { builtins: builtinsOf[dialect] }).evaluate(
    newRun(),
    () => undefined,
  );
}

describe('docs/reference/feel.md', () => {
  it('has examples that are what they say', () => {
    const wrong = feelExamples().flatMap(({ dialect, expression, value }) => {
      const found = valueOf(expression, dialect);
      return sameValues(found, valueOf(value), run) ? [] : [`${expression} is ${show(found)}, not ${value}`];
    });
    assert.deepEqual(wrong, []);
    assert.ok(feelExamples().length > 130);
  });

  it('writes values of all types so that they are of them', () => {
    const table = tables.find(({ columns: [first] }) => first === 'type');
    assert.ok(table !== undefined);
    const documented = table.rows.map(([type = '']) => codesOf(type)[0]?.replace(/<.*/, '') ?? '');
    const named = [...namedTypes.keys()].filter((name) => name !== 'Any');
    assert.deepEqual(documented.toSorted(), [...named, 'function'].toSorted());
    for (const [index, [, written = '']] of table.rows.entries()) {
      const type = documented[index] ?? '';
      const test = namedTypes.has(type) ? `instance of ${type}` : '!= null';
      for (const code of codesOf(written))
        assert.equal(valueOf(`(${code}) ${test}`), true, `${code} ${test}`);
    }
  });

  it('names the functions that are refused', () => {
    for (const name of refusedBuiltins.keys()) assert.ok(page.includes(`\`${name}()\` is refused`), name);
  });

  it('lists the codes of warnings', () => {
    const codes = {
      ARGUMENT: true,
      CALL: true,
      OPERAND: true,
      COMPARE: true,
      NAME: true,
      PROPERTY: true,
      INDEX: true,
      CONDITION: true,
      NUMBER: true,
    } satisfies Record<WarningCode, true>;
    const table = tables.find(({ columns: [first] }) => first === 'code');
    assert.deepEqual(
      table?.rows.flatMap(([cell = '']) => codesOf(cell)),
      Object.keys(codes),
    );
  });
});
