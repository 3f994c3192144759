/** The README and the pages of the guide work as written. Their commands need `curl`; `--require programs` fails without it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { describe, it } from 'node:test';
import { lintPackage } from '../../../definitions/package/report/lint.ts';
import { Client } from '../../../worker/index.ts';
import { projectDir } from '../../support/command.ts';
import { hasCurl } from '../../support/curl.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { hasServerPrograms, OwnPostgres, serverFolder, sql } from '../../support/own-servers.ts';
import { install } from '../../support/project.ts';
import { blockWith, read } from './page-blocks.ts';
import { newestHistory, PageSession, SETUPS, stepsOf, takeBefore } from './page-session.ts';

const hasPsql = spawnSync('psql', ['--version']).status === 0;

const FLOW_WITH_SUBJECT = `variables: { customerId: { subject-key: true } }
steps:
  - { start: requests, variable: request }
  - set: { customerId: =request.id }
  - { call: checks, input: { id: =customerId } }`;

/** With a body, the request is a POST. */
async function call(session, path, body) {
  const post = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  };
  const response = await fetch(`${session.url}${path}`, body && post);
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

async function fetchTasks(session, channel) {
  const request = { workerId: 'w', channels: [channel], maxTasks: 9 };
  return (await call(session, '/sutra/external-tasks/fetch-and-lock', request)).tasks;
}

async function assertNoFindings({ folder }) {
  for (const name of [...readdirSync(folder), 'packages/orders']) {
    if (!existsSync(join(folder, name, 'package.yaml'))) continue;
    assert.deepEqual(
      (await lintPackage(join(folder, name))).map(({ code, message }) => `${code} ${message}`),
      [],
    );
  }
}

describe('the manual', () => {
  it('links to every page from its index', () => {
    const index = read('docs/README.md');
    const pages = readdirSync(join(projectDir, 'docs'), { recursive: true, encoding: 'utf8' })
      .map((path) => path.replaceAll('\\', '/'))
      .filter((path) => path.endsWith('.md') && path !== 'README.md');
    assert.ok(pages.includes('tutorial.md') && pages.includes('reference/errors.md'));
    assert.deepEqual(
      pages.filter((page) => !index.includes(`](${page})`)),
      [],
    );
  });

  it('lists the 21 pages of the guide once each, in order', () => {
    const numbers = [...read('docs/README.md').matchAll(/^(\d+)\. \*\*/gm)].map((match) => Number(match[1]));
    assert.deepEqual(
      numbers,
      Array.from({ length: 21 }, (_, index) => index + 1),
    );
  });
});

