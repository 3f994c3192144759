/** A registered function obeys the timeout of its call, and the package's default task options. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { lint, PACKAGE } from '../../definitions/notations/flows/flow-package.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

describe('a registered function', () => {
  const seen = [];
  let engine;
  before(async () => {
    engine = await TestEngine.start({
      database: await anyDatabase()[0].open(),
      registered: {
        hang: async (_input, { signal }) => {
          await once(signal, 'abort');
          seen.push('aborted');
        },
        note: () => void seen.push('handled'),
        fail: () => {
          seen.push('failed');
          throw new Error('The bank is closed.');
        },
      },
      env: { SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: 'PT3S', SUTRA_EXTERNAL_TASK_RETRY_TIMEOUT: 'PT1H' },
    });
  });
  after(() => engine.stop());

  function deploy(step, defaults = '') {
    return engine.deploy({
      'package.yaml': PACKAGE,
      'channels.yaml': `${defaults}\nchannels: [{ name: in, transport: http, bind: POST /channels/in, ack-mode: on-persist }]`,
      'flows/p.yaml': `steps: [{ start: in }, ${step}]`,
    });
  }

  async function run(step, defaults) {
    await deploy(step, defaults);
    const headers = { 'content-type': 'application/json' };
    return (await fetch(`${engine.url}/channels/in`, { method: 'POST', headers, body: '{}' })).json();
  }

  it('is aborted at the timeout of its call, whose handler then runs', async () => {
    await run(
      `{ try: [{ call: "registered:hang", timeout: PT2S }],
      on-error: { code: SUTRA.CALL.TIMEOUT, steps: [{ call: "registered:note" }] } }`,
      'defaults: { task: { effect: harmless } }',
    );
    await eventually(() => seen.length === 2);
    assert.deepEqual(seen.splice(0).toSorted(), ['aborted', 'handled']);
  });

  it('is retried as the defaults say, without a channel', async () => {
    await run(
      '{ call: "registered:fail" }',
      'defaults: { task: { retry: { attempts: 4, delay: PT0.01S } } }',
    );
    await eventually(() => seen.length === 4);
    assert.deepEqual(seen.splice(0), Array(4).fill('failed'));
  });

  it('can be migrated to a version that has gained defaults, unless they change its effect', async () => {
    const step = '{ call: "registered:fail" }';
    const { instanceId } = await run(step);
    const migrate = async (option) => {
      const deploymentId = await deploy(step, `defaults: { task: { ${option} } }`);
      return engine.post(`/admin/instances/${instanceId}/migrate`, { deploymentId });
    };
    assert.match(JSON.stringify((await migrate('effect: once')).body), /another effect/);
    assert.equal((await migrate('lost-lock: spends')).status, 200);
  });

  it('gets a warning if a timeout cuts its retries short', () => {
    const files = { 'flows/p.yaml': 'steps: [{ call: "registered:f", timeout: PT1S, retry: 9 }]' };
    assert.deepEqual(
      lint(files).map(({ code }) => code),
      ['SUTRA.LINT.TIMEOUT_TOO_SHORT'],
    );
  });
});
