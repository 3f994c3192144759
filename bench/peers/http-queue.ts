/**
 * The raw batched cycle behind HTTP: what a server can reach that is called as ours is, and does nothing else. It takes
 * the same calls of the same clients (order, fetch, complete), commits before it answers, and shares commits; a unit that
 * comes while a fetch waits is born locked to it. It has no processes, no dedup, no checks, no history and no metrics, and
 * a unit that is done leaves nothing. So whoever serves such calls from one process of Node on this machine, by PostgreSQL,
 * is slower.
 *
 * A process of its own; the first argument is its database, which must be empty. Says `ready at <url>`.
 */
import { randomUUID } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import pg from 'pg';
import { answer, giveUp, serve } from './bare-server.ts';

const CREATE = `
  CREATE TABLE IF NOT EXISTS unit (
    id uuid PRIMARY KEY,
    seq bigint GENERATED ALWAYS AS IDENTITY,
    lock_token uuid,
    body jsonb NOT NULL
  );
  CREATE INDEX IF NOT EXISTS unit_open ON unit (seq) WHERE lock_token IS NULL`;
const INSERT = {
  name: 'insert',
  text: `
    INSERT INTO unit (id, lock_token, body)
    SELECT * FROM unnest($1::uuid[], $2::uuid[], $3::jsonb[])`,
};
const CLAIM = {
  name: 'claim',
  text: `
    UPDATE unit AS u
    SET lock_token = gen_random_uuid()
    WHERE u.id = ANY (ARRAY(
      SELECT id
      FROM unit
      WHERE lock_token IS NULL
      ORDER BY seq
      LIMIT $1::int
      FOR UPDATE SKIP LOCKED
    ))
    RETURNING u.id, u.lock_token AS "lockToken", u.body::text AS body`,
};
const SETTLE = {
  name: 'settle',
  text: `
    DELETE FROM unit AS u
    USING unnest($1::uuid[], $2::uuid[]) AS k (id, lock_token)
    WHERE u.id = ANY ($1::uuid[]) AND u.id = k.id AND u.lock_token = k.lock_token
    RETURNING u.id`,
};

interface Unit {
  readonly id: string;
  readonly lockToken: string;
  /** JSON. */
  readonly body: string;
}

interface Fetch {
  readonly response: ServerResponse;
  readonly maxTasks: number;
  /** Ends its wait. */
  readonly timer: NodeJS.Timeout;
}

/** Of what came while the last commit was under way, one commit. */
class Commits<Item> {
  #waiting: Item[] = [];
  #isUnderWay = false;
  readonly #commit: (items: readonly Item[]) => Promise<void>;

  constructor(commit: (items: readonly Item[]) => Promise<void>) {
    this.#commit = commit;
  }

  push(item: Item): void {
    this.#waiting.push(item);
    if (this.#isUnderWay) return;
    this.#isUnderWay = true;
    setImmediate(() => {
      this.#run().catch(giveUp);
    });
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) await this.#commit(this.#waiting.splice(0));
    this.#isUnderWay = false;
  }
}

const url = process.argv[2] ?? '';
const [inserter, claimer, settler] = await Promise.all([connect(), connect(), connect()]);
await inserter.query(CREATE);

/** In the order in which they came. */
const fetches = new Set<Fetch>();
/** Units that are there and not locked. */
let openCount = 0;
let isClaiming = false;

const inserts = new Commits<{ readonly response: ServerResponse; readonly body: string }>(async (orders) => {
  const units = orders.map(({ body }) => ({ id: randomUUID(), lockToken: randomUUID(), body }));
  const taken: (readonly [Fetch, readonly Unit[]])[] = [];
  let next = 0;
  for (const fetch of fetches) {
    if (openCount > 0 || next === units.length) break;
    const end = Math.min(units.length, next + fetch.maxTasks);
    taken.push([take(fetch), units.slice(next, end)]);
    next = end;
  }
  const ids = units.map(({ id }) => id);
  const tokens = units.map(({ lockToken }, index) => (index < next ? lockToken : null));
  await inserter.query({ ...INSERT, values: [ids, tokens, units.map(({ body }) => body)] });
  openCount += units.length - next;
  for (const [fetch, handed] of taken) answerTasks(fetch.response, handed);
  for (const [index, { response }] of orders.entries()) answer(response, 202, `{"id":"${ids[index] ?? ''}"}`);
  void claim().catch(giveUp);
});

const settles = new Commits<{
  readonly response: ServerResponse;
  readonly id: string;
  readonly token: string;
}>(async (completions) => {
  const ids = completions.map(({ id }) => id);
  const tokens = completions.map(({ token }) => token);
  const { rows } = await settler.query<{ id: string }>({ ...SETTLE, values: [ids, tokens] });
  const done = new Set(rows.map((row) => row.id));
  for (const { id, response } of completions) answer(response, done.has(id) ? 200 : 409, '{}');
});

async function claim(): Promise<void> {
  if (isClaiming) return;
  isClaiming = true;
  while (openCount > 0 && fetches.size > 0) {
    const asking = [...fetches].map(take);
    const limit = asking.reduce((sum, { maxTasks }) => sum + maxTasks, 0);
    const { rows } = await claimer.query<Unit>({ ...CLAIM, values: [limit] });
    openCount -= rows.length;
    for (const fetch of asking) answerTasks(fetch.response, rows.splice(0, fetch.maxTasks));
  }
  isClaiming = false;
}

function take(fetch: Fetch): Fetch {
  clearTimeout(fetch.timer);
  fetches.delete(fetch);
  return fetch;
}

function fetchTasks(response: ServerResponse, maxTasks: number): void {
  const timer = setTimeout(() => answerTasks(take(fetch).response, []), 1_000);
  const fetch: Fetch = { response, maxTasks, timer };
  fetches.add(fetch);
  void claim().catch(giveUp);
}

function answerTasks(response: ServerResponse, units: readonly Unit[]): void {
  const tasks = units.map(
    ({ id, lockToken, body }) => `{"id":"${id}","lockToken":"${lockToken}","body":${body}}`,
  );
  answer(response, 200, `{"tasks":[${tasks.join(',')}]}`);
}

function route(path: string, text: string, response: ServerResponse): void {
  const body = JSON.parse(text) as { readonly maxTasks: number; readonly lockToken: string };
  if (path.startsWith('/channels/')) inserts.push({ response, body: text });
  else if (path.endsWith('/fetch-and-lock')) fetchTasks(response, body.maxTasks);
  else settles.push({ response, id: path.split('/')[3] ?? '', token: body.lockToken });
}

async function connect(): Promise<pg.Client> {
  // As the engine's sessions: a plan that is made while the table is empty would read it whole ever after.
  const options = '-c enable_seqscan=off -c plan_cache_mode=force_generic_plan';
  const client = new pg.Client({ connectionString: url, options });
  await client.connect();
  return client;
}

serve(route);
