/** Both clients behind a proxy, and on a line that loses answers. Each call is a process, so that it has its own environment. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Client, Worker } from '../../worker/index.ts';
import { hasPython, PACKAGE_DIR, pythonFile } from '../python/python.ts';
import { anyDatabase } from '../support/database.ts';
import { TestEngine } from '../support/engine.ts';
import { forwardProxy, listen, OUTSIDE_HOST, passOn } from '../support/lines.ts';
import { programArguments } from '../support/program.ts';

const files = {
  'package.yaml': "labels: { tenant: default, module: shop, version: '1' }",
  'flows/review.yaml':
    'steps: [{ id: approve, user-task: Approve, output: answer }, { id: file, user-task: File }]',
};

const snakeCase = (name) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
const SDKS = [
  ['TypeScript', [process.execPath, ...programArguments(new URL('client-call.ts', import.meta.url))], String],
  ...(hasPython ? [['Python', ['python3', '-B', pythonFile('client_call.py')], snakeCase]] : []),
];

function callerOf([program, ...flags], spell) {
  return async ({ env, ...options }, method, ...given) => {
    const spelt = Object.fromEntries(Object.entries(options).map(([name, value]) => [spell(name), value]));
    const { stdout } = await promisify(execFile)(
      program,
      [...flags, JSON.stringify([spelt, spell(method), given])],
      {
        env: { PATH: process.env.PATH, PYTHONPATH: PACKAGE_DIR, ...env },
      },
    );
    const { result, error } = JSON.parse(stdout);
    if (error !== undefined) throw Object.assign(new Error(), error);
    return result;
  };
}

it('the option proxy is refused beside the options that would bypass it', () => {
  const options = {
    baseUrl: 'http://127.0.0.1',
    proxy: 'env',
    transport: 'stream',
    channels: { a: () => 1 },
  };
  for (const name of ['fetch', 'webSocket'])
    assert.throws(() => new Worker({ ...options, [name]: () => {} }), {
      message: new RegExp(`proxy has no effect together with ${name}`),
    });
});

for (const target of anyDatabase()) {
  describe(`a client far from its engine, on ${target.name}`, { concurrency: true }, () => {
    let engine, direct;

    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      await engine.deploy(files);
      direct = new Client({ baseUrl: engine.url });
    });
    after(() => engine.stop());

    const started = async () => (await direct.start('review')).instanceId;
    const taskOf = async (instanceId) => (await direct.listUserTasks({ instanceId })).userTasks[0].id;

    /** Loses the first answer, once `meanwhile` has resolved. */
    async function lossy(t, { meanwhile = async () => {} } = {}) {
      let count = 0;
      const isLost = async () => (count += 1) === 1 && meanwhile().then(() => true);
      const server = createServer((request, response) => {
        passOn(request, response, new URL(engine.url).port, request.url, isLost);
      });
      return { baseUrl: `http://127.0.0.1:${await listen(t, server)}` };
    }

    /** Serves the engine and a token endpoint under a name that only the proxy knows. */
    async function outside(t) {
      const { host, port } = new URL(engine.url);
      const server = createServer((request, response) => {
        if (request.url === '/token') return response.end('{"access_token":"token"}');
        request.headers.host = host;
        delete request.headers.authorization;
        return passOn(request, response, port);
      });
      return `http://${OUTSIDE_HOST}:${await listen(t, server)}`;
    }

    it('a key stands for one request, also if its tries overlap', async () => {
      const instanceId = await started();
      const path = `/sutra/user-tasks/${await taskOf(instanceId)}/complete`;
      const complete = (isApproved) =>
        engine.call('POST', path, { variables: { isApproved } }, { 'idempotency-key': 'same' });
      for (const { body } of await Promise.all([true, true, true].map(complete)))
        assert.deepEqual(body, { instanceId, status: 'running' });
      assert.equal((await complete(false)).body.code, 'SUTRA.USER_TASK.NOT_FOUND');
    });

    for (const [name, command, spell] of SDKS) {
      const call = callerOf(command, spell);

      it(`${name} repeats a call that has timed out with the default options`, async (t) => {
        const frozen = await lossy(t, { meanwhile: () => new Promise(() => {}) });
        const channel = `c${randomUUID()}`;
        assert.equal((await call(frozen, 'enqueue', channel, {})).duplicate, false);
        assert.equal((await engine.get(`/sutra/runs?name=${channel}`)).body.runs.length, 1);
      });

      it(`${name} reports the first outcome of each call whose answer was lost`, async (t) => {
        const instanceId = await started();
        assert.deepEqual(await call(await lossy(t), 'cancelInstance', instanceId), {
          instanceId,
          status: 'terminated',
        });
        await assert.rejects(call(await lossy(t), 'cancelInstance', instanceId), {
          code: 'SUTRA.CORE.INSTANCE_ENDED',
        });

        const reviewed = await started();
        const line = await lossy(t, { meanwhile: () => direct.cancelInstance(reviewed) });
        assert.deepEqual(await call(line, 'completeUserTask', await taskOf(reviewed)), {
          instanceId: reviewed,
          status: 'running',
        });

        await direct.setSchedule(name, { cron: '0 0 1 1 *', channel: 'yearly' });
        for (const wasThere of [true, false]) {
          const answer = await call(await lossy(t), 'deleteSchedule', name);
          assert.equal(answer.deleted ?? answer, wasThere);
        }
        assert.equal((await call(await lossy(t), 'sendSignal', 'go')).duplicate, false);
      });

      it(`${name} calls, follows and gets its token through the proxy of the environment`, async (t) => {
        const [proxy, baseUrl, id] = [await forwardProxy(t), await outside(t), await started()];
        const env = { http_proxy: proxy.url, NO_PROXY: `gine.test, 192.0.2.0/24,${OUTSIDE_HOST}:1` };
        const options = { baseUrl, env };
        const auth = { tokenUrl: `${baseUrl}/token`, clientId: 'id', clientSecret: 'secret' };
        await call({ ...options, auth }, 'cancelInstance', id);
        assert.equal((await call(options, 'follow', id)).at(-1).type, 'ended');
        await call({ ...options, baseUrl: engine.url }, 'getInstance', id);
        await call({ baseUrl: engine.url, proxy: proxy.url }, 'getInstance', id);
        assert.deepEqual(proxy.seen, [
          `POST ${baseUrl}/token`,
          `POST ${baseUrl}/sutra/instances/${id}/cancel`,
          `GET ${baseUrl}/sutra/events/${id}`,
        ]);
      });

      it(`${name} says why it has not got through the proxy, without the password`, async (t) => {
        const { url, seen } = await forwardProxy(t);
        const plainUrl = await outside(t);
        const wrong = url.replace(/ada:.*@/, 'ada:hunter2@');
        for (const [options, expected] of [
          [
            { proxy: null, env: { HTTPS_PROXY: wrong } },
            /HTTPS_PROXY is set, and the option proxy.{2,3}env. would use it/,
          ],
          [
            { proxy: 'env', env: { HTTPS_PROXY: url, no_proxy: 'other.example,.TEST' } },
            /no such name|gaierror/,
          ],
          [{ proxy: wrong }, /the proxy answered 407; its URL needs the right user and password/],
          [{ proxy: wrong, baseUrl: plainUrl }, /the proxy answered 407/],
          [{ proxy: wrong.replace('http', 'socks5') }, /must be .env., or an? /],
          [{ proxy: 'env', env: { HTTPS_PROXY: wrong.replace('http', 'socks5') } }, /HTTPS_PROXY is no http/],
        ] as const) {
          const baseUrl = plainUrl.replace('http', 'https');
          const { message } = await call({ baseUrl, retryFor: 'PT0S', ...options }, 'listSchedules').catch(
            (error: unknown) => error,
          );
          assert.match(message, expected);
          assert.doesNotMatch(message, /hunter2/);
        }
        assert.deepEqual(seen, []);
      });
    }
  });
}
