/** Schedules and timer starts that are paused, resumed, and run for a given time. Both follow the same stories. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import fc from 'fast-check';
import { purgeInbox } from '../../../engine/store/maintenance/purge.ts';
import { createTestEngine } from '../../../server/testing/index.ts';
import { Client, pauseSchedule, resumeSchedule, runSchedule } from '../../../worker/index.ts';
import { hasPython, PYTHON_ENV } from '../../python/python.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { postgresqlOnly, testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { principalWith, startSecured } from '../../support/principals.ts';
import { startKillStage } from '../../system/fault/kill-stage.ts';

const YEARLY = '0 0 1 1 *';
const EVERY_SECOND = '* * * * * *';
const newYear = (year) => `${year}-01-01T00:00:00.000Z`;

let version = 0;
const files = (name, start, rest = `{ call: ${name} }`) => ({
  'package.yaml': `labels: { tenant: default, module: ${name}, version: "${(version += 1)}" }\n`,
  'channels.yaml': `channels: [{ name: ${name}, transport: pull }]`,
  [`flows/${name}.yaml`]: `steps: [${start}, ${rest}]`,
});
const deploy = async (engine, name, start, all = files(name, start)) => {
  const list = Object.entries(all).map(([path, text]) => ({ path, text }));
  const answer = await engine.post('/admin/deployments', { files: list });
  assert.ok(answer.status < 300, JSON.stringify(answer.body));
};

const KINDS = {
  schedule: {
    path: '/sutra/schedules',
    set: (engine, name, cron, overlap = 'allow') =>
      engine.call('PUT', `/sutra/schedules/${name}`, { cron, overlap, channel: name, input: {} }),
    shown: async (engine, name) => (await engine.get(`/sutra/schedules?name=${name}`)).body.schedules[0],
    ids: (database, name) => database.knex('run').where({ name }).pluck('id'),
  },
  'timer-start': {
    path: '/admin/timer-starts',
    set: (engine, name, cron, overlap = 'allow') =>
      deploy(engine, name, `{ start: { timer: "${cron}", overlap: ${overlap} } }`),
    shown: async (engine, name) =>
      (await engine.get(`/sutra/timer-starts?processId=${name}`)).body.timerStarts[0],
    ids: (database, name) => database.knex('instance').where({ process_id: name }).pluck('id'),
  },
};

const idOf = ({ body }) => body.runId ?? body.instanceId;
const outcomeOf = ({ status, body }) => body.code?.split('.').at(-1) ?? status;
const runAt = (engine, { path }, name, at, more = '') => engine.post(`${path}/${name}/run?at=${at}${more}`);
const RISK = '&acknowledgeDuplicateRisk=true';

it('skips the times of a pause, and keeps the later ones of every kind of timer', async (t) => {
  const engine = await createTestEngine({ at: '2030-03-01T00:00:00Z' });
  t.after(() => engine.stop());
  const day = (number) => `2030-03-0${number}T00:00:00.000Z`;
  const timers = {
    cron: ['0 0 * * *', [3, 4], day(5)],
    counted: ['R3/P1D', [3, 4], null],
    exact: ['R/PT48H', [3], day(5)],
    date: [day(3), [3], null],
    later: [day(6), [], day(6)],
  };
  const api = {
    post: async (path, body) => ({ status: 200, body: await engine.request('POST', path, body) }),
  };
  const command = (name, verb) => engine.request('POST', `/admin/timer-starts/${name}/${verb}`);
  for (const [name, [timer]] of Object.entries(timers))
    await deploy(api, name, `{ start: { timer: "${timer}" } }`);
  await engine.client.setSchedule('daily', { cron: '0 0 * * *', channel: 'idle' });
  await engine.advance('PT36H');
  await pauseSchedule(engine.client, 'daily');
  for (const name of Object.keys(timers)) await command(name, 'pause');
  await engine.advance('P2D');
  for (const [name, [, missed, nextAt]] of Object.entries(timers)) {
    const resumed = await command(name, 'resume');
    assert.deepEqual([name, resumed.missed.times, resumed.nextAt], [name, missed.map(day), nextAt]);
    for (const at of resumed.missed.times)
      assert.equal((await command(name, `run?at=${at}`)).duplicate, false);
  }
  assert.equal((await command('counted', `run?at=${day(2)}`)).duplicate, true);
  await runSchedule(engine.client, 'daily', { at: new Date(day(3)) });
  assert.deepEqual(await resumeSchedule(engine.client, 'daily'), {
    wasPaused: true,
    nextAt: day(5),
    missed: {
      outcome: 'skipped',
      from: '2030-03-02T12:00:00.000Z',
      until: '2030-03-04T12:00:00.000Z',
      times: [day(4)],
      hasMore: false,
    },
  });
  await engine.advance('P1D');
  assert.equal((await engine.request('GET', '/sutra/runs?name=daily')).runs.length, 3);
  assert.equal((await engine.request('GET', '/sutra/instances?processId=cron')).instances.length, 4);

  await pauseSchedule(engine.client, 'daily');
  await engine.client.setSchedule('daily', { cron: EVERY_SECOND, channel: 'idle' });
  await engine.advance('PT1H');
  const { missed } = await resumeSchedule(engine.client, 'daily');
  assert.deepEqual([missed.times.length, missed.hasMore], [100, true]);
});

it("tells an instance its given time, and refuses one that would do today's work", async (t) => {
  const engine = await createTestEngine({ at: '2030-03-01T00:00:00Z' });
  t.after(() => engine.stop());
  const send = async (time, head = '') => {
    const all = files('bill', `{ start: { timer: "${YEARLY}" } }`, `{ set: { year: =(${time}).year } }`);
    all['flows/bill.yaml'] = head + all['flows/bill.yaml'];
    return engine.request('POST', '/admin/deployments', {
      files: Object.entries(all).map(([path, text]) => ({ path, text })),
    });
  };
  const yearOf = async (query) => {
    const { instanceId } = await engine.request('POST', `/admin/timer-starts/bill/run${query}`);
    return (await engine.request('GET', `/sutra/instances/${instanceId}`)).variables.year;
  };
  await send('today()');
  await assert.rejects(yearOf(`?at=${newYear(2028)}`), { code: 'SUTRA.SCHEDULE.TIME_NOT_READ' });
  assert.equal(await yearOf(`?at=${newYear(2029)}${RISK}`), 2030);
  const { warnings } = await send(
    'if scheduledAt = null then now() else date and time(scheduledAt)',
    'variables: { scheduledAt: {} }\n',
  );
  assert.deepEqual(warnings, []);
  assert.deepEqual([await yearOf(`?at=${newYear(2028)}`), await yearOf('')], [2028, 2030]);
});

it('names the clock in a doubt too, because one option accepts both risks', async (t) => {
  const engine = await createTestEngine({ at: '2030-03-01T00:00:00Z' });
  t.after(() => engine.stop());
  const run = async (name, day) => {
    const all = files(name, `{ start: { timer: "${newYear(2029)}" } }`, `{ set: { day: =${day} } }`);
    await engine.request('POST', '/admin/deployments', {
      files: Object.entries(all).map(([path, text]) => ({ path, text })),
    });
    return engine.request('POST', `/admin/timer-starts/${name}/run?at=${newYear(2029)}`);
  };
  const code = 'SUTRA.SCHEDULE.TIME_IN_DOUBT';
  await assert.rejects(run('clock', 'today()'), { code, message: /had passed.*may do today's work/ });
  await assert.rejects(run('fixed', '1'), { code, message: /^(?!.*today's work).*had passed/ });
});

it('finds the clock in a decision, in a request and in a flow that is started', async (t) => {
  const engine = await createTestEngine({ at: '2030-03-01T00:00:00Z' });
  t.after(() => engine.stop());
  const uses = {
    '{ decide: day, output: day }': (day) => ({
      'rules/day.dmn': `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" name="d" namespace="d">
        <decision id="day" name="day"><literalExpression><text>${day}</text></literalExpression></decision></definitions>`,
    }),
    '{ wait: { timer: P1D } }, { call: bank }': (day) => ({
      'channels.yaml': `channels: [{ name: bank, transport: http, bind: "https://bank.invalid", request: { method: POST, body: "={ day: ${day} }" } }]`,
    }),
    '{ send: next, body: "={}" }': (day) => ({
      'channels.yaml': 'channels: [{ name: next, transport: local }]',
      'flows/next.yaml': `steps: [{ start: next }, { set: { day: "=${day}" } }]`,
    }),
  };
  for (const [steps, filesOf] of Object.entries(uses)) {
    const run = async (day) => {
      const name = `bill${version}`;
      const all = { ...files(name, `{ start: { timer: "${YEARLY}" } }`, steps), ...filesOf(day) };
      all[`flows/${name}.yaml`] += '\ninputs: {}';
      await engine.request('POST', '/admin/deployments', {
        files: Object.entries(all).map(([path, text]) => ({ path, text })),
      });
      return engine.request('POST', `/admin/timer-starts/${name}/run?at=${newYear(2028)}`);
    };
    await assert.rejects(run('today()'), { code: 'SUTRA.SCHEDULE.TIME_NOT_READ', message: /optional input/ });
    assert.equal((await run('1')).duplicate, false);
  }
});

it('refuses a time or a tenant in the body, where it would be ignored', async (t) => {
  const engine = await createTestEngine({ at: '2030-03-01T00:00:00Z' });
  t.after(() => engine.stop());
  await engine.request('POST', '/admin/deployments', {
    files: Object.entries(files('bill', `{ start: { timer: "${YEARLY}" } }`)).map(([path, text]) => ({
      path,
      text,
    })),
  });
  const bodies = { run: { at: newYear(2028) }, pause: { tenant: 'other' }, resume: { module: 'other' } };
  for (const { path } of Object.values(KINDS))
    for (const [action, body] of Object.entries(bodies))
      await assert.rejects(engine.request('POST', `${path}/bill/${action}`, body), /belongs in the query/);
  const started = await engine.request('POST', '/admin/timer-starts/bill/run', { note: 'by hand' });
  assert.equal(started.duplicate, false);
});

it('runs each time at most once in any story, and by itself exactly while it is not paused', async (t) => {
  const engine = await createTestEngine({ at: '2030-03-01T12:00:00Z' });
  t.after(() => engine.stop());
  const api = {
    post: async (path, body) => ({ status: 200, body: await engine.request('POST', path, body) }),
    call: engine.request.bind(engine),
  };
  let [today, storyCount] = [0, 0];
  const play = async (noun, steps) => {
    const [name, { path, set }] = [`story${(storyCount += 1)}`, KINDS[noun]];
    const command = (verb) => engine.request('POST', `${path}/${name}/${verb}`);
    const ran = new Set();
    let isPaused = false;
    await set(api, name, '0 0 * * *');
    for (const step of steps) {
      if (step === 'set') await set(api, name, '0 0 * * *');
      else if (step === 'day') {
        await engine.advance('P1D');
        today += 1;
        if (!isPaused) ran.add(today);
      } else if (typeof step === 'string') {
        await command(step);
        isPaused = step === 'pause';
      } else {
        const at = new Date(Date.UTC(2030, 2, 1 + today - step)).toISOString();
        assert.equal((await command(`run?at=${at}`)).duplicate, ran.has(today - step));
        ran.add(today - step);
      }
    }
    await command('pause');
    const list = noun === 'schedule' ? `runs?name=${name}` : `instances?processId=${name}`;
    const { runs, instances = runs } = await engine.request('GET', `/sutra/${list}`);
    assert.equal(instances.length, ran.size);
  };
  const steps = fc.array(fc.constantFrom('day', 'day', 'pause', 'resume', 'set', 0, 1, 2), {
    minLength: 10,
    maxLength: 14,
  });
  await fc.assert(fc.asyncProperty(fc.constantFrom(...Object.keys(KINDS)), steps, play), { numRuns: 8 });
});

for (const target of testDatabases()) {
  describe(`given times on ${target.name}`, () => {
    let admin, database;
    before(async () => {
      database = await target.open();
      admin = await startSecured({ database });
    });
    after(() => admin.stop());

    for (const [noun, kind] of Object.entries(KINDS)) {
      const named = (word) => `${word}${noun[0]}`;
      const outcomeAt = async (name, year, more = '') =>
        outcomeOf(await runAt(admin, kind, name, newYear(year), more));

      it(`keeps the pause of a ${noun} when it is set again, and within its tenant`, async () => {
        const name = named('kept');
        await kind.set(admin, name, YEARLY);
        const stranger = await principalWith(admin, [{ role: 'operator', tenant: 'zeta' }]);
        for (const verb of ['pause?', 'resume?', `run?at=${newYear(2020)}&`])
          assert.equal(
            outcomeOf(await stranger.post(`${kind.path}/${name}/${verb}tenant=default`)),
            'NOT_FOUND',
          );
        assert.equal((await admin.post(`${kind.path}/${name}/resume`)).body.missed, null);
        const { pausedAt } = (await admin.post(`${kind.path}/${name}/pause`)).body;
        await kind.set(admin, name, '0 0 1 7 *');
        assert.deepEqual((await admin.post(`${kind.path}/${name}/pause`)).body, { pausedAt });
        const paused = await kind.shown(admin, name);
        assert.deepEqual([paused.pausedAt, paused.nextAt], [pausedAt, null]);
        const resumed = (await admin.post(`${kind.path}/${name}/resume`)).body;
        assert.match(resumed.nextAt, /-07-01T/);
        assert.deepEqual((await admin.post(`${kind.path}/${name}/resume`)).body, {
          ...resumed,
          wasPaused: false,
        });
        await kind.set(admin, name, YEARLY);
        const going = await kind.shown(admin, name);
        assert.deepEqual([going.pausedAt, going.nextAt.slice(4)], [null, '-01-01T00:00:00.000Z']);
      });

      it(`refuses a time that a ${noun} does not have, a future one, and an overlap`, async () => {
        const name = named('wrong');
        await kind.set(admin, name, YEARLY, 'skip');
        const wrong = await runAt(admin, kind, name, '2020-01-01T00:00:00%2B01:00');
        assert.match(wrong.body.detail, /is not a time of .* the next one is 2020-01-01T00:00:00.000Z/);
        assert.match((await runAt(admin, kind, name, newYear(2900), RISK)).body.detail, /has not come yet/);
        assert.equal(await outcomeAt(name, 1969), 'TIME_INVALID');
        assert.equal(outcomeOf(await admin.post(`${kind.path}/${name}/run?${RISK}`)), 'QUERY_INVALID');
        assert.deepEqual(
          [await outcomeAt(name, 2020), await outcomeAt(name, 2020), await outcomeAt(name, 2021)],
          [201, 200, 'STILL_RUNNING'],
        );
      });

      it(`says which times of a ${noun} it has forgotten, and still knows the later ones`, async () => {
        const name = named('old');
        await kind.set(admin, name, YEARLY);
        await outcomeAt(name, 2020);
        await database
          .knex('inbox')
          .whereLike('channel', `%/${name}`)
          .update({ received_at: newYear(2020) });
        await purgeInbox(database, 86_400_000, 100);
        assert.deepEqual([await outcomeAt(name, 2019), await outcomeAt(name, 2021)], ['TIME_IN_DOUBT', 201]);
        if (noun === 'schedule') await admin.call('DELETE', `${kind.path}/${name}`);
        await kind.set(admin, name, YEARLY);
        assert.deepEqual([await outcomeAt(name, 2020), await outcomeAt(name, 2021)], ['TIME_IN_DOUBT', 200]);
        assert.deepEqual([await outcomeAt(name, 2020, RISK), await outcomeAt(name, 2020, RISK)], [201, 200]);
      });
    }

    it('keeps the pause and the doubt of a start event that a version renames', async () => {
      const kind = KINDS['timer-start'];
      await deploy(admin, 'renamed', `{ id: first, start: { timer: "${YEARLY}" } }`);
      await admin.post(`${kind.path}/renamed/pause`);
      await runAt(admin, kind, 'renamed', newYear(2020));
      await deploy(admin, 'renamed', `{ id: second, start: { timer: "${YEARLY}" } }`);
      const { elementId, nextAt } = await kind.shown(admin, 'renamed');
      assert.deepEqual([elementId, nextAt], ['second', null]);
      assert.match((await runAt(admin, kind, 'renamed', newYear(2020))).body.detail, /another version/);
    });

    it('pauses several timers together, and lists a past date that was deployed meanwhile', async () => {
      const kind = KINDS['timer-start'];
      await kind.set(admin, 'several', YEARLY);
      await admin.post(`${kind.path}/several/pause`);
      await deploy(admin, 'several', `{ start: [{ timer: "${YEARLY}" }, { timer: "${newYear(2020)}" }] }`);
      assert.deepEqual((await admin.post(`${kind.path}/several/resume`)).body.missed.times, [newYear(2020)]);
      assert.deepEqual(await kind.ids(database, 'several'), []);
    });

    it('moves timers past a time that has run, after a deployment and before an upgrade', async (t) => {
      const kind = KINDS['timer-start'];
      const starts = `{ start: [{ timer: "${YEARLY}" }, { timer: "${YEARLY} UTC" }] }`;
      const timers = () => database.knex('start_timer').where({ process_id: 'twice' });
      t.after(() => database.knex('database_format').update({ format_8_at: null }));
      for (const upgradedAt of [null, new Date()]) {
        await deploy(admin, 'twice', starts);
        await database.knex('database_format').update({ format_8_at: upgradedAt });
        await timers().update({ begun_at: newYear(2019), due_at: newYear(2020) });
        await eventually(async () => (await timers().where('due_at', '>', new Date())).length === 2);
        assert.equal((await kind.ids(database, 'twice')).length, 2);
      }
    });

    it('leaves a refused time to its dead letter, whose replay counts as its run', async () => {
      const kind = KINDS['timer-start'];
      const alias = 'alias: { only: { expression: =1, unique: true } }, intended: ALIAS_CONSTANT';
      await deploy(admin, 'refused', null, {
        ...files('refused', '{ start: { timer: R2/PT1S } }', `{ wait: knock, ${alias} }`),
        'channels.yaml': 'channels: [{ name: knock, transport: http }]',
      });
      const { id } = await eventually(
        async () => (await admin.get('/admin/dead-letters?kind=timer')).body.deadLetters[0],
      );
      const at = (await admin.get(`/admin/dead-letters/${id}`)).body.headers['scheduled-at'];
      assert.match((await runAt(admin, kind, 'refused', at)).body.detail, /dead letter/);
      await admin.post(`/sutra/instances/${(await kind.ids(database, 'refused'))[0]}/cancel`, {});
      const { instanceId } = (await admin.post(`/admin/dead-letters/${id}/replay`)).body;
      assert.deepEqual((await runAt(admin, kind, 'refused', at)).body, { instanceId, duplicate: true });
    });

    it('knows no time from before the upgrade of a release that recorded none', async (t) => {
      await KINDS.schedule.set(admin, 'upgraded', YEARLY);
      t.after(() => database.knex('database_format').update({ format_8_at: null }));
      await database.knex('database_format').update({ format_8_at: new Date() });
      const { body } = await runAt(admin, KINDS.schedule, 'upgraded', newYear(2024));
      assert.match(body.detail, /only the times since an upgrade/);
      assert.equal(outcomeOf(await admin.post('/sutra/schedules/missing/pause')), 'NOT_FOUND');
    });
  });
}

for (const target of postgresqlOnly()) {
  it(`runs each time once, against its firing, a second replica and a kill, on ${target.name}`, async (t) => {
    const { engine, api, database, clients, store } = await startKillStage(t, target);
    const other = await TestEngine.start({ database: await store.open() });
    clients.push(other);
    const kinds = Object.values(KINDS);
    for (const kind of kinds) await kind.set(api, 'race', EVERY_SECOND);
    const answers = new Map();
    const ask = async (replica, kind, atMs) => {
      const answer = await runAt(replica, kind, 'race', new Date(atMs).toISOString()).catch(() => null);
      if (answer === null || answer.status >= 300) return false;
      const key = `${kind.path} ${atMs}`;
      assert.equal(answers.get(key) ?? idOf(answer), idOf(answer));
      answers.set(key, idOf(answer));
      return true;
    };
    const askAll = (atMs) =>
      Promise.all(kinds.flatMap((kind) => [api, other].map((each) => ask(each, kind, atMs))));
    const firstMs = Math.floor(Date.now() / 1000) * 1000 - 30_000;
    for (let round = 0; round < 3; round += 1) {
      const atMs = Math.ceil(Date.now() / 1000) * 1000;
      // These requests are refused until the time has come, and then meet its firing.
      while (!(await askAll(atMs)).some(Boolean));
    }
    const cut = [0, 1, 2, 3, 4].map((second) => askAll(firstMs + second * 1000));
    await Promise.race(cut);
    await Promise.all([engine.kill(), ...cut]);
    for (const { path } of kinds) await other.post(`${path}/race/pause`);
    const lastMs = Date.now();
    for (const kind of kinds) {
      for (let atMs = firstMs; atMs <= lastMs; atMs += 1000) await eventually(() => ask(other, kind, atMs));
      const expected = [...answers].filter(([key]) => key.startsWith(kind.path)).map(([, id]) => id);
      assert.deepEqual((await kind.ids(database, 'race')).sort(), expected.sort());
    }
  });

  it(`is offered by the command and the SDKs, and doubts every time under a hold, on ${target.name}`, async (t) => {
    const { engine, api, database } = await startKillStage(t, target);
    await engine.kill();
    await engine.start('--hold');
    for (const [noun, kind] of Object.entries(KINDS)) {
      const sutra = async (...args) => (await sutraOrThrow([noun, ...args, '--url', engine.url])).stdout;
      await kind.set(api, 'held', YEARLY);
      await database.knex(noun === 'schedule' ? noun : 'start_timer').update({ due_at: newYear(2024) });
      assert.match((await runAt(api, kind, 'held', newYear(2025))).body.detail, /has been held/);
      assert.equal(await sutra('pause', 'held'), `paused since ${newYear(2024)}\n`);
      assert.match(
        (await sutraOrThrow([noun, 'list', '--url', engine.url])).stderr,
        /held is paused since 2024/,
      );
      assert.match(
        await sutra('run', 'held', '--at', newYear(2024), '--acknowledge-duplicate-risk'),
        / {2}(added|started)\n/,
      );
      assert.match(
        await sutra('resume', 'held'),
        /^resumed; next at .*\n.* skipped these times.* run held --at <time>\n {2}2025-01-01/,
      );
      const place = ['--tenant', 'default', '--module', noun === 'schedule' ? 'default' : 'held'];
      const again = await sutra('resume', 'held', ...place);
      assert.ok(again.includes(`sutra ${noun} run held ${place.join(' ')} --at`), again);
      await assert.rejects(sutra('pause', 'held', '--tenant', ''), /"tenant" is empty/);
    }
    const client = new Client({ baseUrl: engine.url });
    await assert.rejects(runSchedule(client, 'held', { at: newYear(2025) }), {
      code: 'SUTRA.SCHEDULE.TIME_IN_DOUBT',
    });
    await assert.rejects(pauseSchedule(client, 'held', { modul: 'x' }), /no option "modul"/);
    if (!hasPython) return;
    const program = `import sutra, sys, datetime as d
client = sutra.Client(sys.argv[1])
sutra.pause_schedule(client, "held")
run = lambda: sutra.run_schedule(client, "held", at=d.datetime(2025, 1, 1, tzinfo=d.timezone.utc), acknowledge_duplicate_risk=True)
print(run()["duplicate"], run()["duplicate"], sutra.resume_schedule(client, "held")["wasPaused"])`;
    const { stdout } = await promisify(execFile)('python3', ['-c', program, engine.url], { env: PYTHON_ENV });
    assert.equal(stdout, 'False True True\n');
  });
}
