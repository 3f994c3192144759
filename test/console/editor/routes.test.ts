import assert from 'node:assert/strict';
import { once } from 'node:events';
import { link, mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { Client } from '../../../worker/index.ts';
import { eventually } from '../../support/eventually.ts';
import { startDev } from './dev-engine.ts';

const LISTED = 'https://listed.example';

describe("the editor's routes", () => {
  let dev;
  let edit;
  /** Every request goes to the test's own engine, whatever its headers say. */
  const call = async (name, body, headers = { origin: dev.url }) => {
    const options = {
      method: 'POST',
      agent: false,
      headers: { 'content-type': 'application/json', ...headers },
    };
    const [response] = await once(
      request(`${dev.url}/admin/editor/${name}`, options).end(JSON.stringify(body)),
      'response',
    );
    return { ...(await json(response)), status: response.statusCode };
  };
  const save = (name, path, more = { keep: 'mine' }) =>
    call('save', { package: name, path, edit, version: null, ...more });
  const outcomeOf = (wanted) =>
    eventually(
      async () => Object.values(await call('packages', {})).find(({ name }) => name === wanted).outcome,
    );
  const allFiles = async () => (await readdir(dev.outside, { recursive: true })).sort();

  before(async () => {
    dev = await startDev({
      SUTRA_HTTP_CORS_ORIGINS: LISTED,
      SUTRA_HTTP_ALLOWED_HOSTS: 'listed.example',
      SUTRA_COMPAT_CAMUNDA7: 'true',
    });
    const { xml, source } = await call('open', { package: 'first', path: 'bpmn/first.bpmn' });
    edit = { source, before: xml, after: xml.replace('Check the request', 'Mine') };
  });
  after(() => dev.stop());

  it("answer nobody but the console's own page on this machine", async () => {
    const origin = dev.url;
    const desktop = 'Mozilla/5.0 AppleWebKit/537.36 Electron/37.0.0';
    assert.equal((await call('packages', {})).status, 200);
    for (const headers of [
      {},
      { origin: 'null' },
      { origin: 'http://127.0.0.1:1' },
      { origin: LISTED },
      { origin: LISTED, 'sec-fetch-site': 'same-origin' },
      { origin, 'sec-fetch-site': 'cross-site' },
      { origin: 'file://', 'user-agent': desktop },
      { 'user-agent': desktop },
      { origin: 'http://listed.example', host: 'listed.example' },
      { origin: 'http://other.example', host: 'other.example' },
      { origin, 'x-forwarded-for': '192.0.2.1' },
      { origin, 'x-forwarded-for': '127.0.0.1' },
      { origin, forwarded: 'for=192.0.2.1' },
      { origin, via: '1.1 proxy' },
    ])
      for (const name of [
        'vocabulary',
        'packages',
        'open',
        'check',
        'try-table',
        'save',
        'move',
        'add-channel',
        'answer-task',
      ])
        assert.match(
          (await call(name, {}, headers)).code,
          /(?:ORIGIN|HOST)_REFUSED$/,
          `${name} ${JSON.stringify(headers)}`,
        );
  });

  it('rename and delete a file, but replace none and ask before they break the package', async () => {
    await dev.create('moved');
    for (const id of ['used', 'spare']) await dev.write(`moved/forms/${id}.json`, '{"properties":{}}');
    await dev.write('moved/flows/ask.yaml', 'steps: [{ user-task: Check, assignee: ann, form: used }]');
    const move = (path, to, force) => call('move', { package: 'moved', path, to, force });
    for (const to of ['forms/used.json', '../out.json', 'bpmn/spare.bpmn', 'forms/.hidden.json'])
      assert.equal((await move('forms/spare.json', to, true)).code, 'SUTRA.EDITOR.PATH_REFUSED', to);
    for (const path of ['package.yaml', 'flows/ask.yaml', 'forms/none.json'])
      assert.equal((await move(path, null, true)).code, 'SUTRA.EDITOR.PATH_REFUSED', path);
    assert.equal((await move('forms/spare.json', 'forms/other.json')).status, 200);
    assert.equal((await move('forms/used.json', null)).code, 'SUTRA.EDITOR.FILE_IN_USE');
    const { path } = await move('forms/used.json', null, true);
    assert.deepEqual((await readdir(join(dev.root, 'moved/forms'))).sort(), [
      path.slice('forms/'.length),
      'other.json',
    ]);
  });

  it('ask before they delete a called process, but not about an error that was there before', async () => {
    await dev.create('called');
    await dev.write('called/forms/spare.json', '{"properties":{}}');
    await dev.write(
      'called/bpmn/inner.bpmn',
      `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="urn:shop">
        <process id="inner" isExecutable="true"><startEvent id="start" /></process>
      </definitions>`,
    );
    await dev.write('called/flows/outer.yaml', 'steps: [{ flow: inner }]');
    const remove = (path) => call('move', { package: 'called', path, to: null });
    assert.equal((await remove('bpmn/inner.bpmn')).code, 'SUTRA.EDITOR.FILE_IN_USE');
    await dev.write('called/flows/ask.yaml', 'steps: [{ user-task: Check, assignee: ann, form: missing }]');
    assert.equal((await remove('forms/spare.json')).status, 200);
  });

  it('read and write no other path than that of a model in a watched package', async () => {
    const files = await allFiles();
    const paths = [
      '../a.bpmn',
      'bpmn/../../a.bpmn',
      'bpmn/..\\..\\a.bpmn',
      join(dev.outside, 'a.bpmn'),
      'bpmn/a.js',
      'bpmn/a.js\t.bpmn',
      'bpmn/a.js:b.bpmn',
      'bpmn/.git/a.bpmn',
      'package.yaml',
      'channels.yaml',
      'flows/a.yaml',
      'rules/../../a.dmn',
      'rules/a.json',
      'forms/../package.json',
      'forms/.vscode/tasks.json',
      'forms/a.form',
      'schemas/a.json',
      'schemas/../a.json',
      'schemas/a/b.xsd',
      '',
    ];
    for (const [name, path] of [
      ...paths.map((each) => ['first', each]),
      ['..', 'bpmn/a.bpmn'],
      ['', 'bpmn/a.bpmn'],
    ]) {
      assert.equal((await save(name, path)).code, 'SUTRA.EDITOR.PATH_REFUSED', path);
      assert.equal((await call('open', { package: name, path })).code, 'SUTRA.EDITOR.PATH_REFUSED', path);
    }
    assert.deepEqual(await allFiles(), files);
  });

  it('write through no link that leads out, or to another kind of file', async () => {
    await dev.create('links');
    const [inside, away] = [join(dev.root, 'links'), join(dev.outside, 'away')];
    const kept = join(away, 'kept.bpmn');
    await mkdir(away);
    await writeFile(kept, '# kept');
    await rm(join(inside, 'channels.yaml'));
    const labels = await dev.read('links/package.yaml');
    const addChannel = () => call('add-channel', { package: 'links', channel: { name: 'a', kind: 'pull' } });
    for (const [path, target, code, write = () => save('links', path)] of [
      ['bpmn/a.bpmn', kept, 'PACKAGE.PATH_UNSAFE'],
      ['bpmn/a.bpmn', join(away, 'new.bpmn'), 'PACKAGE.FOLDER_UNREADABLE'],
      ['bpmn/a.bpmn', '../package.yaml', 'EDITOR.PATH_REFUSED'],
      ['bpmn/folder', away, 'PACKAGE.PATH_UNSAFE', () => save('links', 'bpmn/folder/new.bpmn')],
      ['channels.yaml', kept, 'PACKAGE.PATH_UNSAFE', addChannel],
    ]) {
      await symlink(target, join(inside, path));
      assert.equal((await write()).code, `SUTRA.${code}`, target);
      await rm(join(inside, path));
    }
    await link(kept, join(inside, 'bpmn/hard.bpmn'));
    assert.equal((await save('links', 'bpmn/hard.bpmn')).status, 200);
    assert.deepEqual(await readdir(away), ['kept.bpmn']);
    assert.deepEqual(
      [await readFile(kept, 'utf8'), await dev.read('links/package.yaml')],
      ['# kept', labels],
    );
  });

  it('take only one of two saves of the same version', async () => {
    const { version } = await call('open', { package: 'first', path: 'bpmn/first.bpmn' });
    const edits = [edit, { ...edit, after: edit.after.replace('Mine', 'Yours') }];
    const answers = await Promise.all(
      edits.map((each) => save('first', 'bpmn/first.bpmn', { version, edit: each })),
    );
    assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 409]);
    assert.equal(
      await dev.read('first/bpmn/first.bpmn'),
      edits[answers.findIndex(({ status }) => status === 200)].after,
    );
  });

  it('create tables, forms and messages, and lose no version of them', async () => {
    await dev.create('kinds');
    for (const [kind, path, from, to] of [
      ['table', 'rules/a.dmn', '"result"', '"mine"'],
      ['form', 'forms/a.json', '{}', '{ "mine": { "maximum": 12345678901234567890 } }'],
      ['message', 'schemas/a/default.json', '{}', '{ "mine": {} }'],
    ]) {
      const { xml, json: text = xml, source } = await call('open', { package: 'kinds', path });
      const mine = { source, before: text, after: text.replace(from, to) };
      const { version } = await save('kinds', path, { edit: mine });
      assert.equal(await dev.read(`kinds/${path}`), mine.after);
      assert.match(
        (await save('kinds', path, { version, edit: { ...mine, after: '[]' } })).code,
        /^SUTRA\.(?:XML\.|HTTP\.FIELD_INVALID)/,
      );

      await dev.write(`kinds/${path}`, text);
      assert.equal((await save('kinds', path, { version, edit: mine })).code, 'SUTRA.EDITOR.FILE_CHANGED');
      const { copy } = await save('kinds', path, { edit: mine, keep: 'mine' });
      assert.deepEqual(
        [await dev.read(`kinds/${copy}`), await dev.read(`kinds/${path}`)],
        [text, mine.after],
      );
      const { files } = Object.values(await call('packages', {})).find(({ name }) => name === 'kinds');
      assert.deepEqual(
        files.filter((file) => [path, copy].includes(file.path)),
        [{ path, kind }],
      );

      await rm(join(dev.root, 'kinds', path));
      await symlink(join(dev.root, 'kinds/bpmn/kinds.bpmn'), join(dev.root, 'kinds', path));
      assert.equal(
        (await save('kinds', path, { edit: mine, keep: 'mine' })).code,
        'SUTRA.EDITOR.PATH_REFUSED',
      );
      await rm(join(dev.root, 'kinds', path));
    }
  });

  it("save no other engine's model", async () => {
    const theirs = edit.before.replace(
      'id="definitions"',
      'xmlns:camunda="http://camunda.org/schema/1.0/bpmn" q:dialect="camunda7"',
    );
    const { detail } = await save('first', 'bpmn/theirs.bpmn', { edit: { ...edit, source: btoa(theirs) } });
    assert.match(detail, /Edit it in the Camunda Modeler/);
  });

  it('answer a task by hand, also if its service has limits', async () => {
    await dev.create('limited');
    const channels = await dev.read('limited/channels.yaml');
    await dev.write(
      'limited/channels.yaml',
      `${channels}      service: bank\nservices:\n  bank: { max-concurrent: 1 }\n`,
    );
    assert.deepEqual((await outcomeOf('limited')).errors, []);
    const client = new Client({ baseUrl: dev.url });
    const { instanceId } = await client.send('/channels/limited/requests', { id: 'a', amount: 1 });
    const [{ id: taskId }] = (await client.getInstance(instanceId)).openTasks;
    assert.equal((await call('answer-task', { taskId, result: { approved: true } })).status, 200);
    assert.equal((await client.getInstance(instanceId)).status, 'completed');
  });

  it("save a condition in Camunda 7's syntax so that it opens again, and decides", async () => {
    await dev.create('habit');
    const address = { package: 'habit', path: 'bpmn/habit.bpmn' };
    const { xml, source, version } = await call('open', address);
    const changed = xml.replace(/(<bpmn:conditionExpression[^>]*>)[^<]*/, '$1${check.approved}');
    assert.equal(
      (await call('save', { ...address, version, edit: { source, before: xml, after: changed } })).status,
      200,
    );
    assert.equal((await call('open', address)).kind, 'editable');
    assert.deepEqual((await outcomeOf('habit')).errors, []);
    const client = new Client({ baseUrl: dev.url });
    for (const approved of [true, false]) {
      const { instanceId } = await client.send('/channels/habit/requests', {
        id: String(approved),
        amount: 1,
      });
      const [{ id: taskId }] = (await client.getInstance(instanceId)).openTasks;
      await call('answer-task', { taskId, result: { approved } });
      const { status, ends } = await client.getInstance(instanceId);
      assert.deepEqual([status, /accepted/.test(JSON.stringify(ends))], ['completed', approved]);
    }
  });

  it('save nothing that they could not open again', async () => {
    const after = edit.after.replace(
      'id="definitions"',
      'xmlns:camunda="http://camunda.org/schema/1.0/bpmn" q:dialect="camunda7"',
    );
    const { detail } = await save('first', 'bpmn/lost.bpmn', { edit: { ...edit, after } });
    assert.match(detail, /could not open it again/);
    await assert.rejects(dev.read('first/bpmn/lost.bpmn'), { code: 'ENOENT' });
  });

  it('clear a failed instance, an open task and a buffered message for the next trial', async () => {
    await dev.write('cleared/package.yaml', "labels: { tenant: main, module: cleared, version: '1' }\n");
    await dev.write(
      'cleared/channels.yaml',
      `channels:
  - { name: orders, transport: http, ack-mode: on-persist, dedup-key: payload.id }
  - { name: payments, transport: http, ack-mode: on-persist, buffer: PT1H }
  - { name: pack, transport: pull }`,
    );
    const on = (channel) =>
      `<extensionElements><q:source channel="${channel}" /><q:alias name="id" expression="payload.id" unique="true" /></extensionElements>`;
    await dev.write(
      'cleared/bpmn/order.bpmn',
      `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" id="all" targetNamespace="urn:shop">
        <process id="order" isExecutable="true">
          <startEvent id="ordered">${on('orders')}<messageEventDefinition /></startEvent>
          <sequenceFlow id="to-pack" sourceRef="ordered" targetRef="pack" />
          <serviceTask id="pack" implementation="channel:pack" />
          <sequenceFlow id="to-paid" sourceRef="pack" targetRef="paid" />
          <receiveTask id="paid">${on('payments')}</receiveTask>
        </process>
      </definitions>`,
    );
    const { deploymentId, errors } = await outcomeOf('cleared');
    assert.deepEqual(errors, []);
    const client = new Client({ baseUrl: dev.url });
    const send = (channel, id) => client.send(`/channels/main/cleared/${channel}`, { id });
    const order = async (id) => client.getInstance((await send('orders', id)).instanceId);
    const buffered = async () => (await (await fetch(`${dev.url}/admin/buffered-messages`)).json()).messages;
    const earlier = { a: await order('a'), b: await order('b') };
    await call('answer-task', { taskId: earlier.a.openTasks[0].id, errorCode: 'UNHANDLED' });
    assert.equal((await client.getInstance(earlier.a.id)).status, 'failed');
    await send('payments', 'b');
    assert.equal((await buffered()).length, 1);

    const unnamed = await order('c');
    const instanceIds = [earlier.a.id, earlier.b.id];
    assert.equal((await call('clear-trials', { deploymentId, instanceIds })).status, 200);
    assert.equal((await client.getInstance(unnamed.id)).status, 'running');
    assert.deepEqual(await buffered(), []);
    for (const [key, { id }] of Object.entries(earlier)) {
      const { status, openTasks } = await client.getInstance(id);
      assert.deepEqual([status, openTasks], ['terminated', []]);
      assert.notEqual((await order(key)).id, id);
    }
  });

  it("clear the key that a person's request has taken", async () => {
    const files = {
      'package.yaml': "labels: { tenant: main, module: asked, version: '1' }\n",
      'forms/ask.json': JSON.stringify({ properties: { id: { type: 'string' } } }),
      'channels.yaml':
        'channels: [{ name: asks, transport: http, ack-mode: on-persist, dedup-key: =payload.id }]',
      'flows/ask.yaml': 'steps: [{ start: asks, form: ask, candidate-groups: staff }, { end: done }]',
    };
    for (const [path, text] of Object.entries(files)) await dev.write(`asked/${path}`, text);
    const post = async (path, body) => {
      const headers = { 'content-type': 'application/json' };
      return (await fetch(dev.url + path, { method: 'POST', headers, body: JSON.stringify(body) })).status;
    };
    const ask = () => post('/sutra/requests', { processId: 'ask', user: 'ann', variables: { id: 'a' } });
    const send = () => post('/channels/main/asked/asks', { id: 'a' });
    const clear = async () =>
      call('clear-trials', { deploymentId: (await outcomeOf('asked')).deploymentId, instanceIds: [] });
    await eventually(async () => (await ask()) === 201);
    assert.equal(await send(), 422);
    await clear();
    const asked = await ask();
    await clear();
    assert.deepEqual([asked, await send()], [201, 202]);
  });

  it('add HTTP channels in both directions', async () => {
    for (const channel of [
      { name: 'in', kind: 'http-in' },
      { name: 'out', kind: 'http-out', url: `${dev.url}/unused` },
    ])
      assert.equal((await call('add-channel', { package: 'first', channel })).status, 200);
    const { channels } = await call('check', {
      package: 'first',
      path: 'bpmn/first.bpmn',
      edit: null,
      elementId: '',
    });
    assert.deepEqual(
      channels.slice(-2).map(({ direction }) => direction),
      ['inbound', 'outbound'],
    );
  });
});
