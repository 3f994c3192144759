/** A package of orders that can declare searchable paths, and searches that follow their cursors. */
import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';

export function orders({ searchable = [], tenant = 'acme', module = 'shop', version = '1', steps } = {}) {
  const declared = searchable.length === 0 ? '' : `searchable: ${JSON.stringify(searchable)}\n`;
  return {
    'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: "${version}" }\n${declared}`,
    'flows/order.yaml': `variables: { card: { sensitive: true } }
steps: ${steps ?? '[{ id: approve, user-task: Approve, candidate-groups: [clerks] }]'}`,
  };
}

/** @param variables an object, or JSON for numbers that JavaScript cannot hold */
export async function start(engine, variables, query = '') {
  const json = typeof variables === 'string' ? variables : JSON.stringify(variables);
  const { status, body } = await engine.post(`/sutra/processes/order/start${query}`, `{"variables":${json}}`);
  assert.ok(status < 300, JSON.stringify(body));
  return body.instanceId;
}

export async function change(engine, path, body = {}) {
  const answer = await engine.post(path, body);
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
}

export async function pagesOf(engine, query, list = 'instances') {
  const pages = [];
  do {
    const cursor = pages.length === 0 ? {} : { cursor: pages.at(-1).nextCursor };
    const { status, body } = await engine.get(
      `/sutra/${list}?${new URLSearchParams({ ...query, ...cursor })}`,
    );
    assert.equal(status, 200, JSON.stringify(body));
    assert.equal(body.search.isComplete, body.nextCursor === null);
    pages.push(body);
  } while (pages.at(-1).nextCursor !== null);
  return pages;
}

/** The ids of the instances that are found, and how many rows were read without an index. */
export async function find(engine, query, list = 'instances') {
  const pages = await pagesOf(engine, query, list);
  return {
    ids: pages.flatMap(
      (page) => page.instances?.map(({ id }) => id) ?? page.userTasks.map((task) => task.instanceId),
    ),
    scanned: pages.reduce((sum, { search }) => sum + search.scannedCount, 0),
  };
}

/** The rows of `searchable_value`, each as its path and the columns that are set. */
export async function storedValues({ engine }, instanceId) {
  const text = `
    SELECT concat_ws(' ', path, 'text:' || text_value, 'number:' || number_value, 'boolean:' || boolean_value,
      'time:' || (time_value AT TIME ZONE 'UTC')) AS line
    FROM searchable_value WHERE instance_id = $1 ORDER BY ordinal`;
  return (await engine.database.run({ name: '', text }, [instanceId])).map(({ line }) => line);
}

export function backfilled({ engine }) {
  return eventually(
    async () => (await engine.database.run({ name: '', text: 'SELECT FROM backfill' }, [])).length === 0,
  );
}
