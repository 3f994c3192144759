/** HTTP channels whose paths lie among the routes of the console and of the optional APIs. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { isReservedPath } from '../../../../server/api/http/router.ts';
import { routeTable } from '../../../../server/api/route-table.ts';
import { DEPLOY_ANYWAY } from '../../../support/accept.ts';
import { anyDatabase } from '../../../support/database.ts';
import { packageFiles, start } from '../../../support/packages.ts';
import { startSecured } from '../../../support/principals.ts';
import { testDeps, testSettings } from '../../fixture.ts';

const CODE = 'SUTRA.DEPLOYMENT.PATH_UNREACHABLE';
const ALL_ON = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true', SUTRA_COMPAT_WEAVE: 'true' };
const compat = { camunda7: true, camunda8: true, weave: true };
const taken = routeTable(testDeps({ settings: { ...testSettings, compat } }))
  .filter(({ method, path }) => method === 'POST' && !isReservedPath(path))
  .map(({ path }) => path.replaceAll(/\{\w+\}/g, 'x'));
const free = [
  ...['/v2', '/v2/orders', '/v2/jobs/1', '/v2/topology', '/engine-rest/orders', '/engine-rest/message/x'],
  ...['/api/v1/tenants/acme/orders', '/console', '/console/instances'],
];

async function deploy(admin, module, paths) {
  const files = packageFiles({
    module,
    channels: paths
      .map(
        (path, index) =>
          `  - { name: c${index}, transport: http, bind: "POST ${path}", ack-mode: on-persist }`,
      )
      .join('\n'),
    processes: Object.fromEntries(paths.map((_, index) => [`p${index}`, start(`c${index}`)])),
  });
  const { status, body } = await admin.post(DEPLOY_ANYWAY, {
    files: Object.entries(files).map(([path, text]) => ({ path, text })),
  });
  assert.equal(status, 201, JSON.stringify(body));
  return body.warnings.filter(({ code }) => code === CODE).map(({ message }) => message);
}

const logged = ({ log }) => log.lines.filter((line) => line.startsWith('warn http-channel.path-unreachable'));

for (const target of anyDatabase()) {
  describe(`paths of channels on ${target.name}`, { timeout: 60_000 }, () => {
    let database, admin;
    before(async () => {
      database = await target.createInProcess();
      admin = await startSecured({ database: await database.open() });
    });
    after(async () => {
      await admin.stop();
      await database.drop();
    });

    it('a path of any POST route works while its API is off, with a warning at deployment', async () => {
      const warnings = await deploy(admin, 'taken', taken);
      assert.equal(warnings.length, taken.length);
      assert.match(warnings[taken.indexOf('/v2/jobs/x/completion')], /once sutra.compat.camunda8 is on/);
      assert.equal((await admin.post('/engine-rest/message', {})).status, 202);
      assert.deepEqual(await deploy(admin, 'free', free), []);
      assert.deepEqual(logged(admin), []);
    });

    it('the route wins once its API is switched on, and the log says so once for each channel', async () => {
      await admin.stop();
      admin = await startSecured({ database: await database.open(), env: ALL_ON });
      assert.equal(logged(admin).length, taken.length);
      assert.match((await admin.post('/engine-rest/message', {})).body.message, /messageName/);
      const [warning] = await deploy(admin, 'later', ['/v2/jobs/7/failure']);
      assert.match(
        warning,
        /while sutra.compat.camunda8 is on: that API has the route \/v2\/jobs\/\{jobKey\}\/failure/,
      );
      assert.equal(logged(admin).length, taken.length + 1);
    });

    it("a path that no POST route has takes messages, and refuses in the channels' own format", async () => {
      for (const path of free) {
        assert.equal((await admin.post(path, {})).status, 202, path);
        const { status, body } = await admin.post(path, {}, { authorization: 'Bearer sutra_wrong' });
        assert.deepEqual([status, body.code], [401, 'SUTRA.AUTH.UNAUTHENTICATED'], path);
      }
    });

    it('a channel leaves the other methods of its path to their routes', async () => {
      for (const path of ['/console', '/console/instances', '/v2/topology'])
        assert.equal((await admin.get(path)).status, 200, path);
      const { status, headers } = await admin.call('PUT', '/console');
      assert.deepEqual([status, headers.get('allow')], [405, 'GET, POST']);
    });

    it('a path that clients would rewrite gets a warning', async () => {
      const warnings = await deploy(admin, 'dots', ['/a/%2E%2e/b', '/a/%2e', '/a/.well-known', '/a/...']);
      assert.equal(warnings.length, 2);
    });
  });
}
