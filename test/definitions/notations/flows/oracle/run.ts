/** Judges many flows: `node --import tsx test/definitions/notations/flows/oracle/run.ts meaning --count 5000 --seed 7`. */
import { parseArgs } from 'node:util';
import { campaign, checks } from './judge.ts';

const number = (value) => ({ type: 'string', default: String(value) });
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: number(1),
    count: number(1000),
    from: number(0),
    maxShrunk: number(3),
  },
});
const options = Object.fromEntries(Object.entries(values).map(([name, text]) => [name, Number(text)]));
for (const name of positionals.length === 0 ? Object.keys(checks) : positionals) {
  const { counts, reports } = campaign(checks[name], options);
  for (const report of reports) console.log(`${report}\n`);
  console.log(name, counts);
  if (reports.length > 0) process.exitCode = 1;
}
