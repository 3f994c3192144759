/** Saves a customer and starts their subscription in one transaction of Kysely, so that a crash leaves both or neither. */
import { Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import { createClient } from 'sutra-engine/worker';
import type { Signup, Types } from './generated/types.ts';

interface Tables {
  customer: { id: string; email: string };
}

const client = createClient<Types>({ tenant: 'acme', module: 'subscription' });
const pool = new pg.Pool({ connectionString: process.env.SUTRA_DATASOURCE_URL });
const db = new Kysely<Tables>({ dialect: new PostgresDialect({ pool }) });

async function signUp(signup: Signup): Promise<void> {
  await db.transaction().execute(async (transaction) => {
    await client.inTransaction(transaction).send('signups', signup);
    // If the address is taken, this insert fails, and the rollback takes the message back.
    await transaction.insertInto('customer').values({ id: signup.id, email: signup.email }).execute();
  });
}

const [id, email] = process.argv.slice(2);
if (id === undefined || email === undefined) throw new Error('usage: tsx src/sign-up.ts ID EMAIL');
await signUp({ id, email, cents: 900 }).finally(() => db.destroy());
