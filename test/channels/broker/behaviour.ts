/** What every transport must do, against its real server. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { isFullRun } from '../../support/full-run.ts';
import { sql } from '../../support/own-servers.ts';
import type { FarEnd } from './far-ends.ts';
import { redelivery } from './redelivery.ts';
import { removedTenant } from './removed-tenant.ts';
import { filesOf, numbers, numbersIn, Stage, withKeys, type OverRestarts } from './stage.ts';
import { keyOrder, waitingAndOrder, waitingStarts } from './waiting-and-order.ts';

const TRACE_ID = '4bf92f3577b34da6a3ce929d0e0e4736';

/** `ownRules` and `ownRestarts` add the tests of what only this transport does. */
export function describeTransport(
  end: FarEnd,
  ownRules?: (stage: Stage) => void,
  ownRestarts = (_: Stage): OverRestarts[] => [],
): void {
  const [target] = anyDatabase();
  describe(`the ${end.name} transport on ${target.name}`, () => {
    const stage = new Stage(end);
    before(() => stage.open(target));
    after(() => stage.close());
    // First, while the engine has few channels to connect at each start.
    const ofQueues = end.name === 'http' ? [] : [keyOrder(stage), waitingStarts(stage)];
    overRestarts(stage, [draining(stage), ...ofQueues, ...ownRestarts(stage)]);
    underLoad(stage, target);
    if (end.name !== 'http') waitingAndOrder(stage, target);
    describe('side by side', { concurrency: true }, () => {
      messages(stage);
      if (end.secureBind) brokerRules(stage);
    });
    if (end.name !== 'http') removedTenant(stage);
    if (end.name === 'rabbitmq' || end.name === 'mqtt') redelivery(stage);
    ownRules?.(stage);
  });
}

