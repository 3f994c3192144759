/** Splits a working installation in two with the commands of the manual, with authentication, encryption and nginx. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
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
    let hasPaused = false;

    const originOf = (side) => proxy.url.replace(HOSTS.old, HOSTS[side]);
    const step = (name, variables = {}) =>
      follow(name, sutraCommand, {
        OLD_URL: servers.old.url(),
        NEW_URL: servers.new.url(),
        OLD_ENGINE: engines.old.url,
        NEW_ENGINE: engines.new.url,
        MOVING: TENANTS.new.join(' '),
        ADMIN_API_KEY: ADMIN_KEY,
        ...variables,
      });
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
        response.writeHead(204).end();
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

    /** Sends by SQL until the returned function is called. */
    function sendBySql(serverOf) {
      const each = shops.map((shop) =>
        repeat(() => shop.orderBySql(serverOf(shop).url()), 4 * ORDER_PAUSE_MS),
      );
      const stop = () => Promise.all(each.map((stopOne) => stopOne()));
      stops.push(stop);
      return stop;
    }

    async function moreOrders() {
      const wanted = shops.map(({ orders }) => orders.size + ORDER_COUNT);
      await patiently(() => shops.every(({ orders }, at) => orders.size >= wanted[at]));
    }

    /** Makes the mistakes that the page's checks are for, while the moving tenants are on both sides. */
    async function assertChecksHold() {
      assert.equal(await step('showOverlap'), `${TENANTS.new.join('\n')}\n`);
      assert.match(
        await step('removeFromOld', { OLD_ENGINE: engines.new.url }),
        /^STOP: both engines use one database/,
      );
      const late = `SELECT sutra_send('orders', '{}', tenant => '${TENANTS.new[0]}') AS id`;
      const [{ id }] = await sql(servers.old.url(), late);
      assert.match(await step('removeFromOld'), /^STOP: a program has sent by SQL/);
      await sql(servers.old.url(), `DELETE FROM send_queue WHERE id = '${id}'`);
    }

    before(async () => {
      const receiverUrl = await startReceiver();
      servers.old = await OwnPostgres.start();
      servers.new = await servers.old.startStandby();
      for (const side of SIDES) {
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

    it('follows the page, and delivers nothing during the pause', async () => {
      for (const shop of shops) {
        [shop.approved, shop.declined] = [await lockedOrder(shop, false), await lockedOrder(shop, true)];
        shop.eventIds = await eventIds(shop, shop.approved);
      }
      stopOrders = shops.map((shop) => repeat(() => shop.order(), ORDER_PAUSE_MS));
      stops.push(...stopOrders);
      const stopSql = sendBySql(() => servers.old);
      await moreOrders();
      anchor = await patiently(async () => (await admin('old', 'GET', '/admin/audit/verify')).anchor);

      await stopSql();
      assert.equal(await engines.old.kill('SIGTERM'), 0);
      hasPaused = true;
      // These are in the queue of both sides, and the clerk's locks end during the pause.
      for (const shop of shops) await shop.orderBySql(servers.old.url());
      await sql(
        servers.old.url(),
        `UPDATE external_task SET visible_at = now() WHERE channel = 'approve'`,
        `UPDATE outage_grace SET seen_at = seen_at - interval '3 seconds'`,
      );
      proxy.reload(routing());
      await step('promote');
      await onBothSides((side) => engines[side].start('--hold'));
      if (isFullRun) assert.match(await step('removeFromOld'), /^STOP: the new side must have/);
      await step('removeFromNew');
      if (isFullRun) await assertChecksHold();
      await step('removeFromOld');
      assert.equal(await step('showOverlap'), '');
      assert.deepEqual(
        deliveries.filter((each) => each.hasPaused),
        [],
      );
      await onBothSides(async (side) => {
        await engines[side].kill('SIGTERM');
        await engines[side].start();
      });
    });

    it('recognises a repeated send, and refuses a tenant on the side that it has left', async () => {
      for (const shop of shops) {
        const { order } = shop.approved;
        assert.equal((await shop.send(order)).body.instanceId, order.instanceId);
        const job = { tenant: shop.tenant, channel: 'tick', input: {} };
        const other = OTHER[shop.side];
        assert.equal(
          (await call(originOf(other), ADMIN_KEY, 'POST', '/sutra/jobs', job)).body.code,
          'SUTRA.TENANT.REMOVED',
        );
        await assert.rejects(shop.orderBySql(servers[other].url()), /removed/);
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
      const stopSql = sendBySql(({ side }) => servers[side]);
      await moreOrders();
      await Promise.all([stopSql, ...stopOrders].map((stop) => stop()));
      for (const { orders, handled } of shops) {
        const ends = () => deliveries.filter(({ id }) => orders.has(id));
        await patiently(() => new Set(ends().map(({ id }) => id)).size === orders.size);
        assert.equal(new Set(ends().map(({ key }) => key)).size, orders.size);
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
        // `removed_task` has rows only if a worker held a task of the other side.
        const tables = (await tablesWith(servers[side].url(), traces)).filter(
          (name) => name !== 'removed_task',
        );
        assert.deepEqual(tables, ['audit_entry', 'principal', 'removed_tenant', 'send_grant']);
        const verified = await admin(side, 'GET', `/admin/audit/verify?anchor=${encodeURIComponent(anchor)}`);
        assert.deepEqual([verified.faults, verified.nextCursor], [[], null]);
      }
    });
  });
}
