/** Puts a person into every table through the HTTP API, and searches the whole database for them. */
import assert from 'node:assert/strict';
import { loadSettings } from '../../../config/load.ts';
import { Q_NAMESPACE } from '../../../definitions/notations/bpmn/namespaces.ts';
import { Retention } from '../../../engine/scheduler/retention.ts';
import { silentLog } from '../../../engine/telemetry/observe.ts';
import type { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

const SUBJECT = 'variables: { customerId: { subject-key: true } }';
const REF = 'alias: { ref: { expression: =ref, message: =message.ref } }';

const CALLER = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
  xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="d" targetNamespace="http://bpmn.io/schema/bpmn">
  <process id="caller" isExecutable="true">
    <startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="c"/>
    <callActivity id="c" calledElement="called"><extensionElements>
      <camunda:in businessKey="\${who}"/><camunda:in source="who" target="customerId"/>
    </extensionElements></callActivity>
  </process></definitions>`;

const CALLED = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="${Q_NAMESPACE}" id="d" targetNamespace="urn:test">
  <process id="called" isExecutable="true">
    <extensionElements><q:variables><q:variable name="customerId" subjectKey="true"/></q:variables></extensionElements>
    <startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="u"/><userTask id="u"/>
  </process></definitions>`;

/** Only the called process, in another package, declares the subject key. */
export async function deployCalls(engine: TestEngine, tenant = 'acme'): Promise<void> {
  for (const [module, text] of [
    ['called', CALLED],
    ['caller', CALLER],
  ])
    await engine.deploy({
      'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: "1" }`,
      'bpmn/a.bpmn': text,
    });
}

export const shop = (tenant: string, version = '1') => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: shop, version: "${version}" }\nsearchable: [customerId, { path: items, plain: true }]`,
  'channels.yaml': `channels:
  - { name: orders, transport: http, bind: POST /${tenant}/orders, ack-mode: on-complete }
  - { name: early, transport: http, bind: POST /${tenant}/early, ack-mode: on-persist, buffer: PT1H }
  - { name: strict, transport: http, bind: POST /${tenant}/strict, ack-mode: on-persist, dead-letters: true }
  - { name: first, transport: http, bind: POST /${tenant}/first, ack-mode: on-persist }
  - { name: work, transport: pull }
  - { name: risky, transport: pull }
  - { name: once, transport: pull, task: { effect: once } }
`,
  'flows/answer.yaml': `${SUBJECT}
steps: [{ start: orders, variable: order }, { set: { customerId: =order.customerId } }, { reply: =order.customerId }]`,
  'flows/busy.yaml': `${SUBJECT}
audit: true
steps:
  - parallel:
      - [{ for-each: item, in: =items, steps: [{ call: work, input: { item: =item, large: =large }, headers: { x-who: =customerId } }] }]
      - [{ call: once }]
      - [{ call: once, id: again }]
      - [{ wait: { timer: PT1H } }]
      - [{ wait: { signal: later } }]
      - [{ user-task: check, assignee: =customerId }]
      - - { wait: first, variable: message, ${REF} }
        - { wait: early, variable: message, ${REF} }
        - { wait: strict, queue: false, variable: message, ${REF} }`,
  'flows/fail.yaml': `${SUBJECT}
