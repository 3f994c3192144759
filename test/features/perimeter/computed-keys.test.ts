/** A correlation key that is computed from a sensitive variable is hidden like a variable that is. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chain, eight, element, external, job, seven } from '../../server/api/camunda/small-models.ts';
import { accept } from '../../support/accept.ts';
import { anyDatabase } from '../../support/database.ts';
import { decisionModel, inputData, literal } from '../../support/decisions.ts';
import { TestEngine } from '../../support/engine.ts';
import { OPEN_FORM } from '../../support/packages.ts';
import { flowPackage } from './packages.ts';

const SECRET = 'variables: { card: { sensitive: true } }';
const KEYS = `alias: { cut: '=substring(card, 6)', plain: '=upper case(orderId)' }`;

let engine;
before(async () => (engine = await TestEngine.start({ database: await anyDatabase()[0].open() })));
after(() => engine.stop());

function deploy(name, flows, version = '1') {
  return engine.deploy(flowPackage([`name: ${name}, transport: pull`], flows, name, version));
}

async function start(name) {
  const variables = { card: 'Card-4111-1111', orderId: 'order-7' };
  return (await engine.post(`/sutra/processes/${name}/start`, { variables })).body.instanceId;
}

async function assertHidden(id) {
  const instance = await engine.instance(id);
  assert.doesNotMatch(JSON.stringify(instance), /4111-1111/);
  assert.deepEqual(
    instance.aliases.map(({ value }) => value),
    ['[withheld]', 'ORDER-7'],
  );
}

test('a key that is cut from a secret is hidden, also after a migration has dropped it', async () => {
  await deploy('own', { own: `${SECRET}\nsteps: [{ call: own, id: pay, ${KEYS} }]` });
  const id = await start('own');
  await assertHidden(id);
  const deploymentId = await deploy('own', { own: `${SECRET}\nsteps: [{ call: own, id: pay }]` }, '2');
  assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId, accept })).status, 200);
  await assertHidden(id);
});

test('a key that is a field of a computed value is hidden', async () => {
  const keys = KEYS.replace('substring(card, 6)', '{ tail: substring(card, 6) }.tail');
  await deploy('field', { field: `${SECRET}\nsteps: [{ call: field, ${keys} }]` });
  await assertHidden(await start('field'));
});

test('a key is hidden if it takes a part of a date, or names its secret in a string', async () => {
  const set = `{ set: { born: '=if card != null then date("1987-05-06") else null', order: '={card: card}' } }`;
  for (const [name, cut] of Object.entries({
    year: 'born.year',
    named: 'substring(get value(order, "card"), 6)',
  })) {
    const keys = KEYS.replace('substring(card, 6)', cut);
    await deploy(name, { [name]: `${SECRET}\nsteps: [${set}, { call: ${name}, ${keys} }]` });
    await assertHidden(await start(name));
  }
});

test("a called flow's key stays hidden after that flow has returned", async () => {
  await deploy('outer', {
    outer: `${SECRET}\nsteps: [{ flow: inner }, { wait: { timer: P1D } }]`,
    inner: `steps: [{ call: outer, ${KEYS} }]`,
  });
  const id = await start('outer');
  await assertHidden(id);
  await engine.complete(await engine.fetchTask('outer'), {});
  await assertHidden(id);
});

test("the keys of a loop's called flows stay hidden from turn to turn", async () => {
  const loop = `{ for-each: item, in: '=["a", "b", "c"]', steps: [{ flow: each }] }`;
  await deploy('loop', {
    loop: `${SECRET}\nsteps: [${loop}, { wait: { timer: P1D } }]`,
    each: `steps: [{ call: loop, alias: { cut: '=substring(card, 6) + item' } }]`,
  });
  const id = await start('loop');
  for (let turn = 0; turn < 3; turn += 1) {
    await engine.complete(await engine.fetchTask('loop'), {});
    const { aliases } = await engine.instance(id);
    assert.deepEqual(
      aliases.map(({ value }) => value),
      Array(3).fill('[withheld]'),
    );
  }
});

test('a key of under four characters is hidden, in a flow that has returned and after a migration', async () => {
  const keys = `alias: { cut: '=substring(card, 6, 3)', copy: =pin, plain: '=substring(orderId, 7)' }`;
  const outer = `${SECRET}\nsteps: [{ set: { pin: '=substring(card, 1, 2)' } }, { flow: brief }, { wait: { timer: P1D } }]`;
  await deploy('short', { short: outer, brief: `steps: [{ call: short, ${keys} }]` });
  const id = await start('short');
  const check = async () => {
    const instance = await engine.instance(id);
    assert.doesNotMatch(JSON.stringify(instance), /"411"|"Ca"|isSecret/);
    assert.deepEqual(
      instance.aliases.map(({ value }) => value),
      ['[withheld]', '[withheld]', '7'],
    );
    for (const [value, count] of [
      [411, 0],
      [7, 1],
    ])
      assert.equal(
        (await engine.get(`/sutra/instances?processId=short&value=${value}`)).body.instances.length,
        count,
      );
  };
  await check();
  await engine.complete(await engine.fetchTask('short'), {});
  await check();
  const deploymentId = await deploy('short', { short: outer, brief: 'steps: [{ call: short }]' }, '2');
  assert.equal((await engine.post(`/admin/instances/${id}/migrate`, { deploymentId })).status, 200);
  await check();
});

test('withholds a title that is cut from a secret, and shows one from an open variable', async () => {
  const name = 'titled';
  const task = (id, text) =>
    `[{ user-task: ${id}, assignee: ann, title: '=${text}', description: '=${text}' }]`;
  const flow = `variables: { card: { sensitive: true }, tail: { sensitive: false } }
steps:
  - set: { tail: '=substring(card, 11)' }
  - parallel: [${task('cut', '"Card " + substring(card, 11)')}, ${task('open', '"Ends " + upper case(tail)')}]`;
  await deploy(name, { [name]: flow });
  const { userTasks } = (await engine.get(`/sutra/user-tasks?instanceId=${await start(name)}`)).body;
  const tasks = await Promise.all(
    userTasks.map(async ({ id }) => (await engine.get(`/sutra/user-tasks/${id}`)).body),
  );
  assert.deepEqual(
    new Set(tasks.flatMap((each) => [each.name, each.description])),
    new Set(['[withheld]', 'Ends 1111']),
  );
});

test('shows no quotation when there are more than it can remember, and other data until then', async () => {
  const flow = `${SECRET}\nsteps: [{ set: { card: null } }, { call: many }, { wait: { timer: P1D } }]`;
  await deploy('many', { many: flow });
  for (const [count, length, orderId] of [
    [500, 500, 'order-7'],
    [1, 300_000, 'order-7'],
    [600, 500, undefined],
  ]) {
    const card = Array.from({ length: count }, (_, index) => `secret-${index}-`.padEnd(length, `${index}.`));
    const variables = { card, notes: card.map((each) => `was ${each}`), orderId: 'order-7' };
    const id = (await engine.post('/sutra/processes/many/start', { variables })).body.instanceId;
    await engine.complete(await engine.fetchTask('many'), {});
    const instance = await engine.instance(id);
    assert.equal(JSON.stringify(instance).includes('secret-'), false);
    assert.equal(instance.variables.orderId, orderId);
  }
});

async function taskOf(name, steps, variables) {
  await deploy(name, { [name]: `${SECRET}\nsteps: [${steps}]` });
  const { instanceId } = (await engine.post(`/sutra/processes/${name}/start`, { variables })).body;
  const [{ id }] = (await engine.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks;
  return (await engine.get(`/sutra/user-tasks/${id}`)).body;
}

test('withholds a title that adds to a secret, or quotes one that is too short for a search', async () => {
  const card = { number: '4111-1111', cvc: '737', limit: 52_000, isStolen: true };
  for (const [name, text, expected] of [
    ['sum', 'card.limit + 1', '[withheld]'],
    ['brief', '"Code " + card.cvc', '[withheld]'],
    ['flag', '"Stolen: " + string(card.isStolen)', '[withheld]'],
    ['item', '"Code " + orders[1].card.cvc', '[withheld]'],
    ['whole', '"Room 737, " + shop + ": " + card.number', 'Room [withheld], B: [withheld]'],
    ['other', 'count(orders) + 1', '2'],
  ]) {
    const step = `{ user-task: check, assignee: ann, title: '=${text}' }`;
    const task = await taskOf(`title-${name}`, step, { card, orders: [{ card }], shop: 'B' });
    assert.equal(task.name, expected, text);
  }
});

test('a former secret of which only the start is remembered is hidden to its end', async () => {
  const card = ['x'.repeat(256_000), Array.from({ length: 1_000 }, (_, index) => `line${index}`).join()];
  const steps = `{ set: { card: null } }, { user-task: read, assignee: ann, description: '=notes[2]' }`;
  const task = await taskOf('prefix', steps, { card, notes: card.map((each) => `was ${each}`) });
  assert.equal(task.description.slice(0, 30), 'was [withheld]');
});

test('withholds a title that flattens an object with a short secret', async () => {
  const flow = `${SECRET}\nsteps: [{ user-task: See, assignee: ann, title: =string(order) }]`;
  await deploy('flat', { flat: flow });
  for (const [order, expected] of [
    [{ card: '737' }, /^\[withheld\]$/],
    [{ room: '737' }, /737/],
  ]) {
    const { instanceId } = (await engine.post('/sutra/processes/flat/start', { variables: { order } })).body;
    const [task] = (await engine.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks;
    assert.match(task.name, expected);
  }
});

test('withholds a title that cuts a text or object with a secret in it', async () => {
  const card = 'Visa-4539-1488-0343';
  const order = { id: 'a-1488', card };
  const note = `declined: ${card} is blocked`;
  const variables = { card, order, orders: [{ ...order, note }], note };
  for (const [name, text, expected, first = ''] of [
    ['object', 'substring(string(order), 1, 32)', '[withheld]'],
    ['replaced', 'replace(string(orders), "-", " ")', '[withheld]'],
    ['note', 'substring(note, 1, 22)', '[withheld]'],
    ['former', 'substring(note, 1, 22)', '[withheld]', '{ set: { card: null, order: null, orders: null } },'],
    ['listed', 'substring(orders[1].note, 1, 22)', '[withheld]'],
    ['quoted', 'upper case(string(order.id)) + " " + note', 'A-1488 declined: [withheld] is blocked'],
    ['count', 'string(count(orders)) + " orders"', '1 orders'],
    ['ids', 'string join(for each in orders return each.id, ",")', 'a-1488'],
  ]) {
    const steps = `${first} { user-task: check, assignee: ann, title: '=${text}' }`;
    assert.equal((await taskOf(`part-${name}`, steps, variables)).name, expected, name);
  }
});

test('a secret with a quote and a line break is hidden in a flattened object', async () => {
  const steps = `{ set: { text: =string(order) } }, { user-task: read, assignee: ann, title: =text }`;
  const task = await taskOf('escaped', steps, { order: { card: 'Mc"Donald\nStreet 5' } });
  assert.equal(task.name, '{card: "[withheld]"}');
  assert.doesNotMatch(JSON.stringify(await engine.instance(task.instanceId)), /Donald/);
});

test('a former secret of which only the start is remembered is hidden to its end if it is escaped', async () => {
  const card = ['x'.repeat(256_000), Array.from({ length: 800 }, (_, index) => `"l${index}"`).join(', ')];
  const steps = `{ set: { card: null } }, { user-task: first, assignee: ann },
    { set: { text: '=string({ note: notes[2] })' } }, { user-task: read, assignee: ann, description: =text }`;
  const { id, instanceId } = await taskOf('long', steps, { card, notes: card.map((each) => `was ${each}`) });
  await engine.post(`/sutra/user-tasks/${id}/complete`, { user: 'ann' });
  const [next] = (await engine.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks;
  const { description } = (await engine.get(`/sutra/user-tasks/${next.id}`)).body;
  assert.equal(description.slice(0, 40), '{note: "was [withheld]');
});

test('hides a variable, key or input that is cut from data with a secret in it', async () => {
  const card = 'Visa-4539-1488-0343';
  const variables = {
    order: { id: 'a-1488', card },
    pin: { id: 'b', card: '737' },
    note: `declined: ${card}`,
  };
  for (const [name, text, shown] of [
    ['flat', 'substring(string(order), 1, 32)', null],
    ['note', 'substring(note, 1, 22)', null],
    ['spaced', 'replace(note, "-", " ")', null],
    ['split', 'split(note, "Visa-")[2]', null],
    ['short', 'string(pin)', null],
    ['beside', 'substring(note, 1, 8)', 'declined'],
    ['other', 'substring(order.id, 3)', '1488'],
    ['copy', '[order.id, substring(note, 1, 22)][1]', 'a-1488'],
  ]) {
    const id = `cut-${name}`;
    const steps = `{ set: { x: '=${text}' } }, { call: ${id}, input: { y: '=${text}' }, alias: { k: '=${text}' } }`;
    await deploy(id, { [id]: `${SECRET}\nsteps: [${steps}, { user-task: last }]` });
    const { instanceId } = (await engine.post(`/sutra/processes/${id}/start`, { variables })).body;
    const task = await engine.fetchTask(id);
    const viewsOf = (paths) => Promise.all(paths.map(async (path) => (await engine.get(path)).body));
    const paths = [`/sutra/instances/${instanceId}`, `/sutra/instances/${instanceId}/history`];
    const open = await viewsOf([...paths, `/sutra/external-tasks/${task.id}`]);
    await engine.complete(task, {});
    const [instance, history] = await viewsOf(paths);
    assert.deepEqual(
      [instance.variables.x, instance.hiddenVariables.includes('x')],
      [shown ?? undefined, !shown],
      name,
    );
    assert.equal(instance.aliases[0].value, shown ?? '[withheld]', name);
    assert.ok(
      !JSON.stringify([open, instance, history]).includes(JSON.stringify(task.body.y)) === !shown,
      name,
    );
  }
});

test('hides a cut that stands only in a request, or that a decision has made', async () => {
  const variables = { card: 'Visa-4539-1488-0343', note: 'declined: Visa-4539-1488-0343' };
  const cut = (id, length) =>
    decisionModel(inputData('note') + literal(id, `substring(note, 1, ${length})`, { inputs: ['note'] }), id);
  const steps = `{ decide: long, output: long }, { decide: brief, output: brief },
    { call: decided, input: { y: '=substring(note, 16, 9)' } }`;
  const files = flowPackage(
    ['name: decided, transport: pull'],
    { decided: `${SECRET}\nsteps: [${steps}]` },
    'decided',
  );
  await engine.deploy({
    ...files,
    'rules/long.dmn': cut('long', 18),
    'rules/brief.dmn': cut('brief', 8),
  });
  const { instanceId } = (await engine.post('/sutra/processes/decided/start', { variables })).body;
  const task = await engine.fetchTask('decided');
  assert.deepEqual(task.body, { y: '4539-1488' });
  assert.equal((await engine.instance(instanceId)).variables.brief, 'declined');
  for (const path of [
    `instances/${instanceId}`,
    `instances/${instanceId}/history`,
    `external-tasks/${task.id}`,
  ])
    assert.doesNotMatch(
      JSON.stringify((await engine.get(`/sutra/${path}`)).body),
      /Visa-453|4539-1488/,
      path,
    );
});

test('a cut that its author has declared open is shown', async () => {
  const variables = 'variables: { card: { sensitive: true }, tail: { sensitive: false } }';
  const steps = `{ set: { tail: '=substring(order.card, 16)' } }, { user-task: last }`;
  await deploy('open', { open: `${variables}\nsteps: [${steps}]` });
  const order = { card: 'Visa-4539-1488-0343' };
  const { instanceId } = (await engine.post('/sutra/processes/open/start', { variables: { order } })).body;
  assert.equal((await engine.instance(instanceId)).variables.tail, '0343');
});

const NOTED = { card: 'Visa-4539-1488-0343', note: 'declined: Visa-4539-1488-0343' };

async function variablesAfter(name, steps, files = {}, given = NOTED) {
  const variables = 'variables: { card: { sensitive: true }, tail: { sensitive: false } }';
  const flows = { [name]: `${variables}\nsteps: [${steps}, { user-task: last }]` };
  const own = flowPackage([`name: ${name}, transport: pull`], flows, name);
  await engine.deploy({ ...own, ...files });
  const { instanceId } = (await engine.post(`/sutra/processes/${name}/start`, { variables: given })).body;
  return (await engine.instance(instanceId)).variables;
}

test('a cut of a quotation is shown if its variable is declared open, and so is a part of that', async () => {
  const steps = `{ set: { tail: '=substring(note, 21)' } }, { set: { part: '=substring(tail, 6)' } },
    { set: { head: '=substring(note, 1, 19)' } }`;
  assert.deepEqual(await variablesAfter('open-quote', steps), { tail: '1488-0343', part: '0343' });
});

test('an open variable that quotes the whole secret opens no cut of it', async () => {
  const steps = `{ set: { tail: =note } }, { set: { head: '=substring(note, 1, 19)' } }`;
  assert.doesNotMatch(JSON.stringify(await variablesAfter('open-whole', steps)), /4539/);
});

test('a cut of a cut is hidden, also in the same turn or by a decision', async () => {
  const steps = `{ set: { head: '=substring(note, 1, 24)' } }, { set: { again: '=substring(head, 16)' } },
    { set: { longer: '=head + "!"' } }, { set: { third: '=substring(longer, 11, 8)' } },
    { decide: part, output: decided }, { set: { beside: '=substring(head, 1, 8)' } }`;
  const part = literal('part', 'substring(head, 13, 10)', { inputs: ['head'] });
  const files = { 'rules/part.dmn': decisionModel(inputData('head') + part, 'part') };
  const shown = await variablesAfter('chain', steps, files);
  assert.doesNotMatch(JSON.stringify(shown), /453/);
  assert.equal(shown.beside, 'declined');
});

test('a decision shows neither a cut of an object with a secret, nor what it calculates from a secret field', async () => {
  const order = { id: 'order-7', card: '4539148803436467', total: 1000 };
  for (const [name, text, shown] of [
    ['flat', 'substring(string(order), 26, 12)', undefined],
    ['calculated', 'number(order.card, null, null) * 3', undefined],
    ['constant', 'if starts with(order.card, "4") then "visa" else "other"', undefined],
    ['beside', 'order.total * 2', 2000],
    ['cut-beside', 'substring(order.id, 1, 5)', 'order'],
  ]) {
    const model = decisionModel(inputData('order') + literal('part', text, { inputs: ['order'] }), 'part');
    const files = { 'rules/part.dmn': model };
    const variables = await variablesAfter(
      `dmn-${name}`,
      '{ decide: part, output: x }, { set: { isDone: true } }',
      files,
      { order },
    );
    assert.deepEqual([variables.x, variables.isDone], [shown, true], name);
  }
});

test("hides what Camunda's FEEL encodes from a quotation, and what JUEL cuts from it", async () => {
  const ofEight = [
    '<zeebe:output source="=to base64(note)" target="encoded"/>',
    '<zeebe:output source="=substring(to base64(note), 14, 16)" target="part"/>',
    '<zeebe:output source="=to base64(&quot;hello&quot;)" target="plain"/>',
  ];
  const ofSeven = [
    '<camunda:outputParameter name="part">${note.substring(0, 22)}</camunda:outputParameter>',
    '<camunda:outputParameter name="plain">${note.substring(0, 8)}</camunda:outputParameter>',
  ];
  const secret = '<q:variables><q:variable name="card" sensitive="true"/></q:variables>';
  for (const [name, fileOf, mappings, last, plain] of [
    ['encoding', eight, `<zeebe:ioMapping>${ofEight.join('')}</zeebe:ioMapping>`, job, 'aGVsbG8='],
    ['juel', seven, `<camunda:inputOutput>${ofSeven.join('')}</camunda:inputOutput>`, external, 'declined'],
  ]) {
    const steps = element('intermediateThrowEvent', 'n', '', mappings) + last('last') + chain('n', 'last');
    await engine.deploy({
      'package.yaml': `dialect: camunda${fileOf === eight ? 8 : 7}\nlabels: { tenant: acme, module: ${name}, version: '1' }`,
      'bpmn/model.bpmn': fileOf(name, 'n', steps).replace(
        /<bpmn:process [^>]*>/,
        `$&<bpmn:extensionElements xmlns:q="urn:sutra:q:1.0">${secret}</bpmn:extensionElements>`,
      ),
    });
    const { body } = await engine.post(`/sutra/processes/${name}/start`, { variables: NOTED });
    assert.deepEqual((await engine.instance(body.instanceId)).variables, { plain });
  }
});

test('hides a short secret as a word of a text, also after its variable has gone', async () => {
  const variables = 'variables: { cvc: { sensitive: true }, grade: { sensitive: true } }';
  const steps = `{ call: NAME, input: { code: =cvc } }, { user-task: decide, form: open },
    { set: { cvc: null, grade: null } }, { user-task: last }`;
  const typed = {
    reason: 'the code was 737.',
    bare: '737',
    named: 'has grade B',
    unnamed: 'it is B',
    b: 'B',
    other: 'plan A for ORD-737-1',
  };
  const name = 'short-words';
  const flows = { [name]: `${variables}\nsteps: [${steps.replace('NAME', name)}]` };
  await engine.deploy({ ...flowPackage([`name: ${name}, transport: pull`], flows, name), ...OPEN_FORM });
  const start = { variables: { cvc: '737', grade: 'B' } };
  const { instanceId } = (await engine.post(`/sutra/processes/${name}/start`, start)).body;
  await engine.complete(await engine.fetchTask(name), {});
  const [task] = (await engine.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks;
  assert.ok((await engine.post(`/sutra/user-tasks/${task.id}/complete`, { variables: typed })).status < 300);
  const shown = (await engine.instance(instanceId)).variables;
  assert.deepEqual(shown, { other: typed.other });
});

test('a short secret that the input quotes stays hidden, and short data beside a secret is shown', async () => {
  const steps = `{ set: { cur: =card.currency, req: '={card: card, amount: order.amount}' } },
    { call: beside, input: { req: =req } }, { set: { card: null, req: null } }, { user-task: last }`;
  await deploy('beside', { beside: `variables: { card: { sensitive: true } }\nsteps: [${steps}]` });
  const order = { amount: 120, currency: 'EUR', text: 'costs 120 EUR' };
  const variables = { card: { cvc: '737', currency: 'EUR' }, order, why: 'my code is 737' };
  const { instanceId } = (await engine.post('/sutra/processes/beside/start', { variables })).body;
  const task = await engine.fetchTask('beside');
  const failure = { workerId: 'worker-1', lockToken: task.lockToken, retries: 1, retryTimeout: 'PT0S' };
  await engine.post(`/sutra/external-tasks/${task.id}/failure`, { ...failure, errorMessage: '120 EUR, 737' });
  assert.equal((await engine.get(`/sutra/external-tasks/${task.id}`)).body.lastError, '120 EUR, [withheld]');
  assert.deepEqual((await engine.instance(instanceId)).variables, { order });
  await engine.complete(await engine.fetchTask('beside'), {});
  assert.equal((await engine.instance(instanceId)).variables.why, undefined);
});

test("hides a part of a card's code, and a number that is calculated from it", async () => {
  const steps = `{ set: { part: '=substring(note, 10)', next: '=number(substring(note, 9), null, null) + 111' } },
    { set: { beside: '=substring(note, 1, 2)' } }`;
  const given = { card: '737', note: 'my code 737' };
  assert.deepEqual(await variablesAfter('short-cut', steps, {}, given), { beside: 'my', tail: null });
});
