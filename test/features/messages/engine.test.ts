/** Messages that are validated, rendered and redacted, through a running engine. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { readPackageFolder } from '../../../definitions/package/folder.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from '../perimeter/packages.ts';
import { bpmn, limitsDmn, node, ORDER, original, xsd } from './files.ts';

const XML = { 'content-type': 'application/xml' };
const order = (inside) => `<Order xmlns="urn:shop">${inside}</Order>`;

describe('messages', () => {
  let engine, database;
  let count = 0;
  before(async () => {
    database = await anyDatabase()[0].createInProcess();
    engine = await TestEngine.start({ database: await database.open() });
  });
  after(async () => {
    await engine.stop();
    await database.drop();
  });

  /** Deploys a module of its own with the channels `in`, `more` and `out`, and gives a function that posts to them. */
  async function deploy(keys, flow, more = {}, change = (files) => files) {
    const module = `m${(count += 1)}`;
    const http = (name, own) =>
      `name: ${name}, transport: http, bind: 'POST /${module}/${name}', ${[keys, own].filter(Boolean).join(', ')}`;
    const channels = [http('in'), http('more', 'ack-mode: on-persist'), 'name: out, transport: pull'];
    await engine.deploy(change({ ...flowPackage(channels, flow === null ? {} : { flow }, module), ...more }));
    return (body, headers = {}, channel = 'in') => engine.post(`/${module}/${channel}`, body, headers);
  }
  const shop = { 'schemas/shop/v1/order.xsd': ORDER, 'rules/limits.dmn': limitsDmn() };
  const CODEC = 'codec: urn:shop:v1';

  it('reads XML, JSON, YAML and CloudEvents by an XSD into the same payload', async () => {
    const post = await deploy(CODEC, 'steps: [{ start: in, type: Order }, { reply: =payload }]', shop);
    const payload = { '@rush': true, Id: '007', Amount: 20.5, Line: [3] };
    const xml =
      '<s:Order xmlns:s="urn:shop" rush="1"><s:Id>007</s:Id><s:Amount>+020.50</s:Amount><s:Line>3</s:Line></s:Order>';
    const Order = { Line: 3, Amount: '20.50', Id: '007', '@rush': true };
    const event = (data) => [
      { specversion: '1.0', id: String(Math.random()), source: 's', type: 't', data },
      { 'content-type': 'application/cloudevents+json' },
    ];
    for (const request of [
      [xml, XML],
      [`<?xml version="1.0" encoding="ISO-8859-1"?>${xml}`, XML],
      [{ Order }],
      [
        `Order: { Line: [3], Amount: 20.5, Id: '007', '@rush': true }`,
        { 'content-type': 'application/yaml' },
      ],
      event(xml),
      event({ Order }),
    ])
      assert.deepEqual((await post(...request)).body, payload, JSON.stringify(request));
  });

  it('routes messages with the same root by their namespace, to starts and to waits', async () => {
    const names = ['pain', 'pacs', 'camt', 'acmt', 'reda'];
    const schemas = names.map((name) => [
      `schemas/iso/${name}.xsd`,
      xsd('<xs:element name="Document" type="xs:int"/>', `urn:iso:${name}`),
    ]);
    const post = await deploy('codec: urn:iso', 'steps: [{ start: in, type: Document }, { reply: =0 }]', {
      ...Object.fromEntries(schemas),
      'flows/pain.yaml': `steps: [{ start: in, type: 'urn:iso:pain' }, { reply: =1 }, { wait: more, type: '{urn:iso:camt}Document', alias: { id: =payload } }]`,
      'flows/pacs.yaml': `steps: [{ start: in, type-pattern: 'urn:iso:pac*' }, { reply: =2 }]`,
    });
    const send = (name, channel, id = 7) =>
      post(`<Document xmlns="urn:iso:${name}">${id}</Document>`, XML, channel);
    for (const [index, name] of ['reda', 'pain', 'pacs'].entries())
      assert.equal((await send(name)).body, index);
    assert.equal((await send('pain', 'in', 'x')).status, 422);
    assert.notEqual((await send('acmt', 'more')).status, 202);
    assert.equal((await send('camt', 'more')).status, 202);
  });

  it('sends, calls and maps as the original format does, and gives no other variable away', async (test) => {
    const got = {};
    const peer = createServer((request, response) => {
      void request.toArray().then((chunks) => (got[request.url] = Buffer.concat(chunks).toString()));
      response
        .setHeader('content-type', 'application/json')
        .end('{"status":"APPROVED","requestBody":"theirs"}');
    }).listen(0, '127.0.0.1');
    test.after(() => peer.close().closeAllConnections());
    await once(peer, 'listening');
    const url = `http://127.0.0.1:${peer.address().port}`;
    const map = (from, to) =>
      `<dataOutputAssociation><assignment><from>${from}</from><to>${to}</to></assignment></dataOutputAssociation>`;
    const send = (id, more = '') =>
      node('sendTask', id, `<q:send mode="native" destination="${url}/${id}" ${more}/>`);
    const call = (id, inside) => node('serviceTask', id, '', `implementation="channel:${id}"`, inside);
    const channels = ['bank', 'again'].map(
      (name) => `name: ${name}, transport: http, direction: outbound, bind: '${url}/${name}'`,
    );
    const elements = [
      node('startEvent', 's', '<q:source channel="credit"/>'),
      send('empty'),
      node('serviceTask', 'set', '', '', map('"[1]"', 'responseBody')),
      node('task', 'answer', '<q:reply/>'),
      call('bank', map('payload.status', 'responseBody')),
      send('shop'),
      send('kept', 'body="payload"'),
      call('again', ''),
      send('replaced', 'body="payload.status"'),
    ];
    await engine.deploy(
      original({
        ...flowPackage(['name: credit, transport: http', ...channels], {}, 'credit'),
        'bpmn/p.bpmn': bpmn('credit', elements),
      }),
    );
    assert.deepEqual((await engine.post('/channels/credit', { account: 1 })).body, [1]);
    await eventually(
      () => Object.keys(got).length === 6,
      () => JSON.stringify(got),
    );
    assert.deepEqual(got, {
      '/empty': '',
      '/bank': '[1]',
      '/shop': 'APPROVED',
      '/kept': '{"account":1}',
      '/again': 'APPROVED',
      '/replaced': '"APPROVED"',
    });
  });

  it('describes the message in event, and maps the answer of a worker, in the original format', async () => {
    const mapping =
      '<dataOutputAssociation><assignment><from>payload.status</from><to>seen</to></assignment></dataOutputAssociation>';
    const elements = [
      node('startEvent', 's', '<q:source channel="in"/>'),
      node('task', 'r', '<q:reply body="[event.channel, event.contentType, event.idempotencyKey]"/>'),
      node('serviceTask', 'c', '', 'implementation="channel:scoring"', mapping),
    ];
    const files = flowPackage(
      ["name: in, transport: http, bind: 'POST /facts'", 'name: scoring, transport: pull'],
      {},
      'facts',
    );
    await engine.deploy(original({ ...files, 'bpmn/p.bpmn': bpmn('facts', elements) }));
    assert.deepEqual((await engine.post('/facts', {}, { 'idempotency-key': 'K' })).body, [
      'in',
      'application/json',
      'K',
    ]);
    const task = await engine.fetchTask('scoring');
    await engine.complete(task, { status: 'APPROVED' });
    assert.equal((await engine.ended(task.instanceId)).variables.seen, 'APPROVED');
    assert.equal((await engine.post('/facts', {})).body[2], '44136fa355b3678a1146ad16f7e8649e');
  });

  it("refuses a worker's large result by its schema, and takes the corrected one", async () => {
    const flows = { large: 'steps: [{ call: large, output: order }]' };
    await engine.deploy({
      ...flowPackage([`name: large, transport: pull, ${CODEC}`], flows, 'large'),
      'schemas/shop/v1/order.xsd': ORDER,
    });
    await engine.post('/sutra/processes/large/start', {});
    const task = await engine.fetchTask('large', { lockDuration: 'PT5M' });
    const complete = (amount) =>
      engine.complete(task, order(`<Id>1</Id>${' '.repeat(2 ** 21)}<Amount>${amount}</Amount>`), {
        contentType: 'text/xml',
      });
    assert.match((await complete('x')).body.detail, /at \/Amount/);
    assert.equal((await complete('900.50')).status, 200);
    assert.equal((await complete('900.50')).status, 200);
    assert.deepEqual((await engine.ended(task.instanceId)).variables.order, { Id: '1', Amount: 900.5 });
  });

  it('refuses a number that cannot be kept exactly, and names its place', async () => {
    const schema = xsd(
      '<xs:element name="Order"><xs:complexType><xs:sequence><xs:element name="Rate"><xs:simpleType><xs:union memberTypes="xs:double xs:boolean"/></xs:simpleType></xs:element></xs:sequence></xs:complexType></xs:element>',
    );
    const post = await deploy(CODEC, 'steps: [{ start: in }]', { 'schemas/shop/v1/order.xsd': schema });
    for (const rate of ['INF', 'NaN', '9'.repeat(35)]) {
      const { status, body } = await post(order(`<Rate>${rate}</Rate>`), XML);
      assert.deepEqual([status, body.code], [400, 'SUTRA.CODEC.PAYLOAD_INVALID']);
      assert.match(body.detail, /\/Rate" must be a finite number/);
    }
    assert.equal(typeof (await post(order('<Rate>9</Rate>'), XML)).body.instanceId, 'string');
  });

  it('refuses what breaks the schema, names the place and quotes no value', async () => {
    const manifest = { 'schemas/shop/v1/codec-manifest.yaml': 'schemaKind: xsd\nformats: [xml, json]' };
    const post = await deploy(CODEC, 'steps: [{ start: in }]', { ...shop, ...manifest });
    for (const [request, status, code, detail] of [
      [
        [order('<Id>1</Id><Card>secret</Card><Amount>1</Amount>'), XML],
        422,
        'INBOUND.VALIDATION_FAILED',
        /at \/Card: Card: The value does not satisfy pattern \[0-9\]\+/,
      ],
      [
        [order('<Id>1</Id><Amount>1</Amount><Line>1</Line><Line>secret</Line>'), XML],
        422,
        'INBOUND.VALIDATION_FAILED',
        /at \/Line\/1: .* is no xs:int/,
      ],
      [[{ Order: { Id: '1' } }], 422, 'INBOUND.VALIDATION_FAILED', /Missing child element.*Card, Amount/],
      [['<Order><Id>1</Id></Order>', XML], 422, 'INBOUND.VALIDATION_FAILED', /namespace "urn:shop"/],
      [[{ Other: {} }], 422, 'INBOUND.VALIDATION_FAILED', /none of Order, Paid/],
      [[{ Order: {}, Paid: {} }], 400, 'CODEC.PAYLOAD_INVALID', /one key/],
      [
        [`<!DOCTYPE a [<!ENTITY e "secret">]>${order('<Id>&e;</Id>')}`, XML],
        400,
        'CODEC.PAYLOAD_INVALID',
        /DOCTYPE/,
      ],
      [
        ['Order: {}', { 'content-type': 'application/yaml' }],
        415,
        'INBOUND.CAPABILITY_MISMATCH',
        /takes application\/xml, application\/json/,
      ],
    ]) {
      const answer = await post(request[0], request[1]);
      assert.deepEqual(
        [answer.status, answer.body.code],
        [status, `SUTRA.${code as string}`],
        JSON.stringify(answer.body),
      );
      assert.match(answer.body.detail, detail);
      assert.doesNotMatch(JSON.stringify(answer.body), /secret/);
    }
  });

  it('follows imports and includes across folders and namespaces', async () => {
    const post = await deploy('codec: urn:ubl:maindoc', 'steps: [{ start: in }, { reply: =payload }]', {
      'schemas/ubl/maindoc/Invoice.xsd': xsd(
        `<xs:import namespace="urn:cbc" schemaLocation="../common/basic parts.xsd"/><xs:element name="Invoice"><xs:complexType><xs:sequence>
         <xs:element ref="cbc:ID"/><xs:element ref="cbc:Total" maxOccurs="2"/></xs:sequence></xs:complexType></xs:element>`.replace(
          'basic parts',
          'basic%20parts',
        ),
        'urn:invoice',
        'xmlns:cbc="urn:cbc"',
      ),
      'schemas/ubl/common/basic parts.xsd': xsd(
        `<xs:include schemaLocation="types.xsd"/><xs:element name="ID" type="xs:token"/><xs:element name="Total" type="TotalType"/>
         <xs:complexType name="TotalType"><xs:simpleContent><xs:restriction base="AmountType"/></xs:simpleContent></xs:complexType>`,
        'urn:cbc',
      ),
      'schemas/ubl/common/types.xsd': `<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema"><xs:complexType name="AmountType"><xs:simpleContent>
         <xs:extension base="xs:decimal"><xs:attribute name="currencyID" use="required"/></xs:extension></xs:simpleContent></xs:complexType></xs:schema>`,
    });
    const Invoice = { Total: [{ '@currencyID': 'EUR', '#text': 9.5 }], ID: '1' };
    assert.deepEqual((await post({ Invoice })).body, Invoice);
    assert.match((await post({ Invoice: { ID: '1', Total: 2 } })).body.detail, /'currencyID' is required/);
  });

  it('routes an invalid message, and tells the process what is wrong', async () => {
    const post = await deploy(
      CODEC,
      'steps: [{ start: in, type: Order, validators: [limits.dmn], on-validation: route }, { reply: =validation }]',
      shop,
    );
    const summary = async (body) => {
      const { outcome, tier, issues, firstReasonCode } = (await post(body, XML)).body;
      return [outcome, tier, firstReasonCode, ...issues.map(({ code, severity }) => `${severity} ${code}`)];
    };
    const amount = (text) => order(`<Id>1</Id><Amount>${text}</Amount>`);
    assert.deepEqual(await summary(amount(1)), ['OK', 'n/a', '']);
    assert.deepEqual(await summary(amount(100)), [
      'SOFT_ERRORS',
      'content',
      '',
      'WARNING SUTRA.VALIDATE.DMN.RULESET_FAILED',
    ]);
    assert.deepEqual(await summary(amount(2000)), ['FATAL', 'content', 'AM02', 'ERROR TOO_HIGH']);
    assert.deepEqual(await summary(order('<Amount>2000</Amount>')), [
      'FATAL',
      'structural',
      '',
      'ERROR SUTRA.PARSE.XSD.SCHEMA_VIOLATION',
      'ERROR TOO_HIGH',
    ]);
    assert.deepEqual(await summary('<Order'), [
      'FATAL',
      'structural',
      '',
      'ERROR SUTRA.RUNTIME.CODEC.DECODE_FAILED',
    ]);
  });

  it('lets each element decide, also for a JSON Schema, and keeps nothing of a refusal', async () => {
    const flow = `steps:
      - { start: in, validators: [limits.dmn], on-validation: reject, alias: { id: =payload.Id } }
      - { wait: more, validators: [limits.dmn], on-validation: { error: BAD_PAYMENT }, alias: { id: =payload.Id } }
      - { wait: more, id: last, alias: { id: =payload.Id } }`;
    const schema = JSON.stringify({ type: 'object', required: ['Amount'] });
    const post = await deploy(
      'codec: urn:any',
      flow,
      { 'schemas/any/default.json': schema, 'rules/limits.dmn': limitsDmn() },
      (files) => ({
        ...files,
        'channels.yaml': files['channels.yaml'].replace('name: in,', 'name: in, ack-mode: on-persist,'),
      }),
    );
    const refusal = async (body, channel) => {
      const {
        status,
        body: { code, attributes },
      } = await post(body, { 'idempotency-key': 'k' }, channel);
      return [status, code, attributes.issueCount, attributes.errorCode];
    };
    assert.deepEqual(await refusal({ Id: 'a' }), [422, 'SUTRA.INBOUND.VALIDATION_REJECT', 1, undefined]);
    const { instanceId, duplicate } = (await post({ Id: 'a', Amount: 1 }, { 'idempotency-key': 'k' })).body;
    assert.equal(duplicate, false);
    assert.deepEqual(await refusal({ Id: 'a', Amount: 5000 }, 'more'), [
      422,
      'SUTRA.INBOUND.VALIDATION_ERROR',
      1,
      'BAD_PAYMENT',
    ]);
    assert.equal((await post({ Id: 'a', Amount: 500 }, {}, 'more')).status, 202);
    assert.deepEqual(await refusal({ Id: 'a' }, 'more'), [
      422,
      'SUTRA.INBOUND.VALIDATION_FAILED',
      1,
      undefined,
    ]);
    const { status, variables } = await engine.instance(instanceId);
    assert.deepEqual([status, variables.validation.outcome], ['running', 'SOFT_ERRORS']);
  });

  it('sends and answers what each branch has rendered', async () => {
    const flow = `variables: { responseBody: { shared: true } }\nsteps:
      - start: in
      - parallel:
          - [{ render: a.json.hbs, input: { n: =1 }, send: out }]
          - [{ render: a.json.hbs, id: two, input: { n: =2 }, send: out, output: kept }]
      - { render: b.hbs, reply: true }`;
    const post = await deploy('', flow, {
      'templates/a.json.hbs': '{"n": {{n}}, "name": "{{payload.name}}"}',
      'templates/b.hbs': '<a n="{{vars.payload.name}}" size="{{substring kept 6 7}}">{{sourceXml}}</a>',
    });
    const answer = await post({ name: '"<' });
    assert.equal(answer.headers.get('content-type')?.split(';')[0], 'application/xml');
    assert.equal(answer.body, '<a n="&quot;&lt;" size="2">{&quot;name&quot;:&quot;\\&quot;&lt;&quot;}</a>');
    const tasks = [await engine.fetchTask('out'), await engine.fetchTask('out')];
    assert.deepEqual(
      tasks.map(({ body }) => body).sort((a, b) => a.n - b.n),
      [
        { n: 1, name: '"<' },
        { n: 2, name: '"<' },
      ],
    );
  });

  it('fails the instance for a missing value, and renders once it is repaired', async () => {
    await deploy('', 'id: strict\nsteps: [{ render: a.hbs }]', { 'templates/a.hbs': 'Dear {{name}}' });
    const { instanceId } = (await engine.post('/sutra/processes/strict/start', {})).body;
    assert.match(
      (await engine.instance(instanceId)).failure.message,
      /line 1 cannot write "name": it is missing or null.*templates\/a.hbs/,
    );
    await engine.post(`/sutra/instances/${instanceId}/variables`, { variables: { name: 'Sir' } });
    await engine.post(`/admin/instances/${instanceId}/retry`, {});
    assert.equal((await engine.ended(instanceId)).variables.responseBody, 'Dear Sir');
  });

  it('shows operators nothing that a redactor names, and the process everything', async () => {
    const flow = `audit: true
steps:
  - { start: in, redactors: [card] }
  - set: { copy: '="card " + payload.card.number' }
  - { render: a.hbs, send: out }
  - { call: out, input: { cvv: =payload.card.cvv, city: =payload.city } }`;
    const files = {
      'redactors/card.hbs':
        '/card/number\n{{#if (eq city "Rome")}}/card/cvv{{/if}}{{#if broken}}{{none}}{{/if}}',
      'templates/a.hbs': '<a>{{payload.card.number}}</a>',
    };
    const post = await deploy('ack-mode: on-persist', flow, files, (all) => ({
      ...all,
      'channels.yaml': all['channels.yaml'].replace(/(more.*), ack-mode: on-persist/, '$1'),
    }));
    const card = { number: '4111&MARK', cvv: 987 };
    const { instanceId } = (await post({ card, city: 'Rome' })).body;
    const tasks = [await engine.fetchTask('out'), await engine.fetchTask('out')];
    assert.deepEqual(tasks.map(({ body }) => JSON.stringify(body)).sort(), [
      '"<a>4111&amp;MARK</a>"',
      '{"cvv":987,"city":"Rome"}',
    ]);
    const hidden = { number: '[REDACTED]', cvv: '[REDACTED]' };
    assert.deepEqual((await engine.instance(instanceId)).variables, {
      payload: { card: hidden, city: 'Rome' },
    });
    const paths = [
      `/sutra/instances/${instanceId}/history`,
      ...tasks.map(({ id }) => `/sutra/external-tasks/${id}`),
    ];
    const shown = JSON.stringify(await Promise.all(paths.map(async (path) => (await engine.get(path)).body)));
    assert.match(shown, /"cvv":"\[REDACTED\]"\},"city":"Rome"/);
    assert.doesNotMatch(shown + engine.log.lines.join(''), /MARK|:987\b/);
    const other = (await post({ card, city: 'Oslo', broken: true })).body.instanceId;
    const { variables, hiddenBy } = await engine.instance(other);
    assert.deepEqual([variables.payload, hiddenBy.payload], [undefined, '[REDACTED]']);
  });

  it('runs the words of the original format, also after a restart', async () => {
    const inner =
      '<dataObject id="o" name="inside"/><serviceTask id="set"><dataInputAssociation><assignment><from>1</from><to>o</to></assignment></dataInputAssociation></serviceTask>';
    const model = bpmn(
      'p',
      [
        node(
          'startEvent',
          's',
          '<q:source channel="in" name="order" messageTypePattern="Or.*|X"/><q:alias name="id" expression="order.Id" onConflict="correlate"/>',
        ),
        node('subProcess', 'sub', '', '', inner),
        node('receiveTask', 'paid', '<q:source channel="more"/>'),
        node('scriptTask', 'script', '', '', '<script> a.hbs </script>'),
        node('businessRuleTask', 'rule', '', 'implementation="limits.dmn"'),
      ],
      '<extensionElements><q:validators><q:complexValidator source="limits.dmn"/></q:validators><q:onValidation mode="route"/></extensionElements>',
    );
    const files = {
      ...shop,
      'rules/limits.dmn': limitsDmn(false),
      'bpmn/p.bpmn': model,
      'scripts/a.hbs': '{"Amount": {{payload.Amount}}, "was": "{{validation.outcome}} {{inside}}"}',
    };
    const post = await deploy(CODEC, null, files, (all) =>
      original({
        ...all,
        'channels.yaml': all['channels.yaml'].replace('name: in,', 'name: in, ack-mode: on-persist,'),
      }),
    );
    assert.equal((await post({ Paid: { Id: 'x', Amount: 1 } })).body.code, 'SUTRA.INBOUND.NO_SUBSCRIBER');
    const { instanceId } = (await post({ Order: { Id: 'x', Amount: 1 } })).body;
    await engine.stop();
    engine = await TestEngine.start({ database: await database.open() });
    assert.equal((await post({ Paid: { Id: 'x', Amount: 2000 } }, {}, 'more')).status, 202);
    const { variables } = await engine.ended(instanceId);
    assert.deepEqual([variables.was, variables.reason], ['FATAL 1', ['AM02']]);
  });

  it('marks a route when an instance has taken its flows in order, over several turns', async () => {
    const routes = [
      ['whole', 'to-wait to-end'],
      ['begun', 'to-wait'],
      ['backwards', 'to-end to-wait'],
    ];
    const declared = routes.map(([path, flows]) => `<q:coverage path="${path}" flows="${flows}"/>`).join('');
    const task = (action, variable) =>
      bpmn(action, [
        node('startEvent', 's', `<q:source channel="in" messageTypeValue="${action}"/>`),
        node('serviceTask', 't', `<q:reply body="${variable}"/>`, `implementation="coverage:${action}:p"`),
      ]);
    const alias =
      '<q:source channel="more" messageTypeValue="begin"/><q:alias name="id" expression="payload.id" onConflict="correlate"/>';
    const elements = [
      node('startEvent', 's', alias),
      node('receiveTask', 'wait', '<q:source channel="more"/>'),
      node('endEvent', 'end'),
    ];
    const post = await deploy('', null, {
      'bpmn/p.bpmn': bpmn('p', elements, `<extensionElements>${declared}</extensionElements>`),
      'bpmn/report.bpmn': task('report', 'coverageReport'),
      'bpmn/reset.bpmn': task('reset', 'coverageReset'),
    });
    const ask = async (type) => (await post({}, { 'message-type': type })).body;
    const ids = [1, 2, 3, 4, 5, 6];
    await Promise.all(ids.map((id) => post({ id }, { 'message-type': 'begin' }, 'more')));
    const report = { process: 'p', total: 3, percentage: 33.33, covered: 1 };
    assert.deepEqual(await ask('report'), {
      ...report,
      coveredPaths: ['begun'],
      uncoveredPaths: ['whole', 'backwards'],
    });
    await Promise.all(ids.map((id) => post({ id }, {}, 'more')));
    assert.deepEqual((await ask('report')).coveredPaths, ['whole', 'begun']);
    assert.deepEqual(await ask('reset'), { process: 'p', total: 3, cleared: 2 });
    assert.equal((await ask('report')).percentage, 0);
  });

  it('answers the transfer of the example with a status report', async () => {
    const folder = new URL('../../../examples/payment-message/', import.meta.url);
    const files = await readPackageFolder(folder.pathname);
    await engine.deploy(
      Object.fromEntries(files.map(({ path, content }) => [path, Buffer.from(content).toString()])),
    );
    const { text } = parse(readFileSync(new URL('scenarios/accepted.yaml', folder), 'utf8')).send;
    const first = await engine.post('/channels/transfers', text, XML);
    assert.match(first.body, /<OrgnlMsgId>M-1<\/OrgnlMsgId>[^]*<GrpSts>ACCP<\/GrpSts>/);
    assert.equal((await engine.post('/channels/transfers', text, XML)).body, first.body);
    assert.match(
      (await engine.post('/channels/transfers', 'no XML', XML)).body,
      /NOTPROVIDED[^]*RJCT[^]*FF01/,
    );
  });
});
