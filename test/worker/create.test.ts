/** Runs a first worker and a first client of each SDK as programs, against an engine that requires authentication. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, describe, it } from 'node:test';
import { createTestEngine } from '../../server/testing/create-test-engine.ts';
import { Client, createClient, createWorker, Worker } from '../../worker/index.ts';
import { readClientOptions } from '../../worker/options/client-options.ts';
import { readOptions } from '../../worker/options/worker-options.ts';
import { hasPython, PYTHON_ENV, pythonFile } from '../python/python.ts';
import { anyDatabase } from '../support/database.ts';
import { eventually } from '../support/eventually.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../support/principals.ts';
import { programArguments } from '../support/program.ts';

const PROGRAMS = {
  TypeScript: [process.execPath, ...programArguments(new URL('./created-program.ts', import.meta.url))],
  ...(hasPython && { Python: ['python3', pythonFile('created_program.py')] }),
};

describe('the defaults of a worker and a client', () => {
  const baseUrl = 'http://engine.invalid';
  const channels = { work: () => null };
  const variables = { ENGINE_URL: baseUrl, ENGINE_API_KEY: 'key\n', ENGINE_TENANT: 't', ENGINE_MODULE: 'm' };
  const read = (name) => variables[name];
  const ofWorker = (given) => readOptions({ channels, ...given }, read);

  it('come from the environment, and choose streams, batches and a log of failures', () => {
    const { transport, hasLazyValues, logsFailures, release, ...worker } = ofWorker({});
    assert.deepEqual([worker.baseUrl, worker.auth], [baseUrl, 'key']);
    assert.deepEqual([transport, hasLazyValues, logsFailures, release], ['auto', true, true, null]);
    const client = readClientOptions({ auth: undefined, unknown: undefined }, read);
    assert.deepEqual([client.baseUrl, client.auth], [baseUrl, 'key']);
    assert.deepEqual([client.place, client.batchesSends], [{ tenant: 't', module: 'm' }, true]);
    assert.equal(readClientOptions({}, () => undefined).baseUrl, 'http://127.0.0.1:8080');
  });

  it('are those of the constructors too, and never reach a test engine', async (t) => {
    const unusable = { ENGINE_API_KEY: 'a\nb', ENGINE_TENANT: ' t', ENGINE_MODULE: ' m' };
    const earlier = process.env;
    t.after(() => (process.env = earlier));
    process.env = { ...earlier, ...unusable };
    assert.throws(
      () => new Client({ baseUrl }),
      /ENGINE_TENANT must.*ENGINE_MODULE must.*ENGINE_API_KEY must/,
    );
    assert.throws(() => new Worker({ baseUrl, channels }), { message: /^ENGINE_API_KEY must[^;]*$/ });
    const engine = await createTestEngine({ handlers: { work: () => 'done' } });
    t.after(() => engine.stop());
    assert.equal(await engine.client.waitForResult(await engine.client.enqueue('work', {})), 'done');
  });

  it('yield to each option that excludes one of them', () => {
    const webSocket = () => {};
    for (const [given, expected] of [
      [{ queries: { ask: () => 1 } }, { transport: 'stream' }],
      [{ stopOnRejection: true }, { transport: 'stream' }],
      [{ stopOnRejection: false }, { transport: 'auto' }],
      [{ lazyValues: false }, { transport: 'auto', hasLazyValues: false }],
      [{ transport: 'poll', lazyValues: false }, { transport: 'poll' }],
      [{ fetch, lazyValues: false }, { transport: 'poll' }],
      [{ fetch }, { transport: 'poll' }],
      [{ fetch, webSocket }, { transport: 'auto' }],
      [
        { auth: null, proxy: null, tenant: null },
        { auth: null, proxy: null },
      ],
      [{ release: 'r', module: null }, { release: { release: 'r', tenant: 't' } }],
    ]) {
      const settings = ofWorker(given);
      for (const [key, value] of Object.entries(expected)) assert.deepEqual(settings[key], value, key);
      assert.ok(createWorker({ baseUrl, channels, ...given }) instanceof Worker);
    }
    assert.equal(readClientOptions({ headers: () => ({}) }, read).batchesSends, false);
    assert.equal(readClientOptions({ fetch }, read).send, null);
    assert.ok(createClient({ baseUrl, fetch }) instanceof Client);
  });

  it('yield to a credential in a Headers or a Map, and keep its other entries', async () => {
    const sentWith = async (headers, readVariable = read) => {
      const settings = readClientOptions({ baseUrl, headers }, readVariable);
      const own = typeof settings.headers === 'function' ? await settings.headers() : settings.headers;
      const sent = new Headers({
        ...own,
        ...(typeof settings.auth === 'string' && { authorization: `Bearer ${settings.auth}` }),
      });
      return [sent.get('authorization'), sent.get('x-trace')];
    };
    for (const Kind of [Headers, Map]) {
      const [own, other] = [new Kind([['authorization', 'Bearer own']]), new Kind([['x-trace', '1']])];
      for (const headers of [own, () => own]) assert.deepEqual(await sentWith(headers), ['Bearer own', null]);
      for (const headers of [other, () => other]) {
        assert.deepEqual(await sentWith(headers), ['Bearer key', '1']);
        assert.deepEqual(await sentWith(headers, () => ''), [null, '1']);
      }
    }
  });

  it('hide no mistake in the given options', () => {
    assert.throws(
      () => createWorker({ channels, transport: 'poll', lazyValues: true }),
      /lazyValues has an effect/,
    );
    assert.throws(() => createWorker(channels), /work is no option.*channels must be/);
    assert.throws(() => createClient({ baseUrl: null }), /baseUrl must be/);
    for (const address of [baseUrl, new URL(baseUrl)])
      assert.throws(() => createClient(address), /takes an object of options/);
  });
});

for (const [language, [command, ...program]] of Object.entries(PROGRAMS)) {
  describe(`a first worker and client in ${language}`, () => {
    let admin, client, variables;

    before(async () => {
      admin = await startSecured({ database: await anyDatabase()[0].open() });
      await admin.deploy({
        'package.yaml': "labels: { tenant: acme, module: shop, version: '1' }",
        'channels.yaml': 'channels: [{ name: charge, transport: pull, task: { effect: once } }]',
        'flows/pay.yaml': 'steps: [{ call: charge, input: { n: 1 } }]',
      });
      const { key } = await principalWith(
        admin,
        [{ role: 'producer' }, { role: 'worker' }].map((grant) => ({ ...grant, tenant: 'acme' })),
      );
      variables = {
        ENGINE_URL: admin.url,
        ENGINE_API_KEY: key,
        ENGINE_TENANT: 'acme',
        ENGINE_MODULE: 'shop',
      };
      client = createClient({ baseUrl: admin.url, auth: ADMIN_KEY, tenant: 'acme', module: 'shop' });
    });
    after(() => admin.stop());

    function start(t, role, channel, options = {}, env = {}) {
      const child = spawn(command, [...program, role, channel, JSON.stringify(options)], {
        env: { ...PYTHON_ENV, ...variables, ...env },
      });
      t.after(() => child.kill('SIGKILL'));
      const output = { stdout: '', stderr: '' };
      for (const name of ['stdout', 'stderr']) child[name].on('data', (text) => (output[name] += text));
      const ended = once(child, 'close').then(([code]) => ({ code, ...output }));
      const stop = () => {
        child.kill('SIGTERM');
        return ended;
      };
      return { child, output, ended, stop };
    }
    const enqueue = (t, options, env) => start(t, 'client', 'unserved', options, env).ended;

    it('take the address, the key and the labels from the environment, unless options give them', async (t) => {
      assert.equal((await enqueue(t)).stdout, 'acme/shop\n');
      const options = { baseUrl: admin.url, auth: ADMIN_KEY, tenant: 'other', module: null };
      const unusable = { ENGINE_URL: '', ENGINE_API_KEY: 'a\nb' };
      assert.equal((await enqueue(t, options, unusable)).stdout, 'other/default\n');
    });

    it('never take the admin key, and send no key if that is asked for', async (t) => {
      assert.match(
        (await enqueue(t, {}, { ENGINE_API_KEY: '', ADMIN_API_KEY: ADMIN_KEY })).stderr,
        /SUTRA\.AUTH/,
      );
      assert.match((await enqueue(t, { auth: null })).stderr, /SUTRA\.AUTH.*ENGINE_API_KEY/);
    });

    it('keep a credential among the headers, and add the key to other headers', async (t) => {
      const own = { Authorization: `Bearer ${ADMIN_KEY}` };
      for (const options of [{ headers: own }, { headersFunction: own }])
        assert.equal((await enqueue(t, { ...options, tenant: 'other' })).stdout, 'other/shop\n');
      assert.equal((await enqueue(t, { headersFunction: { 'x-trace': '1' } })).stdout, 'acme/shop\n');
    });

    it('name a variable that is invalid, without its value', async (t) => {
      for (const name of ['ENGINE_URL', 'ENGINE_API_KEY', 'ENGINE_TENANT']) {
        const { stderr } = await enqueue(t, {}, { [name]: ' hunter2\nhunter2' });
        assert.match(stderr, new RegExp(`Error: ${name} must`));
        assert.doesNotMatch(stderr, /hunter2/);
      }
    });

    it('log a failure with its causes and without the payload, unless that is turned off', async (t) => {
      const logOf = async (options) => {
        const worker = start(t, 'worker', 'pay', options);
        await assert.rejects(
          client.waitForResult(await client.enqueue('pay', { card: 'card-number' })),
          /declined/,
        );
        return (await worker.stop()).stderr;
      };
      const log = await logOf({});
      assert.match(log, /task \S+ of pay: attempt 1 failed, and the task will not be retried: /);
      assert.match(log, /NonRetryableError: declined/);
      assert.match(log, /the bank said no/);
      assert.doesNotMatch(log, /card-number|^sutra worker: forged|effect: once/m);
      assert.equal(await logOf({ logFailures: false }), '');
    });

    it('finish the running task after SIGTERM, and end', async (t) => {
      const worker = start(t, 'worker', 'slow');
      const job = await client.enqueue('slow', { waits: true });
      await eventually(() => worker.output.stdout === 'working\n');
      const ended = worker.stop();
      worker.child.stdin.end('go on\n');
      assert.deepEqual(await ended, { code: 0, stdout: 'working\nstopped\n', stderr: '' });
      assert.equal(await client.waitForResult(job), 'done');
    });

    it('end with a failure if the worker has stopped itself', async (t) => {
      const { code, stdout } = await start(t, 'worker', 'slow', { stopOnRejection: true, auth: 'wrong' })
        .ended;
      assert.deepEqual([code, stdout], [1, '']);
    });

    it('advise once to poll under effect: once, unless a transport was chosen', async (t) => {
      for (const [options, expected] of [
        [{}, 1],
        [{ transport: 'auto' }, 0],
      ]) {
        const worker = start(t, 'worker', 'charge', options);
        for (const { instanceId } of [await client.start('pay'), await client.start('pay')])
          await client.waitForInstance(instanceId);
        const { stderr } = await worker.stop();
        assert.equal([...stderr.matchAll(/tasks of charge have effect: once.*poll/g)].length, expected);
      }
    });
  });
}
