/**
 * Splits a working installation in two with the commands of the manual, with authentication, encryption and nginx. The old replica
 * is never stopped, and the operator first makes every slip.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { Worker } from '../../../worker/index.ts';
import { keysEnv } from '../../support/encryption.ts';
import { EngineProcess, freePort, sutraCommand } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { hasNginx, hasServerPrograms, launchNginx, OwnPostgres, sql } from '../../support/own-servers.ts';
import { ADMIN_KEY, AUTH_REQUIRED } from '../../support/principals.ts';
import { blockWith } from '../manual/page-blocks.ts';
import { call, repeat, Shop, shopFiles } from './split-shop.ts';
import { follow, PAGE } from './split-steps.ts';

/** The tables are searched for these names, and a name of four letters can occur in encrypted rows by chance. */
const TENANTS = isFullRun
  ? { old: ['acme-corp', 'hooli-corp'], new: ['globex', 'initech'] }
  : { old: ['acme-corp'], new: ['globex'] };
/** Each shop sends so many orders before the split, and again after it. */
const ORDER_COUNT = isFullRun ? 100 : 6;
const ORDER_PAUSE_MS = isFullRun ? 5 : 200;
const PATIENCE_MS = isFullRun ? 600_000 : 120_000;
const SIDES = ['old', 'new'];
const OTHER = { old: 'new', new: 'old' };
/** These two names of the loopback address stand for the page's host names. */
const HOSTS = { old: '127.0.0.1', new: 'localhost' };
const TASKS = '/sutra/external-tasks';

const LOCATIONS = `proxy_http_version 1.1;
  proxy_set_header Host $http_host;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection $http_connection;
  location / { proxy_pass http://$side; }`;

/** Lists the tables that have a row with one of these strings. */
async function tablesWith(url, strings) {
  const rows = await sql(
    url,
    `SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind = 'r'
      AND query_to_xml(format('SELECT 1 FROM %I AS t WHERE t::text LIKE ANY (%L) LIMIT 1', relname, '{%${strings.join('%,%')}%}'),
        true, true, '')::text <> ''
      ORDER BY 1`,
  );
  return rows.map(({ relname }) => relname);
}

