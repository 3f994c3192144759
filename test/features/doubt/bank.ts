/** An engine and a bank. Each order tells the bank how to answer its requests. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { flowPackage } from '../perimeter/packages.ts';

export const CALL = 'input: { script: =script }, output: payment';

/** An answer is a status, `[status, body, headers]`, `cut` for a lost connection, or `hold` for none. The last one repeats. */
function respond(answer, request, response) {
  if (answer === 'cut') request.socket.destroy();
  else if (answer !== 'hold') {
    const [status, body = '{"id":"P-1"}', headers = { 'content-type': 'application/json' }] = [answer].flat();
    response.writeHead(status, headers).end(body);
  }
}

export async function startShop(env = {}) {
  const keys = [];
  const responses = new Map();
  const keysOf = (id) => keys.filter((key) => key.startsWith(id));
  const bank = createServer((request, response) => {
    void request.toArray().then((chunks) => {
      const key = String(request.headers['idempotency-key']);
      const query = new URL(request.url, 'http://bank').searchParams.get('script');
      const script = JSON.parse(query ?? 'null') ?? JSON.parse(Buffer.concat(chunks).toString()).script;
      const count = keysOf(key.slice(0, 36)).length;
      keys.push(key);
      const answer = script[count] ?? script.at(-1);
      if (answer === 'hold') responses.set(key, response);
      respond(answer, request, response);
    });
  });
  await once(bank.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${bank.address().port}`;
  const database = await anyDatabase()[0].open();
  const delays = { SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT0.01S', SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT0.05S' };
  const engine = await TestEngine.start({ database, env: { ...delays, ...env } });
  const start = async (flow, script) =>
    (await engine.post(`/sutra/processes/${flow}/start`, { variables: { script } })).body.instanceId;
  const incidentsOf = async (id) => (await engine.get(`/sutra/incidents?instanceId=${id}`)).body.incidents;

  /** Waits until nothing more happens by itself, and says how the order stands. */
  const settled = (id) =>
    eventually(async () => {
      // The instance is read last, so that it has the commit that has removed the delivery.
      const { deliveries } = (await engine.get(`/sutra/deliveries?instanceId=${id}`)).body;
      const [incident] = await incidentsOf(id);
      if (incident === undefined && deliveries.length > 0) return undefined;
      const { ends, variables } = await engine.instance(id);
      const state = incident?.code.split('.').at(-1) ?? ends?.[0]?.replace('end-', '') ?? 'waits';
      return { id, state, sent: keysOf(id).length, payment: variables.payment, incident };
    });

  return {
    engine,
    database,
    url,
    keysOf,
    /** Answers the request that the bank holds. */
    release: (key, answer) => respond(answer, responses.get(key).req, responses.get(key)),
    start,
    settled,
    incidentsOf,
    order: async (flow, script) => settled(await start(flow, script)),
    deploy(channels, flows, services = '') {
      const files = flowPackage(
        Object.entries(channels).map(
          ([name, more]) =>
            `name: ${name}, transport: http, bind: '${url}', ${more.replace('BANK/', `${url}/`)}`,
        ),
        flows,
        'shop',
      );
      return engine.deploy({
        ...files,
        'channels.yaml': files['channels.yaml'] + services,
      });
    },
    /** Moves the times of an order's delivery into the past, so that its claim or its backoff ends. */
    passTime: (id, duration) =>
      database.run(
        {
          name: 'test_age_delivery',
          text: `UPDATE outbox SET visible_at = LEAST(visible_at, now()), claimed_at = claimed_at - $2::interval,
            doubt_since = doubt_since - $2::interval WHERE instance_id = $1::uuid`,
        },
        [id, duration],
      ),
    /** Changes an order's outbox row, as another release would have left it. */
    changeRow: (id, assignments) =>
      database.knex.raw(`UPDATE outbox SET ${assignments} WHERE instance_id = ?`, [id]),
    async stop() {
      bank.close().closeAllConnections();
      await engine.stop();
    },
  };
}
