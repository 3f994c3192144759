/**
 * `npm run soak -- [--orders 200000] [--kills 100]`. It needs `nats-server`, and the PostgreSQL of SUTRA_TEST_DATABASE_URL,
 * where it creates and drops a database. The exit code is 1 if the checker finds a problem.
 */
import { parseArgs } from 'node:util';
import { postgresqlOnly } from '../../support/database.ts';
import { hasBroker } from '../../support/own-brokers.ts';
import { growthOf, MAX_GROWTH } from './check.ts';
import { soak } from './soak.ts';

const PROBLEMS_SHOWN = 30;

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

const { values } = parseArgs({
  options: { orders: { type: 'string', default: '200000' }, kills: { type: 'string', default: '100' } },
});
const [orderCount, killCount] = [Number(values.orders), Number(values.kills)];
if (!/^\d+$/.test(values.kills)) refuse(`--kills is a whole number, not ${values.kills}`);
if (!Number.isInteger(orderCount) || orderCount < 100 * (killCount + 1))
  refuse(
    `--orders is a whole number of at least ${100 * (killCount + 1)} for ${killCount} kills, not ${values.orders}`,
  );
const [target = refuse('set SUTRA_TEST_DATABASE_URL to a server where databases may be created')] =
  postgresqlOnly();
if (!hasBroker('nats')) refuse('nats-server is not installed');

const { problems, memory, ...seen } = await soak(target, {
  orderCount,
  killCount,
  lockDuration: 'PT15S',
  print: console.log,
});
const growth = growthOf(memory);
console.log(
  `${orderCount} orders and ${seen.kills} kills in ${Math.round(process.uptime())} s
charges with an unknown outcome: ${seen.chargesResolved} resolved, ${seen.chargesRearmed} re-armed
most locks seen behind the gate: ${seen.mostReserving}
growth of the replica that was never killed: ${growth.liveMib} MiB live (bound ${MAX_GROWTH.liveMib}), ${growth.residentMib} MiB resident (bound ${MAX_GROWTH.residentMib})`,
);
for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.log(problem);
console.log(`${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
