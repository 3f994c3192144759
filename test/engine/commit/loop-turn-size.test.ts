/** What a turn of a loop writes, parses and serialises depends neither on the length of its list nor on the runs that have ended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { compilePackage } from '../../../definitions/package/package.ts';
import { BatchSize } from '../../../engine/commit/batch-size.ts';
import { LargeValues } from '../../../engine/commit/read/large-values.ts';
import { advance } from '../../../engine/core/advance.ts';
import { withChunk } from '../../../engine/core/state/long-lists.ts';
import { encodePart } from '../../../engine/core/state/snapshot-codec.ts';
import { isPaged, joinPages, splitIntoPages } from '../../../engine/core/state/snapshot-pages.ts';
import { valueIdOf } from '../../../engine/store/instances/values.ts';
import { partOfKey } from '../../../engine/turns/implicit-key.ts';
import { InstanceParts } from '../../../engine/turns/instance-parts.ts';
import { external, file } from '../../definitions/vendors/camunda7-file.ts';
import { compileVendor } from '../../definitions/vendors/vendor-file.ts';
import { jsonLengthOf } from '../../support/json-length.ts';
import { call, looped, start, task, undoable } from '../../support/model-builder.ts';
import { each, standardLoop } from '../../support/model-parts.ts';
import { processModel } from '../../support/process-model.ts';
import { NO_UNDO_PARTS, withSizes } from '../../support/tiny-storage.ts';
import { directory, inbound } from '../core/instance.ts';

const [SHORT, LONG] = [100, 500];

const directories = new WeakMap();

function flow(...steps) {
  const files = {
    'package.yaml': 'labels: { tenant: a, module: b, version: "1" }',
    'channels.yaml': 'channels: [{ name: book, transport: pull }, { name: undo, transport: pull }]',
    'flows/p.yaml': JSON.stringify({ steps }),
    'flows/line.yaml': JSON.stringify({
      inputs: { line: 'any', order: { type: 'any', optional: true } },
      steps: [withUndo, confirm],
    }),
  };
  const { model, findings } = compilePackage(
    Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })),
  );
  assert.ok(model, JSON.stringify(findings));
  directories.set(model.processes.get('p'), directory({ d: [...model.processes.values()] }));
  return model.processes.get('p');
}

const book = { call: 'book', input: { line: '=line' }, output: 'booking' };
const withUndo = { ...book, compensate: [{ call: 'undo', input: { line: '=line' }, output: 'undone' }] };
const confirm = { ...book, id: 'confirm' };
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

/** The measured turns, as multiples of the list's length. */
const [EARLY, DOING, UNDOING] = [
  [0.1, 0.15],
  [0, 0.99],
  [1.01, 1.99],
];

/** Each row has a process, and the turns to measure. */
const loops = {
  'one by one': [() => flow(forEach(book, inTurn)), [EARLY]],
  'one by one, with collect': [() => flow(forEach(book, { ...inTurn, ...collect })), [DOING]],
  'one by one, with undo steps': [() => flow(forEach(withUndo, inTurn), undoAll), [DOING, UNDOING]],
  'after a loop with undo steps': [
    () => flow(forEach(withUndo, inTurn), forEach({ ...book, id: 'again' }, { ...inTurn, id: 'second' })),
    [[1.1, 1.15]],
  ],
  'at once, with collect': [() => flow(forEach(book, collect)), [[0.9, 0.95]]],
  'at once, with undo steps': [() => flow(forEach(withUndo, collect), undoAll), [DOING, UNDOING]],
  'at once, with an undo step in each open run': [
    () => flow(forEach(null, { steps: [withUndo, confirm] }), undoAll),
    [[0.9, 0.95]],
  ],
  'at once, over a called flow with undo steps': [
    () => flow(forEach({ flow: 'line', input: { line: '=line' } }), undoAll),
    [
      [0, 1.99],
      [2.01, 2.99],
    ],
  ],
  'one by one inside a loop at once': [
    () => flow({ 'for-each': 'part', in: '=[1]', steps: [forEach(book, inTurn)] }),
    [EARLY],
  ],
  'repeat, with undo steps': [
    () =>
      flow(
        { set: { line: 1 } },
        { repeat: { until: '=false', 'at-most': 1000 }, steps: [withUndo] },
        undoAll,
      ),
    [DOING],
  ],
  'BPMN, with a limit on open runs': [
    () => bpmn(looped(bpmnCall, each('line in lines', { maxActiveRuns: 5, output: 'id -> ids' }))),
    [EARLY],
  ],
  'BPMN, with a limit on open runs and compensation': [
    () =>
      bpmn(
        ...undoable(
          looped(bpmnCall, each('line in lines', { maxActiveRuns: 5, output: 'id -> ids' })),
          task('u'),
        ),
      ),
    [DOING],
  ],
  'BPMN, a standard loop with compensation': [
    () => bpmn(...undoable(looped(bpmnCall, standardLoop({ condition: 'true' })), task('u'))),
    [DOING],
  ],
  'Camunda 7, sequential': [() => camunda7('isSequential="true"'), [EARLY]],
};

