/** Tries a sample of the slips. `npm run slips` tries all. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { openScratchDatabase } from '../../../../engine/store/embedded/scratch-database.ts';
import { isFullRun } from '../../../support/full-run.ts';
import { hashOf } from './make-slips.ts';
import { Oracle } from './oracle.ts';
import { readSubjects } from './subjects.ts';
import { differencesOf, isFound, mistakeOf, trySlips } from './trial.ts';

const isChosen = (mistake, { isOfStructure }) => !isOfStructure && hashOf(mistake) % 40 === 0;

/** Lint does not find these mistakes of the sample. */
const MISSED = [];

/** Neither lint nor an incident shows these slips in the structure. Each leaves a model that could be meant as it is. */
const MISSED_IN_STRUCTURE = ['agent: reused output result as reply'];

describe('slips in the examples', () => {
  let database;
  let subjects;
  before(async () => {
    database = await openScratchDatabase();
    subjects = await readSubjects();
  });
  after(() => database.close());

  it('the oracle sees a change that no scenario expects, and ignores a renamed variable', async () => {
    const subject = subjects.find(({ name }) => name === 'flow-template');
    const oracle = new Oracle(subject, compilePackage(subject.files).model, database);
    const effectOf = async (from, to) => {
      const files = subject.files.map(({ path, content }) => ({
        path,
        content: path.startsWith('flows/')
          ? Buffer.from(Buffer.from(content).toString().replaceAll(from, to))
          : content,
      }));
      return (await oracle.effectOf({ files })).kind;
    };
    assert.equal(await effectOf('amount:', 'sum:'), 'changed');
    assert.equal(await effectOf(/(?<=output: |=)check/g, 'verdict'), 'none');
  });

  it('lint finds those of a sample, with the same codes in both notations', async () => {
    const results = [];
    for (const subject of subjects)
      results.push(...(await trySlips(subject, { database, seed: 2, isChosen })));
    const missed = results.filter((result) => result.outcome !== 'harmless' && !isFound(result));
    assert.deepEqual([...new Set(missed.map(({ subject, slip }) => mistakeOf(subject, slip)))], MISSED);
    assert.deepEqual(differencesOf(results), []);
    assert.ok(results.filter(isFound).length >= 15);
  });

  it('a slip in the structure gets a finding or an incident, unless it is listed', async () => {
    const isTried = (mistake) => isFullRun || /^(?:payment|saga): dropped/.test(mistake);
    const options = {
      database,
      seed: 1,
      isChosen: (mistake, slip) => slip.isOfStructure && isTried(mistake),
    };
    const results = [];
    for (const subject of subjects) results.push(...(await trySlips(subject, options)));
    const missed = results.filter(({ outcome }) => outcome === 'missed');
    assert.deepEqual(
      [...new Set(missed.map(({ subject, slip }) => mistakeOf(subject, slip)))],
      MISSED_IN_STRUCTURE.filter(isTried),
    );
    assert.ok(results.filter(isFound).length >= (isFullRun ? 20 : 2));
  });
});
