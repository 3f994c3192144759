/** Programs that follow a release's guide keep their effects. The guide upgrades the command first, so today's must suit the last engine. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { NEWEST_EDITION } from '../../../definitions/edition.ts';
import * as todaysSdk from '../../../worker/index.ts';
import { Saga, saga, pay } from '../../features/contracts/saga.ts';
import { hasPython } from '../../python/python.ts';
import { PythonWorker } from '../../python/remote-worker.ts';
import { anyDatabase } from '../../support/database.ts';
import { EngineProcess, freePort, sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { shortLifeArguments } from '../../support/program.ts';
import { hasReleases, releases, triedReleases } from '../release/release-build.ts';
import { effectsOf, GUIDE_PROGRAMS } from './guide-programs.ts';
import { importFrom } from './release-faces.ts';
import { useClient, useCommand, useWorker, WORK_PACKAGE } from './release-programs.ts';

const programsOf = ({ version }) => GUIDE_PROGRAMS.filter(({ guides }) => guides.includes(version));

/** Gives the effects of each program that has wrong ones, by its advice. The programs run at once, because they mostly wait. */
async function wrongEffects(programs, sdk, engine, options?) {
  const all = await Promise.all(programs.map((program) => effectsOf(program, sdk, engine, options)));
  const wrong = programs.flatMap(({ advice, effects }, index) =>
    JSON.stringify(all[index]) === JSON.stringify(effects) ? [] : [[advice, all[index]]],
  );
  return Object.fromEntries(wrong);
}

async function startRelease(release) {
  const env = { SUTRA_DATA_DIR: 'memory:' };
  const replica = new EngineProcess(await freePort(), env, [...shortLifeArguments, release.program]);
  await replica.start();
  return { engine: new TestEngine(replica, null), stop: () => replica.kill() };
}

describe("the programs of the guides on today's engine", () => {
  let engine: TestEngine;
  before(async () => {
    engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  });
  after(() => engine.stop());

  for (const transport of ['poll', 'stream']) {
    it(`have the right effects with today's SDK, by ${transport}`, async () => {
      assert.deepEqual(await wrongEffects(GUIDE_PROGRAMS, todaysSdk, engine, { transport }), {});
    });
  }

  if (hasReleases)
    it("have the right effects in the newest edition, with the last release's SDK", async () => {
      const last = releases.at(-1);
      const programs = programsOf(last).map((program) => ({ ...program, edition: NEWEST_EDITION }));
      assert.deepEqual(await wrongEffects(programs, await importFrom(last, 'worker/index.js'), engine), {});
    });

  for (const release of hasReleases ? triedReleases : []) {
    it(`have the right effects with the SDK of their release ${release.version}`, async () => {
      const sdk = await importFrom(release, 'worker/index.js');
      const transports = release.format >= 2 ? [{}, { transport: 'stream' }] : [{}];
      assert.notEqual(programsOf(release).length, 0, 'each release needs programs that follow its guide');
      for (const wrong of await Promise.all(
        transports.map((each) => wrongEffects(programsOf(release), sdk, engine, each)),
      ))
        assert.deepEqual(wrong, {});
      recordEvidence('release');
    });
  }
});

if (hasReleases) {
  const last = releases.at(-1);
  describe(`today's programs on the engine of release ${last.version}`, { timeout: 600_000 }, () => {
    let engine: TestEngine, stop;
    before(async () => {
      ({ engine, stop } = await startRelease(last));
      await engine.deploy(WORK_PACKAGE);
    });
    after(() => stop?.());

    it('the worker polls and streams', async () => {
      await useWorker(todaysSdk, engine.url);
      await useWorker(todaysSdk, engine.url, { transport: 'stream' });
    });
    it('the client sends, starts and enqueues', () => useClient(todaysSdk, engine.url));
    it('the command works on tasks and repairs them', () => useCommand(sutraCommand, engine.url));

    for (const [name, Worker] of Object.entries({
      TypeScript: todaysSdk.Worker,
      ...(hasPython && { Python: PythonWorker }),
    })) {
      it(`the ${name} SDK reports a timeout and a late result, and tries to keep its lock`, async (t) => {
        const run = await Saga.begin(engine, [saga(pay())], { task: { 'retry-timeout': 'PT0S' } });
        let hasBegun = false;
        let isInterrupted = false;
        const handler = async ({ attempts }, context) => {
          if (attempts === 1) throw new DOMException('the bank is slow', 'TimeoutError');
          hasBegun = true;
          await eventually(() => isInterrupted);
          await context.extend('PT1M').catch(() => {});
          await context.extend('PT1M').catch(() => {});
          return { id: 'late' };
        };
        const options = { concurrency: 1, lockDuration: 'PT5M', drainTimeout: 'PT0S', log: () => {} };
        const worker = new Worker({
          baseUrl: engine.url,
          channels: { [run.channel('pay')]: handler },
          ...options,
        });
        t.after(() => worker.stop());
        await worker.start();
        await eventually(() => hasBegun);
        await run.interrupt();
        isInterrupted = true;
        assert.deepEqual(await run.undoAll(), ['late']);
      });
    }

    // This also shows that the programs can fail.
    it('the programs of the guides have only the wrong effects for which that engine is known', async () => {
      const faultsOf040 = {
        'stop, and undo what you can': { charges: 1, refunds: 2, mails: 1 },
        'stop, and undo what you can, on a channel that declares its effect': {
          charges: 1,
          refunds: 2,
          mails: 1,
        },
        'undo at the event lock-lost, also when the handler had returned already': {
          charges: 1,
          refunds: 0,
          mails: 1,
        },
        'finish the request, as the loser of a race': { charges: 1, refunds: 0, mails: 1 },
      };
      assert.deepEqual(
        await wrongEffects(GUIDE_PROGRAMS, todaysSdk, engine),
        last.version === '0.4.0' ? faultsOf040 : {},
      );
    });
  });
}
