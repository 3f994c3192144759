/** Generates flows in which every call, send and signal names its callers and its run of each loop in its body. */
import { stringify } from 'yaml';
import { Random } from '../../system/fuzz/random.ts';

/** Returns the files of the flow `p` and of those that it calls. The flow undoes all its steps at its end. */
export function labelledFlows(seed) {
  const random = new Random('labelled', seed);
  const files = {};
  let count = 0;
  const name = (prefix) => `${prefix}${(count += 1)}`;
  const label = (at) => ({ at: `=[${at.join(', ')}]` });
  const call = (at) => ({ call: 'work', id: name('call'), input: label(at), output: name('result') });
  const leaves = [
    call,
    (at) => ({ ...call(at), compensate: [call(at)] }),
    (at) => ({ send: 'out', id: name('send'), body: label(at).at }),
    (at) => ({ signal: 'news', id: name('signal'), body: label(at).at }),
  ];
  const blocks = [
    (at, depth) => ({ parallel: [steps(at, depth), steps(at, depth)] }),
    (at, depth) => ({ try: steps(at, depth), compensate: [call(at)] }),
    (at, depth) => {
      const item = name('item');
      const pace = random.pick([{}, { 'one-by-one': true }, { 'at-once': 2 }]);
      return { 'for-each': item, in: '=[1, 2, 3]', ...pace, steps: steps([...at, item], depth) };
    },
    (at, depth) => {
      const flow = name('called');
      files[`flows/${flow}.yaml`] = stringify({ inputs: { at: 'Any' }, steps: steps(['at'], depth) });
      return {
        parallel: [1, 2].map((caller) => [{ flow, id: name('flow'), input: label([...at, caller]) }]),
      };
    },
    (at) => ({ repeat: { until: '=loopCounter = 2' }, steps: [call([...at, 'loopCounter'])] }),
  ];
  const steps = (at, depth) =>
    Array.from({ length: random.between(1, 2) }, () => ({
      id: name('step'),
      ...random.pick(depth > 0 && random.chance(0.6) ? blocks : leaves)(at, depth - 1),
    }));
  files['flows/p.yaml'] = stringify({ steps: [call([]), blocks[0]([], 2), { compensate: 'all' }] });
  return { ...files, channels: ['{ name: out, transport: pull }'] };
}
