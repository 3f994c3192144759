/**
 * Calls every route of every API without a credential and with each role. The routes come from the route table, so a
 * new one cannot be left out. `../tenants/sealed.test.ts` walks the same table as another tenant.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ROLES } from '../../../../config/roles.ts';
import { routeTable } from '../../../../server/api/route-table.ts';
import { anyDatabase } from '../../../support/database.ts';
import { packageFiles, simpleOrder, start } from '../../../support/packages.ts';
import { anonymous, principalWith, SignedIn, startSecured } from '../../../support/principals.ts';
import { testDeps, testSettings } from '../../fixture.ts';

const routes = [
  ...routeTable(testDeps({ settings: { ...testSettings, compat: { camunda7: true, camunda8: true } } })),
  { method: 'POST', path: '/channels/orders', grant: 'messages:send' },
];
const nameOf = ({ method, path }): string => `${method} ${path}`;

/**
 * Who may call what, beside `admin`, written from docs/reference/security.md and not from the routes' grants. The first pattern
 * that fits counts. A route that fits none is expected to be for `admin` alone.
 */
const ALLOWED: [RegExp, string][] = [
  [/^GET \/(sutra\/(health\/|login$)|console\b)/, 'anybody'],
  [/\/v2\/process-definitions\//, 'viewer operator deployer'],
  [/\/reveal$/, 'revealer'],
  [/\/v2\/resources\//, 'deployer'],
  [/\/(statistics|callers)$/, 'viewer operator'],
  [/\/team\/reassign$/, 'operator'],
  [/\/sutra\/retention$/, 'viewer user operator'],
  [/\/history\/task\b/, 'viewer operator'],
  [/\/queries\//, 'viewer operator'],
  [/^GET \/sutra\/people$/, 'operator'],
  [/^GET \/sutra\/streams$/, 'worker'],
  [
    /^GET \/(sutra\/(me|uploads\/\S+)|openapi.json|v2\/topology|engine-rest\/(version|engine))$/,
    ROLES.join(' '),
  ],
  [
    /^\w+ \/admin\/(principals|audit|settings|subjects|mentions|runs\/\{id\}\/erase|instances\/\{id\}\/(block|erase))/,
    '',
  ],
  [/^POST \/admin\/contracts$/, 'deployer'],
  [/^POST \/(admin\/contracts\/\S+\/test|sutra\/runs\/\S+\/cancel)$/, 'operator'],
  [/^POST \/sutra\/operations/, 'operator'],
  [/^GET \/sutra\/schedules/, 'producer viewer operator'],
  [/\/sutra\/schedules\//, 'producer operator'],
  [/^POST \/sutra\/(runs|jobs)/, 'producer operator'],
  [/^GET \/sutra\/(runs|events)\/\{/, 'producer viewer operator'],
  [/^\w+ \/admin\/(deployments|releases)|^POST \S+\/(deployments|deployment\/create)$/, 'deployer'],
  [
    /^\w+ \/admin\/(instances|processes|timer-starts|external-tasks|deliveries|dead-letters|buffered-messages|data-stores|workers|services)/,
    'operator',
  ],
  [
    /^GET \/(sutra\/(deployments|releases|contracts)|engine-rest\/(deployment|(process|decision)-definition))/,
    'viewer operator deployer',
  ],
  [
    /^GET \S+\/(user-tasks|task|requests|request-forms)\b|^POST \S+\/(task|task\/count|user-tasks\/.*search)$/,
    'viewer user operator',
  ],
  [
    /^GET |\/search$|^POST \/engine-rest\/(external-task|job|execution|(history\/)?\w+-instance)(\/count)?$/,
    'viewer operator',
  ],
  [
    /^(PUT|PATCH) \S+\/(user-tasks|task)\/\{\w+\}$|\/task\/\{id\}\/(identity-links|variables)|\/(job|incidents)\/\{/,
    'operator',
  ],
  [/\/sutra\/user-tasks\/\{id\}\/assign$|\/instances\/.*\/user-tasks\//, 'operator'],
  [/\/(user-tasks|task)\/|\/requests$/, 'user operator'],
  [/^PUT \/engine-rest\/external-task\/.*(retries|priority)$/, 'operator'],
  [/\/(external-tasks?|jobs)\/|\/sutra\/workers/, 'worker'],
  [
    /\/(start|evaluate|evaluation)$|\/(signals|channels|messages)\/|\/(conditions|message|signal|v2\/process-instances)$/,
    'producer operator',
  ],
  [/\/(instances|(process|element)-instances?|execution)\/\{|\/suspended$/, 'operator'],
];
const allowedFor = (route): string[] =>
  (ALLOWED.find(([pattern]) => pattern.test(nameOf(route)))?.[1] ?? '').split(' ');

for (const target of anyDatabase()) {
  describe(`with authentication required, on ${target.name}`, () => {
    let admin;
    before(async () => {
      const env = {
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',

        SUTRA_SECRETS_ALLOW: 'env:HOOK',
        HOOK: 'hook-token',
      };
      admin = await startSecured({ database: await target.open(), env });
      await admin.deploy(simpleOrder());
    });
    after(() => admin.stop());

    /** The code of a refusal, after a check of its shape in the route's API. Null: the caller was let in. */
    async function refusalOf(caller, { method, path }): Promise<string | null> {
      const { status, headers, body } = await caller.call(method, path.replaceAll(/\{\w+\}/g, 'x'));
      if (status !== 401 && status !== 403) return null;
      const pick = (unauthenticated, forbidden) => (status === 401 ? unauthenticated : forbidden);
      assert.equal(headers.get('www-authenticate'), pick('Bearer realm="sutra"', null));
      if (path.startsWith('/engine-rest'))
        assert.equal(body.type, pick('AuthenticationException', 'AuthorizationException'));
      else if (path.startsWith('/v2')) assert.equal(body.title, pick('UNAUTHORIZED', 'FORBIDDEN'));
      else assert.equal(body.title, pick('Unauthenticated', 'Forbidden'));
      return headers.get('sutra-code') ?? body.code;
    }

    async function walk(caller, expectedOf): Promise<void> {
      const found = await Promise.all(
        routes.map(async (route) => `${nameOf(route)}: ${await refusalOf(caller, route)}`),
      );
      const wrong = found.filter(
        (line, index) => line !== `${nameOf(routes[index])}: ${expectedOf(routes[index])}`,
      );
      assert.deepEqual(wrong, []);
    }

    it('a request without a valid credential reaches only the probes and the login', async () => {
      assert.ok(routes.length > 120);
      const expected = (route) =>
        allowedFor(route).includes('anybody') ? null : 'SUTRA.AUTH.UNAUTHENTICATED';
      await walk(anonymous(admin), expected);
      await walk(new SignedIn(admin, 'sutra_wrong'), expected);
    });

    for (const role of ROLES) {
      it(`the role ${role} reaches its own routes and no others`, async () => {
        const isAllowed = (route) =>
          role === 'admin' || allowedFor(route).some((each) => each === role || each === 'anybody');
        await walk(await principalWith(admin, [{ role }]), (route) =>
          isAllowed(route) ? null : 'SUTRA.AUTH.FORBIDDEN',
        );
      });
    }

    it('metrics, which cover all tenants, need a role without a scope', async () => {
      const local = await principalWith(admin, [{ role: 'admin', tenant: 'test' }]);
      const { status, body } = await local.get('/metrics');
      assert.equal(status, 403);
      assert.match(body.detail, /needs the role viewer or operator or admin for all tenants/);
    });

    it("a channel with its own auth takes that credential alone, and no principal's", async () => {
      const channels =
        '  - { name: hook, transport: http, bind: "POST /hook", ack-mode: on-persist, auth: { kind: bearer, reference: "env:HOOK" } }';
      await admin.deploy(packageFiles({ module: 'hooks', channels, processes: { hook: start('hook') } }));
      assert.equal((await new SignedIn(admin, 'hook-token').post('/hook', {})).status, 202);
      for (const caller of [admin, anonymous(admin)])
        assert.equal((await caller.post('/hook', {})).status, 401);
    });
  });
}
