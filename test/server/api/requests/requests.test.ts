/** People start processes with a form, and follow their own requests. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { testDatabases } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { eventually } from '../../../support/eventually.ts';
import { OPEN_FORM } from '../../../support/packages.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { eight } from '../camunda/small-models.ts';
import { act, idsOf, list, outcomeOf } from '../user-tasks/fixture.ts';

const REQUESTS = '/sutra/requests';
const CONFLICT = 'SUTRA.PROCESS.REQUEST_CONFLICT';
const string = { type: 'string' };
const ASKING = 'form: leave, candidate-groups: staff, started-by: requester';
const APPROVE = `{ user-task: Approve, candidate-groups: staff, excluded-users: =requester, title: '="For " + internal' }`;
const filesOf = (tenant, version = 1, more = {}) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: hr, version: '${version}' }`,
  'forms/leave.json': JSON.stringify({
    required: ['id'],
    properties: { id: string, note: string, pin: string, code: string },
  }),
  ...OPEN_FORM,
  'schemas/leave/default.json': JSON.stringify({
    type: 'object',
    properties: { id: string, note: { ...string, maxLength: 20 } },
  }),
  'channels.yaml': `channels:
  - { name: leaves, transport: http, bind: POST /${tenant}/leaves, codec: 'urn:leave', ack-mode: on-persist }
  - { name: rooms, transport: http, bind: POST /${tenant}/rooms, max-concurrent-instances: 2 }`,
  'flows/leave.yaml': `name: Leave
variables: { pin: { sensitive: true }, code: { transient: true } }
steps:
  - start: { ${ASKING} }
  - set: { note: ="changed later", internal: ="for clerks only" }
  - { user-task: Check, candidate-groups: staff, form: open }
  - ${APPROVE}
  - end: granted`,
  'flows/mailed.yaml': `steps:
  - { start: leaves, merge: true, dedup-key: =payload.id, ${ASKING} }
  - user-task: Check`,
  'flows/room.yaml': `steps:
  - { start: rooms, variable: room, alias: { room: { expression: =room.id, unique: true, on-conflict: correlate } }, ${ASKING} }
  - { wait: rooms, alias: { room: =payload.id } }`,
  'flows/caller.yaml': 'steps: [{ flow: leave, input: { requester: ="bob" } }]',
  'flows/plain.yaml': 'steps: [{ user-task: Check }]',
  ...more,
});

const ask = (person, processId, variables, key?, user?) =>
  person.post(REQUESTS, { processId, variables, user }, key && { 'idempotency-key': key });
async function made(...request) {
  const { status, body } = await ask(...request);
  assert.equal(status, 201, JSON.stringify(body));
  return body.instanceId;
}
const read = async (person, id) => (await person.get(`${REQUESTS}/${id}`)).body;
const mine = async (person, query = '') => idsOf((await person.get(`${REQUESTS}?${query}`)).body.requests);
const staff = (admin, name, tenant = 'acme') =>
  principalWith(admin, [{ role: 'user', tenant }], { name, groups: ['staff'] });

for (const target of testDatabases()) {
  describe(`requests on ${target.name}`, () => {
    let database, admin, ann, bob;
    const instance = async (id) => (await admin.get(`/sutra/instances/${id}`)).body;
    const taskOf = async (id) => (await list(admin, `instanceId=${id}`))[0];
    const complete = async (person, id, variables = {}) =>
      outcomeOf(act(person, await taskOf(id), 'complete', { variables }));
    const start = async (processId, variables) =>
      (await admin.post(`/sutra/processes/${processId}/start?tenant=acme`, { variables })).body.instanceId;
    const set = (id, variables) => outcomeOf(admin.post(`/sutra/instances/${id}/variables`, { variables }));
    const rowsOf = (id) => database.knex('start_request').where({ id });
    before(async () => {
      database = await target.open();
      admin = await startSecured({
        database,
        env: { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' },
      });
      await admin.deploy(filesOf('acme'));
      await admin.deploy(filesOf('other'));
      [ann, bob] = [await staff(admin, 'ann'), await staff(admin, 'bob')];
    });
    after(async () => {
      await admin.stop();
      await database.close();
    });

    test("a person may use only their groups' starts in their tenant, and only the form's fields", async () => {
      const forms = async (person) =>
        (await person.get('/sutra/request-forms')).body.requestForms.map(
          (each) => `${each.tenant}/${each.processId}`,
        );
      assert.deepEqual(await forms(ann), ['acme/leave', 'acme/mailed', 'acme/room']);
      const outsider = await principalWith(admin, [{ role: 'user' }]);
      assert.deepEqual(await forms(outsider), []);
      assert.equal(await outcomeOf(ask(outsider, 'leave', { id: 'a' })), 'SUTRA.PROCESS.NOT_FOUND');
      assert.equal(await outcomeOf(ask(ann, 'plain', {})), 'SUTRA.PROCESS.NOT_FOUND');
      assert.equal(await outcomeOf(ask(admin, 'leave', { id: 'a' })), 'SUTRA.PROCESS.AMBIGUOUS');
      for (const variables of [{}, { id: 'a', approved: true }])
        assert.equal(await outcomeOf(ask(ann, 'leave', variables)), 'SUTRA.USER_TASK.FORM_INVALID');
    });

    test('a request shows what was entered, its step and its end, and only to its owner', async () => {
      const id = await made(ann, 'leave', { id: 'a', note: 'as typed', pin: 'secret-pin', code: 'one-time' });
      await complete(bob, id);
      const request = await read(ann, id);
      assert.deepEqual(request.summary, [
        { name: 'id', value: 'a' },
        { name: 'note', value: 'as typed' },
      ]);
      assert.deepEqual(request.steps, ['Approve']);
      assert.deepEqual(request.entered.pin, { withheld: 'pin' });
      assert.doesNotMatch(
        JSON.stringify([request, await rowsOf(id)]),
        /secret-pin|one-time|clerks only|changed later/,
      );
      for (const other of [bob, admin]) {
        assert.equal((await read(other, id)).code, 'SUTRA.INSTANCE.NOT_FOUND');
        assert.deepEqual(await mine(other), []);
        assert.equal((await other.get(`${REQUESTS}?user=ann`)).status, 403);
      }
      await complete(bob, id);
      assert.deepEqual((await read(ann, id)).ends, ['granted']);
    });

    test('a field is hidden by the variable that takes it or by a redactor, and never by its value', async () => {
      await admin.deploy({
        'package.yaml': "labels: { tenant: vault, module: hr, version: '1' }",
        'forms/leave.json': filesOf('acme')['forms/leave.json'],
        'channels.yaml': 'channels: [{ name: whole, transport: http }, { name: part, transport: http }]',
        'redactors/note.hbs': '/note',
        'flows/same.yaml': `variables: { pin: { sensitive: true } }\nsteps: [{ start: { ${ASKING} } }]`,
        'flows/whole.yaml': `variables: { asked: { sensitive: true } }
steps: [{ start: whole, variable: asked, ${ASKING} }]`,
        'flows/part.yaml': `steps: [{ start: part, merge: true, redactors: [note], ${ASKING} }]`,
      });
      const cat = await staff(admin, 'cat-of-vault', 'vault');
      const entered = async (flow, fields) => (await read(cat, await made(cat, flow, fields))).entered;
      assert.deepEqual(await entered('same', { id: '4829', pin: '4829' }), {
        id: '4829',
        pin: { withheld: 'pin' },
      });
      assert.deepEqual(await entered('whole', { id: 'Llandudno' }), { id: { withheld: 'asked' } });
      assert.deepEqual(await entered('part', { id: 'a', note: 'Llandudno' }), {
        id: 'a',
        note: '[REDACTED]',
      });
      assert.doesNotMatch(JSON.stringify(await database.knex('start_request')), /Llandudno/);
    });

    test('a field that the form computes from a secret is hidden, and one from other fields is not', async () => {
      const form = (expression) =>
        JSON.stringify({
          components: [
            { type: 'textfield', key: 'pin' },
            { type: 'textfield', key: 'town' },
            { type: 'expression', key: 'short', expression },
          ],
        });
      const flow = (start) =>
        `variables: { pin: { sensitive: true } }\nsteps: [${start}, { user-task: Check }]`;
      await admin.deploy({
        'package.yaml': "labels: { tenant: safe, module: hr, version: '1' }",
        'forms/secret.form': form('=substring(pin, 3)'),
        'forms/plain.form': form('=substring(town, 3)'),
        'channels.yaml': 'channels: [{ name: sent, transport: http }, { name: redacted, transport: http }]',
        'redactors/town.hbs': '/town',
        'flows/redacted.yaml': flow(
          '{ start: redacted, merge: true, form: plain, candidate-groups: staff, redactors: [town] }',
        ),
        'flows/direct.yaml': flow('{ start: { form: secret, candidate-groups: staff } }'),
        'flows/sent.yaml': flow('{ start: sent, merge: true, form: secret, candidate-groups: staff }'),
        'flows/ordinary.yaml': flow('{ start: { form: plain, candidate-groups: staff } }'),
      });
      const cat = await staff(admin, 'cat-of-safe', 'safe');
      const seen = async (processId) => {
        const id = await made(cat, processId, { pin: '4829', town: 'Bath' });
        const { variables, hiddenBy } = await instance(id);
        return [(await read(cat, id)).entered.short, variables.short, hiddenBy.short];
      };
      assert.deepEqual(await seen('direct'), [{ withheld: 'pin' }, undefined, 'pin']);
      assert.deepEqual(await seen('sent'), [{ withheld: 'pin' }, undefined, 'pin']);
      assert.deepEqual(await seen('ordinary'), ['th', 'th', undefined]);
      assert.deepEqual(await seen('redacted'), ['[REDACTED]', undefined, '[REDACTED]']);
    });

    test('neither a field, a completion nor an operator replaces the requester', async () => {
      await admin.deploy({
        'package.yaml': "labels: { tenant: acme, module: open, version: '1' }",
        'forms/leave.json': JSON.stringify({ properties: { id: string }, additionalProperties: true }),
        ...OPEN_FORM,
        'flows/open.yaml': filesOf('acme')['flows/leave.yaml'],
      });
      const id = await made(ann, 'open', { id: 'b', requester: 'bob' });
      await complete(ann, id, { requester: 'bob' });
      assert.equal(await set(id, { requester: 'bob' }), 'SUTRA.CORE.ASSIGNMENT_TARGET_INVALID');
      assert.equal(await complete(ann, id), 'SUTRA.USER_TASK.USER_EXCLUDED');
      assert.equal(await complete(bob, id), 200);
    });

    test('any other start has no requester, so a task that excludes one waits for an operator', async () => {
      const sent = await admin.post('/acme/leaves', { id: 'sent', requester: 'bob' });
      const id = await start('leave', { requester: 'bob' });
      for (const each of [sent.body.instanceId, id, await start('caller', {})]) {
        const task = await admin.get(`/sutra/user-tasks/${(await taskOf(each)).id}`);
        assert.equal(task.body.variables.requester, null);
      }
      await complete(bob, id);
      assert.equal((await instance(id)).failure.code, 'SUTRA.USER_TASK.SETTING_INVALID');
      assert.equal(await set(id, { requester: 'ann' }), 200);
      assert.equal((await instance(id)).variables.requester, 'ann');
    });

    test("a double click starts one instance, and one person's key never meets another's", async () => {
      const answers = await Promise.all(
        [ann, ann, bob].map((person) => ask(person, 'leave', { id: 'c' }, 'key')),
      );
      const [first, second, third] = answers.map(({ body }) => body.instanceId);
      assert.deepEqual([first === second, first === third, answers[2].status], [true, false, 201]);
      assert.equal(await outcomeOf(ask(ann, 'leave', { id: 'changed' }, 'key')), CONFLICT);
    });

    test("a channel's codec, dedup key, aliases and limit apply, and a conflict names no instance", async () => {
      assert.match(
        await outcomeOf(ask(ann, 'mailed', { id: 'd', note: 'x'.repeat(21) })),
        /CODEC|VALIDATION/,
      );
      const id = await made(ann, 'mailed', { id: 'd', note: '' });
      assert.deepEqual((await ask(ann, 'mailed', { id: 'd', note: '' })).body, {
        instanceId: id,
        duplicate: true,
      });
      await made(ann, 'room', { id: 'd' });
      for (const processId of ['mailed', 'room']) {
        const { body } = await ask(bob, processId, { id: 'd', note: '' });
        assert.deepEqual([body.code, JSON.stringify(body).includes('instanceId')], [CONFLICT, false]);
      }
      await made(ann, 'room', { id: 'e' });
      assert.match(await outcomeOf(ask(ann, 'room', { id: 'f' })), /CAPACITY|FULL/);
    });

    test("a message is never taken for the repeat of a person's request", async () => {
      const send = (id, tenant = 'acme') => admin.post(`/${tenant}/leaves`, { id, note: 'by mail' });
      await made(ann, 'mailed', { id: 'typed' });
      assert.equal(await outcomeOf(send('typed')), 'SUTRA.INBOUND.KEY_OF_REQUEST');
      assert.equal((await send('typed', 'other')).body.duplicate, false);
      const { instanceId } = (await send('sent')).body;
      assert.equal(await outcomeOf(ask(ann, 'mailed', { id: 'sent' })), CONFLICT);
      const { body } = await send('sent');
      assert.deepEqual([body.instanceId, body.duplicate], [instanceId, true]);
      for (const id of ['r1', 'r2', 'r3']) {
        const answers = await Promise.all([ask(ann, 'mailed', { id }), send(id)]);
        assert.equal(answers.filter(({ status }) => status < 400).length, 1);
      }
    });

    test('a message is not taken for the repeat of a request after a version has dropped the form', async () => {
      await admin.deploy(filesOf('closed'));
      await made(await staff(admin, 'di', 'closed'), 'mailed', { id: 'typed' });
      const flow = 'steps: [{ start: leaves, merge: true, dedup-key: =payload.id }, { user-task: Check }]';
      await admin.deploy(filesOf('closed', 2, { 'flows/mailed.yaml': flow }));
      const send = (id) => admin.post('/closed/leaves', { id });
      assert.equal(await outcomeOf(send('typed')), 'SUTRA.INBOUND.KEY_OF_REQUEST');
      assert.deepEqual(
        [(await send('sent')).body.duplicate, (await send('sent')).body.duplicate],
        [false, true],
      );
    });

    test("a message for a waiting instance is not taken for the repeat of a person's request", async () => {
      await admin.deploy({
        'package.yaml': "labels: { tenant: desk, module: hr, version: '1' }",
        'forms/leave.json': filesOf('desk')['forms/leave.json'],
        'channels.yaml': `channels:
  - { name: cases, transport: http, bind: POST /desk/cases, ack-mode: on-persist, dedup-key: =payload.id }`,
        'flows/case.yaml': `steps:
  - { start: cases, type: open, variable: first, ${ASKING} }
  - { wait: cases, alias: { note: { expression: =first.note, message: =payload.note } } }`,
      });
      const { instanceId } = (
        await admin.post('/desk/cases', { id: 'first', note: 'sent' }, { 'message-type': 'open' })
      ).body;
      const requestId = await made(await staff(admin, 'ed', 'desk'), 'case', { id: 'typed', note: 'asked' });
      const send = (id, note = 'sent') => admin.post('/desk/cases', { id, note });
      const correlate = (value, processInstanceId) =>
        admin.post('/engine-rest/message', {
          messageName: 'cases',
          processInstanceId,
          processVariables: { id: { value } },
        });
      assert.equal(await outcomeOf(send('typed')), 'SUTRA.INBOUND.KEY_OF_REQUEST');
      assert.match((await correlate('typed', instanceId)).body.message, /person's request/);
      assert.deepEqual(
        [(await send('other')).body.duplicate, (await send('other')).body.duplicate],
        [false, true],
      );
      await send('last', 'asked');
      // Both instances have ended, so only a repeat is accepted.
      assert.equal((await correlate('typed', requestId)).status, 400);
      assert.equal((await correlate('other', instanceId)).status, 204);
    });

    test("a CloudEvent's id is not taken for the key that a person has entered at a start", async () => {
      await admin.deploy({
        'package.yaml': "labels: { tenant: hall, module: hr, version: '1' }",
        'forms/leave.json': filesOf('hall')['forms/leave.json'],
        'channels.yaml':
          'channels: [{ name: calls, transport: http, bind: POST /hall, ack-mode: on-persist }]',
        'flows/call.yaml': `steps:
  - { start: calls, type: open, variable: first, dedup-key: =first.id, ${ASKING} }
  - { wait: calls, type: more, alias: { note: { expression: =first.note, message: =payload.note } } }`,
      });
      await made(await staff(admin, 'gil', 'hall'), 'call', { id: '/shop 1', note: 'asked' });
      const event = { 'ce-specversion': '1.0', 'ce-source': '/shop', 'ce-type': 'more' };
      const send = (id) => admin.post('/hall', { note: 'asked' }, { ...event, 'ce-id': id });
      assert.equal(await outcomeOf(send('1')), 'SUTRA.INBOUND.KEY_OF_REQUEST');
      assert.deepEqual([(await send('2')).body.duplicate, (await send('2')).body.duplicate], [false, true]);
    });

    test("a Camunda 8 message is not taken for the repeat of a person's request", async () => {
      await admin.deploy({
        'package.yaml': "labels: { tenant: gate, module: hr, version: '1' }",
        'forms/leave.json': filesOf('gate')['forms/leave.json'],
        'channels.yaml': `channels:
  - { name: visits, transport: http, bind: POST /gate/visits, ack-mode: on-persist, dedup-key: =payload.id }`,
        'flows/visit.yaml': `steps: [{ start: visits, ${ASKING} }, { end: done }]`,
        'bpmn/guest.bpmn': eight(
          'guest',
          'W',
          '<bpmn:intermediateCatchEvent id="W"><bpmn:messageEventDefinition messageRef="m"/></bpmn:intermediateCatchEvent>',
          '<bpmn:message id="m" name="visits"><bpmn:extensionElements><zeebe:subscription correlationKey="=id"/></bpmn:extensionElements></bpmn:message>',
        ),
      });
      await made(await staff(admin, 'flo', 'gate'), 'visit', { id: 'typed', note: 'asked' });
      const publish = (id) =>
        admin.post('/v2/messages/publication', { name: 'visits', tenantId: 'gate', variables: { id } });
      assert.match((await publish('typed')).body.detail, /person's request/);
      assert.deepEqual([(await publish('other')).status, (await publish('other')).status], [200, 409]);
    });

    test("a message that has met a person's request is replayed only with a correction, also once the key has gone", async () => {
      const files = filesOf('kept');
      const channels = files['channels.yaml'].replace('on-persist', 'on-persist, dead-letters: true');
      await admin.deploy({ ...files, 'channels.yaml': channels });
      await made(await staff(admin, 'cy', 'kept'), 'mailed', { id: 'typed' });
      const { deadLetterId } = (await admin.post('/kept/leaves', { id: 'typed' })).body.attributes;
      await database.knex('inbox').where({ tenant: 'kept' }).delete();
      const replay = (correction) => admin.post(`/admin/dead-letters/${deadLetterId}/replay`, correction);
      assert.equal(await outcomeOf(replay({ body: { id: 7 } })), 'SUTRA.INBOUND.VALIDATION_FAILED');
      assert.equal(await outcomeOf(replay({})), 'SUTRA.INBOUND.KEY_OF_REQUEST');
      assert.equal((await replay({ body: { id: 'other' } })).body.duplicate, false);
    });

    test("a clerk's form tells which of its fields the requester has filled in", async () => {
      await admin.deploy(
        filesOf('revised', 1, {
          'forms/check.json': JSON.stringify({ properties: { note: string, verdict: string } }),
          'flows/leave.yaml': `steps: [{ start: { ${ASKING} } }, { user-task: Check, form: check }]`,
        }),
      );
      const id = await made(await staff(admin, 'rita', 'revised'), 'leave', { id: 'a', note: 'my own' });
      const { earlierEntries } = (await admin.get(`/sutra/user-tasks/${(await taskOf(id)).id}`)).body;
      assert.deepEqual(earlierEntries, { answers: [], data: ['note'] });
    });

    test('a request with a transient value is never taken for a repeat, and confirms no guess', async () => {
      const id = await made(ann, 'leave', { id: 't', code: '123456' }, 'with a code');
      for (const code of ['654321', '123456', undefined]) {
        const { body } = await ask(ann, 'leave', { id: 't', code }, 'with a code');
        assert.deepEqual([body.code, body.attributes], [CONFLICT, { requestId: id }]);
      }
      const plain = await made(ann, 'leave', { id: 't' }, 'without a code');
      assert.equal(await outcomeOf(ask(ann, 'leave', { id: 't', code: '1' }, 'without a code')), CONFLICT);
      const again = await ask(ann, 'leave', { id: 't' }, 'without a code');
      assert.deepEqual(again.body, { instanceId: plain, duplicate: true });
      assert.equal(await outcomeOf(ask(ann, 'leave', { id: 'u', code: '123456' }, 'with a code')), CONFLICT);
    });

    test('a portal asks and lists for the person whom it names, page by page', async () => {
      const portalOf = (tenant, role = 'operator') =>
        principalWith(admin, [{ role, tenant }], { actsForUsers: true });
      const portal = await portalOf('acme');
      assert.equal(await outcomeOf(ask(portal, 'leave', { id: 'g' })), 'SUTRA.USER_TASK.USER_REQUIRED');
      const ids = [];
      for (const user of ['cy', 'cy', 'ann'])
        ids.push(await made(portal, 'leave', { id: 'g' }, undefined, user));
      assert.equal((await instance(ids[0])).variables.requester, 'cy');
      const { requests, nextCursor } = (await portal.get(`${REQUESTS}?user=cy&limit=1`)).body;
      assert.deepEqual(
        [...idsOf(requests), ...(await mine(portal, `user=cy&cursor=${nextCursor}`))],
        [ids[1], ids[0]],
      );
      assert.equal((await mine(ann))[0], ids[2]);
      const foreign = await portalOf('other');
      assert.deepEqual(await mine(foreign, 'user=cy&tenant=acme'), []);
      assert.equal((await foreign.get(`${REQUESTS}/${ids[0]}?user=cy`)).status, 404);
    });

    test('a request follows the copy of a rerun, and is erased with it', async () => {
      const id = await made(ann, 'leave', { id: 'h' });
      await admin.post(`/sutra/instances/${id}/cancel`, {});
      const { rerunAs } = (await admin.post(`/admin/instances/${id}/rerun`, {})).body;
      const { instanceId, status } = await read(ann, id);
      assert.deepEqual(
        [instanceId, status, (await instance(rerunAs)).variables.requester],
        [rerunAs, 'running', 'ann'],
      );
      await admin.post(`/sutra/instances/${rerunAs}/cancel`, {});
      assert.equal(await outcomeOf(admin.post(`/admin/instances/${id}/erase`, {})), 200);
      assert.deepEqual(await rowsOf(id), []);
    });

    test('a migration keeps a request, hides what becomes sensitive, and makes nobody a requester', async () => {
      const [id, plainId] = [
        await made(ann, 'leave', { id: 'i', note: 'private' }),
        await start('plain', { requester: 'bob' }),
      ];
      await admin.deploy(
        filesOf('acme', 2, {
          'flows/leave.yaml': filesOf('acme')['flows/leave.yaml'].replace(
            '{ pin',
            '{ note: { sensitive: true }, pin',
          ),
          'flows/plain.yaml': `steps: [{ start: { ${ASKING} } }, { user-task: Check }]`,
        }),
      );
      const { deploymentId } = await instance(await start('plain', {}));
      const migrate = (each) => admin.post(`/admin/instances/${each}/migrate`, { deploymentId });
      assert.equal(await outcomeOf(migrate(id)), 200);
      assert.deepEqual((await read(ann, id)).entered, { id: 'i', note: { withheld: 'note' } });
      assert.match(JSON.stringify((await migrate(plainId)).body), /started-by has not set it/);
    });

    test("a removed tenant's requests go, and the others stay", async () => {
      const id = await made(await staff(admin, 'dee', 'other'), 'leave', { id: 'j' });
      const kept = await mine(ann);
      await admin.post('/admin/tenants/other/remove', { confirm: 'other' });
      await eventually(
        async () => (await rowsOf(id)).length === 0,
        () => 'the request is kept',
      );
      assert.deepEqual(await mine(ann), kept);
    });
  });

  for (const retention of ['PT0S', 'PT0.1S']) {
    test(`a request is encrypted, and goes after a retention of ${retention} on ${target.name}`, async (context) => {
      const database = await target.open();
      const env = {
        ...keysEnv('k1'),
        SUTRA_INSTANCE_RETENTION: retention,
        SUTRA_INSTANCE_RETENTION_SWEEP_INTERVAL: 'PT0.1S',
      };
      const admin = await startSecured({ database, env });
      context.after(() => admin.stop().then(() => database.close()));
      await admin.deploy(filesOf('acme'));
      const [gone, kept] = [
        await made(admin, 'leave', { id: 'a' }),
        await made(admin, 'leave', { id: 'in clear' }),
      ];
      await admin.post(`/sutra/instances/${gone}/cancel`, {});
      await eventually(
        async () => (await database.knex('start_request')).length === 1,
        () => 'the request is kept',
      );
      assert.doesNotMatch(JSON.stringify(await database.knex('start_request')), /in clear/);
      assert.deepEqual((await read(admin, kept)).entered, { id: 'in clear' });
    });
  }
}
