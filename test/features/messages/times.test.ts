/** The forms in which a time in a zone leaves an instance. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Temporal } from '../../../definitions/data/values/value.ts';
import { instanceOf, lint } from '../../definitions/notations/flows/flow-package.ts';
import { anyDatabase } from '../../support/database.ts';
import { decisionModel, literal } from '../../support/decisions.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const ZONED = '2030-03-05T17:00:00@Europe/Berlin';
const SENT = '2030-03-05T17:00:00+01:00';
const SET = `{ set: { due: '=@"${ZONED}"' } }`;
const labelsOf = (module = 'm') => `labels: { tenant: t, module: ${module}, version: '1' }`;
const packageOf = (steps, more = {}) => ({
  'package.yaml': labelsOf(),
  'flows/p.yaml': `steps: [${steps}]`,
  ...more,
});
const warningsOf = (instance) => instance.effects.filter(({ event }) => event === 'zoneSent');

const STORING = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="t">
  <process id="p" isExecutable="true">
    <dataStoreReference id="d" name="d"><extensionElements><q:store key="=1"/></extensionElements></dataStoreReference>
    <task id="a"><dataOutputAssociation><targetRef>d</targetRef><assignment><from>=@"${ZONED}"</from><to>d</to></assignment></dataOutputAssociation></task>
  </process>
</definitions>`;

describe('a time in a zone', () => {
  for (const [what, given, sent] of [
    ['in summer', '2030-07-05T17:00:00.25@Europe/Berlin', '2030-07-05T17:00:00.25+02:00'],
    ['in a skipped hour', '2030-03-31T02:30:00@Europe/Berlin', '2030-03-31T03:30:00+02:00'],
    ['in a repeated hour', '2030-10-27T02:30:00@Europe/Berlin', '2030-10-27T02:30:00+02:00'],
    ['whose offset has seconds', '1970-01-01T23:30:00@Africa/Monrovia', '1970-01-02T00:14:30Z'],
    ['that is written as an offset with seconds', '2030-03-05T17:00:00+01:00:30', '2030-03-05T15:59:30Z'],
    ['that is left out', '2030-03-05T17:00:00', '2030-03-05T17:00:00'],
  ]) {
    it(`${what} leaves as ${sent}`, () => {
      const instance = instanceOf(packageOf(`{ call: a, input: { all: '=[{at: @"${given}"}]' } }`)).start();
      assert.equal(JSON.stringify(instance.sends[0].body), `{"all":[{"at":"${sent}"}]}`);
      assert.deepEqual(warningsOf(instance), []);
    });
  }

  it('is found in a large body, also in a part that an earlier step has sent', () => {
    const lines = (at) => `(for i in 1..200 return {n: i, at: if i = 200 then ${at} else null})`;
    const set = `{ set: { plain: '=${lines('null')}', zoned: '=${lines(`@"${ZONED}"`)}' } }`;
    const calls = `{ call: a, id: first }, { call: a, input: { all: '=[plain, zoned]' } }`;
    const [first, second] = instanceOf(packageOf(`${set}, ${calls}`))
      .start()
      .answer('first').sends;
    assert.deepEqual([first.body.zoned[199].at.text, second.body.all[1][199].at.text], [SENT, SENT]);
  });

  it('without a date keeps its zone, with a warning', () => {
    const instance = instanceOf(
      packageOf(`{ call: a, input: { at: '=@"17:00:00@Europe/Berlin"' } }`),
    ).start();
    assert.equal(instance.sends[0].body.at.text, '17:00:00@Europe/Berlin');
    assert.equal(warningsOf(instance).length, 1);
  });

  it('keeps its zone in variables, in a called flow and in string()', () => {
    const called =
      'inputs: { due: date and time }\nsteps: [{ call: a, input: { zone: =due.timezone, text: =string(due) } }]';
    const files = packageOf(`${SET}, { flow: sub, input: { due: =due } }`, { 'flows/sub.yaml': called });
    const instance = instanceOf(files).start();
    assert.deepEqual(instance.sends[0].body, { zone: 'Europe/Berlin', text: ZONED });
    assert.equal(instance.variables.due.text, ZONED);
  });

  it('has its offset in templates, replies and stores', () => {
    const steps = `${SET}, { render: note.txt.hbs, output: note }, { reply: { body: '={due: due}', headers: { due: =due } } }`;
    const instance = instanceOf(packageOf(steps, { 'templates/note.txt.hbs': '{{due}}' })).start();
    const [{ body, headers }] = instance.ofKind('reply');
    assert.deepEqual([instance.variables.note, body.due.text, headers.due], [SENT, SENT, SENT]);
    const stored = instanceOf({ 'package.yaml': labelsOf(), 'bpmn/p.bpmn': STORING }).start();
    assert.deepEqual(stored.ofKind('recordWritten')[0].value, new Temporal('date-time', SENT));
  });

  it('keeps the form of another engine’s dialect', () => {
    const model = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" targetNamespace="t">
      <process id="p" isExecutable="true"><serviceTask id="a" camunda:type="external" camunda:topic="a"/></process></definitions>`;
    const instance = instanceOf({ 'package.yaml': labelsOf(), 'bpmn/p.bpmn': model });
    instance.start({ variables: { due: new Temporal('date-time', ZONED) } });
    assert.deepEqual([instance.sends[0].body.due.text, warningsOf(instance)], [ZONED, []]);
  });

  it('gets advice as a correlation key, unless the key itself is sent', () => {
    const wait =
      '{ wait: { channel: back, alias: { due: { expression: =string(due), message: =payload.due } } } }';
    const channels = ['{ name: back, transport: local }'];
    const advised = (sent) =>
      lint(packageOf(`${SET}, { call: a, input: { due: ${sent} } }, ${wait}`, { channels })).some(
        ({ message }) => message.includes('send the key itself'),
      );
    assert.deepEqual([advised('=due'), advised('=string(due)')], [true, false]);
  });
});

describe('a time in a zone, in a running engine', () => {
  const requests = [];
  const service = createServer((request, response) => {
    void request.toArray().then((chunks) => {
      requests.push([decodeURIComponent(request.url), request.headers.due, String(Buffer.concat(chunks))]);
      response.end('{}');
    });
  });
  let engine, spool;
  const start = async (id) => (await engine.post(`/sutra/processes/${id}/start`, {})).body.instanceId;

  before(async () => {
    await once(service.listen(0, '127.0.0.1'), 'listening');
    spool = mkdtempSync(join(tmpdir(), 'sutra-times-'));
    const env = {
      SUTRA_COMPAT_CAMUNDA7: 'true',
      SUTRA_COMPAT_CAMUNDA8: 'true',
      SUTRA_OUTBOUND_ALLOW: `127.0.0.1,file://${spool}`,
    };
    engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
    const http = `transport: http, bind: 'http://127.0.0.1:${service.address().port}'`;
    const send = (channel) => `{ send: { channel: ${channel}, body: '={order: {due: due}}' } }`;
    await engine.deploy({
      'package.yaml': labelsOf(),
      'channels.yaml': `channels:
        - { name: remind, transport: pull, task: { input: 'urn:reminder' } }
        - { name: csv, ${http}, codec: csv }
        - { name: xml, ${http}, codec: xml }
        - { name: rest, ${http}, request: { path: '/{due}', query: { summer: '=due + @"P3M"' }, headers: { due: =due } } }`,
      'schemas/reminder/reminder.json': JSON.stringify({
        type: 'object',
        properties: { due: { type: 'string', format: 'date-time' } },
      }),
      'flows/task.yaml': `steps: [${SET}, { call: remind }, { user-task: Answer, assignee: ann }]`,
      'flows/web.yaml': `steps: [${SET}, { call: rest }, ${send('xml')}]`,
      'flows/forms.yaml': `steps: [${SET}, { send: { channel: csv, body: '=[{due: due}]' } },
        { send: { channel: xml, body: '={due: due}', content-type: application/x-www-form-urlencoded } }]`,
      'rules/due.dmn': decisionModel(literal('Due', `@"${ZONED}"`)),
      'flows/short.yaml': `steps: [${SET}]`,
    });
  });
  after(async () => {
    service.close().closeAllConnections();
    await engine.stop();
    rmSync(spool, { recursive: true });
  });

  it('fits a date-time of a task’s input, and reaches a worker and a person with its offset', async () => {
    const id = await start('task');
    const task = await engine.fetchTask('remind');
    await engine.complete(task, {});
    const [userTask] = (await engine.get(`/sutra/user-tasks?instanceId=${id}`)).body.userTasks;
    const { variables } = (await engine.get(`/sutra/user-tasks/${userTask.id}`)).body;
    const ofOperator = (await engine.instance(id)).variables;
    assert.deepEqual([task.body.due, variables.due, ofOperator.due], [SENT, SENT, ZONED]);
  });

  it('has its offset in a URL, a header and a body, after the channel has computed in its zone', async () => {
    await start('web');
    await eventually(() => requests[1]);
    assert.deepEqual(requests[0], [`/${SENT}?summer=2030-06-05T17:00:00+02:00`, SENT, `{"due":"${SENT}"}`]);
    assert.ok(requests[1][2].includes(`<due>${SENT}</due>`), requests[1][2]);
  });

  it('has its offset in CSV and in a form', async () => {
    requests.length = 0;
    await start('forms');
    await eventually(() => requests[1]);
    const bodies = requests.map(([, , body]) => decodeURIComponent(body));
    assert.deepEqual(bodies.toSorted(), [`due\r\n${SENT}\r\n`, `due=${SENT}`]);
  });

  it('has its offset in the result of a start', async () => {
    const v8 = await engine.post('/v2/process-instances', {
      processDefinitionId: 'short',
      tenantId: 't',
      awaitCompletion: true,
    });
    const v7 = await engine.post('/engine-rest/process-definition/key/short/start', {
      withVariablesInReturn: true,
    });
    assert.deepEqual(
      [v8.body.variables?.due, v7.body.variables?.due.value],
      [SENT, SENT],
      JSON.stringify([v8.body, v7.body]),
    );
  });

  it('has its offset at a broker and in the result of a Camunda 7 message', async () => {
    const folder = mkdtempSync(join(spool, 'out-'));
    await engine.deploy({
      'package.yaml': labelsOf('files'),
      'channels.yaml': `channels:
          - { name: begin, transport: http, ack-mode: on-persist }
          - { name: out, transport: file, direction: outbound, bind: 'file://${folder}' }`,
      'flows/files.yaml': `steps: [{ start: begin }, ${SET}, { send: out, body: '={due: due}' }]`,
    });
    const message = { messageName: 'begin', resultEnabled: true, variablesInResultEnabled: true };
    const { body } = await engine.post('/engine-rest/message', message);
    assert.equal(body[0]?.variables.due.value, SENT, JSON.stringify(body));
    const name = await eventually(() => readdirSync(folder).find((each) => !each.startsWith('.')));
    assert.equal(readFileSync(join(folder, name), 'utf8'), `{"due":"${SENT}"}`);
  });

  it('has its offset in the result of a decision', async () => {
    const own = await engine.post('/sutra/decisions/Due/evaluate', { variables: {} });
    const v8 = await engine.post('/v2/decision-definitions/evaluation', {
      decisionDefinitionId: 'due',
      tenantId: 't',
    });
    assert.deepEqual(
      [own.body.value, v8.body.output],
      [SENT, `"${SENT}"`],
      JSON.stringify([own.body, v8.body]),
    );
  });
});
