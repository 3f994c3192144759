/** The bytes that a turn of a loop writes depend neither on the length of its list nor on the runs that have ended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { compilePackage } from '../../definitions/package/package.ts';
import { LargeValues } from '../../engine/commit/read/large-values.ts';
import { advance } from '../../engine/core/advance.ts';
import { encodePart } from '../../engine/core/state/snapshot-codec.ts';
import { isPage, isPaged, joinPages, splitIntoPages } from '../../engine/core/state/snapshot-pages.ts';
import { valueIdOf } from '../../engine/store/instances/values.ts';
import { partOfKey } from '../../engine/turns/implicit-key.ts';
import { InstanceParts } from '../../engine/turns/instance-parts.ts';
import { inbound } from '../core/instance.ts';
import { external, file } from '../definitions/dialects/camunda7-file.ts';
import { compileVendor } from '../definitions/dialects/vendor-file.ts';
import { call, looped, start, task, undoable } from '../support/model-builder.ts';
import { each, standardLoop } from '../support/model-parts.ts';
import { processModel } from '../support/process-model.ts';

const [SHORT, LONG, MEASURED_TURNS] = [100, 500, 5];

function flow(...steps) {
  const files = {
    'package.yaml': 'labels: { tenant: a, module: b, version: "1" }',
    'channels.yaml': 'channels: [{ name: book, transport: pull }, { name: undo, transport: pull }]',
    'flows/p.yaml': JSON.stringify({ steps }),
  };
  const { model, findings } = compilePackage(
    Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })),
  );
  assert.ok(model, JSON.stringify(findings));
  return model.processes.get('p');
}

const book = { call: 'book', input: { line: '=line' }, output: 'booking' };
const withUndo = { ...book, compensate: [{ call: 'undo', input: { line: '=line' }, output: 'undone' }] };
const forEach = (step, more = {}) => ({ 'for-each': 'line', in: '=lines', steps: [step], ...more });
const inTurn = { 'one-by-one': true };
const collect = { collect: { bookings: 'booking' } };
const undoAll = { compensate: 'all' };
const bpmn = (...nodes) => processModel('p', [start('s'), ...nodes], ['s -> c']);
const camunda7 = (attributes) => {
  const loop = `<bpmn:multiInstanceLoopCharacteristics camunda:collection="lines" camunda:elementVariable="line" ${attributes}/>`;
  return compileVendor(file(external('n').replace('</bpmn:serviceTask>', `${loop}</bpmn:serviceTask>`)))
    .processes[0];
};
const bpmnCall = call('c', 'book', { params: { n: 'loopCounter' } });

/** Each row has a process, and the points at which to measure, as multiples of the list's length. */
const loops = {
  'one by one': [() => flow(forEach(book, inTurn)), [0.1]],
  'one by one, with collect': [() => flow(forEach(book, { ...inTurn, ...collect })), [0.9]],
  'one by one, with undo steps': [() => flow(forEach(withUndo, inTurn), undoAll), [0.9, 1.1]],
  'at once, with collect and undo steps': [() => flow(forEach(withUndo, collect), undoAll), [0.5, 1.1]],
  'one by one inside a loop at once': [
    () => flow({ 'for-each': 'part', in: '=[1]', steps: [forEach(book, inTurn)] }),
    [0.1],
  ],
  'repeat, with undo steps': [
    () =>
      flow(
        { set: { line: 1 } },
        { repeat: { until: '=false', 'at-most': 1000 }, steps: [withUndo] },
        undoAll,
      ),
    [0.9],
  ],
  'BPMN, with a limit on open runs': [
    () => bpmn(looped(bpmnCall, each('line in lines', { maxActiveRuns: 5, output: 'id -> ids' }))),
    [0.1],
  ],
  'BPMN, a standard loop with compensation': [
    () => bpmn(...undoable(looped(bpmnCall, standardLoop({ condition: 'true' })), task('u'))),
    [0.9],
  ],
  'Camunda 7, sequential': [() => camunda7('isSequential="true"'), [0.1]],
};

const pagesInOrder = (root, pages) =>
  new Map(joinPages(root, (id) => pages.get(id)).ids.map((id) => [id, pages.get(id)]));

