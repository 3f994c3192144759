/** The SDK, the command and the examples of each release work with today's engine. For Python, see test/python/sdk.test.ts. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { startEngine } from '../../../server/index.ts';
import * as todaysSdk from '../../../worker/index.ts';
import { hasPython } from '../../python/python.ts';
import { PythonWorker } from '../../python/remote-worker.ts';
import { anyDatabase } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { shortLifeArguments } from '../../support/program.ts';
import { hasReleases, releases, triedReleases } from '../release/release-build.ts';
import { importFrom, settingsOf } from './release-faces.ts';
import {
  lintAndSimulate,
  NEWEST_WORK_PACKAGE,
  packagesIn,
  run,
  useClient,
  useCommand,
  useWorker,
  WORK_PACKAGE,
} from './release-programs.ts';

/** Today's engine with the settings object of the release, which is all that a program of that release could build. */
async function startWithSettingsOf(release, files = WORK_PACKAGE): Promise<TestEngine> {
  const env = { SUTRA_HTTP_PORT: '0', SUTRA_ADMIN_OPEN: 'true' };
  const { settings, secrets } = (await settingsOf(release)).loadSettings({ env, cwd: import.meta.dirname });
  const [log, database] = [collectingLog(), await anyDatabase()[0].open()];
  const engine = new TestEngine(await startEngine({ settings, secrets, log, database }), log);
  await engine.deploy(files);
  return engine;
}

/** The release's Python worker fails once, extends its lock, and completes. */
async function usePythonWorker({ dir }, engine: TestEngine): Promise<void> {
  const double = async ({ body, attempts }, context) => {
    if (attempts === 1) throw new Error('once more');
    await context.extend('PT1M');
    return 2 * body.n;
  };
  const env = { PYTHONPATH: join(dir, 'python') };
  const worker = new PythonWorker({
    baseUrl: engine.url,
    channels: { double },
    concurrency: 1,
    log: () => {},
    env,
  });
  await worker.start();
  try {
    const { instanceId } = (await engine.post('/sutra/processes/double/start', { variables: { n: 21 } }))
      .body;
    assert.equal((await engine.ended(instanceId)).variables.result, 42);
  } finally {
    await worker.stop();
  }
}

if (hasReleases) {
  for (const release of triedReleases) {
    describe(`the programs of release ${release.version}`, { timeout: 600_000 }, () => {
      const command = [...shortLifeArguments, release.program];
      let engine: TestEngine, sdk, dir: string;
      before(async () => {
        dir = mkdtempSync(join(tmpdir(), 'sutra-examples-'));
        cpSync(join(release.dir, 'examples'), dir, { recursive: true });
        // The demo is not shipped, and its package never passed lint.
        rmSync(join(dir, 'demo'), { recursive: true });
        await run(command, ['create', join(dir, 'created-flow')]);
        await run(command, ['create', join(dir, 'created-model'), '--bpmn']);
        sdk = await importFrom(release, 'worker/index.js');
        engine = await startWithSettingsOf(release);
        recordEvidence('release');
      });
      after(async () => {
        await engine?.stop();
        rmSync(dir, { recursive: true });
      });

      it('its worker polls', () => useWorker(sdk, engine.url));
      if (release.format >= 2) {
        it('its worker streams', () => useWorker(sdk, engine.url, { transport: 'stream' }));
        it('its client sends, starts and enqueues', () => useClient(sdk, engine.url));
      }
      it('its command works on tasks and repairs them', () => useCommand(command, engine.url));

      it('its examples, and the packages that it creates, pass lint and their scenarios', async () => {
        assert.ok(packagesIn(dir).length >= 4);
        await lintAndSimulate(packagesIn(dir));
      });

      it('its command deploys them', async (t) => {
        // In place of the broker that one example names, which is not ours to connect to.
        const broker = createServer((socket) => socket.destroy());
        await once(broker.listen(0, '127.0.0.1'), 'listening');
        t.after(() => broker.close());
        for (const each of packagesIn(dir)) {
          const file = join(each, 'channels.yaml');
          writeFileSync(file, readFileSync(file, 'utf8').replaceAll(':5672', `:${broker.address().port}`));
          assert.match(await run(command, ['deploy', each, '--url', engine.url]), /dep-[0-9a-f]+/);
        }
      });
    });
  }

  it("the last release's programs work while the new keys are in use", { timeout: 300_000 }, async (t) => {
    const last = releases.at(-1);
    const engine = await startWithSettingsOf(last, NEWEST_WORK_PACKAGE);
    t.after(() => engine.stop());
    const sdk = await importFrom(last, 'worker/index.js');
    await useWorker(sdk, engine.url);
    await useWorker(sdk, engine.url, { transport: 'stream' });
    await useClient(sdk, engine.url);
    await useCommand([...shortLifeArguments, last.program], engine.url);
    if (hasPython) await usePythonWorker(last, engine);
  });

  it("the same programs work with today's SDK and command", { timeout: 300_000 }, async (t) => {
    const engine = await startWithSettingsOf(releases.at(-1));
    t.after(() => engine.stop());
    await useWorker(todaysSdk, engine.url);
    await useWorker(todaysSdk, engine.url, { transport: 'stream' });
    await useClient(todaysSdk, engine.url);
    await useCommand(sutraCommand, engine.url);
  });
}
