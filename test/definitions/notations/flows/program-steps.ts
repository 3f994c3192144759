/** Short ways to write the steps of a flow. Each step gets an id of its own, and expressions need no `=`. */
let count = 0;
const id = (verb) => `${verb}-${(count += 1)}`;
const feel = (pairs) => Object.fromEntries(Object.entries(pairs).map(([name, text]) => [name, `=${text}`]));

export const file = (text, path = 'flows/p.yaml') => ({
  path,
  content: new TextEncoder().encode(text ?? ''),
});
export const flowFile = (steps, variables, name = 'p') =>
  file(JSON.stringify({ variables, steps }), `flows/${name}.yaml`);

export const log = (body) => ({ send: 'log', id: id('log'), body: `=${body}` });
export const set = (pairs) => ({ set: feel(pairs), id: id('set') });
export const call = (input = {}, output?) => ({
  call: 'work',
  id: id('call'),
  input: feel({ any: '0', ...input }),
  output,
});
export const when = (condition, steps) => ({ choose: [{ when: `=${condition}`, steps }], id: id('choose') });
export const each = (item, list, steps, more = {}) => ({
  'for-each': item,
  id: id('loop'),
  in: `=${list}`,
  steps,
  ...more,
});
export const oneByOne = (item, list, steps, more = {}) =>
  each(item, list, steps, { 'one-by-one': true, ...more });
export const undone = (step, compensate) => ({ ...step, compensate });
