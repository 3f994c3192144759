/** An engine whose authentication is off, and the settings that turn it on. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadSettings } from '../../../../config/load.ts';
import { Identity } from '../../../../server/api/identity/identity.ts';
import { collectingLog } from '../../../support/engine.ts';
import { startTestServer, testDeps, testSettings } from '../../fixture.ts';

describe('without authentication', () => {
  /** The route refuses this id, after it has let the caller in. */
  async function codesOf(t, admin, headerSets): Promise<string[]> {
    const server = await startTestServer({ settings: { ...testSettings, admin } });
    t.after(() => server.stop());
    const answers = await Promise.all(
      headerSets.map((headers) => server.call('GET', '/admin/dead-letters/x', { headers })),
    );
    return answers.map(({ json }) => json.code.replace('SUTRA.OPERATE.ID_INVALID', 'admitted'));
  }

  it('the admin key is also taken as the password of Basic, which is all that Camunda Modeler can send', async (t) => {
    const basic = (pair) => `Basic ${Buffer.from(pair).toString('base64')}`;
    const codes = await codesOf(t, { apiKey: 'pass:wört', isOpen: false }, [
      { authorization: basic('admin:pass:wört') },
      { authorization: basic('proxy:other'), 'x-api-key': Buffer.from('pass:wört').toString('latin1') },
      { authorization: basic('pass:wört') },
    ]);
    assert.deepEqual(codes, ['admitted', 'admitted', 'SUTRA.ADMIN.KEY_INVALID']);
  });

  it('open admin routes refuse what a proxy has forwarded, unless it was for this machine', async (t) => {
    const open = { apiKey: null, isOpen: true };
    const local = [
      {},
      { 'x-forwarded-for': '127.0.0.1, ::1', via: '1.1 proxy' },
      { forwarded: 'for="[::1]:4711"' },
    ];
    const foreign = [
      { 'x-forwarded-for': '192.0.2.7' },
      { 'x-forwarded-for': '127.0.0.1, 192.0.2.7' },
      { 'x-forwarded-for': '127.0.0.1', 'x-real-ip': '192.0.2.7' },
      { forwarded: 'for=127.0.0.1, For=192.0.2.7;proto=https' },
      { forwarded: 'for=unknown' },
      { via: '1.1 proxy' },
      { 'x-forwarded-proto': 'https' },
    ];
    assert.deepEqual(new Set(await codesOf(t, open, local)), new Set(['admitted']));
    assert.deepEqual(new Set(await codesOf(t, open, foreign)), new Set(['SUTRA.ADMIN.ORIGIN_REFUSED']));
  });

  it('the start reads nothing from the database', async () => {
    const log = collectingLog();
    await new Identity({ settings: testSettings, database: testDeps().database, fetch, log }).start();
    assert.deepEqual(log.lines, []);
  });

  it('/sutra/me shows an anonymous caller what it may do', async (t) => {
    const server = await startTestServer();
    t.after(() => server.stop());
    const { json } = await server.call('GET', '/sutra/me');
    assert.deepEqual(
      [json.id, json.permissions.includes('read'), json.permissions.includes('deploy')],
      [null, true, false],
    );
  });
});

describe('the settings of authentication', () => {
  const oidc = { SUTRA_AUTH_OIDC_ISSUER: 'https://id.example.com', SUTRA_AUTH_OIDC_AUDIENCE: 'api' };
  const groups = { ...oidc, SUTRA_AUTH_OIDC_GROUPS_CLAIM: 'groups' };
  for (const [env, message] of [
    [{ SUTRA_AUTH_MODE: 'on' }, /must be off or required/],
    [{ SUTRA_AUTH_MODE: 'required', SUTRA_ADMIN_OPEN: 'true' }, /set sutra.admin.api-key instead/],
    [{ SUTRA_AUTH_OIDC_ISSUER: 'https://id.example.com' }, /without sutra.auth.oidc.audience/],
    [{ SUTRA_AUTH_OIDC_AUDIENCE: 'api' }, /without sutra.auth.oidc.issuer/],
    [{ ...oidc, SUTRA_AUTH_OIDC_ISSUER: 'http://id.example.com' }, /must be an https URL/],
    [{ ...oidc, SUTRA_AUTH_OIDC_GROUP_GRANTS: 'a=viewer' }, /without sutra.auth.oidc.groups-claim/],
    [{ ...groups, SUTRA_AUTH_OIDC_GROUP_GRANTS: 'a=viewer,b=root' }, /position 2: each must be group=grant/],
    [{ ...groups, SUTRA_AUTH_OIDC_GROUP_GRANTS: 'a=viewer:' }, /position 1: each must be group=grant/],
  ] as const) {
    it(`refuse ${JSON.stringify(env)}`, () => {
      assert.throws(() => loadSettings({ env, cwd: import.meta.dirname }), { message });
    });
  }
});
