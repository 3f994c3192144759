/**
 * Compares two builds on many subjects. By default these are the last release and `dist/`:
 * `node --import tsx test/system/release/comparison/run.ts story --older 0.4.0 --newer 0.5.0 --count 200 --aspects calls,replies`.
 */
import { parseArgs } from 'node:util';
import { releases } from '../release-build.ts';
import { TODAY } from './build-run.ts';
import { Comparison } from './compare.ts';
import { generators } from './subjects.ts';

const option = (value) => ({ type: 'string', default: String(value) });
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    older: option(releases.at(-1).version),
    newer: option(TODAY.version),
    seed: option(1),
    from: option(0),
    count: option(100),
    aspects: { type: 'string' },
  },
});
const [older, newer] = [values.older, values.newer].map((wanted) => {
  const build = [...releases, TODAY].find(({ version }) => version === wanted);
  if (build === undefined) throw new RangeError(`releases.json has no release ${wanted}`);
  return build;
});
const sample = { seed: values.seed, from: Number(values.from), count: Number(values.count) };
for (const kind of positionals.length === 0 ? Object.keys(generators) : positionals) {
  const comparison = new Comparison(older, newer, values.aspects?.split(','));
  for await (const report of comparison.search(kind, sample)) {
    console.log(`${report}\n`);
    process.exitCode = 1;
  }
  console.log(kind, comparison.counts);
}
