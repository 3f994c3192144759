/** Random sagas around one loop that is long enough for several chunks. The flows of generate.ts would grow too much with such loops. */

export function generateLongLoop(random) {
  const call = (id, items, names, more = {}) => ({
    call: 'work',
    id,
    input: { at: `=[${items}]`, given: `=[${names}]` },
    ...more,
  });
  const undoable = (number, items, output) =>
    call(`sure${number}`, items, 'order', { output, compensate: [call(`sure${number + 1}`, items, output)] });
  const items = Array.from({ length: random.between(4, 9) }, (_, index) => index + 1);
  const loop = {
    'for-each': 'item1',
    id: 'each1',
    in: `=[${items.join(', ')}]`,
    ...random.pick([{}, { 'one-by-one': true }, { 'at-once': 2 }]),
    steps: [undoable(3, 'item1', 'v2')],
    collect: { list1: 'v2' },
  };
  const undo = (id) => ({ compensate: 'all', id });
  const saga = [
    undoable(1, '', 'v1'),
    // This call may overwrite what the first undo step reads.
    call('sure5', '', 'v1', { output: random.pick(['v1', 'v3']) }),
    loop,
    call('sure6', '', 'list1'),
  ];
  // The timer may interrupt the undoing, whose rest the last step then takes over.
  const timedUndo = {
    try: [{ compensate: 'each1', id: 'undo1' }],
    id: 'try1',
    'on-timeout': [{ id: 'on1', after: 'P2D', steps: [call('sure7', '', 'order')] }],
  };
  const start = { start: 'orders', id: 'begin', variable: 'order' };
  return { steps: [start, ...saga, ...(random.chance(0.5) ? [timedUndo] : []), undo('undo2')] };
}
