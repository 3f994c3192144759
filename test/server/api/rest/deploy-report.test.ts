/** A deployment reports what it means for the running system, and a dry run reports the same without storing anything. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { RUNNING_SYSTEM_CODES } from '../../../../base/operate/acceptable.ts';
import { Client } from '../../../../worker/index.ts';
import {
  booking,
  filesOf,
  invoicing,
  number,
  object,
  pause,
} from '../../../definitions/checks/changes/versions.ts';
import { testDatabases } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../../support/principals.ts';

const ANYWAY = `?accept=${RUNNING_SYSTEM_CODES.join(',')}`;
const ONLY_ADVICE = /^Channel "book": .* the jobs of an application .*$/;
const reportOf = (findings) =>
  findings.filter(({ code }) => /CHANGE\.|SECRET|VARIABLE_UNSET/.test(code)).map(({ message }) => message);

for (const target of testDatabases()) {
  describe(`the report of a deployment, ${target.name}`, () => {
    let made, database, engine, other;
    before(async () => {
      made = await target.createInProcess();
      database = await made.open();
      const env = {
        SUTRA_SECRETS_ALLOW: 'env:SHOP_*',
        SHOP_SET: 'a-secret',
        SUTRA_OUTBOUND_ALLOW: 'http://127.0.0.1:*',
      };
      engine = await startSecured({ database, env });
      other = made.url === null ? engine : await startSecured({ database: await made.open(), env });
    });
    after(async () => {
      for (const each of new Set([engine, other])) await each.stop();
      await made.drop();
    });

    const send = (version, query = '', caller = engine) =>
      caller.post(`/admin/deployments${query}`, {
        files: Object.entries(filesOf(version)).map(([path, text]) => ({ path, text })),
      });
    const dryRun = async (version, caller) => {
      const { status, body } = await send(version, `${ANYWAY}&dryRun=true`, caller);
      assert.deepEqual([status, body.isDryRun], [200, true], JSON.stringify(body));
      return reportOf(body.warnings).join('\n');
    };
    const deploy = (version) => engine.deploy(filesOf(version));
    const start = async (id) => {
      const { body } = await engine.post(`/sutra/processes/${id}/start`, {});
      assert.ok(body.instanceId, JSON.stringify(body));
      return body.instanceId;
    };
    const stored = async () => (await engine.get('/sutra/deployments')).body.deployments.map(({ id }) => id);

    it('stores nothing in a dry run', async () => {
      const { status } = await send({ flow: { inputs: {} } }, '?dryRun=true');
      assert.deepEqual([status, await stored()], [200, []]);
    });

    it('is the same in a dry run, a refusal, the answer and the findings, until the last old instance has ended', async () => {
      const oldId = await deploy(booking('amount'));
      const next = booking('cents', { version: '2' });
      assert.match(await dryRun(next), ONLY_ADVICE);
      const instanceId = await start('m');
      const report = await dryRun(next, other);
      assert.match(report, new RegExp(`^Channel "book": version 1 \\(${oldId}, 1 instance\\).*"cents"`));
      for (const query of ['', '?dryRun=true', '?strict=true', '?accept=SUTRA.CHANGE.CHANNEL_GONE']) {
        const { status, body } = await send(next, query);
        assert.deepEqual(
          [status, body.code, body.attributes.codes, reportOf(body.attributes.findings)],
          [409, 'SUTRA.DEPLOYMENT.NOT_ACCEPTED', ['SUTRA.CHANGE.CONTRACT_BROKEN'], [report]],
        );
      }
      assert.deepEqual(await stored(), [oldId]);
      const deployed = await send(next, '?accept=SUTRA.CHANGE.CONTRACT_BROKEN');
      assert.deepEqual([deployed.status, reportOf(deployed.body.warnings)], [201, [report]]);
      assert.equal((await send(next, '', other)).status, 200, 'the active package is never refused');
      const findings = async () =>
        reportOf(
          (await other.get(`/sutra/deployments/${deployed.body.deploymentId}/findings`)).body.findings,
        );
      assert.deepEqual(await findings(), [report]);
      assert.equal(await dryRun({ ...next, version: '3' }), report);
      await engine.post(`/sutra/instances/${instanceId}/cancel`, {});
      assert.deepEqual(await findings(), []);
      assert.equal((await send({ ...next, version: '3' })).status, 201);
    });

    it('counts the instances that call the flow with the step, and not those of another flow', async () => {
      const files = {
        'flows/outer.yaml': { steps: [pause, { flow: 'inner' }] },
        'flows/apart.yaml': { steps: [pause] },
      };
      await deploy(booking('amount', { module: 'inner', files }));
      await start('apart');
      assert.match(await dryRun(booking('cents', { module: 'inner', files })), ONLY_ADVICE);
      await start('outer');
      assert.match(await dryRun(booking('cents', { module: 'inner', files })), /, 1 instance\)/);
      assert.equal(await dryRun(booking('cents', { module: 'inner', tenant: 'another' })), '');
    });

    it('counts jobs, also those that wait, and stops at a thousand', async () => {
      const place = { tenant: 't', module: 'jobs' };
      await deploy({ ...place, input: object({ amount: number }) });
      const client = new Client({ baseUrl: engine.url, auth: ADMIN_KEY });
      const next = booking('cents', place);
      const { id: runId } = await client.createRun('two', place);
      const first = await client.enqueue('book', { amount: 1 }, { runId });
      await client.enqueue('book', { amount: 2 }, { runId, after: first.id });
      assert.match(await dryRun(next), /, 2 jobs\)/);
      await client.enqueueMany(
        'book',
        Array.from({ length: 1000 }, () => ({ input: { amount: 1 }, ...place })),
      );
      assert.match(await dryRun(next), /, more than 1000 jobs\)/);
    });

    it("compares a flow's inputs and result with the callers that the caller may see", async () => {
      const price = (inputs, result = { total: 1 }) => ({ module: 'price', flow: { inputs, result } });
      await deploy(price({ amount: 'number' }));
      await deploy({
        module: 'shop',
        steps: [{ flow: 'price', input: { amount: 1 }, output: 'got' }, { set: { sum: '=got.total' } }],
      });
      const renamed = price({ cents: 'number' });
      assert.match(
        await dryRun(renamed),
        /^Process "price": the calls of t\/shop version 1 .*"cents" is required.*"amount" is no input/,
      );
      assert.match(await dryRun(price({ amount: 'string' })), /"amount" is an integer, and must be a string/);
      assert.match(await dryRun(price({ amount: 'number' }, { sum: 1 })), /its result .*"total"/);
      assert.match(await dryRun(price({ amount: 'number' }, { total: '="1"' })), /"total" may be a string/);
      assert.match(await dryRun({ module: 'price', files: { 'flows/price.yaml': undefined } }), /it is gone/);
      assert.equal(
        await dryRun(
          price({ amount: 'number', note: { type: 'string', optional: true } }, { total: 2, tax: 1 }),
        ),
        '',
      );
      const team = await principalWith(engine, [{ role: 'deployer', tenant: 't', module: 'price' }]);
      assert.match(await dryRun(renamed, team), /^Process "price": a start that version 1 (?!.*shop).*$/);
      assert.equal((await send({ module: 'shop' }, '?dryRun=true', team)).status, 403);
      const id = await deploy(price({ amount: 'string' }));
      const { findings } = (await engine.get(`/sutra/deployments/${id}/findings`)).body;
      assert.match(reportOf(findings).join(), /"amount" is a number, and must be a string/);
    });

    it('names the secrets and variables that the replica lacks, as far as the package may use them', async () => {
      const using = (name, ...more) => ({
        module: 'secrets',
        environment: ['SHOP_HOST'],
        channels: [
          { name: 'hook', transport: 'http', auth: { kind: 'bearer', reference: `env:${name}` } },
          ...more,
        ],
      });
      assert.equal(await dryRun(using('SHOP_SET')), '');
      assert.match(
        await dryRun(using('SHOP_TOKEN')),
        /^Channel "hook" lacks a secret .*SHOP_TOKEN is not set/,
      );
      assert.equal((await send(using('SHOP_TOKEN'))).status, 409);
      assert.equal(
        (await send(using('OTHER'), '?dryRun=true')).body.code,
        'SUTRA.DEPLOYMENT.SECRET_FORBIDDEN',
      );
      const leasing = { name: 'pay', transport: 'pull', task: { credentials: { key: 'bank' } } };
      assert.match(await dryRun(using('SHOP_SET', leasing)), /no entry for t\/secrets\/bank/);
      const api = { name: 'api', transport: 'http', direction: 'outbound', bind: 'https://${SHOP_HOST}/pay' };
      const { body } = await send(using('SHOP_TOKEN', api), '?dryRun=true');
      assert.match(JSON.stringify(body.attributes), /SHOP_HOST.*SHOP_TOKEN/);
    });

    it('names a renamed key while an instance has it, and refuses it unless that is accepted', async () => {
      const version = (key, more) => invoicing({ module: 'keys', key, ...more });
      await deploy(version('id'));
      assert.equal(await dryRun(version('no')), '');
      await engine.post('/channels/keys/invoices', { id: 'I-1' });
      assert.match(await dryRun(version('no')), /1 instance\).*"id" is gone \(there is "no" instead/);
      assert.equal((await send(version('no'))).status, 409);
      assert.equal((await send(version('no'), '?accept=SUTRA.CHANGE.IDENTITY_CHANGED')).status, 201);
      assert.match(await dryRun(version('no', { version: '3' }), other), /"id" is gone/);
    });

    it('gives advice on a further key of unknown length, which refuses nothing', async () => {
      const version = (alias) => invoicing({ module: 'lengths', start: { alias } });
      await deploy(version({ id: '=invoice.id' }));
      const { status, body } = await send(version({ id: '=invoice.id', no: '=invoice.no' }));
      assert.equal(status, 201);
      assert.match(reportOf(body.warnings).join(), /"invoice.no", which is not known to fit in 512/);
    });

    it('says when an old path stops working, and it stops then', async () => {
      const post = (id) => engine.post('/channels/paths/invoices', { id });
      await deploy(invoicing({ module: 'paths' }));
      const moved = invoicing({ module: 'paths', invoices: { bind: 'POST /channels/moved' } });
      assert.match(await dryRun(moved), /stops working when version 1 .* retired/);
      const { instanceId } = (await post('I-1')).body;
      await deploy(moved);
      assert.equal((await post('I-2')).status, 202);
      await engine.post(`/sutra/instances/${instanceId}/cancel`, {});
      await eventually(async () => (await post('I-2')).status === 404);
    });

    it('counts no instance that is past the step, unless it can come back or undo', async () => {
      const call = { call: 'book', input: { amount: 1 } };
      const skipped = { 'for-each': 'none', in: '=[]', steps: [call] };
      const undoable = { set: { a: 1 }, compensate: [call] };
      const rows = {
        past: [[skipped, pause], false],
        returned: [[{ flow: 'returned-part' }, pause], false, [skipped]],
        looping: [[{ 'for-each': 'n', in: '=[1, 2]', 'one-by-one': true, steps: [skipped, pause] }], true],
        parted: [[{ 'for-each': 'n', in: '=for n in 1..200 return n', steps: [pause] }, call], true],
        branched: [[{ parallel: [[pause], [{ ...pause, id: 'other' }, call]] }], true],
        late: [[{ try: [pause], 'on-timeout': { after: 'PT1H', steps: [call] } }], true],
        failed: [[{ parallel: [[pause], [{ wait: { timer: { at: '=missing' } }, id: 'bad' }, call]] }], true],
        undoing: [[undoable, pause], true],
        owing: [[{ flow: 'owing-part' }, pause], true, [undoable]],
      };
      for (const [module, [steps, isReported, part]] of Object.entries(rows)) {
        const files = part && { [`flows/${module}-part.yaml`]: { inputs: {}, steps: part } };
        await deploy(booking('amount', { module, steps, files }));
        await start(module);
        const kept = part && { [`flows/${module}-part.yaml`]: { inputs: {}, steps: [pause] } };
        const report = await dryRun(booking('cents', { module, files: kept }));
        assert.match(report, isReported ? /1 instance/ : ONLY_ADVICE, module);
      }
    });

    it('names an old address that only an unsent message still has, without showing it', async () => {
      const version = (token, effect) => ({
        module: 'hooks',
        channels: [{ name: 'hook', transport: 'http', bind: `${engine.url}/${token}`, effect }],
        steps: [{ send: 'hook', body: '={}' }],
      });
      await deploy(version('token-1'));
      assert.equal(await dryRun(version('token-2')), '');
      await start('hooks');
      assert.match(await dryRun(version('token-1', 'once')), /1 unsent message\) can still repeat/);
      assert.match(
        await dryRun(version('token-2')),
        /^(?!.*token).*1 unsent message\).*its bind has changed/,
      );
    });

    it('names each schedule whose input no longer fits, and shows nothing of the input', async () => {
      const version = (input, more) => booking('amount', { module: 'timed', input, ...more });
      await deploy(version(object({})));
      const client = new Client({ baseUrl: engine.url, auth: ADMIN_KEY });
      const put = (name, input) =>
        client.setSchedule(name, {
          tenant: 't',
          module: 'timed',
          cron: '0 0 29 2 *',
          channel: 'book',
          input,
        });
      for (let index = 0; index < 26; index += 1) await put(`fits-${index}`, { amount: 1 });
      await put('last', { amount: 1, hiddenKey: 'hiddenValue' });
      const closed = object({ amount: number }, { additionalProperties: false });
      assert.match(
        await dryRun(version(closed)),
        /^(?!.*(?:hidden|fits-)).*the schedule "last" has a stored input/,
      );
      assert.match(await dryRun(version(object({ amount: number }))), ONLY_ADVICE);
      assert.equal(await dryRun(version(closed, { tenant: 'another' })), '');
      assert.match(
        await dryRun(version(undefined, { task: { 'fairness-key': '=payload.shop' } })),
        /^(?!.*hidden).*no fairness key.*22 more/,
      );
      await database.run(
        { name: 'damage', text: `UPDATE schedule SET input = '{' WHERE name = 'fits-0'` },
        [],
      );
      assert.match(await dryRun(version(closed)), /"fits-0" cannot be read; the schedule "last"/);
      await database.run({ name: 'remove', text: `DELETE FROM schedule WHERE name = 'fits-0'` }, []);
      const { status, body } = await send(version(object({}), { version: '2' }));
      assert.equal(status, 201, JSON.stringify(body));
    });

    it('names a past date that has moved to another process, and so would fire again', async () => {
      const steps = [{ start: { timer: '2020-01-01T00:00:00Z' } }, pause];
      await deploy({ module: 'once', steps });
      assert.equal(await dryRun({ module: 'once', steps, version: '2' }), '');
      const moved = { module: 'once', steps: [pause], files: { 'flows/renamed.yaml': { steps } } };
      assert.match(await dryRun(moved), /"renamed".*may start again/);
    });

    it('refuses a rollback and a repair by the same rule', async () => {
      const oldId = await deploy(booking('amount', { module: 'back' }));
      const id = await deploy(booking('cents', { module: 'back', version: '2' }));
      await start('back');
      const rollback = await send(booking('amount', { module: 'back' }));
      assert.deepEqual(rollback.body.attributes.codes, ['SUTRA.CHANGE.CONTRACT_BROKEN']);
      const files = Object.entries(filesOf(booking('amount', { module: 'back', version: '2' })));
      const repair = (query) =>
        engine.post(`/admin/deployments/${id}/repair${query}`, {
          files: files.map(([path, text]) => ({ path, text })),
        });
      assert.deepEqual((await repair('')).body.attributes.codes, ['SUTRA.CHANGE.CONTRACT_BROKEN']);
      assert.equal((await repair(ANYWAY)).status, 200);
      assert.equal((await send(booking('amount', { module: 'back' }))).body.deploymentId, oldId);
    });

    it('refuses a repair that moves a call behind a later step, and takes one that adds a step', async () => {
      const [call, wait] = [
        { call: 'book', id: 'book', input: { amount: 1 } },
        { ...pause, id: 'pause' },
      ];
      const version = (...steps) => booking('amount', { module: 'reordered', steps });
      const id = await deploy(version(call, wait));
      const repair = async (steps, query = '') => {
        const files = Object.entries(filesOf(version(...steps))).map(([path, text]) => ({ path, text }));
        const { status, body } = await engine.post(`/admin/deployments/${id}/repair${query}`, { files });
        return body.attributes?.codes ?? status;
      };
      assert.equal(await repair([call, { set: { a: 1 } }, wait]), 200);
      assert.deepEqual(await repair([wait, call]), ['SUTRA.CHANGE.WORK_REPEATED']);
      assert.equal(await repair([wait, call], '?accept=SUTRA.CHANGE.WORK_REPEATED'), 200);
    });

    it('refuses a changed frozen contract in a dry run, and freezes none', async () => {
      const frozen = (field) => ({
        module: 'frozen',
        input: object({ [field]: number }),
        channels: [{ name: 'book@1', transport: 'pull', task: { input: 'urn:input' } }],
      });
      await dryRun(frozen('cents'));
      await deploy(frozen('amount'));
      assert.equal(
        (await send(frozen('cents'), '?dryRun=true')).body.code,
        'SUTRA.DEPLOYMENT.CONTRACT_CHANGED',
      );
    });
  });
}