steps:
  - parallel:
      - [{ wait: { signal: news }, variable: news }]
      - [{ call: risky }]`,
  'flows/plain.yaml': `${SUBJECT}\nsteps: [{ call: work }]`,
});

export async function ok(engine: TestEngine, method: string, path: string, body?: unknown, headers = {}) {
  const answer = await engine.call(method, path, body, headers);
  assert.ok(answer.status < 300, `${method} ${path}: ${JSON.stringify(answer.body)}`);
  return answer.body;
}

export async function start(engine: TestEngine, process: string, variables: object, tenant = 'acme') {
  return (await ok(engine, 'POST', `/sutra/processes/${process}/start?tenant=${tenant}`, { variables }))
    .instanceId;
}

export function report(engine: TestEngine, { id, lockToken }, verb: string, fields: object) {
  return engine.post(`/sutra/external-tasks/${id}/${verb}`, { workerId: 'worker-1', lockToken, ...fields });
}

/** Every task of the channels `work`, `once` and `risky` is locked afterwards. */
export async function storePerson(engine: TestEngine, customerId: string, ref: string, tenant = 'acme') {
  const post = (path, body, headers = {}) => ok(engine, 'POST', path, body, headers);
  const reported = async (...call) => assert.equal((await report(engine, ...call)).status, 200);
  const order = () =>
    engine.post(`/${tenant}/orders`, { customerId }, { 'idempotency-key': `order of ${customerId}` });
  assert.equal((await order()).body, customerId);
  const variables = {
    customerId,
    ref,
    businessKey: customerId,
    large: customerId.repeat(200),
    other: customerId.repeat(201),
  };
  const busy = await start(engine, 'busy', { ...variables, items: Array(40).fill(customerId) }, tenant);
  const [done, failed, held] = await engine.fetchTasks('work', { maxTasks: 40, lockDuration: 'PT10M' });
  await reported(done, 'complete', { result: { customerId }, completionId: customerId });
  await reported(failed, 'failure', { errorMessage: customerId, errorDetails: customerId, retries: 0 });
  await reported(held, 'progress', { progress: { customerId } });
  await post(`/sutra/instances/${busy}/variables`, { variables: { large: 'small' } });
  const [once, attempted] = await engine.fetchTasks('once', { maxTasks: 2, lockDuration: 'PT10M' });
  await reported(attempted, 'complete', { result: { customerId }, completionId: customerId });

  const caller = await start(engine, 'caller', { who: customerId }, tenant);
  const fail = await start(engine, 'fail', { customerId }, tenant);
  await reported(await engine.fetchTask('risky'), 'bpmn-error', {
    errorCode: 'NO',
    errorMessage: customerId,
  });
  await post(`/sutra/signals/news?tenant=${tenant}`, { news: 1 });
  await post(`/admin/instances/${fail}/block`, { reason: customerId });

  // Only their alias says whose these two are.
  const message = { ref, name: `Mx ${customerId}s` };
  const early = () => engine.post(`/${tenant}/early`, message, { 'idempotency-key': `early ${customerId}` });
  assert.equal((await early()).status, 202);
  assert.match((await engine.post(`/${tenant}/strict`, message)).body.code, /NOT_CORRELATED/);
  const answered = (
    await ok(engine, 'GET', `/sutra/instances?processId=answer&variable=customerId&value=${customerId}`)
  ).instances[0].id;
  await eventually(
    async () => (await rows(engine, 'signal_delivery WHERE NOT held')).length === 0,
    'the signal is held',
  );
  return { ids: [answered, busy, caller, fail].sort(), busy, fail, held, once, order, early };
}

export async function rows(engine: TestEngine, from: string) {
  return (await engine.engine.database.knex.raw(`SELECT * FROM ${from}`)).rows;
}

export async function tableNames(engine: TestEngine): Promise<string[]> {
  return (await rows(engine, `pg_tables WHERE schemaname = 'public' ORDER BY tablename`)).map(
    (row) => row.tablename,
  );
}

/** The tables with one of the texts in any column: as it is, in hexadecimal or in base64. */
export async function tablesWith(engine: TestEngine, ...texts: string[]): Promise<string[]> {
  const traces = texts.flatMap((text) => [
    text,
    Buffer.from(text).toString('hex'),
    ...[0, 1, 2].map((skipped) =>
      Buffer.from(text.slice(skipped, skipped + Math.floor((text.length - 2) / 3) * 3)).toString('base64'),
    ),
  ]);
  const found = [];
  for (const name of await tableNames(engine)) {
    const { rows: dump } = await engine.engine.database.knex.raw('SELECT t::text AS line FROM ?? AS t', [
      name,
    ]);
    if (dump.some(({ line }) => traces.some((trace) => line.includes(trace)))) found.push(name);
  }
  return found;
}

export function sweeper({ engine: { database } }: TestEngine, env: Record<string, string> = {}) {
  const { settings } = loadSettings({ env, cwd: import.meta.dirname });
  return new Retention({ database, settings, log: silentLog });
}
