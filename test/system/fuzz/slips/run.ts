/**
 * Makes every slip, and reports by kind how many lint finds. The exit code is 1 if it finds fewer than nine of ten.
 * With `--structure` it makes slips in the structure in place of those in words, and an incident counts too.
 *
 *   npm run slips -- [--seed 2] [--only 'saga: dropped'] [--structure] [--hide-scenarios]
 */
import { parseArgs } from 'node:util';
import { openScratchDatabase } from '../../../../engine/store/embedded/scratch-database.ts';
import { readSubjects } from './subjects.ts';
import { differencesOf, isFound, OUTCOMES, trySlips, type Result } from './trial.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
    structure: { type: 'boolean', default: false },
    'hide-scenarios': { type: 'boolean', default: false },
  },
});

const database = await openScratchDatabase();
const options = {
  database,
  seed: Number(values.seed),
  hidesScenarios: values['hide-scenarios'],
  isChosen: (mistake: string, { isOfStructure }) =>
    mistake.includes(values.only) && isOfStructure === values.structure,
};
const results: Result[] = [];
for (const subject of await readSubjects()) {
  process.stderr.write(`${subject.name} as ${subject.notation}\n`);
  results.push(...(await trySlips(subject, options)));
}
await database.close();

const harmful = results.filter(({ outcome }) => outcome !== 'harmless');
const rest = harmful
  .filter((result) => !isFound(result))
  .map(
    ({ subject, slip, outcome }) =>
      `${outcome}: ${slip.kind} ${slip.meant}${slip.written && ` as ${slip.written}`} in ${subject.name}/${slip.file}:${slip.line}`,
  );
console.log(
  ['Not found by lint:', ...rest.toSorted(), '', 'The notations differ:', ...differencesOf(results)].join(
    '\n',
  ),
);

const countsOf = (some: readonly Result[]) =>
  Object.fromEntries(
    ['harmless', ...OUTCOMES].map((name) => [name, some.filter(({ outcome }) => outcome === name).length]),
  );
const kinds = [...new Set(results.map(({ slip }) => slip.kind))].toSorted();
console.table({
  ...Object.fromEntries(
    kinds.map((kind) => [kind, countsOf(results.filter(({ slip }) => slip.kind === kind))]),
  ),
  'in flows': countsOf(results.filter(({ subject }) => subject.notation === 'flows')),
  'in BPMN': countsOf(results.filter(({ subject }) => subject.notation === 'bpmn')),
  all: countsOf(results),
});
const foundCount = harmful.filter(
  (result) => isFound(result) || (values.structure && result.outcome === 'incident'),
).length;
const share = foundCount / harmful.length;
console.log(
  `${values.structure ? 'Lint or an incident' : 'Lint'} finds ${foundCount} of the ${harmful.length} slips that change a scenario: ${(100 * share).toFixed(1)}%.`,
);
process.exitCode = share >= 0.9 ? 0 : 1;