if (hasServerPrograms && hasNginx) {
  describe('a split under load', { timeout: 1_800_000 }, () => {
    const servers = {};
    const engines = {};
    const shops = [];
    /** Each delivery has its `side`, `tenant`, `key` and `id`, and whether it came after the pause had begun. */
    const deliveries = [];
    /** The scheduled jobs that were done after the split, with their `side`, `tenant` and `key`. */
    const ticks = [];
    const stops = [];
    let proxy, receiver, anchor;
    /** The moving tenants' programs use this side. */
    let sideOfMoving = 'old';
    let hasPaused = false;
    /** While this is a list, the receiver keeps its responses in it. */
    let heldResponses = null;

    const originOf = (side) => proxy.url.replace(HOSTS.old, HOSTS[side]);
    const step = (name, { old = servers.old, new: copy = servers.new, words = '' } = {}) =>
      follow(name, {
        sutra: sutraCommand,
        variables: { OLD_URL: old.url(), NEW_URL: copy.url() },
        words: name === 'begin' ? `${TENANTS.new.join(' ')} ${words || '--max-wait PT2M'}` : words,
      });
    const refused = (code, ...given) =>
      assert.rejects(step(...given), ({ stderr }) => stderr.includes(`SUTRA.${code}`) || assert.fail(stderr));
    const onBothSides = (work) => Promise.all(SIDES.map(work));
    const patiently = (probe) =>
      eventually(probe, () => [probe, ...SIDES.map((side) => engines[side].errors)].join('\n'), PATIENCE_MS);

    async function admin(side, method, path, body?) {
      const answer = await call(engines[side].url, ADMIN_KEY, method, path, body);
      assert.ok(answer.status < 300, answer.text);
      return answer.body;
    }

    async function keyFor(name, grants) {
      const { id } = await admin('old', 'POST', '/admin/principals', { name, grants });
      return (await admin('old', 'POST', `/admin/principals/${id}/keys`, {})).key;
    }

    const routing = () =>
      blockWith(PAGE, 'upstream old')
        .replace('10.0.0.1:8080', new URL(engines.old.url).host)
        .replace('10.0.1.1:8080', new URL(engines.new.url).host)
        .replace('sutra-a.example.com', HOSTS.old)
        .replace('sutra-b.example.com', HOSTS.new);

    async function startReceiver() {
      const record = async (request, response) => {
        const { authorization, 'idempotency-key': key } = request.headers;
        const { id } = await json(request);
        deliveries.push({
          side: authorization.split(' ')[1],
          tenant: request.url.slice(1),
          key,
          id,
          hasPaused,
        });
        if (heldResponses === null) response.writeHead(204).end();
        else heldResponses.push(response);
      };
      receiver = createServer(
        (request, response) => void record(request, response).catch(() => response.destroy()),
      );
      await once(receiver.listen(0, '127.0.0.1'), 'listening');
      return `http://127.0.0.1:${receiver.address().port}`;
    }

    async function openShop(side, tenant, receiverUrl) {
      await admin('old', 'POST', '/admin/deployments', { files: shopFiles(tenant, receiverUrl) });
      const schedule = { tenant, module: 'shop', cron: '* * * * * *', channel: 'tick', input: { tenant } };
      await admin('old', 'PUT', '/sutra/schedules/tick', schedule);
      await sql(servers.old.url(), `SELECT sutra_grant('postgres', 'message', '${tenant}/shop/orders')`);
      const key = await keyFor(
        tenant,
        ['producer', 'worker', 'viewer'].map((role) => ({ role, tenant })),
      );
      const shop = Object.assign(new Shop(tenant, originOf(side), key), { side });
      shops.push(shop);
      stops.push(() => shop.stopWorker());
      await shop.startWorker(side === 'new' ? 'stream' : 'poll');
    }

    /** Takes an order as far as its approval, which is after its payment, and locks that task. */
    async function lockedOrder(shop, fails) {
      const order = await shop.order({ isManual: true, fails });
      const request = {
        workerId: 'clerk',
        channels: ['approve'],
        lockDuration: 'PT30M',
        asyncResponseTimeout: 'PT10S',
      };
      const task = await patiently(
        async () => (await shop.call('POST', `${TASKS}/fetch-and-lock`, request)).body.tasks[0],
      );
      return { order, task };
    }

    const report = (shop, { task }, name, fields = {}) =>
      shop.call('POST', `${TASKS}/${task.id}/${name}`, {
        workerId: 'clerk',
        lockToken: task.lockToken,
        ...fields,
      });

    async function eventIds(shop, { order }, query = '') {
      const { text } = await shop.call('GET', `/sutra/events/${order.instanceId}?wait=false${query}`);
      return [...text.matchAll(/^id: ?(.*)$/gm)].map(([, id]) => id);
    }

    const stateOf = async (server) =>
      (await sql(server.url(), 'SELECT state FROM split ORDER BY ended_at DESC NULLS FIRST'))[0]?.state;
    const untilState = (server, state) => patiently(async () => (await stateOf(server)) === state);
    const anotherStandby = async (name) => (servers[name] = await servers.old.startStandby());

    async function promote(server) {
      await step('promote', { new: server });
      await patiently(async () => (await sql(server.url(), 'SELECT WHERE pg_is_in_recovery()')).length === 0);
    }

    /** Holds the split's row, so that a command stops before its next commit on this server. */
    async function holdRow(server) {
      const client = new pg.Client(server.url());
      await client.connect();
      await client.query('BEGIN; SELECT FROM split FOR UPDATE');
      return () => client.end();
    }

    async function kill(running) {
      running.child.kill('SIGKILL');
      await assert.rejects(running, { signal: 'SIGKILL' });
    }

    async function assertFenced(server, engine?) {
      const send = `SELECT sutra_send('orders', '{}', tenant => '${TENANTS.new[0]}')`;
      await assert.rejects(sql(server.url(), send), { code: '53000', hint: /^SUTRA.SPLIT.FENCED/ });
      if (engine === undefined) return;
      const job = JSON.stringify({ tenant: TENANTS.new[0], module: 'shop', channel: 'tick', input: {} });
      const headers = { authorization: `Bearer ${ADMIN_KEY}`, 'content-type': 'application/json' };
      const answer = await fetch(`${engine.url}/sutra/jobs`, { method: 'POST', headers, body: job });
      assert.deepEqual(
        [answer.status, (await answer.json()).attributes.causeCode],
        [503, 'SUTRA.SPLIT.FENCED'],
      );
    }

    async function moreOrders() {
      const wanted = shops.map(({ orders }) => orders.size + ORDER_COUNT);
      await patiently(() => shops.every(({ orders }, at) => orders.size >= wanted[at]));
    }

    before(async () => {
      const receiverUrl = await startReceiver();
      servers.old = await OwnPostgres.start();
      servers.new = await servers.old.startStandby();
      await anotherStandby('abandoned');
      for (const side of [...SIDES, 'abandoned']) {
        engines[side] = new EngineProcess(await freePort(), {
          ...AUTH_REQUIRED,
          ...keysEnv('k1'),
          SUTRA_DATASOURCE_URL: servers[side].url(),
          SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: 'PT10M',
          SUTRA_SECRETS_ALLOW: 'env:SIDE',
          SUTRA_OUTBOUND_ALLOW: receiverUrl,
          SIDE: side,
        });
      }
      await engines.old.start();
      proxy = await launchNginx(LOCATIONS, routing().replace('new; #', 'old; #'));
      for (const side of SIDES) for (const tenant of TENANTS[side]) await openShop(side, tenant, receiverUrl);
    });

    after(async () => {
      await Promise.allSettled(stops.map((stop) => stop()));
      await Promise.all([proxy?.stop(), ...Object.values(engines).map((engine) => engine.kill())]);
      await Promise.all(Object.values(servers).map((server) => server.stop('SIGQUIT')));
      receiver.close().closeAllConnections();
    });

    let stopOrders;

    it('refuses a promotion without a beginning, swapped sides and an unknown tenant', async () => {
      for (const shop of shops) {
        [shop.approved, shop.declined] = [await lockedOrder(shop, false), await lockedOrder(shop, true)];
        shop.eventIds = await eventIds(shop, shop.approved);
      }
      stopOrders = shops.flatMap((shop) => [
        repeat(() => shop.order(), ORDER_PAUSE_MS),
        repeat(
          () => shop.orderBySql(() => servers[shop.side === 'old' ? 'old' : sideOfMoving].url()),
          4 * ORDER_PAUSE_MS,
        ),
      ]);
      stops.push(...stopOrders);
      await moreOrders();
      anchor = await patiently(async () => (await admin('old', 'GET', '/admin/audit/verify')).anchor);

      const early = { new: await anotherStandby('early') };
      await promote(early.new);
      await refused('SPLIT.SIDES_WRONG', 'begin', early);
      await refused('SPLIT.NOT_BEGUN', 'finish', early);
      await refused('SPLIT.NOT_BEGUN', 'abort');
      await refused('SPLIT.SIDES_WRONG', 'begin', { old: servers.new, new: servers.old });
      await refused('TENANT.NOT_FOUND', 'begin', { words: 'globx' });
      assert.equal(await stateOf(servers.old), undefined);
    });

    it('gives up on a standby that lags, and work goes on', async () => {
      await sql(servers.new.url(), 'SELECT pg_wal_replay_pause()');
      await refused('SPLIT.STANDBY_BEHIND', 'begin', { words: '--max-wait PT3S' });
      await moreOrders();
      await sql(servers.new.url(), 'SELECT pg_wal_replay_resume()');
    });

    it('keeps a copy fenced that was promoted before it had all work', async () => {
      const cutOff = { new: await anotherStandby('cutOff') };
      heldResponses = [];
      await patiently(() => heldResponses.length > 0);
      const beginning = step('begin', cutOff);
      await untilState(cutOff.new, 'closing');
      await sql(cutOff.new.url(), `ALTER SYSTEM SET primary_conninfo = ''`, 'SELECT pg_reload_conf()');
      await patiently(
        async () => (await sql(cutOff.new.url(), 'SELECT FROM pg_stat_wal_receiver')).length === 0,
      );
      assert.equal(await stateOf(servers.old), 'closing');
      for (const response of heldResponses.splice(0)) response.writeHead(204).end();
      heldResponses = null;
      await untilState(servers.old, 'fenced');
      await kill(beginning);

      await promote(cutOff.new);
      await assertFenced(cutOff.new);
      await refused('SPLIT.COPY_INCOMPLETE', 'finish', cutOff);
      await refused('SPLIT.SIDES_WRONG', 'abort', { old: cutOff.new });
      await step('abort');
      await moreOrders();
    });

    it('goes back after the removal on the new side, whose replica does no work', async () => {
      const abandoned = { new: servers.abandoned };
      await step('begin', abandoned);
      await promote(abandoned.new);
      await engines.abandoned.start();
      const release = await holdRow(servers.old);
      const finishing = step('finish', abandoned);
      await untilState(servers.abandoned, 'taken');
      await kill(finishing);
      await release();
      await step('abort');
      await step('abort');
      await refused('SPLIT.COPY_ABANDONED', 'finish', abandoned);
      await refused('SPLIT.SIDES_WRONG', 'abort', { old: servers.abandoned, words: '--old-failed-over' });
      await moreOrders();
      await assertFenced(servers.abandoned, engines.abandoned);
    });

    it('fences both sides against a forgotten replica, and says so', async () => {
      await anotherStandby('second');
      await step('begin');
      hasPaused = true;
      await step('begin');
      await refused('SPLIT.UNDER_WAY', 'begin', { words: TENANTS.old[0] });
      await refused('SPLIT.NOT_PROMOTED', 'finish');
      await untilState(servers.second, 'fenced');
      for (const copy of [servers.new, servers.second]) await promote(copy);
      await engines.new.start();
      for (const side of SIDES) {
        await assertFenced(servers[side], engines[side]);
        // The clerk's locks end during the pause.
        await sql(
          servers[side].url(),
          `SET sutra.splitting = 'on'`,
          `UPDATE external_task SET visible_at = now() WHERE channel = 'approve'`,
        );
      }
      const { split: old } = await admin('old', 'GET', '/sutra/split');
      assert.deepEqual([old.state, old.moving], ['fenced', TENANTS.new]);
      assert.match(old.description, /^The database is fenced/);
      assert.match(
        (await admin('new', 'GET', '/sutra/split')).split.description,
        /^This server has been promoted/,
      );
      const staying = shops.find(({ side }) => side === 'old');
      assert.deepEqual((await staying.call('GET', '/sutra/split')).body.split.moving, []);

      await refused('SPLIT.SIDES_WRONG', 'finish', { old: servers.new, new: servers.old });
      await refused('SPLIT.SIDES_WRONG', 'finish', { old: servers.new, words: '--old-failed-over' });
      await refused('SPLIT.COPY_INCOMPLETE', 'finish', { new: servers.abandoned });
      assert.deepEqual(
        deliveries.filter((each) => each.hasPaused),
        [],
      );
    });

    it('finishes after a kill between its last two commits, and with one copy only', async () => {
      const releaseOld = await holdRow(servers.old);
      const finishing = step('finish');
      await untilState(servers.new, 'taken');
      const releaseNew = await holdRow(servers.new);
      await releaseOld();
      await untilState(servers.old, 'finished');
      await kill(finishing);
      await releaseNew();
      await assertFenced(servers.new, engines.new);
      await refused('SPLIT.FINISHED', 'abort');
      await refused('SPLIT.FINISHED', 'begin');
      await refused('SPLIT.COPY_ABANDONED', 'finish', { new: servers.second });
      const expected = `old  ${TENANTS.old.join(' ')}\nnew  ${TENANTS.new.join(' ')}\n`;
      for (let count = 0; count < 2; count++) assert.ok((await step('finish')).stdout.endsWith(expected));
      await assertFenced(servers.second);
      for (const side of SIDES)
        assert.deepEqual(
          await sql(servers[side].url(), `SELECT FROM pg_trigger WHERE tgname LIKE 'split%'`),
          [],
        );
    });

    it('makes a worker repeat its report while the host name still leads to the old side', async () => {
      const { approved } = shops.find(({ side }) => side === 'new');
      const headers = { authorization: `Bearer ${ADMIN_KEY}`, 'content-type': 'application/json' };
      const body = JSON.stringify({ workerId: 'clerk', lockToken: approved.task.lockToken, result: {} });
      const url = `${engines.old.url}${TASKS}/${approved.task.id}/complete`;
      const answer = await fetch(url, { method: 'POST', headers, body });
      assert.deepEqual([answer.status, (await answer.json()).code], [503, 'SUTRA.TENANT.MOVED']);
      assert.equal(answer.headers.get('connection'), 'close');
      const lockSeconds = `SELECT extract(epoch FROM visible_at - t.ended_at)::integer AS seconds
        FROM external_task, split AS t WHERE external_task.id = '${approved.task.id}' AND t.state = 'finished'`;
      assert.ok((await sql(servers.new.url(), lockSeconds))[0].seconds >= 900);
      proxy.reload(routing());
      sideOfMoving = 'new';
    });

    it('recognises a repeated send, and refuses a tenant on the side that it has left', async () => {
      for (const shop of shops) {
        const { order } = shop.approved;
        assert.equal((await shop.send(order)).body.instanceId, order.instanceId);
        const job = { tenant: shop.tenant, channel: 'tick', input: {} };
        const other = OTHER[shop.side];
        const headers = { authorization: `Bearer ${ADMIN_KEY}`, 'content-type': 'application/json' };
        for (const path of ['/sutra/jobs', `/channels/${shop.tenant}/orders`]) {
          const request = { method: 'POST', headers, body: JSON.stringify(job) };
          const answer = await fetch(`${engines[other].url}${path}`, request);
          assert.deepEqual([answer.status, (await answer.json()).code], [503, 'SUTRA.TENANT.MOVED']);
        }
        const send = `SELECT sutra_send('orders', '{}', tenant => '${shop.tenant}')`;
        await assert.rejects(sql(servers[other].url(), send), { code: 'SU410' });
      }
    });

    it('lets a lock from before complete, and a follower go on from its last event', async () => {
      for (const shop of shops) {
        assert.equal((await report(shop, shop.approved, 'complete', { result: {} })).status, 200);
        assert.equal(
          (await report(shop, shop.declined, 'bpmn-error', { errorCode: 'DECLINED' })).status,
          200,
        );
        const later = await eventIds(shop, shop.approved, `&after=${shop.eventIds.at(-1)}`);
        const all = await eventIds(shop, shop.approved);
        assert.ok(later.length > 0);
        assert.deepEqual(all.slice(0, shop.eventIds.length + 1), [...shop.eventIds, later[0]]);
      }
    });

    it('ends every acknowledged order once, and makes every owed refund', async () => {
      await moreOrders();
      await Promise.all(stopOrders.map((stop) => stop()));
      for (const { orders, handled } of shops) {
        const ends = () => deliveries.filter(({ id }) => orders.has(id));
        await patiently(() => new Set(ends().map(({ id }) => id)).size === orders.size);
        assert.equal(ends().length, orders.size);
        const expected = [...orders].flatMap(([id, { fails, isManual }]) =>
          ['charge', ...(isManual ? [] : ['ship']), ...(fails ? ['refund'] : [])].map(
            (name) => `${name} ${id}`,
          ),
        );
        assert.deepEqual(handled.toSorted(), expected.sort());
      }
    });

    it("fires timers and schedules, and delivers, only on a tenant's own side", async () => {
      // These workers may serve every tenant, so they would get a job that the wrong side has kept or added.
      await onBothSides(async (side) => {
        const tick = ({ body: { tenant }, idempotencyKey: key }) => void ticks.push({ side, tenant, key });
        const worker = new Worker({
          transport: 'poll',
          baseUrl: originOf(side),
          auth: ADMIN_KEY,
          channels: { tick },
          log: () => {},
        });
        stops.push(() => worker.stop());
        await worker.start();
      });
      const pulses = () => deliveries.filter((each) => each.hasPaused && each.id === 'pulse');
      for (const { tenant } of shops)
        await patiently(() => [ticks, pulses()].every((seen) => seen.some((each) => each.tenant === tenant)));
      await onBothSides((side) =>
        patiently(async () => (await admin(side, 'GET', '/sutra/backlog?channel=tick')).ready === 0),
      );
      const acted = [...ticks, ...deliveries.filter((each) => each.hasPaused)];
      assert.deepEqual(
        acted.filter(({ side, tenant }) => !TENANTS[side].includes(tenant)),
        [],
      );
      assert.equal(new Set(ticks.map(({ tenant, key }) => `${tenant} ${key}`)).size, ticks.length);
    });

    it("leaves nothing of the other side's tenants but what the removal names, and an audit log that verifies", async () => {
      for (const side of SIDES) {
        await patiently(async () =>
          (await admin(side, 'GET', '/sutra/operations')).operations.every(({ state }) => state === 'done'),
        );
        const gone = shops.filter((shop) => shop.side !== side);
        const traces = gone.flatMap(({ tenant, orders }) => [
          tenant,
          ...[...orders.values()].flatMap(({ instanceId }) => instanceId ?? []),
        ]);
        // These have rows only if a worker held a task of the other side, or if the replica has since saved its notes about workers.
        const tables = (await tablesWith(servers[side].url(), traces)).filter(
          (name) => !['removed_task', 'ceiling_use', 'poller'].includes(name),
        );
        assert.deepEqual(tables, [
          'audit_entry',
          'operation',
          'principal',
          'removed_tenant',
          'send_grant',
          'split',
        ]);
        const verified = await admin(side, 'GET', `/admin/audit/verify?anchor=${encodeURIComponent(anchor)}`);
        assert.deepEqual([verified.faults, verified.nextCursor], [[], null]);
      }
    });
  });
}