for (const setup of SETUPS) {
  /** `check` gets a session and the page's steps. The packages that the page leaves behind must have no findings. */
  async function onPage(page, check, env) {
    const session = await PageSession.open(setup, env);
    try {
      await check(session, stepsOf(page));
      await assertNoFindings(session);
    } finally {
      await session.close();
    }
  }

  const itOnPage = (page, does, check) => void it(`${page} ${does}`, () => onPage(page, check));

  describe(`the guide, ${setup.name}`, () => {
    if (hasServerPrograms && postgresqlOnly().length > 0) {
      it('docs/production.md starts replicas that require a key, and restores their dump', async (t) => {
        const server = await OwnPostgres.start();
        t.after(() => server.stop());
        const statements = blockWith('docs/production.md', 'CREATE ROLE').trim().split('\n');
        await sql(server.url(), ...statements, 'CREATE DATABASE restored OWNER sutra');
        const env = {
          PATH: `${serverFolder}${delimiter}${process.env['PATH']}`,
          NODE_EXTRA_CA_CERTS: server.file('localhost.crt'),
          PGSSLROOTCERT: server.file('localhost.crt'),
          NEW_URL: server.url('restored', 'sutra:change-me'),
        };
        const check = async (session, steps) => {
          session.fillIn('db.example.com', `localhost:${server.port}`);
          session.fillIn('your-key', 'k'.repeat(64));
          await session.followAll(takeBefore(steps, '--processes'));
          for (const step of takeBefore(steps, '--hold')) await session.follow(step);
          assert.equal((await fetch(`${session.url}/sutra/instances`)).status, 401);
          const headers = { authorization: `Bearer ${'k'.repeat(64)}` };
          await eventually(async () => {
            const metrics = await (await fetch(`${session.url}/metrics`, { headers })).text();
            return metrics.match(/^sutra_process_up\S* 1$/gm)?.length === 4;
          });
          assert.deepEqual(await sql(env.NEW_URL, 'SELECT channel FROM external_task'), [
            { channel: 'hello' },
          ]);
          const fetchHello = async () => {
            const response = await fetch(`${session.url}/sutra/external-tasks/fetch-and-lock`, {
              method: 'POST',
              headers: { ...headers, 'content-type': 'application/json' },
              body: JSON.stringify({ workerId: 'w', channels: ['hello'] }),
            });
            return response.json();
          };
          await session.follow(steps.shift());
          assert.equal((await fetchHello()).code, 'SUTRA.HEALTH.HELD');
          for (const step of steps) await session.follow(step);
          assert.equal((await fetchHello()).tasks.length, 1);
        };
        await onPage('docs/production.md', check, env);
      });
    }

    itOnPage('docs/failures.md', 'retries a call, and resolves its incident', async (session, steps) => {
      assert.match(
        await session.followAll(takeBefore(steps, 'incident list')),
        /the fourth attempt succeeds/,
      );
      await session.follow({ kind: 'background', script: 'npx sutra dev orders' });
      await call(session, '/channels/orders/requests', { id: 'R-1', amount: 120 });
      const [{ id, lockToken }] = await fetchTasks(session, 'checks');
      const failure = { workerId: 'w', lockToken, errorMessage: 'the bank is down', retries: 0 };
      await call(session, `/sutra/external-tasks/${id}/failure`, failure);
      session.fillIn('<id>', id);
      const printed = await session.followAll(steps);
      for (const part of [/1 +task-terminal/, /R-1/, /the bank is down/, /dry run/, /1 task: 1 done/])
        assert.match(printed, part);
      assert.equal((await fetchTasks(session, 'checks'))[0].id, id);
    });

    itOnPage('docs/unknown-outcomes.md', 'falls back only if nothing was paid', async (session, steps) => {
      assert.match(await session.followAll(steps), /nobody pays twice/);
    });

    itOnPage('docs/jobs.md', 'enqueues, delays and schedules jobs', async (session, steps) => {
      await session.followAll(steps);
      const { schedules } = await call(session, '/sutra/schedules');
      assert.deepEqual(
        schedules.map(({ name }) => name),
        ['nightly-report'],
      );
      assert.match(await session.run('npx sutra job list'), /WAITING.*mail/);
    });

    itOnPage('docs/agents.md', 'publishes and follows three words', async (session, steps) => {
      await session.install();
      assert.match(await session.followAll(steps), /ended SUCCEEDED/);
    });

    itOnPage(
      'docs/limiting-work.md',
      'hands out one job for each customer, and changes a limit',
      async (session, steps) => {
        await session.followAll(takeBefore(steps, 'service policy'));
        const tasks = await fetchTasks(session, 'post-booking');
        assert.deepEqual(tasks.map((task) => task.body.amount).sort(), [10, 30]);
        const added = blockWith('docs/limiting-work.md', 'services:').replace('channels:\n', '');
        await session.save(
          'ledger/channels.yaml',
          `${blockWith('docs/limiting-work.md', 'concurrency-key:').trimEnd()}\n${added}`,
        );
        await session.run('npx sutra deploy ledger');
        await session.followAll(steps);
        const { services } = await call(session, '/sutra/services');
        const payments = JSON.stringify(services.find(({ name }) => name === 'payments').policy);
        assert.match(payments, /"maxConcurrent":8\b/);
        assert.match(payments, /PerMinute":null/);
      },
    );

    itOnPage('docs/flows.md', 'builds a saga, splits it and turns it into BPMN', async (session, steps) => {
      await session.install();
      const saga = steps.findLast(({ path }) => path === 'shop/flows/order.yaml');
      await session.followAll(takeBefore(steps, 'sutra convert'));
      const step = blockWith('docs/flows.md', '- flow: payment').replaceAll(/^(?=.)/gm, '      ');
      await session.save(saga.path, saga.text.replace(/ +- call: charge.*\n(?= +- call: ship)/s, step));
      assert.match(await session.followAll(steps), /1 passed/);
    });

    for (const target of hasCurl && hasPsql ? postgresqlOnly() : []) {
      it('docs/embedding.md runs the engine in Express and sends in transactions', async (t) => {
        const database = await target.create();
        t.after(() => database.drop());
        const check = async (session, steps) => {
          await session.install('express', 'pg');
          assert.match(await session.followAll(steps), /WAITING/);
        };
        await onPage('docs/embedding.md', check, database.env);
      });
    }

    if (!hasCurl) return;

    if (setup.isBehindNginx) {
      itOnPage(
        'examples/subscription/README.md',
        'charges a subscription and cancels it',
        async (session, [, hooks]) => {
          const example = join(projectDir, 'examples/subscription');
          cpSync(example, session.folder, {
            recursive: true,
            filter: (path) => path !== join(example, 'node_modules'),
          });
          await install(session.folder);
          await session.follow({ kind: 'background', script: 'WEBHOOK_TOKEN=dev npx sutra dev workflow' });
          await session.follow({ kind: 'background', script: 'echo It is ready; npx tsx src/worker.ts' });
          const [hook, signUp, cancel] = hooks.script.split('\n');
          await session.run(`${hook}\n${signUp}`);
          await eventually(async () => /taskCompleted/.test(await newestHistory(session)));
          await session.followAll([{ kind: 'run', script: `${hook}\n${cancel}` }]);
          await session.run('npx sutra instance list\n', '… completed …');
        },
      );
    }

    itOnPage(
      'docs/workers.md',
      'makes workers of a filter, a script, an endpoint and curl',
      async (session, steps) => {
        assert.equal(steps.length, 2);
        await session.follow({ kind: 'background', script: 'npx sutra serve' });
        const client = new Client({ baseUrl: session.url });
        const job = await client.enqueue('score', { amount: 120 });
        const [fetching, completing] = steps[1].script.split(/^#.*\n/m);
        const [task] = JSON.parse(await session.run(fetching)).tasks;
        session.fillIn('01a2…', task.id);
        session.fillIn('FT2E…', task.lockToken);
        await session.run(completing);
        assert.deepEqual(await client.waitForResult(job), { score: 90 });

        await session.run(`printf '#!/bin/sh\\ncat' > score.py && chmod +x score.py`);
        const echo = `http.createServer((request, response) => request.pipe(response.setHeader("content-type", "application/json")))`;
        const script = `node -e '${echo}.listen(8081, "127.0.0.1", () => console.log("It is ready"))'`;
        await session.follow({ kind: 'background', script });
        const results = [];
        for (const line of steps[0].script.trim().split('\n')) {
          await session.follow({ kind: 'background', script: line.replace(':9000', ':8081') });
          results.push(await client.waitForResult(await client.enqueue('score', { amount: 200 })));
          await session.interrupt();
        }
        assert.deepEqual(results, [{ score: 98 }, { amount: 200 }, { amount: 200 }]);
      },
    );

    itOnPage(
      'docs/camunda.md',
      'assesses, deploys and serves a project, and imports an instance once',
      async (session, steps) => {
        await session.install('.bin');
        await session.save('package.json', '{"type": "module"}');
        assert.match(await session.followAll(takeBefore(steps, 'import-instances')), /24 of bolt/);
        const line = {
          processId: 'order',
          businessKey: 'A-9',
          variables: { item: 'nut', pieces: 3 },
          elements: ['reserve'],
        };
        await session.save('instances.jsonl', JSON.stringify(line));
        assert.match(await session.followAll(steps), /^1 would be imported.*^1 imported,/ms);
        assert.match(await session.follow(steps[0]), /^0 imported, 1 imported before/m);
        await eventually(async () => /3 of nut/.test(JSON.stringify(await fetchTasks(session, 'shipping'))));
      },
    );

    itOnPage(
      'docs/security.md',
      'gives out keys, encrypts, previews an erasure and checks the audit log',
      async (session, steps) => {
        for (const step of takeBefore(steps, 'payload.keys')) await session.follow(step);
        // The flow below lacks the first order's correlation key, so it is refused while that order runs.
        await session.follow({ kind: 'run', script: 'npx sutra instance list\n', output: '… completed …' });
        for (const step of takeBefore(steps, 'instance erase')) await session.follow(step);
        assert.equal((await fetch(`${session.url}/sutra/instances`)).status, 401);
        await session.save('orders/flows/orders.yaml', FLOW_WITH_SUBJECT);
        await session.run(`echo 'retention: { orders: P365D }' >> orders/package.yaml`);
        await session.run(
          'rm -r orders/scenarios && npx sutra deploy orders --accept SUTRA.DEPLOYMENT.RETENTION_SHORTENED',
        );
        const auth = (await session.run('cat shop.key')).trim();
        const shop = new Client({ baseUrl: session.url, auth });
        const { instanceId } = await shop.send('/channels/orders/requests', { id: 'c-4711', amount: 5 });
        assert.match(await session.follow(steps.shift()), new RegExp(instanceId));
        assert.match(await session.followAll(steps), /intact/);
        assert.match(await session.run(`npx sutra instance show ${instanceId}`), /"?amount"?: ?5/);
      },
    );

    itOnPage(
      'docs/messages-and-people.md',
      'correlates two payments and asks a person',
      async (session, steps) => {
        await session.followAll(steps);
        assert.match(await newestHistory(session, '?processId=order'), /messageUnbuffered/);
        assert.match(await newestHistory(session, '?status=completed'), /maria.*"end-done"/);
      },
    );

    itOnPage(
      'docs/changing.md',
      'renames a field, and each worker gets the input that it expects',
      async (session, steps) => {
        await session.followAll(steps);
        const { userTasks } = await call(session, '/sutra/user-tasks');
        await call(session, `/sutra/user-tasks/${userTasks[0].id}/complete`, { variables: {} });
        assert.deepEqual(
          (await fetchTasks(session, 'book@2')).map(({ body }) => Object.keys(body)),
          [['cents']],
        );
      },
    );

    itOnPage('docs/secrets.md', 'shows the cards only to a revealer', async (session, steps) => {
      const cards = /4242 ?4242|4000 ?0000/;
      for (const step of takeBefore(steps, 'instance reveal'))
        assert.doesNotMatch(await session.follow(step), cards);
      assert.match(await session.followAll(steps), cards);
      assert.match(await session.run('npx sutra audit export'), /ticket 4711/);

      await session.save('raise/package.yaml', 'labels: { tenant: acme, module: raise, version: v1 }');
      const routed = blockWith('docs/secrets.md', 'approvers');
      await session.save('raise/flows/routed.yaml', routed.replace(/.*sensitive: false.*\n/, ''));
      await session.run('! npx sutra deploy raise\n', '…SUTRA.LINT.SECRET_CANNOT_BE_HIDDEN…');
      await session.save('raise/flows/routed.yaml', routed);
      await session.save('raise/flows/raise.yaml', blockWith('docs/secrets.md', 'Raise to'));
      await session.run(`printf '\\nretention: { raise: P90D, routed: P90D }' >> raise/package.yaml`);
      await session.run('npx sutra deploy raise');
      await call(session, '/sutra/processes/raise/start', { variables: { salary: 70_000 } });
      const [{ id, name }] = (await call(session, '/sutra/user-tasks')).userTasks;
      assert.equal(name, '[withheld]');
      assert.equal((await call(session, `/sutra/user-tasks/${id}`)).name, 'Raise to 70000?');
    });

    itOnPage('docs/connecting.md', 'takes an order and calls an API', async (session, steps) => {
      await session.followAll(steps);
      assert.match(await newestHistory(session), /"end-accepted"/);
    });

    itOnPage(
      'docs/concepts.md',
      'has one worker do the tasks of a process and of a job',
      async (session, steps) => {
        await session.followAll(steps);
        assert.match(await newestHistory(session), /"end-accepted"/);
      },
    );

    itOnPage(
      'README.md',
      'runs an order with a command, one with two requests, and one with the SDK',
      async (session, [create, ...rest]) => {
        await session.follow(create);
        // The page's short flow must do what it says of the one that `create` writes.
        await session.save('orders/flows/orders.yaml', blockWith('README.md', '- start: requests'));
        await session.followAll(rest);
        assert.match(await newestHistory(session), /"check".*"end-accepted"/);

        await session.interrupt();
        await call(session, '/channels/orders/requests', { id: 'R-2', amount: 5 });
        const [fetching, completing] = blockWith('README.md', 'fetch-and-lock').matchAll(
          /^POST (.*)\n(.*)/gm,
        );
        const [{ id, lockToken }] = (await call(session, fetching[1], JSON.parse(fetching[2]))).tasks;
        await call(
          session,
          completing[1].replace('<id>', id),
          JSON.parse(completing[2].replace('…', lockToken)),
        );
        assert.match(await newestHistory(session, '?value=R-2'), /"end-accepted"/);

        await session.install();
        await session.save('worker.mjs', blockWith('README.md', 'createWorker'));
        await session.follow({ kind: 'background', script: 'echo It is ready; node worker.mjs' });
        await call(session, '/channels/orders/requests', { id: 'R-3', amount: 5 });
        await eventually(async () => /"end-accepted"/.test(await newestHistory(session, '?value=R-3')));
      },
    );

    itOnPage(
      'docs/operating.md',
      'repairs three instances, and downloads a model',
      async (session, steps) => {
        await session.followAll(steps);
        assert.match(await newestHistory(session, '?value=R-3'), /"retried"/);
      },
    );
  });
}
