/** Stories that are played twice: beside another tenant and alone, or with calls to a worker and by HTTP. They have outages too. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { postgresqlOnly } from '../../../../support/database.ts';
import { isFullRun } from '../../../../support/full-run.ts';
import { Simulation, storyText } from '../simulate.ts';
import { TwinStage } from './twin-stage.ts';
import { TWIN_SITUATIONS, TWIN_TOURS } from './twin-tours.ts';

const SEED = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const PLAN_COUNT = isFullRun ? 60 : 5;
/** A run plays every so many of the situations, and its seed says which. */
const STRIDE = isFullRun ? 5 : 71;
const SITUATIONS = TWIN_SITUATIONS.map((script, index) => [
  `situation ${index}: ${script.events.join('; ')}`,
  script,
]).filter((_, index) => (index + SEED) % STRIDE === 0);

for (const target of postgresqlOnly()) {
  describe(`a story and its twin on ${target.name}`, () => {
    let stage: TwinStage;
    before(async () => {
      stage = await TwinStage.start(SEED);
    });
    after(() => stage.stop());

    for (const [name, script] of [...Object.entries(TWIN_TOURS), ...SITUATIONS])
      test(name, { timeout: 300_000 }, async () => {
        const finding = await new Simulation(stage).replay(script);
        assert.equal(finding && storyText(finding), null);
      });

    for (let index = 0; index < PLAN_COUNT; index += 1)
      test(`random plan ${index} of seed ${SEED}`, { timeout: 300_000 }, async () => {
        const finding = await new Simulation(stage).run(SEED, index);
        assert.equal(finding && storyText(finding), null);
      });
  });
}
