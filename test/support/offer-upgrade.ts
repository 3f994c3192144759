/** Sends JSON as Java's HTTP client does by default: on a connection that it keeps, with an offer of h2c each time. */
import { once } from 'node:events';
import { Agent, request } from 'node:http';

const JAVA = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAEAAEAA' };

export function offerUpgrade(t) {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const sockets = new Set();
  t.after(() => agent.destroy());
  const send = async (url, body?, more = {}) => {
    const headers = { ...JAVA, 'content-type': 'application/json', ...more };
    const sent = request(url, { agent, method: body ? 'POST' : 'GET', headers });
    if ('expect' in more) await once(sent, 'continue');
    const [answer] = await once(sent.end(JSON.stringify(body)), 'response');
    sockets.add(sent.socket);
    return [answer.statusCode, JSON.parse(Buffer.concat(await answer.toArray()).toString() || 'null')];
  };
  return Object.assign(send, { sockets });
}
