/** The README and the pages of the guide work as written. Their commands need `curl`; `--require programs` fails without it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { hasCurl } from '../support/curl.ts';
import { postgresqlOnly } from '../support/database.ts';
import { projectDir } from './command.ts';
import { newestHistory, PageSession, stepsOf, type PageStep } from './page-session.ts';

const read = (path: string): string => readFileSync(join(projectDir, path), 'utf8');
const hasPsql = spawnSync('psql', ['--version']).status === 0;

/** Follows the steps, and gives the history of the newest instance as text. */
async function follow(steps: readonly PageStep[], query = ''): Promise<string> {
  const session = await PageSession.open();
  try {
    for (const step of steps) await session.follow(step);
    return await newestHistory(session, query);
  } finally {
    await session.close();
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

  it('lists the eighteen pages of the guide once each, in order', () => {
    const numbers = [...read('docs/README.md').matchAll(/^(\d+)\. \*\*/gm)].map((match) => Number(match[1]));
    assert.deepEqual(
      numbers,
      Array.from({ length: 18 }, (_, index) => index + 1),
    );
  });

  for (const target of postgresqlOnly()) {
    it('starts two replicas that require a key, as the page on production says', async (test) => {
      const database = await target.create();
      const session = await PageSession.open({ ...database.env, ADMIN_API_KEY: 'k'.repeat(64) });
      test.after(() => session.close().finally(() => database.drop()));
      for (const step of stepsOf(read('docs/production.md'))) await session.follow(step);
      assert.equal((await fetch(`${session.url}/sutra/instances`)).status, 401);
    });
  }

  it('retries a call as the page about failures says', async (t) => {
    const session = await PageSession.open();
    t.after(() => session.close());
    const steps = stepsOf(read('docs/failures.md'));
    assert.match(steps.at(-1).output, /the fourth attempt succeeds/);
    for (const step of steps) await session.follow(step);
  });

  it('enqueues, delays and schedules jobs as their page says', async (t) => {
    const session = await PageSession.open();
    t.after(() => session.close());
    for (const step of stepsOf(read('docs/jobs.md'))) await session.follow(step);
    const { schedules } = await (await fetch(`${session.url}/sutra/schedules`)).json();
    assert.deepEqual(
      schedules.map(({ name }) => name),
      ['nightly-report'],
    );
  });

  it('publishes and follows three words, as the page on agents says', async (t) => {
    const session = await PageSession.open();
    t.after(() => session.close());
    await session.install();
    const steps = stepsOf(read('docs/agents.md'));
    assert.match(steps.at(-1).output, /ended SUCCEEDED/);
    for (const step of steps) await session.follow(step);
  });

  it('hands out one job for each customer, as the page on limiting work says', async (t) => {
    const session = await PageSession.open();
    t.after(() => session.close());
    for (const step of stepsOf(read('docs/limiting-work.md'))) await session.follow(step);
    const body = JSON.stringify({ workerId: 'w', channels: ['post-booking'], maxTasks: 9 });
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    const { tasks } = await (
      await fetch(`${session.url}/sutra/external-tasks/fetch-and-lock`, request)
    ).json();
    assert.deepEqual(tasks.map((task) => task.body.amount).sort(), [10, 30]);
  });

  it('builds a saga and turns it into BPMN, as the page on flows says', async (t) => {
    const session = await PageSession.open();
    t.after(() => session.close());
    await session.install();
    const steps = stepsOf(read('docs/flows.md'));
    assert.match(steps.at(-1).output, /1 passed/);
    for (const step of steps) await session.follow(step);
  });

  for (const target of hasCurl && hasPsql ? postgresqlOnly() : []) {
    it('runs the engine in Express and sends in transactions, as the page on embedding says', async (t) => {
      const database = await target.create();
      const session = await PageSession.open(database.env);
      t.after(() => session.close().finally(() => database.drop()));
      await session.install('express', 'pg');
      const steps = stepsOf(read('docs/embedding.md'));
      assert.match(steps.at(-1).output, /WAITING/);
      for (const step of steps) await session.follow(step);
    });
  }

  if (hasCurl) {
    it('assesses, deploys and serves a Camunda project, as the page on coming from Camunda says', async (t) => {
      const session = await PageSession.open();
      t.after(() => session.close());
      await session.install('.bin');
      await session.follow({ kind: 'file', path: 'package.json', text: '{"type": "module"}' });
      const steps = stepsOf(read('docs/camunda.md'));
      assert.match(steps.at(-1).output, /24 of bolt/);
      for (const step of steps) await session.follow(step);
    });

    it('gives each program a key, and checks the audit log, as the page on security says', async (t) => {
      const session = await PageSession.open({ ADMIN_API_KEY: 'k'.repeat(64) });
      t.after(() => session.close());
      const steps = stepsOf(read('docs/security.md'));
      assert.match(steps.at(-1).output, /intact/);
      for (const step of steps) await session.follow(step);
    });

    it('correlates two payments and asks a person, as the page on messages and people says', async () => {
      assert.match(await follow(stepsOf(read('docs/messages-and-people.md'))), /messageUnbuffered/);
    });

    it('takes an order and calls an API, as the page on connecting says', async () => {
      assert.match(await follow(stepsOf(read('docs/connecting.md'))), /"end-accepted"/);
    });

    it('has one worker do the tasks of a process and of a job, as the page on concepts says', async () => {
      assert.match(await follow(stepsOf(read('docs/concepts.md'))), /"end-accepted"/);
    });

    it("runs an order through the README's flow, with the README's commands", async () => {
      const [flow, create, ...rest] = stepsOf(read('README.md'));
      assert.ok(flow?.kind === 'file' && create !== undefined);
      // The flow stands first on the page, and replaces the one that `create` writes.
      const history = await follow([create, flow, ...rest]);
      assert.match(history, /"check"/);
      assert.match(history, /"end-accepted"/);
    });

    it('repairs three instances, and takes a model out and back, as the page on operating says', async () => {
      assert.match(await follow(stepsOf(read('docs/operating.md')), '?value=R-3'), /"retried"/);
    });
  }
});
