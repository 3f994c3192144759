/** What a paused instance holds, keeps and refuses, and what its resume does. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { codeOf, stages } from '../contracts/stage.ts';
import { call, due, elementsOf, pause, PAUSED, resume, untilDue } from './stage.ts';

const SAFE = { effect: 'idempotent' };
const HARMLESS = { effect: 'harmless' };
/** This step fails until `order.ok` is true. */
const FRAGILE = { call: '$next', id: 'fragile', input: { ok: '=order.ok' } };
const NEEDS_OK = { in: { properties: { ok: { const: true } } } };

for (const target of testDatabases()) {
  describe(`a paused instance on ${target.name}`, () => {
    const deploy = stages(target);

    it('hands out no task, keeps the result of one that runs, and leaves other instances and jobs alone', async () => {
      const stage = await deploy({ a: null, b: null, next: null }, [
        { parallel: [[call('a'), call('next')], [call('b')]] },
      ]);
      const { engine } = stage;
      const id = await stage.start();
      const a = await stage.take('a');
      await pause(engine, id, { reason: 'disputed' });
      const shown = await engine.instance(id);
      assert.deepEqual([shown.status, shown.pause], ['running', { reason: 'disputed', actor: null }]);
      assert.equal(codeOf(await stage.complete(a, 'kept')), '200 COMPLETED');
      assert.deepEqual([await stage.poll('b'), await stage.poll('next')], [[], []]);
      assert.deepEqual([await due(engine, id), (await stage.variables(id)).a], [['result a'], undefined]);

      const otherId = await stage.start();
      assert.equal((await stage.take('b')).instanceId, otherId);
      const job = await engine.post('/sutra/jobs', { channel: stage.channel('next'), input: {} });
      assert.ok(job.status < 300, JSON.stringify(job.body));
      await stage.complete(await stage.take('next'));
      const idsOf = async (flag: boolean) => {
        const { instances } = (await engine.get(`/sutra/instances?module=${stage.module}&paused=${flag}`))
          .body;
        return instances.map((each) => [each.id, each.pausedAt]);
      };
      assert.deepEqual(
        [await idsOf(true), await idsOf(false)],
        [[[id, shown.pausedAt]], [[otherId, undefined]]],
      );

      const waiting = stage.take('b');
      await resume(engine, id);
      await stage.complete(await waiting);
      await stage.complete(await stage.take('next'));
      const ended = await engine.instance(id);
      assert.deepEqual([ended.status, ended.variables.a, ended.pause], ['completed', 'kept', undefined]);
      assert.deepEqual(await idsOf(true), []);
    });

    it('refuses a second pause and a needless resume, but answers a repeated request as the first', async () => {
      const stage = await deploy({ a: null });
      const id = await stage.start();
      const post = async (verb: string, key = '') =>
        codeOf(await stage.engine.post(`/admin/instances/${id}/${verb}`, {}, { 'idempotency-key': key }));
      assert.equal(await post('resume'), '409 CORE.NOT_PAUSED');
      await pause(stage.engine, id, { dryRun: true });
      assert.deepEqual(
        [await post('pause', 'k'), await post('pause', 'k'), await post('pause')],
        ['200 running', '200 running', '409 CORE.ALREADY_PAUSED'],
      );
      await resume(stage.engine, id);
      await stage.complete(await stage.take());
      assert.equal(await post('pause'), '409 CORE.INSTANCE_ENDED');
    });

    it('fires no timer, and afterwards takes results, then timers oldest first, and a cycle once', async () => {
      const timer = (id: string, after: string) => [{ wait: { timer: after }, id }];
      const stage = await deploy({ gate: null, a: SAFE, b: SAFE, tick: HARMLESS }, [
        call('gate'),
        {
          parallel: [
            timer('late', 'PT2.4S'),
            timer('early', 'PT2.2S'),
            [{ try: [call('a')], 'on-timeout': { after: 'PT2S', id: 'limit', steps: [call('b')] } }],
            [
              {
                id: 'ticking',
                try: [call('b', { id: 'long', output: 'long' })],
                'on-timeout': { every: 'R/PT1S', id: 'cycle', continue: true, steps: [{ call: '$tick' }] },
              },
            ],
          ],
        },
      ]);
      const { engine } = stage;
      const id = await stage.start();
      const waiting = stage.take('a');
      await stage.complete(await stage.take('gate'));
      await pause(engine, id);
      const firedCount = (await elementsOf(engine, id, 'timerFired')).length;
      await stage.complete(await waiting, 'in time');
      assert.deepEqual(await untilDue(engine, id, 4), [
        'result a',
        'timer cycle',
        'timer early',
        'timer late',
      ]);
      const { waits } = await engine.instance(id);
      const waitId = waits.find(({ elementId }) => elementId === 'early').id;
      assert.equal(codeOf(await engine.post(`/sutra/instances/${id}/timers/${waitId}/fire`, {})), PAUSED);
      assert.equal((await elementsOf(engine, id, 'timerFired')).length, firedCount);
      await resume(engine, id);
      const fired = await eventually(async () => {
        const all = await elementsOf(engine, id, 'timerFired');
        return all.includes('late') ? all.slice(firedCount, all.indexOf('late') + 1) : undefined;
      });
      assert.deepEqual([fired, (await stage.variables(id)).a], [['cycle', 'early', 'late'], 'in time']);
    });

    it('moves the timeout of a call by the length of the pause, and then lets it pass', async () => {
      const stage = await deploy({ a: HARMLESS }, [call('a', { timeout: 'PT2S' })]);
      const { engine } = stage;
      const timeoutOf = async (id: string): Promise<number> =>
        Date.parse((await engine.instance(id)).waits.find(({ kind }) => kind === 'timer').dueAt);
      const id = await stage.start();
      await pause(engine, id);
      const firstMs = await timeoutOf(id);
      await eventually(() => Date.now() > firstMs + 100);
      assert.deepEqual(await due(engine, id), []);
      const pausedMs = Date.parse((await engine.instance(id)).pausedAt);
      const fromMs = Date.now();
      await resume(engine, id);
      const [toMs, movedMs] = [Date.now(), (await timeoutOf(id)) - firstMs];
      assert.ok(movedMs > fromMs - pausedMs - 100 && movedMs < toMs - pausedMs + 100, `${movedMs} ms`);
      assert.equal((await stage.take()).instanceId, id);
      await eventually(async () => (await stage.status(id)) === 'CALL.TIMEOUT');
    });

    it('queues a message, and afterwards takes it in order with a timer', async () => {
      const stage = await deploy({ a: null });
      const { engine, module } = stage;
      const wait = [
        {
          channel: `${module}-paid`,
          id: 'paid',
          variable: 'payment',
          alias: { key: '=payment.key' },
          steps: [{ set: { outcome: 'paid' }, id: 'in-time' }],
        },
        { timer: 'PT2S', id: 'overdue', steps: [{ set: { outcome: 'late' }, id: 'too-late' }] },
      ];
      const files = stage.files({}, [], {}, '2');
      const { channels } = JSON.parse(files['channels.yaml']);
      const paid = { ...channels[0], name: `${module}-paid`, bind: `POST /channels/${module}-paid` };
      await engine.deploy({
        ...files,
        'channels.yaml': JSON.stringify({ channels: [...channels, paid] }),
        'flows/p.yaml': JSON.stringify({
          steps: [{ start: module, variable: 'order', alias: { key: '=order.key' } }, { wait }],
        }),
      });
      const pay = async (key: string): Promise<number> =>
        (await engine.post(`/channels/${module}-paid`, { key })).status;
      const [punctual, late] = [await stage.start({ key: 'A' }), await stage.start({ key: 'B' })];
      await Promise.all([pause(engine, punctual), pause(engine, late)]);
      assert.equal(await pay('A'), 202);
      assert.deepEqual(await untilDue(engine, late, 1), ['timer overdue']);
      assert.equal(await pay('B'), 202);
      assert.deepEqual(await untilDue(engine, punctual, 2), ['message paid', 'timer overdue']);
      assert.deepEqual(await due(engine, late), ['timer overdue', 'message paid']);
      await Promise.all([resume(engine, punctual), resume(engine, late)]);
      const ended = [await engine.ended(punctual), await engine.ended(late)];
      assert.deepEqual(
        ended.map(({ variables }) => variables.outcome),
        ['paid', 'late'],
      );
    });

    it('keeps a signal, and lets nobody complete a user task', async () => {
      const stage = await deploy({}, [
        {
          parallel: [
            [{ wait: { signal: 'paused-news' }, id: 'news' }],
            [{ 'user-task': 'Check', id: 'check' }],
          ],
        },
      ]);
      const { engine } = stage;
      const id = await stage.start();
      await pause(engine, id);
      const [task] = (await engine.get(`/sutra/user-tasks?instanceId=${id}`)).body.userTasks;
      const complete = () => engine.post(`/sutra/user-tasks/${task.id}/complete`, {});
      assert.equal(codeOf(await complete()), PAUSED);
      await engine.post('/sutra/signals/paused-news?tenant=acme', {});
      assert.deepEqual(await untilDue(engine, id, 1), ['signal news']);
      await resume(engine, id);
      assert.equal((await complete()).status, 200);
      assert.equal((await engine.ended(id)).status, 'completed');
    });

    it('keeps the results of a wide loop in a called flow, and moves the timeouts in its parts', async () => {
      const stage = await deploy({ a: HARMLESS });
      const { engine } = stage;
      const files = stage.files(
        { a: HARMLESS },
        [{ flow: 'inner', input: { items: '=order.items' } }],
        {},
        '2',
      );
      const steps = [{ call: stage.channel('a'), id: 'a', input: { n: '=item' }, timeout: 'PT10M' }];
      const inner = {
        inputs: { items: 'list' },
        steps: [{ 'for-each': 'item', in: 'items', steps }],
      };
      await engine.deploy({ ...files, 'flows/inner.yaml': JSON.stringify(inner) });
      const id = await stage.start({ items: Array.from({ length: 300 }, (_, index) => index) });
      const fetch = () => engine.fetchTasks(stage.channel('a'), { maxTasks: 100, lockDuration: 'PT5M' });
      const running = await fetch();
      await pause(engine, id);
      const before = await engine.instance(id);
      assert.ok(before.parts.open > 0, 'the loop has no parts');
      await Promise.all(running.map((task) => stage.complete(task)));
      assert.deepEqual([(await due(engine, id)).length, await stage.poll()], [100, []]);
      await resume(engine, id);
      const next = [...(await fetch()), ...(await fetch())];
      assert.ok(
        next.every(({ deadline }) => deadline > running[0].deadline),
        next[0].deadline,
      );
      await Promise.all(next.map((task) => stage.complete(task)));
      assert.equal(await stage.status(id), 'completed');
    });

    /** The branch of `a` has failed at `fragile` inside a deadline, while `b` is with its worker. */
    async function failed(after: string) {
      const limited = {
        try: [call('a'), FRAGILE],
        'on-timeout': { after, id: 'limit', steps: [call('late')] },
      };
      const stage = await deploy(
        { a: SAFE, b: null, late: null, next: { ...SAFE, input: 'urn:in' } },
        [{ parallel: [[limited], [call('b')]] }],
        NEEDS_OK,
      );
      const id = await stage.start();
      const b = await stage.take('b');
      await stage.complete(await stage.take());
      await pause(stage.engine, id);
      return { stage, engine: stage.engine, id, b };
    }

    it('stays paused when it is repaired, and its new task waits for the resume', async () => {
      const { stage, engine, id, b } = await failed('PT1H');
      await stage.complete(b, 'kept');
      await engine.post(`/sutra/instances/${id}/variables`, { variables: { order: { ok: true } } });
      assert.equal(codeOf(await engine.post(`/admin/instances/${id}/retry`, {})), '200 running');
      assert.deepEqual([await stage.poll('next'), await due(engine, id)], [[], ['result b']]);
      assert.deepEqual(await stage.incidents(id), []);
      await resume(engine, id);
      await stage.complete(await stage.take('next'));
      assert.deepEqual([await stage.status(id), (await stage.variables(id)).b], ['completed', 'kept']);
    });

    it('stays failed when it is resumed, and only then meets its deadline', async () => {
      const { stage, engine, id } = await failed('PT2S');
      assert.deepEqual(await untilDue(engine, id, 1), ['timer limit']);
      assert.deepEqual(await stage.poll('late'), []);
      assert.equal((await resume(engine, id)).status, 'failed');
      assert.equal((await stage.take('late')).instanceId, id);
    });

    it('can be migrated and moved, but not to its end', async () => {
      const steps = [call('a'), call('b'), { set: { done: true }, id: 'last' }];
      const stage = await deploy({ a: null, b: null }, steps);
      const { engine } = stage;
      const id = await stage.start();
      await pause(engine, id, { reason: 'repair' });
      const deploymentId = await engine.deploy(stage.files({ a: null, b: null }, steps, {}, '2'));
      assert.equal(
        codeOf(await engine.post(`/admin/instances/${id}/migrate`, { deploymentId })),
        '200 running',
      );
      assert.deepEqual(await stage.poll('a'), []);
      const move = async (to: string) =>
        codeOf(await engine.post(`/admin/instances/${id}/move`, { moves: [{ from: 'a', to }] }));
      assert.deepEqual([await move('last'), await move('b')], [PAUSED, '200 running']);
      assert.deepEqual([await stage.poll('b'), (await engine.instance(id)).pause.reason], [[], 'repair']);
      await resume(engine, id);
      await stage.complete(await stage.take('b'));
      assert.equal(await stage.status(id), 'completed');
    });

    it('is no longer paused once it is cancelled, and undoes a result that it has kept', async () => {
      const stage = await deploy({ a: null, undo: null }, [
        call('a', { compensate: [{ call: '$undo' }] }),
        call('a', { id: 'again' }),
      ]);
      const { engine } = stage;
      const id = await stage.start();
      const a = await stage.take();
      await pause(engine, id);
      await stage.complete(a);
      assert.equal(codeOf(await engine.post(`/sutra/instances/${id}/cancel`, {})), '200 running');
      await stage.complete(await stage.take('undo'));
      assert.equal(await stage.status(id), 'terminated');

      const otherId = await stage.start();
      await pause(engine, otherId);
      await engine.post(`/sutra/instances/${otherId}/cancel`, { abandon: true });
      const { status, pausedAt } = await engine.instance(otherId);
      assert.deepEqual([status, pausedAt], ['terminated', undefined]);
    });

    it('says in the incident of a call that its service was paused when it timed out, and only then', async () => {
      const stage = await deploy({ a: SAFE }, [call('a', { timeout: 'PT0.2S' })]);
      const { engine } = stage;
      const incidentOf = (id: string): Promise<string> =>
        eventually(
          async () => (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents[0]?.message,
        );
      const service = `/admin/services/${stage.module}-a`;
      assert.match(await incidentOf(await stage.start()), /within 200 milliseconds$/);
      assert.equal((await engine.post(`${service}/pause?module=${stage.module}`, {})).status, 200);
      assert.match(
        await incidentOf(await stage.start()),
        /milliseconds, while the service m\d+-a was paused$/,
      );
      await engine.post(`${service}/resume?module=${stage.module}`, {});
      assert.match(await incidentOf(await stage.start()), /within 200 milliseconds$/);
    });
  });
}