const pagesInOrder = (root, pages) =>
  new Map(joinPages(root, (id) => pages.get(id)).ids.map((id) => [id, pages.get(id)]));

/** Answers the oldest call in each turn. For each span of turns, it gives the means of the bytes written and of the JSON handled. */
async function costsOf(process, length, spans, layout) {
  const context = {
    instanceId: '01900000-0000-7000-8000-000000000000',
    deploymentId: 'd',
    nowMs: 0,
    calls: directories.get(process),
  };
  const lines = Array.from({ length }, (_, n) => ({ reference: valueIdOf(String(n)), amount: n + 0.5 }));
  const [parts, sends] = [new InstanceParts(null, null), []];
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
  let [values, text] = [null, ''];
  /** A turn has no database here, so it fails if it needs a row that this replica has not cached. */
  const storedTurn = async () => {
    const rows = [{ id: context.instanceId, snapshot: text }];
    const [read] = (await values.read(null, rows, new BatchSize(1))).values();
    snapshot = read.snapshot;
    const changedParts = answer();
    const { inserts, deletes, pageDeletes, ...row } = values.write(snapshot, read.ids);
    text = row.text;
    const written = [
      text,
      ...inserts.map(({ id, data }) => id + data),
      ...[...deletes, ...pageDeletes].map(({ id }) => id),
    ];
    return [...written, ...changedParts.map((part) => encodePart(part, snapshot))].join('').length;
  };
  const startEventId = process.children.find((id) => process.nodes.get(id).kind === 'startEvent');
  const starting = { kind: 'start', startEventId, message: null, variables: { lines }, replyTo: null };
  // A loop keeps the layout that it gets in its first turn.
  withSizes(layout, () => turn(starting, null));
  let turnCount = 0;
  const costs = [];
  for (const [from, to] of spans) {
    for (; turnCount < from * length; turnCount += 1) answer();
    values = new LargeValues();
    ({ text } = values.write(snapshot));
    const first = turnCount;
    let bytes = 0;
    const json = await jsonLengthOf(async () => {
      for (; turnCount < to * length; turnCount += 1) bytes += await storedTurn();
    });
    costs.push({
      bytes: Math.round(bytes / (turnCount - first)),
      json: Math.round(json / (turnCount - first)),
    });
  }
  return costs;
}

async function assertFlat(t, processOf, spans, measures, layout = {}) {
  const short = await costsOf(processOf(), SHORT, spans, layout);
  const long = await costsOf(processOf(), LONG, spans, layout);
  const figures = JSON.stringify({ short, long });
  t.diagnostic(figures);
  for (const [index, cost] of long.entries())
    for (const measure of measures) assert.ok(cost[measure] < 2 * short[index][measure], figures);
}

for (const [what, [processOf, spans]] of Object.entries(loops))
  test(`a turn of a long loop costs about what one of a short loop does: ${what}`, (t) =>
    assertFlat(t, processOf, spans, ['bytes', 'json']));

test('a turn does not grow with the runs that give one large value to a flow', (t) => {
  const order = { set: { order: '=for i in 1..600 return { sku: "article", n: i }' } };
  const loop = forEach({ flow: 'line', input: { line: '=line', order: '=order' } });
  return assertFlat(t, () => flow(order, loop, undoAll), [EARLY], ['bytes', 'json']);
});

test('a turn writes only its own pages of open runs that stay in the snapshot', (t) => {
  const spans = [
    [0.5, 0.55],
    [1.1, 1.15],
  ];
  return assertFlat(t, () => flow(forEach(withUndo, collect), undoAll), spans, ['bytes'], NO_UNDO_PARTS);
});

test('a list has few chunks, of which a turn writes at most 1,024 entries, and each entry at most seven times', () => {
  let [chunks, writtenCount] = [[], 0];
  for (let length = 0; length < 100_000; length += 16) {
    chunks = withChunk(
      chunks,
      Array.from({ length: 16 }, (_, index) => length + index),
    );
    writtenCount += chunks.at(-1).length;
    assert.ok(chunks.at(-1).length <= 1_024 && chunks.length <= 7 + length / 1_024);
  }
  assert.ok(writtenCount <= 7 * 100_000 && chunks.flat().every((entry, index) => entry === index));
});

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