function messages(stage: Stage): void {
  const { end } = stage;

  it('carries headers, the trace and the id in both directions, and no credentials', async () => {
    const out = await stage.relay('headers');
    const headers = {
      'X-Shape': 'round',
      authorization: 'Bearer x',
      traceparent: `00-${TRACE_ID}-00f067aa0ba902b7-01`,
    };
    await stage.send('headers', { colour: 'green', text: 'größer 😀' }, 'H-1', headers);
    const { id, headers: sent, body } = await eventually(() => out[0]);
    assert.deepEqual(body.payload, { colour: 'green', text: 'größer 😀' });
    assert.deepEqual(
      [body.got['x-shape'], body.got['idempotency-key'], body.got.authorization],
      ['round', 'H-1', undefined],
    );
    assert.deepEqual(
      [sent['x-colour'], sent['content-type'], sent['idempotency-key']],
      ['green', 'application/json', id],
    );
    assert.match(id, /^[0-9a-f-]{36}:s[0-9a-z]{16}$/);
    assert.match(sent.traceparent, new RegExp(TRACE_ID));
  });

  it('carries a body of 1 MB', async () => {
    const out = await stage.relay('large');
    const text = '0123456789'.repeat(100_000);
    await stage.send('large', { text });
    assert.ok((await eventually(() => out[0])).body.payload.text === text);
  });

  it('applies a message once, however often its id comes', async () => {
    const out = await stage.relay('twice');
    const duplicates = () => stage.metric('sutra_messages_total{outcome="duplicate"}');
    const known = await duplicates();
    await stage.send('twice', { n: 1 }, 'D-1');
    await stage.send('twice', { n: 1 }, 'D-1');
    await stage.send('twice', { n: 1 }, 'D-2', { 'idempotency-key': 'D-1' });
    // NATS drops the second message itself.
    await eventually(
      async () => out.length > 0 && (await duplicates()) >= known + (end.name === 'nats' ? 1 : 2),
    );
    assert.equal(await stage.instanceCount('twice'), 1);
  });

  it('keeps a poison message as a dead letter, goes on, and takes it when it is corrected', async () => {
    const out = await stage.relay('poison', end.name === 'http' ? {} : { prefetch: 1 });
    await stage.peer.publish('poison-in', { id: 'P-1', body: '{"n":' });
    await stage.send('poison', { n: 1 }, 'P-2');
    const letters = () => stage.deadLetters('poison');
    await eventually(async () => out.length === 1 && (await letters()).length === 1);
    const [{ id, code }] = await letters();
    assert.equal(code, 'SUTRA.CODEC.JSON_INVALID');
    assert.equal(
      (await stage.engine.post(`/admin/dead-letters/${id}/replay`, { body: { n: 0 } })).status,
      200,
    );
    await eventually(() => out.length === 2);
    assert.deepEqual(numbersIn(out), [0, 1]);
  });

  it('gives up a delivery whose header cannot be sent', async () => {
    await stage.relay('unsendable');
    await stage.send('unsendable', { colour: '\uFFFF' });
    await stage.deliveryError('unsendable', /header x-colour/);
    assert.equal((await stage.engine.get('/sutra/incidents?module=unsendable')).body.incidents.length, 1);
  });

  it('answers the calls of a model that was written for a pull channel', async () => {
    const steps = [
      { start: 'in' },
      { call: 'work', input: { n: '=payload.n' }, output: 'answer' },
      { send: 'out', body: '=answer.double' },
    ];
    const channels = { in: end.channel('call-in', 'inbound'), out: end.channel('call-out', 'outbound') };
    await stage.engine.deploy(filesOf('call', { ...channels, work: { transport: 'pull' } }, steps));
    await stage.engine.deploy({
      ...filesOf('call', { ...channels, work: end.channel('call-work', 'both') }, steps),
      'package.yaml': 'labels: { tenant: test, module: call, version: 2.0.0 }',
    });
    await stage.until('call', 'up');
    const out = await stage.listen('call-out');
    await stage.listen('call-work', ({ id, headers, body, response }) => {
      const answer = {
        id,
        headers: { 'correlation-id': headers['correlation-id'] },
        body: `{"double":${JSON.parse(body).n * 2}}`,
      };
      if (response) response.writeHead(200, { 'content-type': 'application/json' }).end(answer.body);
      else void stage.peer.publish(headers['reply-to'], answer);
    });
    for (const n of [1, 2, 3]) await stage.send('call', { n });
    await eventually(() => out.length === 3);
    assert.deepEqual(out.map(({ body }) => body).sort(), [2, 4, 6]);
  });

  it('carries the notice of an incident', async () => {
    const files = filesOf('notice', { out: end.channel('notice-out', 'outbound') }, [{ fail: 'BROKEN' }]);
    await stage.engine.deploy(withKeys(files, 'notice', { 'on-incident': 'out' }));
    await stage.until('notice', 'up');
    const out = await stage.listen('notice-out');
    await stage.engine.post('/sutra/processes/main/start?module=notice', {});
    const { id, body } = await eventually(() => out[0]);
    const [incident] = (await stage.engine.get('/sutra/incidents?module=notice')).body.incidents;
    assert.deepEqual([id, body.incidentId, body.kind], [incident.id, incident.id, 'instance-failed']);
  });

  it('holds messages back while the engine has no room, and loses none', async () => {
    const channels = {
      in: { ...end.channel('full-in', 'inbound'), 'max-concurrent-instances': 3 },
      slow: { transport: 'pull' },
    };
    await stage.engine.deploy(filesOf('full', channels, [{ start: 'in' }, { call: 'slow' }]));
    await stage.until('full', 'up');
    for (const n of numbers(8)) await stage.send('full', { n });
    if (end.name !== 'http') await stage.untilWaiting('full', 5);
    await eventually(async () => (await stage.instanceCount('full')) === 3);
    const done = [];
    while (done.length < 8) {
      const task = await stage.engine.fetchTask('slow', { asyncResponseTimeout: 'PT30S' });
      done.push(task.body.payload.n);
      await stage.engine.complete(task, {});
    }
    assert.deepEqual(done.sort(), numbers(8));
    assert.doesNotMatch(stage.engine.log.lines.join('\n'), /broker\.down.*"full"/);
    assert.deepEqual(await stage.deadLetters('full'), []);
  });

  it('refuses a destination that the operator has not allowed', async () => {
    const { bind } = end.channel('place', 'outbound');
    const elsewhere = bind.replace('127.0.0.1', 'localhost').replace('/live/', '/live/../real/');
    const files = Object.entries(stage.relayFiles('elsewhere', {}, { bind: elsewhere })).map(
      ([path, text]) => ({ path, text }),
    );
    const { body } = await stage.engine.post('/admin/deployments', { files });
    assert.equal(body.code, 'SUTRA.DEPLOYMENT.DESTINATION_FORBIDDEN');
  });
}

function overRestarts(stage: Stage, tests: readonly OverRestarts[]): void {
  describe('over restarts', () => {
    let prepared;
    before(async () => {
      prepared = await Promise.all(tests.map((test) => test.prepare()));
      await stage.engine.stop();
      await Promise.all(tests.flatMap((test) => test.whileStopped?.() ?? []));
      await stage.startEngine();
      for (const module of tests.flatMap((test) => test.module ?? []))
        await eventually(async () => (await stage.instanceCount(module)) > 0);
      await stage.engine.stop();
      await stage.startEngine();
    });
    for (const [index, test] of tests.entries()) it(test.title, () => test.check(prepared[index]));
  });
}

