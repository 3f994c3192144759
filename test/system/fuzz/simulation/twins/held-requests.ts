/** The API that the calls of all tenants go to, at `/<tenant>/<channel>`. It holds each request until a story answers it. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';

export interface HeldRequest {
  readonly tenant: string;
  readonly channel: string;
  readonly idempotencyKey: string;
  readonly body: object;
  readonly response: ServerResponse;
}

export class HeldRequests {
  url = '';
  /** The requests, also those that have their answer, in the order of their arrival. */
  all: HeldRequest[] = [];
  readonly #server = createServer((request, response) => {
    const [, tenant, channel] = request.url.split('/');
    const idempotencyKey = request.headers['idempotency-key'];
    void json(request).then((body) => this.all.push({ tenant, channel, idempotencyKey, body, response }));
  });

  async start(): Promise<void> {
    // The engine would take an idle connection that is closed under a new request for a lost one.
    this.#server.keepAliveTimeout = 0;
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.url = `http://127.0.0.1:${this.#server.address().port}`;
  }

  /** Breaks the connections of the tenant's requests, and forgets them. */
  drop(tenant: string): void {
    for (const { tenant: owner, response } of this.all) if (owner === tenant) response.destroy();
    this.all = this.all.filter((request) => request.tenant !== tenant);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), 'close');
  }
}