/** Answers the oldest call in each turn, and gives the mean bytes of a turn at each point. */
function bytesAt(process, length, points, hasFormat5) {
  const context = {
    instanceId: '01900000-0000-7000-8000-000000000000',
    deploymentId: 'd',
    nowMs: 0,
    hasFormat5,
  };
  const lines = Array.from({ length }, (_, n) => ({ reference: valueIdOf(String(n)), amount: n + 0.5 }));
  const [parts, values, sends, known] = [
    new InstanceParts(null, null),
    new LargeValues(),
    [],
    { values: new Set<string>(), pages: new Map<string, string>() },
  ];
  let snapshot = null;
  const turn = (stimulus, choice) => {
    const given = snapshot && { ...snapshot, parts: parts.chosen(choice) };
    const result = advance(process, given, stimulus, context);
    if (result.kind === 'incomplete') return turn(stimulus, 'all');
    const { parts: changed = [], ...main } = result.snapshot;
    assert.equal(main.status, 'running');
    parts.replace(choice, changed);
    snapshot = main;
    sends.push(...result.effects.filter(({ kind }) => kind === 'send'));
    return changed;
  };
  const answer = () => {
    const { channel, idempotencyKey: key } = sends.shift();
    return turn(
      { kind: 'message', channel, key, aliases: [], message: inbound({ id: valueIdOf(key) }) },
      partOfKey(key),
    );
  };
  const write = (changedParts) => {
    const { text, inserts, deletes, pageDeletes } = values.write(snapshot, known, hasFormat5);
    for (const { id, data } of inserts) if (!isPage(data)) known.values.add(id);
    for (const { id } of deletes) known.values.delete(id);
    const pages = new Map([...known.pages, ...inserts.map(({ id, data }) => [id, data])]);
    known.pages = isPaged(text) ? pagesInOrder(text, pages) : new Map();
    const written = [
      text,
      ...inserts.map(({ id, data }) => id + data),
      ...[...deletes, ...pageDeletes].map(({ id }) => id),
    ];
    return [...written, ...changedParts.map(encodePart)].join('').length;
  };
  const startEventId = process.children.find((id) => process.nodes.get(id).kind === 'startEvent');
  turn({ kind: 'start', startEventId, message: null, variables: { lines }, replyTo: null }, null);
  let turnCount = 0;
  return points.map((point) => {
    for (; turnCount < point * length; turnCount += 1) answer();
    write([]);
    let bytes = 0;
    for (let left = MEASURED_TURNS; left > 0; left -= 1, turnCount += 1) bytes += write(answer());
    return Math.round(bytes / MEASURED_TURNS);
  });
}

for (const [what, [processOf, points]] of Object.entries(loops)) {
  test(`a turn of a long loop writes about what one of a short loop does: ${what}`, (t) => {
    const [short, long] = [SHORT, LONG].map((length) => bytesAt(processOf(), length, points, true));
    t.diagnostic(`${short.join(' and ')} bytes with ${SHORT} items, ${long.join(' and ')} with ${LONG}`);
    for (const [index, bytes] of long.entries())
      assert.ok(bytes < 2 * short[index], `${short[index]} and ${bytes} bytes`);
  });
}

test('the pages of a list that grows at one end and shrinks at the other stay large', () => {
  const records = [];
  let stored = new Map();
  for (let id = 0; id < 1_000; id += 1) {
    if (records.push({ id, same: 'x'.repeat(300), state: 'ready' }) > 200) records.shift();
    const { root, pages } = splitIntoPages(JSON.stringify({ id, records, last: id }), stored, valueIdOf);
    const addedCount = [...pages.keys()].filter((each) => !stored.has(each)).length;
    assert.ok(
      stored.size === 0 || (addedCount <= 10 && pages.size < 120),
      `${addedCount} of ${pages.size} pages are new`,
    );
    if (isPaged(root)) stored = pagesInOrder(root, pages);
  }
});

test('below format 5 a loop keeps the form of release 0.4.0, which grows', () => {
  const [short, long] = [SHORT, LONG].map(
    (length) => bytesAt(flow(forEach(book, inTurn)), length, [0.1], false)[0],
  );
  assert.ok(long > 4 * short, `${short} and ${long} bytes`);
});

test('the pages of a changed text give that text again, none cuts a string, and only the changed ones are hashed', () => {
  const tricky = fc.string({
    unit: fc.constantFrom(',', '"', '\\', '#', 'ü', '\u{1f600}', ']', '1'),
    maxLength: 30,
  });
  fc.assert(
    fc.property(
      fc.array(tricky, { minLength: 1, maxLength: 20 }),
      fc.integer({ min: 500, max: 3_000 }),
      (words, length) => {
        const strings = Array.from(
          { length },
          (_, n) => `${words[n % words.length]}text ${n}${words[(n + 1) % words.length]}`,
        );
        const textOf = (names) => JSON.stringify(names.map((name) => ({ state: 'waiting', name })));
        const earlier = splitIntoPages(textOf(strings), new Map(), valueIdOf);
        strings.splice(length / 2, 1, ...words);
        const text = textOf(strings);
        let hashedCount = 0;
        const { root, pages } = splitIntoPages(
          text,
          pagesInOrder(earlier.root, earlier.pages),
          (page) => (hashedCount++, valueIdOf(page)),
        );
        assert.ok(hashedCount <= 12, `${hashedCount} of ${pages.size} pages were hashed`);
        assert.ok(isPaged(root) && root.length < 1_100);
        const { text: joined, ids } = joinPages(root, (id) => pages.get(id));
        assert.deepEqual([joined, new Set(ids)], [text, new Set(pages.keys())]);
        const stored = [...pages.values()].join('\n');
        let at = 0;
        for (const each of strings) assert.ok((at = stored.indexOf(JSON.stringify(each), at)) >= 0);
        assert.equal(joinPages(root, (id) => (id === ids.at(-1) ? undefined : pages.get(id))).text, null);
      },
    ),
    { numRuns: 30 },
  );
});