function draining(stage: Stage): OverRestarts {
  const COUNT = 50;
  return {
    title: 'drains: what was committed is acknowledged, so even messages without an id are applied once',
    module: 'drain',
    prepare: () => stage.relay('drain', stage.end.name === 'http' ? {} : { prefetch: 4 }),
    whileStopped: () => Promise.all(numbers(COUNT).map((n) => stage.send('drain', { n }))),
    check: async (out) => {
      await eventually(
        () => numbersIn(out).length === COUNT,
        () => `${numbersIn(out).length} arrived`,
      );
      assert.equal(await stage.instanceCount('drain'), COUNT);
    },
  };
}

function underLoad(stage: Stage, target): void {
  const { end } = stage;
  const hasQueue = end.name !== 'http';
  const slowly = hasQueue ? { prefetch: 4 } : {};

  // Each start of Kafka takes about ten seconds of the processor.
  if (end.name !== 'kafka' || isFullRun)
    it('loses nothing and applies nothing twice when the far end restarts', async () => {
      const stream = stage.stream('restart', await stage.relay('restart', slowly));
      await eventually(() => stream.more() > 5);
      await end.halt();
      if (hasQueue) {
        const [{ detail }] = await stage.until('restart', 'down', 'inbound');
        const { status, body } = await stage.engine.get('/sutra/health/ready');
        assert.deepEqual([status, body.degraded, typeof detail], [200, [end.name], 'string']);
        assert.match(
          (await stage.engine.get('/metrics')).body,
          /^sutra_broker_up\{.*module="restart".*"inbound"\} 0$/m,
        );
      }
      await end.start();
      await stage.connect();
      await stage.until('restart', 'up');
      await stream.finish();
      await eventually(
        async () => (await stage.engine.get('/sutra/health/ready')).body.degraded === undefined,
      );
    });

  if (!hasQueue || target.name !== 'postgresql') return;
  it('holds messages while the database is down, and applies each when it is back', async (test) => {
    const { replicas, url } = await stage.replicas(test, {});
    const channels = { in: end.channel('outage-in', 'inbound') };
    await replicas[0].deploy(filesOf('outage', channels, [{ start: 'in' }, { set: { seen: '=true' } }]));
    await stage.until('outage', 'up', 'inbound', replicas[0]);
    const name = new URL(url).pathname.slice(1);
    await stage.rows(`ALTER DATABASE "${name}" ALLOW_CONNECTIONS false`);
    await stage.rows('SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = ?', name);
    for (const n of numbers(5)) await stage.send('outage', { n });
    const [{ detail }] = await stage.until('outage', 'paused', 'inbound', replicas[0]);
    await stage.rows(`ALTER DATABASE "${name}" ALLOW_CONNECTIONS true`);
    assert.equal(detail, 'SUTRA.PERSISTENCE_UNAVAILABLE');
    const series = `sutra_broker_messages_total{transport="${end.name}",result="accepted"}`;
    await eventually(async () => (await stage.metric(series, replicas[0])) === 5);
    assert.equal((await sql(url, 'SELECT id FROM instance')).length, 5);
  });

  it('shares the messages of one queue between replicas', async (test) => {
    const names = ['a', 'b'].map((name) => ({ SUTRA_MQTT_REPLICA_NAME: name }));
    const { replicas, url } = await stage.replicas(test, ...names);
    const channels = { in: { ...end.channel('shared-in', 'inbound'), prefetch: 1 } };
    await replicas[0].deploy(filesOf('shared', channels, [{ start: 'in' }, { set: { seen: '=true' } }]));
    for (const replica of replicas) await stage.until('shared', 'up', 'inbound', replica);
    const series = `sutra_broker_messages_total{transport="${end.name}",result="accepted"}`;
    const counts = () => Promise.all(replicas.map((replica) => stage.metric(series, replica)));
    let sent = 0;
    await eventually(async () => {
      await Promise.all(numbers(4).map(() => stage.send('shared', { n: sent++ })));
      return (await counts()).every((count) => count > 0);
    });
    await eventually(async () => (await counts()).reduce((one, other) => one + other) >= sent);
    assert.equal((await sql(url, 'SELECT id FROM instance')).length, sent);
  });
}

