/** Locks three rows of the table `held` through each URL, and freezes at another moment of a round trip with each. */
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';

const text = (sql: string) => ({ name: '', text: sql });
const large = Buffer.alloc(16 * 2 ** 20);
const moments = [
  () => [],
  (transaction) => [
    transaction.run(text('SELECT 1'), []),
    transaction.run(text('SELECT length($1::bytea)'), [large]),
  ],
  (transaction) => [transaction.run(text(`SELECT repeat('x', 1000) FROM generate_series(1, 50000)`), [])],
];

const urls = process.argv.slice(2);
const transactions = await Promise.all(
  urls.map(async (url) => {
    const database = await openPgDatabase({ url, poolMax: moments.length, idleInTransactionMs: 3_000 });
    return Promise.all(
      moments.map(
        () => new Promise((resolve) => void database.transaction((open) => new Promise(() => resolve(open)))),
      ),
    );
  }),
);
const LOCK = text('SELECT FROM held LIMIT 1 FOR UPDATE SKIP LOCKED');
await Promise.all(transactions.flat().map((transaction) => transaction.run(LOCK, [])));
for (const each of transactions) each.forEach((transaction, index) => moments[index](transaction));
process.nextTick(() => process.kill(process.pid, 'SIGSTOP'));
