import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { effectsOf, GUIDE_PROGRAMS } from './guide-programs.ts';

describe('the programs that follow the guide', () => {
  let engine: TestEngine;
  before(async () => {
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  });
  after(() => engine.stop());

  for (const transport of ['poll', 'stream']) {
    it(`have the right effects, by ${transport}`, async () => {
      // The programs run at once, because they mostly wait.
      const all = await Promise.all(GUIDE_PROGRAMS.map((each) => effectsOf(each, engine, { transport })));
      for (const [index, { advice, effects }] of GUIDE_PROGRAMS.entries())
        assert.deepEqual(all[index], effects, advice);
    });
  }
});