function brokerRules(stage: Stage): void {
  const { end } = stage;

  it('sends the reply of a process to where the request asks for it', async () => {
    const channels = { in: { ...end.channel('serve-in', 'inbound'), 'ack-mode': 'on-complete' } };
    await stage.engine.deploy(filesOf('serve', channels, [{ start: 'in' }, { reply: '=payload.n + 1' }]));
    await stage.until('serve', 'up');
    const replies = await stage.listen('serve-replies');
    await stage.send('serve', { n: 41 }, 'S-1', { 'reply-to': 'serve-replies', 'correlation-id': 'mine' });
    const { body, headers } = await eventually(() => replies[0]);
    assert.deepEqual([body, headers['correlation-id']], [42, 'mine']);
  });

  it('replies to a buffered request, which does not hold up the message that starts its instance', async () => {
    const keys = { 'ack-mode': 'on-complete', buffer: 'PT1H', prefetch: 1 };
    const alias = { order: '=payload.id' };
    const steps = [
      { start: 'in', type: 'placed', alias },
      { wait: 'in', type: 'asked', alias },
      { reply: '=payload.id' },
    ];
    const files = filesOf('ask', { in: { ...end.channel('ask-in', 'inbound'), ...keys } }, steps);
    await stage.engine.deploy(files);
    await stage.until('ask', 'up');
    const replies = await stage.listen('ask-replies');
    const request = { 'message-type': 'asked', 'reply-to': 'ask-replies' };
    await stage.send('ask', { id: 'A' }, 'ask-A', request);
    await stage.send('ask', { id: 'B' }, undefined, { ...request, 'correlation-id': 'mine' });
    for (const id of ['A', 'B']) await stage.send('ask', { id }, `place-${id}`, { 'message-type': 'placed' });
    await eventually(() => replies.length === 2);
    assert.deepEqual(
      Object.fromEntries(replies.map(({ body, headers }) => [body, headers['correlation-id']])),
      { A: 'ask-A', B: 'mine' },
    );
  });

  it('keeps the reply to a buffered request whose replica has stopped, for a repeat', async (test) => {
    const { replicas, restart } = await stage.replicas(test, {});
    const [first] = replicas;
    const keys = { 'ack-mode': 'on-complete', buffer: 'PT1H', 'dedup-key': '=payload.key' };
    const steps = [
      {
        wait: 'in',
        intended: 'ALIAS_CONSTANT',
        alias: { order: { expression: '="A"', message: '=payload.id' } },
      },
      { reply: '=payload.id' },
    ];
    const files = filesOf('again', { in: { ...end.channel('again-in', 'inbound'), ...keys } }, steps);
    await first.deploy(files);
    await eventually(async () => (await first.get('/sutra/connections')).body.connections[0]?.state === 'up');
    const replies = await stage.listen('again-replies');
    const ask = (id) => stage.send('again', { id: 'A', key: 'k' }, id, { 'reply-to': 'again-replies' });
    await ask('again-1');
    await eventually(async () => /^sutra_requests_held 1$/m.test((await first.get('/metrics')).body));
    const second = await restart();
    assert.match(first.log.lines.join(), /broker\.reply-not-sent/);
    await second.ended((await second.post('/sutra/processes/main/start?module=again', {})).body.instanceId);
    await ask('again-2');
    assert.equal((await eventually(() => replies[0])).body, 'A');
  });

  it("keeps a message over the channel's size limit, and gives up a delivery over the broker's", async () => {
    await stage.relay('cap', { 'payload-cap-bytes': 10 });
    await stage.send('cap', { text: 'more than ten bytes' });
    const letter = await eventually(async () => (await stage.deadLetters('cap'))[0]);
    assert.equal(letter.code, 'SUTRA.CODEC.PAYLOAD_TOO_LARGE');
    const channels = { in: end.channel('huge-in', 'inbound'), out: end.channel('huge-out', 'outbound') };
    await stage.engine.deploy(
      filesOf('huge', channels, [{ start: 'in' }, { send: 'out', body: '=[payload, payload]' }]),
    );
    await stage.until('huge', 'up');
    await stage.send('huge', 'x'.repeat(600_000));
    await eventually(
      async () => (await stage.engine.get('/sutra/incidents?module=huge')).body.incidents.length === 1,
    );
    await stage.deliveryError(
      'huge',
      /at most 1048576 bytes|max_payload is 1048576|no message so large|MESSAGE_TOO_LARGE/,
    );
  });

  it('sends and receives CloudEvents', async () => {
    const out = await stage.relay('events', {}, { cloudevents: { type: 'relayed', mode: 'structured' } });
    const event = { specversion: '1.0', id: 'E-1', source: '/shop', type: 'placed', data: { n: 1 } };
    await stage.send('events', event, undefined, { 'content-type': 'application/cloudevents+json' });
    const { id, body } = await eventually(() => out[0]);
    assert.deepEqual(
      [body.id, body.type, body.data.payload, body.data.got['idempotency-key']],
      [id, 'relayed', { n: 1 }, undefined],
    );
  });

  // Source: the protocol bindings of CloudEvents 1.0.
  const [prefix, subject] = {
    rabbitmq: ['cloudEvents_', 'Köln 5%25'],
    mqtt: ['', 'Köln 5%25'],
    kafka: ['ce_', 'Köln 5%25'],
  }[end.name] ?? ['ce-', 'K%C3%B6ln%205%2525'];
  if (end.name !== 'file')
    it("sends and receives binary CloudEvents by its protocol's binding", async () => {
      const from = { ...end.channel('bound-in', 'inbound'), 'dedup-key': '=event.id + event.subject' };
      const to = {
        ...end.channel('bound-out', 'outbound'),
        cloudevents: { type: 'relayed', subject: 'Köln 5%25' },
      };
      const steps = [{ start: 'in', type: 'placed' }, { send: 'out' }];
      await stage.engine.deploy(filesOf('bound', { in: from, out: to }, steps));
      await stage.until('bound', 'up');
      const out = await stage.listen('bound-out');
      const event = Object.entries({ specversion: '1.0', source: '/shop', type: 'placed', subject });
      const spellings = end.name === 'rabbitmq' ? [prefix, 'cloudEvents:'] : [prefix];
      for (const [index, each] of spellings.entries()) {
        const headers = [...event, ['id', `E-${index}`]].map(([name, value]) => [each + name, value]);
        await stage.send('bound', { n: 1 }, undefined, Object.fromEntries(headers));
      }
      const untyped = { ...Object.fromEntries(event), subject: 'Köln 5%25', id: 'U', data: { n: 1 } };
      const isUntyped = end.name === 'nats' || end.name === 'mqtt';
      if (isUntyped) await stage.send('bound', untyped);
      await eventually(() => out.length === spellings.length + Number(isUntyped));
      const keys = await stage.rows("SELECT dedup_key FROM inbox WHERE module = 'bound'");
      for (const { dedup_key: key } of keys) assert.match(key, /^(?:E-\d|U)Köln 5%25$/);
      for (const { id, headers, body } of out) {
        assert.deepEqual(body, { payload: { n: 1 } });
        const attributes = ['specversion', 'id', 'type', 'subject'].map((name) => headers[prefix + name]);
        assert.deepEqual(attributes, ['1.0', id, 'relayed', subject]);
        assert.equal(headers['ce-id'], ['ce-', 'cloudEvents_'].includes(prefix) ? id : undefined);
      }
    });

  it('uses TLS with a client certificate', async () => {
    const secure = { bind: end.secureBind(), tls: { ca: 'env:CA', cert: 'env:CERT', key: 'env:KEY' } };
    const out = await stage.relay('tls', secure, secure);
    await stage.send('tls', { n: 1 });
    assert.deepEqual((await eventually(() => out[0])).body.payload, { n: 1 });
  });

  // The broker's certificate names only its address, and another test connects by that.
  it('refuses a certificate for another host than the one in bind', async (test) => {
    const { replicas } = await stage.replicas(test, { SUTRA_OUTBOUND_ALLOW: 'localhost' });
    const bind = end.secureBind().replace('127.0.0.1', 'localhost');
    const secure = { bind, tls: { ca: 'env:CA', cert: 'env:CERT', key: 'env:KEY' } };
    await replicas[0].deploy(stage.relayFiles('misnamed', secure, secure));
    for (const { detail } of await stage.until('misnamed', 'down', undefined, replicas[0]))
      assert.match(detail, /does not match certificate/);
  });

  it('is down with a wrong password or an unknown authority, and says why without the secret', async () => {
    const auth = { kind: 'basic', name: 'sutra', reference: 'env:WRONG' };
    await stage.engine.deploy(stage.relayFiles('denied', { auth }, { bind: end.secureBind() }));
    const [inbound, outbound] = await stage.until('denied', 'down');
    assert.match(
      inbound.detail,
      /ACCESS.REFUSED|Authorization Violation|Not authorized|Invalid username or password/,
    );
    assert.match(outbound.detail, /certificate/);
    assert.doesNotMatch(stage.engine.log.lines.join(), /a wrong password|of the broker/);
  });
}
