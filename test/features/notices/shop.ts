/** Packages and a chat for the tests of `on-incident`. Each test has a tenant of its own. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { eventually } from '../../support/eventually.ts';

export const FAILS = '{ fail: BROKEN, id: check }';

/** Records what is posted to it. It refuses everything under `/refuses`. */
export async function startChat() {
  const posts = [];
  const answer = async (request, response) => {
    const { url: path, headers } = request;
    posts.push({ path, key: headers['idempotency-key'], body: JSON.parse(await text(request)) });
    response.writeHead(path.startsWith('/refuses') ? 400 : 200).end();
  };
  const server = createServer((request, response) => void answer(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${server.address().port}`, posts, stop: () => server.close() };
}

/** In a file, `$` stands for the tenant. */
export function filesOf(tenant, { notify = '$-chat', channels = [], flows, version = 1, module = 'shop' }) {
  const key = notify === null ? '' : `on-incident: ${notify}`;
  const files = {
    'package.yaml': `labels: { tenant: $, module: ${module}, version: "${version}" }\n${key}`,
    'channels.yaml': `channels: [${channels.join(', ')}]`,
  };
  for (const [name, steps] of Object.entries(flows))
    files[`flows/${name}.yaml`] = `steps: [${steps.join(', ')}]`;
  return Object.fromEntries(
    Object.entries(files).map(([path, each]) => [path, each.replaceAll('$', tenant)]),
  );
}

export function shopOn({ engine, database, chat }, tenant) {
  const sql = (statement) =>
    database.run({ name: `notices_test_${statement.length}`, text: statement }, [tenant]);
  const posts = () => chat.posts.filter(({ path }) => path.includes(`/${tenant}/`));
  const incidents = async () => (await engine.get(`/sutra/incidents?tenant=${tenant}`)).body.incidents;
  const counted = () => posts().reduce((sum, { body }) => sum + (body.count ?? 1), 0);
  return {
    posts,
    chat: (more = '', path = '') =>
      `{ name: $-chat, transport: http, bind: "${chat.url}${path}/$/", ${more} }`,
    deploy: (options) => engine.deploy(filesOf(tenant, options)),
    start: async (flow = 'order', variables = {}, on = engine) => {
      const { body } = await on.post(`/sutra/processes/${flow}/start?tenant=${tenant}`, { variables });
      return body.instanceId ?? body.attributes?.instanceId ?? assert.fail(JSON.stringify(body));
    },
    incidents: (count) =>
      eventually(async () => {
        const open = await incidents();
        return open.length >= count && open;
      }),
    told: (count) =>
      eventually(
        () => counted() >= count && posts().map(({ body }) => body),
        () => `${counted()} of ${count} incidents; ${engine.log.lines.slice(-5).join('\n')}`,
        20_000,
      ),
    /** An incident is queued in its own commit, so this number is final once the incident shows. */
    announcedCount: async () => {
      const [{ count }] = await sql(`SELECT (SELECT count(*) FROM incident_notice WHERE tenant = $1)::integer
        + (SELECT COALESCE(sum(sent_count), 0) FROM notice_sender WHERE tenant = $1)::integer AS count`);
      return count;
    },
    fillMinute: () =>
      sql(
        `UPDATE notice_sender SET sent_count = 10, minute_ends_at = now() + interval '1 hour' WHERE tenant = $1`,
      ),
    endMinute: () => sql('UPDATE notice_sender SET minute_ends_at = now() WHERE tenant = $1'),
  };
}
