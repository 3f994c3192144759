import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import fc from 'fast-check';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { filesOf } from '../../definitions/package/scenarios/scenario-package.ts';
import { flowPackage } from '../../features/perimeter/packages.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { call, flows, packageFiles } from '../../support/packages.ts';
import { startService } from './service.ts';

const STEP = `steps:
  - try: [{ call: api, output: answer }]
    on-error: { code-variable: code, steps: [{ end: caught }] }`;

describe('an HTTP connector', () => {
  let engine, service, other;
  let version = 0;
  before(async () => {
    [service, other] = [await startService(), await startService()];
    const env = { TOKEN: 'token', SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT0.01S' };
    engine = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
  });
  after(async () => {
    await engine.stop();
    for (const { server } of [service, other]) server.close().closeAllConnections();
  });

  const channel = (keys) => `name: api, transport: http, bind: '${service.url}/v1?key=1', ${keys}`;
  const deploy = (keys, step = STEP, on = engine) =>
    on.deploy(flowPackage([channel(keys)], { step }, 'shop', String((version += 1))));
  async function begin(variables, script = [], on = engine) {
    Object.assign(service, { seen: [], script });
    return (await on.post('/sutra/processes/step/start', { variables })).body.instanceId;
  }
  const run = async (variables, script) => engine.ended(await begin(variables, script));
  const poisoned = (id) =>
    eventually(
      async () =>
        (await engine.get(`/sutra/deliveries?state=poisoned&instanceId=${id}`)).body.deliveries[0]?.lastError,
    );

  it('makes its request from the input, with credentials, and maps the response', async () => {
    await deploy(`auth: { kind: bearer, reference: 'env:TOKEN' },
      request: { method: GET, path: '/orders/{order.id}.json', query: { tag: =tags, none: =nothing, v: 1.0 }, headers: { X-Who: =who } },
      response: { result: '={total: body.total, tag: header.etag, status: status}' }`);
    const { variables } = await run({ order: { id: 7 }, tags: ['a b', 'c&d'], who: 'me' }, [
      [200, '{"total":1.10}', { etag: 'x' }],
    ]);
    const [{ method, url, headers, body }] = service.seen;
    assert.deepEqual([method, url, body], ['GET', '/v1/orders/7.json?key=1&tag=a%20b&tag=c%26d&v=1.0', '']);
    assert.deepEqual(
      [headers.authorization, headers['x-who'], headers['content-type']],
      ['Bearer token', 'me', undefined],
    );
    assert.deepEqual(variables.answer, { total: 1.1, tag: 'x', status: 200 });
  });

  it('keeps any text a value, in the path, the query and a form', async () => {
    await deploy(
      `request: { method: =how, path: '/a/{text}/b', query: { q: =text }, body: '={f: text}', content-type: application/x-www-form-urlencoded }`,
    );
    const text = fc
      .string({ unit: fc.constantFrom('😀', ...'/\\?#&=%2e.+ ;@\nä'.split('')), minLength: 1 })
      .filter((each) => !/^\.\.?$/.test(each));
    const holds = async (value) => {
      assert.equal((await run({ text: value, how: 'put' })).status, 'completed');
      const [{ method, url, body }] = service.seen;
      const { pathname, searchParams } = new URL(url, service.url);
      assert.deepEqual(
        [
          method,
          pathname.split('/').map(decodeURIComponent),
          [...searchParams.values()],
          [...new URLSearchParams(body)],
        ],
        ['PUT', ['', 'v1', 'a', value, 'b'], ['1', value], [['f', value]]],
      );
    };
    await fc.assert(fc.asyncProperty(text, holds), { numRuns: 20, examples: [['%2e%2e'], ['../..']] });
  });

  it('fails the element for a value that it cannot send, and goes on after a repair', async () => {
    await deploy(`request: { method: =how, path: '/a/{id}', query: { q: =q } }`);
    let instance;
    for (const wrong of [
      { id: '..' },
      { id: '' },
      { id: null },
      { id: [1] },
      { q: { a: 1 } },
      { how: 'CONNECT' },
      { id: 'x'.repeat(8_000) },
    ]) {
      instance = await run({ how: 'DELETE', id: 1, ...wrong });
      assert.deepEqual([instance.failure?.code, service.seen], ['SUTRA.CORE.HTTP_REQUEST_INVALID', []]);
    }
    await engine.post(`/sutra/instances/${instance.id}/variables`, { variables: { id: 2 } });
    await engine.post(`/admin/instances/${instance.id}/retry`, {});
    await engine.until(instance.id, ({ status }) => status === 'completed');
    assert.deepEqual(
      service.seen.map(({ method, url, body }) => [method, url, body]),
      [['DELETE', '/v1/a/2?key=1', '']],
    );
  });

  it('treats each status as its rule says', async () => {
    await deploy(
      `response: { statuses: { 404: accept, 409: { error: TAKEN, variables: '={why: body.why}' }, 423: retry, 4xx: { error: BAD }, 501: fail, 202: wait } }`,
    );
    assert.deepEqual((await run({ a: 1 }, [[201, '[1]']])).variables, { a: 1, answer: [1] });
    assert.equal(service.seen[0].body, '{"a":1}');
    assert.deepEqual((await run({}, [[404]])).variables, { answer: {} });
    assert.deepEqual((await run({}, [[409, '{"why":"twice"}']])).variables, { why: 'twice', code: 'TAKEN' });
    assert.deepEqual((await run({}, [[400, '<html>']])).variables, { code: 'BAD' });
    assert.equal((await run({}, [[423], [429], [503]])).status, 'completed');
    assert.deepEqual(
      [service.seen.length, new Set(service.seen.map(({ headers }) => headers['idempotency-key'])).size],
      [4, 1],
    );
    assert.match(await poisoned(await begin({}, [[501]])), /answered 501/);
    assert.match(await poisoned(await begin({}, [[302, '', { location: other.url }]])), /answered 302/);
    assert.match(await poisoned(await begin({}, [[200, '{']])), /Cannot read/);
    const id = await begin({}, [[202, '{}']]);
    await eventually(
      async () => service.seen.length === 1 && (await engine.instance(id)).deliveries.length === 0,
    );
    assert.equal((await engine.instance(id)).status, 'running');
  });

  it('sends without waiting, and is called from BPMN', async () => {
    await deploy(`request: { method: PATCH, path: '/a/{id}' }`, "steps: [{ send: api, body: '={id: 3}' }]");
    await run({});
    assert.equal((await eventually(() => service.seen[0])).url, '/v1/a/3?key=1');
    const step = `<startEvent id="s"/>${call('get', 'api', '<q:param name="id" expression="n + 1"/>')}<endEvent id="e"/>
      <boundaryEvent id="gone" attachedToRef="get"><errorEventDefinition/></boundaryEvent><endEvent id="f"/>${flows('s -> get', 'get -> e', 'gone -> f')}`;
    const channels = `  - { ${channel("request: { method: GET, path: '/a/{id}' }, response: { statuses: { 410: { error: GONE, variables: '={gone: true}' } } }")} }`;
    await engine.deploy(packageFiles({ channels, processes: { bpmn: step } }));
    for (const [answer, variables] of [
      [[200, '{"b":2}'], { n: 1, b: 2 }],
      [[410], { n: 1, gone: true }],
    ]) {
      service.script = [answer];
      const { instanceId } = (await engine.post('/sutra/processes/bpmn/start', { variables: { n: 1 } })).body;
      assert.deepEqual(
        [(await engine.ended(instanceId)).variables, service.seen.at(-1).url],
        [variables, '/v1/a/2?key=1'],
      );
    }
  });

  it('follows a URL from data only under its bind, or to a host that the operator has listed', async (t) => {
    await deploy(`request: { method: GET, url: =next }`);
    assert.equal((await run({ next: '/v1/page?n=2' })).status, 'completed');
    assert.equal(service.seen[0].url, '/v1/page?n=2');
    for (const next of [
      `${other.url}/v1`,
      `//${new URL(other.url).host}/v1`,
      '/v1/../admin',
      '/v1/..%2fadmin',
      'file:///v1',
      5,
    ])
      assert.equal((await run({ next })).failure?.code, 'SUTRA.CORE.HTTP_REQUEST_INVALID', String(next));
    await deploy(`request: { url: =next, any-host: true }`);
    assert.match(await poisoned(await begin({ next: `${other.url}/hook` })), /sutra.outbound.allow/);
    assert.deepEqual(other.seen, []);
    const env = { SUTRA_OUTBOUND_ALLOW: `${service.url},${other.url}/hook` };
    const listing = await TestEngine.start({ database: await anyDatabase()[0].open(), env });
    t.after(() => listing.stop());
    await deploy(`request: { url: =next, any-host: true }`, STEP, listing);
    await begin({ next: `${other.url}/admin` }, [], listing);
    await listing.ended(await begin({ next: `${other.url}/hook` }, [], listing));
    await eventually(
      async () => (await listing.get('/sutra/deliveries?state=poisoned')).body.deliveries.length === 1,
    );
    assert.deepEqual(
      other.seen.map(({ url }) => url),
      ['/hook'],
    );
  });
});

describe('lint of a connector', () => {
  for (const [keys, message] of [
    ['request: { method: FETCH }', /must be one of GET/],
    ['request: { method: GET, body: =id }', /cannot be sent with this method/],
    ["request: { path: '/a?b=1' }", /parameters go into query/],
    ["request: { path: '/a/{id' }", /must be segments/],
    ["request: { path: '/a/{1 +}' }", /path of request/],
    ["request: { path: '/a/{idd}' }", /reads "idd", which is not in the input/],
    ['request: { path: /a, url: =id }', /replaces path/],
    ["request: { url: =id, any-host: true }, auth: { kind: bearer, reference: 'env:A' }", /remove auth/],
    ['request: { headers: { Authorization: Bearer abc } }', /use auth with a reference/],
    ['request: { headers: { Host: a } }', /sets the header Host itself/],
    ['request: { query: { a: [1] } }', /must be text/],
    ['response: { result: =payload }', /sees only status, header and body/],
    ['response: { statuses: { 99: fail } }', /no status from 200/],
    ['response: { statuses: { 404: ignore } }', /must be one of accept/],
    ['response: { statuses: { 404: { variables: =body } } }', /needs the key error/],
  ]) {
    it(`refuses ${keys}`, () => {
      const files = flowPackage([`name: api, transport: http, bind: 'https://a.example', ${keys}`], {
        step: 'steps: [{ call: api, input: { id: =1 } }]',
      });
      const errors = lintFiles(filesOf(files)).filter(({ severity }) => severity === 'error');
      assert.equal(errors.length, 1, JSON.stringify(errors));
      assert.match(errors[0].message, message);
    });
  }
});
