import { once } from 'node:events';
import { createServer } from 'node:http';

/** A service that notes its requests, and gives the answers in `script` in order, then 204. */
export async function startService() {
  const service = { seen: [], script: [] };
  service.server = createServer((request, response) => {
    void request.toArray().then((chunks) => {
      const { method, url, headers } = request;
      service.seen.push({ method, url, headers, body: Buffer.concat(chunks).toString() });
      service.lastBytes = Buffer.concat(chunks);
      const [status = 204, body = '', more = {}] = service.script.shift() ?? [];
      response.writeHead(status, { 'content-type': 'application/json', ...more }).end(body);
    });
  });
  await once(service.server.listen(0, '127.0.0.1'), 'listening');
  service.url = `http://127.0.0.1:${service.server.address().port}`;
  return service;
}
