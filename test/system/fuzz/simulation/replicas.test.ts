/** A short run of the simulation on two replicas, one of which is killed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresqlOnly } from '../../../support/database.ts';
import { ReplicaStage } from './replica-stage.ts';
import { QUOTING_STORY } from './secrets.ts';
import { Simulation, storyText } from './simulate.ts';
import { step, TOURS } from './tours.ts';

const SEED = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
const PLAN_COUNT = 5;
const SCRIPTS = {
  ...TOURS,
  'a result with a secret comes after its task is withdrawn': {
    plan: {
      notation: 'flow',
      isWide: true,
      jobs: [],
      steps: [
        step('call1', [], {
          options: { retry: { attempts: 3, delay: 'PT20S' }, 'lost-lock': 'spends' },
          hasSchema: true,
        }),
      ],
    },
    events: ['fetch-briefly call1', 'cancel', 'overtake call1', 'leak call1'],
  },
};

for (const target of postgresqlOnly()) {
  test(`the seven rules hold through two replicas on ${target.name}`, { timeout: 900_000 }, async (t) => {
    const stage = await ReplicaStage.start(SEED);
    t.after(() => stage.stop());
    const simulation = new Simulation(stage);
    for (const [name, script] of Object.entries(SCRIPTS)) {
      const finding = await simulation.replay(script);
      assert.ok(finding === null, finding && `${name}: ${storyText(finding)}`);
    }
    for (let index = 0; index < PLAN_COUNT; index += 1) {
      if (index === 2) stage.killSoon();
      const finding = await simulation.run(SEED, index);
      assert.equal(finding && storyText(finding), null);
    }
    const leak = await simulation.replay(QUOTING_STORY);
    assert.equal(leak && storyText(leak), null);
    assert.deepEqual(await stage.exportBreaches(), []);
    assert.ok(stage.exportLaw.exportedCount > 10);
    assert.ok(stage.killCount > 0 && simulation.counts.inputs > 10, JSON.stringify(simulation.counts));
  });
}
