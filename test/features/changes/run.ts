/**
 * Judges many changes. `npm test -- features/changes` builds the command and compiles this file. After that, run
 * `node .cache/compiled/test/features/changes/run.js --count 500 --seed 7`, with SUTRA_TEST_DATABASE_URL for a server.
 *
 *   --only PATTERN   only the changes whose title matches, such as `^keyName`
 *   --each COURSE    in place of random trials, each change once to the usual package; the option can be repeated
 *   --trial JSON     repeats a trial that was printed
 */
import { parseArgs } from 'node:util';
import { anyDatabase } from '../../support/database.ts';
import { Judge } from './judge.ts';
import { campaign, plainTrial, randomTrial } from './trials.ts';
import { CHANGES } from './versions.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '200' },
    only: { type: 'string', default: '' },
    each: { type: 'string', multiple: true },
    trial: { type: 'string', multiple: true },
  },
});
const changes = CHANGES.filter(({ title }) => new RegExp(values.only).test(title));
const trials =
  values.trial?.map((text) => JSON.parse(text)) ??
  values.each?.flatMap((course) => changes.map((change) => plainTrial(change, course))) ??
  Array.from({ length: Number(values.count) }, (_, index) => randomTrial(values.seed, index, changes));

const made = await anyDatabase()[0].createInProcess();
const judge = new Judge();
await judge.start(await made.open());
const { counts, reports } = await campaign(judge, trials, (trial, kind, faults) => {
  console.log(`${trial.title} (${trial.course}): ${kind}`);
  if (faults.length > 0) console.log(`  ${[...faults, JSON.stringify(trial)].join('\n  ')}`);
});
await judge.stop();
await made.drop();
console.log(counts, `${reports.length} of ${trials.length} trials break the law`);
if (reports.length > 0) process.exitCode = 1;
