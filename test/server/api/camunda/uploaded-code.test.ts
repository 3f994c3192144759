/** Uploads with Java code, on an engine whose operator lets workers stand in for it. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { input, io, output, script } from '../../../definitions/vendors/camunda7-file.ts';
import { testDatabases } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
import { chain, clientOf, element, external, seven, typed } from './small-models.ts';
import { CamundaRest, camundaModel, externalTask, inARow } from './v7/engine-rest.ts';

const delegate = inARow({ work: '<bpmn:serviceTask id="work" camunda:delegateExpression="${charge}"/>' });
const listening = inARow({
  ask: '<bpmn:userTask id="ask"><bpmn:extensionElements><camunda:taskListener event="create" class="a.B"/></bpmn:extensionElements></bpmn:userTask>',
});

const simple = (id) =>
  element(
    'scriptTask',
    id,
    'scriptFormat="groovy"',
    '',
    '<bpmn:script>execution.setVariable("b", a + 1)</bpmn:script>',
  );

function connector(id, url) {
  const headers = `<camunda:map><camunda:entry key="Content-Type">application/json</camunda:entry><camunda:entry key="Authorization">Bearer \${token}</camunda:entry></camunda:map>`;
  const inputs =
    input('url', url) + input('method', 'PUT') + input('headers', headers) + input('payload', '{"b": ${b}}');
  const outputs =
    output(`${id}Status`, '${statusCode}') +
    output(`${id}Why`, script('javascript', 'S(response).prop("why").stringValue();'));
  return element(
    'serviceTask',
    id,
    '',
    `<camunda:connector>${io(inputs + outputs)}<camunda:connectorId>http-connector</camunda:connectorId></camunda:connector>`,
  );
}

for (const target of testDatabases()) {
  test(`one worker serves all code, and the engine runs scripts and connectors, on ${target.name}`, async (t) => {
    const requests = [];
    const peer = createServer((request, response) => void answer(request, response));
    const answer = async (request, response) => {
      requests.push([request.method, request.url, request.headers.authorization, await text(request)]);
      response
        .writeHead(request.url === '/orders/7' ? 200 : 503, { 'content-type': 'application/json' })
        .end('{"why": "so"}');
    };
    await new Promise((resolve) => peer.listen(0, '127.0.0.1', resolve));
    const origin = `http://127.0.0.1:${peer.address().port}`;
    const database = await target.open();
    const settings = [
      'CAMUNDA7',
      'CODE_AS_TASKS',
      'TRANSLATE_SCRIPTS',
      'TRANSLATE_CONNECTORS',
      'IGNORE_LISTENERS',
    ];
    const env = Object.fromEntries(settings.map((name) => [`SUTRA_COMPAT_${name}`, 'true']));
    const engine = await TestEngine.start({
      database,
      env: { ...env, SUTRA_COMPAT_CODE_TOPIC: 'java', SUTRA_OUTBOUND_ALLOW: origin },
    });
    t.after(async () => {
      await engine.stop();
      await database.close();
      peer.close();
    });
    const ask = element(
      'serviceTask',
      'ask',
      'camunda:expression="${stock.has(b)}" camunda:resultVariable="has"',
    );
    const tasks =
      simple('add') +
      connector('fixed', `${origin}/orders/\${id}`) +
      connector('computed', '${base}/down') +
      ask +
      external('last');
    const rest = new CamundaRest(engine);
    await rest.deploy({
      'all.bpmn': seven('all', 'add', tasks + chain('add', 'fixed', 'computed', 'ask', 'last')),
    });
    const api = clientOf(engine);
    await api.start('all', { a: 1, id: 7, token: 't', base: origin });
    const next = async (topicName) => {
      const topics = [{ topicName, lockDuration: 60_000 }];
      return (
        await api.rest('POST', 'external-task/fetchAndLock', {
          workerId: 'w',
          maxTasks: 1,
          asyncResponseTimeout: 20_000,
          topics,
        })
      )[0];
    };
    const task = await next('java');
    assert.deepEqual(requests, [
      ['PUT', '/orders/7', 'Bearer t', '{"b":2}'],
      ['PUT', '/down', 'Bearer t', '{"b":2}'],
    ]);
    const { bean, method, arguments: args } = JSON.parse(task.extensionProperties['sutra-work']);
    assert.deepEqual([bean, method, args[0].value], ['stock', 'has', 2]);
    await api.rest('POST', `external-task/${task.id}/complete`, {
      workerId: 'w',
      variables: typed({ other: 1 }),
    });
    const { a, id, token, base, b, ...more } = Object.fromEntries(
      Object.entries((await next('last')).variables).map(([name, { value }]) => [name, value]),
    );
    assert.deepEqual([a, id, token, base, b], [1, 7, 't', origin, 2]);
    assert.deepEqual(more, {
      fixedStatus: 200,
      fixedWhy: 'so',
      computedStatus: 503,
      computedWhy: 'so',
      has: null,
      other: 1,
    });

    const on = (kind, event) => `<camunda:${kind}Listener event="${event}" class="a.${event}"/>`;
    const review = element(
      'userTask',
      'review',
      '',
      ['create', 'complete', 'delete'].map((event) => on('task', event)).join(''),
    );
    const mapped = element(
      'serviceTask',
      'mapped',
      'camunda:type="external" camunda:topic="mapped"',
      on('execution', 'end') + io(input('own', '${seen}')),
    );
    await rest.deploy({ 'desk.bpmn': seven('desk', 'review', review + mapped + chain('review', 'mapped')) });
    const run = async (event, variables = {}) => {
      const job = await next('java');
      const work = JSON.parse(job.extensionProperties['sutra-work']);
      assert.equal(work.class, `a.${event}`);
      await api.rest('POST', `external-task/${job.id}/complete`, { workerId: 'w', variables });
      return work;
    };
    const own = async () => {
      const topics = [{ topicName: 'mapped', lockDuration: 60_000, localVariables: true }];
      const [{ variables }] = await api.rest('POST', 'external-task/fetchAndLock', {
        workerId: 'w',
        maxTasks: 1,
        topics,
      });
      return Object.entries(variables).map(([name, { value }]) => [name, value]);
    };
    await api.start('desk');
    const assigning = { type: 'Json', value: '{"corrections": {"assignee": "ada"}}' };
    const created = await run('create', { '@result': assigning });
    assert.deepEqual(await api.ids('task?assignee=ada'), [created.task.id]);
    await api.rest('POST', `task/${created.task.id}/complete`, {});
    assert.equal((await run('complete', typed({ seen: 'x' }))).task.assignee, 'ada');
    assert.deepEqual(await own(), [['own', 'x']]);

    // An element in a sub-process of its listeners can still be started by its id.
    await api.start(
      'desk',
      { seen: 'y' },
      { startInstructions: [{ type: 'startBeforeActivity', activityId: 'mapped' }] },
    );
    assert.deepEqual(await own(), [['own', 'y']]);

    const cancelled = await api.start('desk');
    await run('create');
    await api.rest('DELETE', `process-instance/${cancelled}`);
    await run('delete');
  });

  test(`a delegate of an upload is a task for workers, with a warning, on ${target.name}`, async (t) => {
    const database = await target.open();
    const env = {
      SUTRA_COMPAT_CAMUNDA7: 'true',
      SUTRA_COMPAT_CAMUNDA8: 'true',
      SUTRA_COMPAT_CODE_AS_TASKS: 'true',
      SUTRA_COMPAT_IGNORE_LISTENERS: 'true',
    };
    const engine = await TestEngine.start({ database, env });
    t.after(async () => {
      await engine.stop();
      await database.close();
    });
    const rest = new CamundaRest(engine);
    const plain = (topic) => camundaModel({ plain: inARow({ other: externalTask('other', topic) }) });
    const created = await rest.deploy({
      'pay.bpmn': camundaModel({ pay: delegate }),
      'plain.bpmn': plain('one'),
    });
    assert.match(JSON.stringify(created.warnings), /external task on the channel \\"charge/);

    // The file with the delegate is carried over, and keeps its option.
    const form = new FormData();
    form.append('resources', new Blob([plain('two')]), 'plain.bpmn');
    const second = await (await fetch(`${engine.url}/v2/deployments`, { method: 'POST', body: form })).json();
    assert.match(second.warnings.join(), /pay\.bpmn:\d+: .* channel "charge"/);
    const { id } = await rest.post('process-definition/key/pay/start', {});
    assert.equal((await rest.fetchTask('charge')).processInstanceId, id);

    // The engine could evaluate this script, but a worker is there for it.
    await rest.deploy({ 'add.bpmn': seven('add', 'sum', simple('sum')) });
    const adding = await rest.post('process-definition/key/add/start', {});
    assert.equal((await rest.fetchTask('add.sum')).processInstanceId, adding.id);

    // Without a topic for code, these settings leave a task listener out.
    const asking = await rest.deploy({ 'ask.bpmn': camundaModel({ asking: listening }) });
    assert.match(JSON.stringify(asking.warnings), /taskListener .* is left out/);
  });
}
