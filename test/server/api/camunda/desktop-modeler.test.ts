/** The requests are those in the source of the Camunda Desktop Modeler (`CamundaAPI.js`, `zeebe-api.js`), which is not run. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { bpmnToFlows } from '../../../../definitions/package/compile/convert.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { file } from '../../../definitions/notations/flows/program-steps.ts';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';

const CHROME = 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140.0 Safari/537.36';
const DESKTOP = { 'user-agent': `${CHROME} Electron/43.0.0`, 'sec-fetch-site': 'cross-site' };
const [SEVEN, EIGHT] = ['/engine-rest/deployment/create', '/v2/deployments'];
const ZEEBE = 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"';

const diagram = (id, task = '<userTask id="t"/>', roots = '') => ({
  [`${id}.bpmn`]: `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:test">${roots}
    <process id="${id}" isExecutable="true"><startEvent id="s"/>${task}<sequenceFlow id="f" sourceRef="s" targetRef="t"/></process>
  </definitions>`,
});
const form = (id, key) => ({
  [`${id}.form`]: JSON.stringify({
    id,
    type: 'default',
    components: [{ type: 'number', key, validate: { required: true } }],
  }),
});
const linking = {
  [SEVEN]: (id, binding = 'latest') =>
    `<userTask id="t" xmlns:camunda="http://camunda.org/schema/1.0/bpmn" camunda:formRef="${id}" camunda:formRefBinding="${binding}"/>`,
  [EIGHT]: (id, binding = 'latest') =>
    `<userTask id="t" ${ZEEBE}><extensionElements><zeebe:userTask/><zeebe:formDefinition formId="${id}" bindingType="${binding}"/></extensionElements></userTask>`,
};

let stored, engine;

async function upload(path, files, { headers = {}, fields = {} } = {}) {
  const body = new FormData();
  for (const [name, value] of Object.entries(fields)) body.append(name, value);
  for (const [name, text] of Object.entries(files))
    body.append(path === SEVEN ? name : 'resources', new Blob([text]), name);
  const response = await fetch(engine.url + path, { method: 'POST', headers, body });
  return { status: response.status, body: await response.json() };
}

async function deploy(...request) {
  const { status, body } = await upload(...request);
  assert.equal(status, 200, JSON.stringify(body));
  return body;
}

async function newTask(processId) {
  const { instanceId } = (await engine.post(`/sutra/processes/${processId}/start`, {})).body;
  return (await engine.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks[0].id;
}

const fieldOf = async (taskId) =>
  (await engine.get(`/sutra/user-tasks/${taskId}`)).body.form?.schema.components[0].key;

function testButton() {
  it('connects, deploys and starts from its window', async () => {
    for (const path of ['deployment?maxResults=0', 'version'])
      assert.equal((await engine.call('GET', `/engine-rest/${path}`, undefined, DESKTOP)).status, 200);
    const fields = {
      'deployment-name': 'drawn',
      'deployment-source': 'Camunda Modeler',
      'enable-duplicate-filtering': 'true',
    };
    const deployed = await deploy(SEVEN, diagram('drawn'), { headers: DESKTOP, fields });
    const [id] = Object.keys(deployed.deployedProcessDefinitions);
    const started = await engine.post(
      `/engine-rest/process-definition/${id}/start`,
      { businessKey: 'default' },
      DESKTOP,
    );
    assert.equal(started.status, 200);
    await deploy(SEVEN, diagram('drawn'), { headers: { ...DESKTOP, origin: 'file://' } });
  });

  it('opens the upload to no web page or other machine, and opens no other admin route', async () => {
    for (const other of [
      { origin: 'https://page.example' },
      { origin: 'https://listed.example' },
      { origin: 'null' },
      { referer: 'https://page.example/' },
      { 'user-agent': CHROME },
      { 'user-agent': CHROME, origin: 'file://' },
      { 'x-forwarded-for': '192.0.2.7' },
    ]) {
      for (const path of [SEVEN, EIGHT]) {
        const { status } = await upload(path, diagram('page'), { headers: { ...DESKTOP, ...other } });
        assert.equal(status, 403, JSON.stringify(other));
      }
    }
    for (const path of ['/admin/deployments', `/admin/deployments?${EIGHT}`, '/v2/resources/1/deletion'])
      assert.equal((await engine.post(path, {}, DESKTOP)).status, 403, path);
  });
}

function testForms(path, id) {
  it(`gives each task the form that was the latest at ${path}`, async () => {
    await deploy(path, diagram(id, linking[path](id)));
    const early = await newTask(id);
    await deploy(path, form(id, 'foreign'), {
      fields: { [path === SEVEN ? 'tenant-id' : 'tenantId']: 'other' },
    });
    assert.equal(await fieldOf(early), undefined);
    await deploy(path, form(id, 'first'));
    assert.equal(await fieldOf(early), 'first');
    const tasks = [await newTask(id)];
    for (const files of [
      form(`${id}-other`, 'other'),
      { ...diagram(`${id}-bound`, linking[path](id, 'deployment')), ...form(id, 'second') },
      form(id, 'third'),
    ]) {
      await deploy(path, files);
      tasks.push(await newTask(id));
    }
    assert.deepEqual(await Promise.all(tasks.map(fieldOf)), ['first', 'first', 'second', 'third']);
    assert.equal(await fieldOf(await newTask(`${id}-bound`)), 'second');
    assert.equal((await engine.post(`/sutra/user-tasks/${tasks[0]}/complete`, {})).status, 422);
  });
}

describe('the Desktop Modeler', () => {
  before(async () => {
    stored = await anyDatabase()[0].createInProcess();
    engine = await TestEngine.start({
      database: await stored.open(),
      env: {
        SUTRA_COMPAT_CAMUNDA7: 'true',
        SUTRA_COMPAT_CAMUNDA8: 'true',
        SUTRA_HTTP_CORS_ORIGINS: 'https://listed.example',
      },
    });
  });
  after(() => engine.stop().then(() => stored.drop()));

  testButton();
  testForms(SEVEN, 'seven');
  testForms(EIGHT, 'eight');

  it('finds and deletes a form by the key of its upload, and keeps the others', async () => {
    await deploy(EIGHT, form('kept', 'kept'));
    const { formKey } = (await deploy(EIGHT, form('gone', 'gone'))).deployments[0].form;
    for (const id of ['kept', 'gone']) await deploy(EIGHT, diagram(id, linking[EIGHT](id)));
    await newTask('gone');
    const [task] = (await engine.post('/v2/user-tasks/search', { filter: { processDefinitionId: 'gone' } }))
      .body.items;
    assert.equal(task.formKey, formKey);
    assert.equal((await engine.get(`/v2/user-tasks/${task.userTaskKey}/form`)).body.formKey, formKey);
    assert.equal((await engine.post(`/v2/resources/${formKey}/deletion`, {})).status, 200);
    assert.equal(await fieldOf(await newTask('gone')), undefined);
    assert.equal(await fieldOf(await newTask('kept')), 'kept');
  });

  it('names the header that a drawn message needs', async () => {
    const message = `<message id="m" name="paid" ${ZEEBE}><extensionElements><zeebe:subscription correlationKey="=orderId"/></extensionElements></message>`;
    await deploy(EIGHT, diagram('order', '<receiveTask id="t" messageRef="m"/>', message));
    await engine.post('/sutra/processes/order/start', { variables: { orderId: 'A' } });
    const send = (headers) => engine.post('/channels/default/order/paid', { orderId: 'A' }, headers);
    assert.match(
      (await send()).body.detail,
      /Send the key in the header correlation-key or the field correlationKey/,
    );
    assert.equal((await send({ 'correlation-key': 'A' })).status, 202);
  });

  it('keeps the form of an open task across a restart', async () => {
    await deploy(EIGHT, form('old', 'before'));
    await deploy(EIGHT, diagram('old', linking[EIGHT]('old')));
    const task = await newTask('old');
    await deploy(EIGHT, form('old', 'after'));
    await engine.stop();
    engine = await TestEngine.start({ database: await stored.open() });
    assert.deepEqual([await fieldOf(task), await fieldOf(await newTask('old'))], ['before', 'after']);
  });
});

it('only the shared module may consist of forms', () => {
  const compile = (module) =>
    compilePackage([file(form('f', 'x')['f.form'], 'forms/f.form')], { folderName: `t--${module}--1` });
  assert.notEqual(compile('camunda-forms').model, null);
  assert.equal(compile('orders').findings[0].code, 'SUTRA.PACKAGE.MODEL_MISSING');
});

it('a task that links its latest form can be converted to a flow', () => {
  const { flows } = bpmnToFlows(file(diagram('p', linking[SEVEN]('approval'))['p.bpmn'], 'p.bpmn'));
  assert.match(flows[0].text, /approval/);
});
