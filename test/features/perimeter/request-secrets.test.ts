/** Whoever got a short secret may quote it inside a longer word. Whoever did not get it can only resemble it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, test } from 'node:test';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { listen } from '../../support/lines.ts';
import { Readers } from './readers.ts';

const person = { code: 'q83920', illness: 'asthma', year: 2027 };
const order = { id: 'ORD-2027-0042' };
const variables = { person: { sensitive: true } };
const SECRETS = /.{0,60}(?:q83920|asthma)/i;
const QUOTE = 'G-q83920 is in xq83920.pdf';
const HIDDEN = /\[withheld\] is in x\[withheld\]\.pdf/;

const lookUp = (call) => ({ call, id: 'look-up', input: 'none', output: 'person' });
const clear = { set: { person: '=null' } };
const look = { 'user-task': 'Look' };

describe('a short secret that a request has held', () => {
  const readers = new Readers(keysEnv('first'));

  /** Starts the flow of the module's name, and gives it the person. */
  async function begin(name, flows, options?) {
    await readers.deploy(name, flows, 1, options);
    const id = await readers.start(name, { order });
    await readers.answer(name, person);
    return id;
  }

  const overwrite = (id, value: unknown = null) =>
    readers.post(`/sutra/instances/${id}/variables`, { variables: { person: value } });

  async function assertHidden(id, expected = HIDDEN) {
    const shown = await readers.read(id);
    assert.equal(SECRETS.exec(shown)?.[0], undefined);
    assert.match(shown, expected);
  }

  for (const [name, request] of Object.entries({
    whole: { input: { person: '=person' } },
    all: {},
    field: { input: { code: '=person.code' } },
    text: { input: { text: '="Enter G-" + person.code' } },
    header: { input: 'none', headers: { 'X-Code': '="G-" + person.code' } },
  })) {
    test(`is hidden after its flow has returned: ${name}`, async () => {
      const id = await begin(name, {
        [name]: { steps: [{ flow: `${name}-inner` }] },
        [`${name}-inner`]: { inputs: {}, variables, steps: [lookUp(name), { call: name, ...request }] },
      });
      await readers.retry(await readers.complain(name, QUOTE));
      await readers.answer(name);
      assert.equal((await readers.engine.instance(id)).status, 'completed');
      await assertHidden(id);
    });

    test(`is hidden if its variable has gone before the report: ${name}`, async () => {
      const call = `gone-${name}`;
      const id = await begin(call, { [call]: { variables, steps: [lookUp(call), { call, ...request }] } });
      await overwrite(id);
      await readers.complain(call, QUOTE);
      await assertHidden(id);
    });
  }

  const text = '"Enter G-" + person.code + " for " + card';
  const withCard = { ...variables, card: { sensitive: true } };
  const setCard = { set: { card: '="4111111111111111"' } };
  for (const [name, steps] of Object.entries({
    'two-input': [{ call: 'two-input', input: { text: `=${text}` } }],
    'two-set': [{ set: { note: `=${text}` } }, clear, { call: 'two-set', input: { text: '=note' } }],
    'two-new': [{ set: { note: `=${text}` } }, { call: 'two-new', input: { text: '=note' } }],
    'two-send': [{ send: 'two-send', body: `={text: ${text}}` }, look],
  })) {
    test(`is hidden if it has gone, and another secret of the same text has not: ${name}`, async () => {
      const flow = { variables: withCard, steps: [lookUp(name), setCard, ...steps] };
      const id = await begin(name, { [name]: flow });
      await overwrite(id, name === 'two-new' ? { code: 'z11111' } : null);
      await readers.complain(name, QUOTE);
      await assertHidden(id);
    });
  }

  test('is hidden if its variable has a new value, which shares a field with the old one', async () => {
    const call = { call: 'renewed', input: { text: '="G-" + person.code + " " + person.illness' } };
    const id = await begin('renewed', { renewed: { variables, steps: [lookUp('renewed'), call] } });
    await overwrite(id, { ...person, code: 'z11111' });
    await readers.complain('renewed', QUOTE);
    await assertHidden(id);
  });

  const both = '"G-" + person.code + "-" + person.illness';
  const noted = (name, note) => [{ set: { note: `=${note}` } }, { call: name, input: { text: '=note' } }];
  for (const [name, [steps, next = { ...person, code: 'z11111' }]] of Object.entries({
    'shared-set': [noted('shared-set', both)],
    'shared-less': [noted('shared-less', both), { illness: person.illness }],
    'shared-whole': [noted('shared-whole', 'string(person)')],
    'shared-empty': [noted('shared-empty', both), { ...person, code: '' }],
    'shared-stars': [noted('shared-stars', both), { ...person, code: '***' }],
    'shared-short': [noted('shared-short', both), { ...person, code: '0' }],
    'shared-false': [noted('shared-false', both), { ...person, code: false }],
    'shared-end': [noted('shared-end', both), { ...person, code: '3920' }],
    'shared-entries': [
      noted('shared-entries', 'string join(get entries(person).value[item instance of string], "-")'),
      { illness: person.illness },
    ],
    'shared-send': [[{ send: 'shared-send', body: `={text: ${both}}` }, look]],
  })) {
    test(`is hidden if a text was computed from it and from a field that its successor shares: ${name}`, async () => {
      const id = await begin(name, { [name]: { variables, steps: [lookUp(name), ...steps] } });
      await overwrite(id, next);
      await readers.complain(name, QUOTE);
      await assertHidden(id);
    });
  }

  for (const [name, [wrap, list, next = wrap([person.illness])]] of Object.entries({
    'list-top': [(codes) => codes, 'person'],
    'list-item': [(codes) => codes, 'person', person.illness],
    'list-field': [(codes) => ({ codes, year: 2027 }), 'person.codes'],
  })) {
    test(`is hidden if a text was computed from a list that has since lost the item: ${name}`, async () => {
      const steps = [lookUp(name), ...noted(name, `"G-" + ${list}[1] + "-" + ${list}[2]`)];
      await readers.deploy(name, { [name]: { variables, steps } }, 1);
      const id = await readers.start(name, { order });
      await readers.answer(name, wrap([person.code, person.illness]));
      await overwrite(id, next);
      await readers.complain(name, QUOTE);
      await assertHidden(id);
    });
  }

  test('is hidden if it was replaced, while another secret still has a value under the same key', async () => {
    const name = 'same-key';
    const other = { set: { partner: '={code: "asthma"}' } };
    const steps = [
      lookUp(name),
      other,
      ...noted(name, '"G-" + person.code + "-" + partner.code + "-" + string(person.year)'),
    ];
    const id = await begin(name, {
      [name]: { variables: { ...variables, partner: { sensitive: true } }, steps },
    });
    await overwrite(id, { ...person, code: 'z11111' });
    await readers.complain(name, QUOTE);
    await assertHidden(id);
  });

  for (const [name, [next, expected]] of Object.entries({
    'url-new': [{ ...person, code: 'z11111' }, HIDDEN],
    'url-same': [{ ...person, year: 2031 }, /no such codes: G-\[withheld\]/],
  })) {
    test(`is hidden if it stood in a URL, and its object was replaced meanwhile: ${name}`, async (t) => {
      const server = createServer();
      const asked = once(server, 'request');
      const port = await listen(t, server);
      const request = { method: 'GET', path: '/codes/{who.code}/{who.illness}' };
      const channels = [{ name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/`, request }];
      const steps = [lookUp(name), { call: 'peer', input: { who: '=person' } }];
      const id = await begin(name, { [name]: { variables, steps } }, { channels });
      const [, response] = await asked;
      await overwrite(id, next);
      response.writeHead(400).end(`no such codes: ${QUOTE}`);
      await eventually(
        async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
      );
      await assertHidden(id, expected);
    });
  }

  for (const [name, step, outcome] of [
    [
      'call',
      { call: 'peer', input: { code: '=given' }, retry: { attempts: 1 } },
      { errorCode: 'E-q83920', errorMessage: QUOTE },
    ],
    ['send', { send: 'peer', body: '={code: given}' }, {}],
  ] as const)
    test(`is hidden in what a person resolves a ${name} of another package with`, async (t) => {
      const port = await listen(
        t,
        createServer((_, response) => response.writeHead(name === 'call' ? 500 : 400).end()),
      );
      const [own, far] = [`resolved-${name}`, `far-${name}`];
      const channels = [{ name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/` }];
      await readers.deploy(far, { [far]: { inputs: { given: 'string' }, steps: [step] } }, 1, {
        channels,
      });
      const calling = {
        try: [{ flow: far, input: { given: '=person.code' } }],
        'on-error': [{ steps: [clear] }],
      };
      const id = await begin(own, { [own]: { variables, steps: [lookUp(own), calling, look] } });
      const { subjectId } = await eventually(
        async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents[0],
      );
      await readers.post(`/admin/deliveries/${subjectId}/resolve`, {
        ...outcome,
        reason: 'the portal shows q83920',
      });
      await overwrite(id);
      await assertHidden(id, /the portal shows \[withheld\]/);
      if (name === 'call') assert.match(await readers.read(id), /"E-\[withheld\]"/);
    });

  test('is hidden if it is transient, and stood in a URL beside a secret that is not', async (t) => {
    const port = await listen(
      t,
      createServer((_, response) => response.writeHead(400).end(QUOTE)),
    );
    const request = { method: 'GET', path: '/cards/{card}/codes/{code}' };
    const channels = [{ name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/`, request }];
    const flow = {
      variables: { ...withCard, person: { sensitive: true, transient: true } },
      steps: [setCard, lookUp('two-url'), { call: 'peer', input: { code: '=person.code', card: '=card' } }],
    };
    const id = await begin('two-url', { 'two-url': flow }, { channels });
    await eventually(
      async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
    );
    await assertHidden(id);
  });

  for (const name of ['appended', 'peer'])
    test(`is hidden if a text has both it and its successor: ${name}`, async (t) => {
      const port = await listen(
        t,
        createServer((_, response) => response.writeHead(400).end(`Sent: ${QUOTE}`)),
      );
      const request = { method: 'POST', body: '={message: text}' };
      const channels = [{ name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/`, request }];
      const module = name === 'peer' ? 'appended-http' : name;
      const steps = [
        lookUp(module),
        { set: { note: '="Sent G-" + person.code' } },
        { ...lookUp(module), id: 'again' },
        ...noted(name, 'note + " and G-" + person.code'),
      ];
      const id = await begin(module, { [module]: { variables, steps } }, { channels });
      await readers.answer(module, { ...person, code: 'z11111' });
      if (name !== 'peer') await readers.complain(name, `Sent: ${QUOTE}`);
      await eventually(
        async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
      );
      await assertHidden(id, /Sent: G-\[withheld\]/);
    });

  test('hides no other word of a text whose secrets are all known', async () => {
    const letter = { set: { letter: '=if order = null then "" else "Your parcel has code " + person.code' } };
    const steps = [lookUp('letter'), letter, { call: 'letter', input: { text: '=letter' } }];
    const id = await begin('letter', { letter: { variables: withCard, steps } });
    await readers.complain('letter', `Your parcel: ${QUOTE}`);
    await assertHidden(id, /Your parcel: G-\[withheld\]/);
  });

  test('hides no other word of a text that has a field too short to search for', async () => {
    const steps = noted('brief', 'if order = null then "" else "Your parcel " + person.bay + person.code');
    await readers.deploy('brief', { brief: { variables, steps } });
    const id = await readers.start('brief', { order, person: { bay: 'B7, ', ...person } });
    await readers.complain('brief', `Your parcel: ${QUOTE}`);
    await assertHidden(id, /Your parcel: G-\[withheld\]/);
  });

  for (const [name, more] of Object.entries({ list: ['gold'], empty: '', null: null, short: 6 })) {
    test(`hides no input that an HTTP request had beside it, if its object has a field that is ${name}`, async (t) => {
      const port = await listen(
        t,
        createServer((_, response) => response.writeHead(400).end(`${QUOTE} of ORDER-0042`)),
      );
      const request = { method: 'POST', body: '={who: who, ref: ref}' };
      const channels = [{ name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/`, request }];
      const flow = { variables, steps: [{ call: 'peer', input: { who: '=person', ref: '=order.id' } }] };
      await readers.deploy(`with-${name}`, { [`with-${name}`]: flow }, 1, { channels });
      const id = await readers.start(`with-${name}`, {
        order: { id: 'ORDER-0042' },
        person: { more, ...person },
      });
      await eventually(
        async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
      );
      await assertHidden(id, /\.pdf of ORDER-0042/);
    });
  }

  test('is hidden after its run has ended, and after new input', async () => {
    const steps = [lookUp('runs'), { call: 'runs', input: { person: '=person' } }];
    const id = await begin('runs', {
      runs: {
        variables: { person: { sensitive: true, 'per-run': true } },
        steps: [{ 'for-each': 'n', in: '=[1]', steps }, look],
      },
    });
    const task = await readers.complain('runs', QUOTE);
    await readers.post(`/admin/external-tasks/${task.id}/renew`, {});
    await readers.answer('runs');
    await assertHidden(id);
  });

  test('is hidden if a caller has put it into a text', async () => {
    const name = 'caller-text';
    const called = (call) => ({ steps: [{ call, input: { message: '=text + "!"' } }] });
    await readers.deploy('far-text', { 'far-text': called('far-text') });
    const calls = ['near', 'far'].map((to) => ({
      flow: `${to}-text`,
      input: { text: '="G-" + person.code' },
      output: { done: '=true' },
    }));
    const flows = {
      [name]: { variables, steps: [lookUp(name), ...calls, clear] },
      'near-text': called(name),
    };
    const id = await begin(name, flows);
    for (const channel of [name, 'far-text']) {
      await readers.retry(await readers.complain(channel, QUOTE));
      await readers.answer(channel);
    }
    await assertHidden(id);
  });

  test('is hidden after a migration has dropped its variable', async () => {
    const steps = [lookUp('moved'), { call: 'moved', id: 'tell', input: { to: '=person' } }, clear, look];
    const id = await begin('moved', { moved: { variables, steps } });
    const plain = [{ call: 'moved', id: 'tell', input: 'none' }, clear, look];
    const deploymentId = await readers.deploy('moved', { moved: { steps: plain } }, 2);
    await readers.post(`/admin/instances/${id}/migrate`, { deploymentId });
    await readers.retry(await readers.complain('moved', QUOTE));
    await readers.answer('moved');
    await assertHidden(id);
  });

  for (const [name, last] of Object.entries({ 'send-held': look, 'send-gone': clear })) {
    test(`is hidden in the texts of a send: ${name}`, async () => {
      const send = { send: name, body: '={text: "Enter G-" + person.code}' };
      const id = await begin(name, {
        [name]: { variables, steps: [lookUp(name), send, last, { wait: { timer: 'P1D' } }] },
      });
      await readers.complain(name, QUOTE);
      await overwrite(id);
      await assertHidden(id);
    });
  }

  for (const [name, handler] of Object.entries({
    uncaught: null,
    rethrown: { steps: [{ call: 'rethrown', id: 'between', input: 'none' }, 'rethrow'] },
  })) {
    test(`is hidden in a BPMN error that is ${name} after its variable has gone`, async () => {
      const call = { call: name, input: { person: '=person' } };
      const steps = [lookUp(name), handler === null ? call : { try: [call], 'on-error': handler }];
      const id = await begin(name, { [name]: { variables, steps } });
      await overwrite(id);
      const error = { errorCode: 'NO', errorMessage: QUOTE };
      await readers.report(await readers.engine.fetchTask(name), 'bpmn-error', error);
      if (handler !== null) await readers.answer(name);
      assert.equal((await readers.engine.instance(id)).status, 'failed');
      await assertHidden(id);
    });
  }

  test('is hidden in the last error of a task, which its handler gets as it was reported', async () => {
    const handler = {
      code: 'SUTRA.EXTERNAL_TASK.TERMINAL',
      'message-variable': 'why',
      steps: [{ call: 'spent', id: 'tell', input: { why: '=why' } }, { set: { why: '=null' } }],
    };
    const steps = [
      lookUp('spent'),
      { try: [{ call: 'spent', input: { person: '=person' }, retry: 2 }], 'on-error': handler },
    ];
    const id = await begin('spent', { spent: { variables, steps } });
    await overwrite(id);
    const failure = { errorMessage: QUOTE, outcome: 'failed', retryable: false };
    await readers.report(await readers.engine.fetchTask('spent'), 'failure', failure);
    const task = await readers.engine.fetchTask('spent');
    assert.deepEqual(task.body, { why: QUOTE });
    await readers.report(task, 'complete', { result: {} });
    await assertHidden(id);
  });

  for (const [name, [code, shown, named]] of Object.entries({
    quoting: ['E-q83920', 'E-[withheld]'],
    ordinary: ['CARD_DECLINED', 'CARD_DECLINED'],
    named: ['EXPIRES_2027', 'EXPIRES_2027', 'EXPIRES_2027'],
  })) {
    const assertCode = async (id, count) => {
      const text = await readers.read(id);
      assert.doesNotMatch(text + readers.engine.log.lines.join(), SECRETS);
      assert.equal(text.split(`"code":"${shown}"`).length - 1, count);
    };

    test(`is hidden in the code of a BPMN error, which the flow gets as it was reported: ${name}`, async () => {
      const call = `thrown-${name}`;
      const tell = { call, id: 'tell', input: { why: '=why' } };
      const handler = {
        code: named,
        'code-variable': 'why',
        steps: [tell, { set: { why: '=null' } }, 'rethrow'],
      };
      const steps = [lookUp(call), { try: [{ call, input: { person: '=person' } }], 'on-error': handler }];
      const id = await begin(call, { [call]: { variables, steps } });
      await overwrite(id);
      const task = await readers.engine.fetchTask(call);
      const error = { errorCode: code, completionId: 'once' };
      await readers.report(task, 'bpmn-error', error);
      await readers.report(task, 'bpmn-error', error);
      const told = await readers.engine.fetchTask(call);
      assert.deepEqual(told.body, { why: code });
      await readers.report(told, 'complete', { result: {} });
      assert.ok((await readers.engine.instance(id)).failure.message.endsWith(shown));
      await assertCode(id, 3);
    });

    test(`is hidden in the code of a failure, which the flow gets as it was reported: ${name}`, async () => {
      const call = `failed-${name}`;
      const terminal = {
        code: 'SUTRA.EXTERNAL_TASK.TERMINAL',
        'code-variable': 'why',
        steps: [{ call, id: 'tell', input: { why: '=why' } }, { set: { why: '=null' } }],
      };
      const handlers = [terminal, { code: named ?? 'OTHER', steps: [look] }];
      const steps = [
        lookUp(call),
        { try: [{ call, input: { person: '=person' }, retry: 2 }], 'on-error': handlers },
      ];
      const id = await begin(call, { [call]: { variables, steps } });
      const task = await readers.engine.fetchTask(call);
      const failure = { errorMessage: 'no', code, outcome: 'failed', retryable: false };
      await readers.report(task, 'failure', failure);
      await readers.report(task, 'failure', failure);
      const told = await readers.engine.fetchTask(call);
      assert.deepEqual(told.body, { why: code });
      await readers.report(told, 'complete', { result: {} });
      await assertCode(id, 1);
    });
  }

  const input = { code: '=person.code' };
  for (const [name, { request, codec, step, isTransient }] of Object.entries({
    json: {},
    path: { request: { method: 'GET', path: '/codes/G-{code}' } },
    repeated: { step: { call: 'peer', retry: { 'max-attempts': 2, 'initial-delay': 'PT0.001S' } } },
    implicit: {
      request: { method: 'GET', path: '/codes/{person.code}' },
      step: { call: 'peer' },
      isTransient: true,
    },
    form: { codec: 'form', isTransient: true },
    sent: {
      request: { method: 'GET', path: '/codes/G-{code}' },
      step: { send: 'peer', body: '={code: person.code}' },
      isTransient: true,
    },
    transient: { request: { method: 'POST', body: '={text: "G-" + code}' }, isTransient: true },
  })) {
    test(`is hidden in the error of a call by HTTP: ${name}`, async (t) => {
      const port = await listen(
        t,
        createServer((_, response) => response.writeHead(400).end(QUOTE)),
      );
      const channel = { name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/`, request, codec };
      const steps = [lookUp(name), step ?? { call: 'peer', input }, look];
      const declared = { person: { sensitive: true, transient: isTransient } };
      const id = await begin(name, { [name]: { variables: declared, steps } }, { channels: [channel] });
      await eventually(
        async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
      );
      await overwrite(id);
      await assertHidden(id);
      assert.doesNotMatch(readers.engine.log.lines.join(), SECRETS);
    });
  }

  for (const [name, given] of Object.entries({
    nothing: { order: '=order' },
    other: { order: '=order', code: '=person.code' },
    beside: { all: '={id: order.id, code: person.code}' },
  })) {
    test(`hides nothing for a task that did not get it: ${name}`, async () => {
      const steps = [lookUp(name), { call: name, input: given }, clear, look];
      const id = await begin(name, { [name]: { variables, steps } });
      await readers.retry(await readers.complain(name, `${order.id} is sold out`));
      await readers.answer(name);
      assert.doesNotMatch(await readers.read(id), /ORD-\[|"withheld"/);
    });
  }

  test('hides nothing for an HTTP request that was made without it', async (t) => {
    const port = await listen(
      t,
      createServer((_, response) => response.writeHead(400).end(`no ${order.id}`)),
    );
    const request = { method: 'GET', path: '/orders/{order.id}' };
    const channels = [{ name: 'peer', transport: 'http', bind: `http://127.0.0.1:${port}/`, request }];
    const id = await begin(
      'asked',
      { asked: { variables, steps: [lookUp('asked'), { call: 'peer' }] } },
      { channels },
    );
    await eventually(
      async () => (await readers.get(`/sutra/incidents?instanceId=${id}`)).incidents.length > 0,
    );
    await overwrite(id);
    await assertHidden(id, /answered 400: no ORD-2027-0042/);
  });

  test('hides nothing in variables, results, user tasks and searches', async () => {
    const pack = { 'user-task': 'Pack', title: '="Pack " + order.id' };
    const steps = [lookUp('kept'), { call: 'kept', output: 'receipt' }, clear, pack];
    const id = await begin('kept', { kept: { variables, steps } });
    await readers.retry(await readers.complain('kept', `${order.id} is late`));
    await readers.answer('kept', { text: `paid ${order.id}` });
    const shown = (await readers.engine.instance(id)).variables;
    assert.deepEqual([shown.order, shown.receipt], [order, { text: `paid ${order.id}` }]);
    assert.equal(
      (await readers.get(`/sutra/user-tasks?instanceId=${id}`)).userTasks[0].name,
      `Pack ${order.id}`,
    );
    assert.ok(await readers.finds(id, `variable=order.id&value=${order.id}`));
    assert.match(await readers.read(id), /ORD-\[withheld\]-0042 is late/);
  });
});
