/** A test engine on the virtual clock, whose HTTP channels all reach one scripted bank. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, beforeEach } from 'node:test';
import { createTestEngine } from '../../../server/testing/index.ts';

export const http = (name, more = {}) => ({
  name,
  transport: 'http',
  bind: `https://bank.invalid/${name}`,
  ...more,
});

export const status = (code, body = {}) => Response.json(body, { status: code });

/** Starts the engine for the tests of a suite. Each test sets `answer`, and reads `requests`. */
export function useBank(packages, handlers = {}) {
  const root = mkdtempSync(join(tmpdir(), 'sutra-bank-'));
  const list = async (name, id) =>
    (await bank.engine.request('GET', `/sutra/${name}?instanceId=${id}`))[name];
  const bank = {
    engine: null,
    requests: [],
    answer: null,
    read: (id) => bank.engine.request('GET', `/sutra/instances/${id}`),
    incidents: async (id) => (await list('incidents', id)).map(({ code }) => code),
    deliveries: (id) => list('deliveries', id),
    history: async (id) => (await bank.engine.request('GET', `/sutra/instances/${id}/history`)).entries,
    run: async (flow, duration, variables = {}) => {
      const { instanceId } = await bank.engine.client.start(flow, variables);
      await bank.engine.advance(duration);
      return instanceId;
    },
  };
  const fetch = async (url, { headers, body }) => {
    const request = {
      path: new URL(url).pathname,
      key: new Headers(headers).get('idempotency-key'),
      body: JSON.parse(Buffer.from(body)),
    };
    bank.requests.push(request);
    return bank.answer(request);
  };
  before(async () => {
    const folders = packages.map((files, index) => {
      for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(root, String(index), path)), { recursive: true });
        writeFileSync(join(root, String(index), path), text);
      }
      return join(root, String(index));
    });
    bank.engine = await createTestEngine({ packages: folders, handlers, fetch });
  });
  beforeEach(() => {
    bank.requests = [];
  });
  after(async () => {
    await bank.engine?.stop();
    rmSync(root, { recursive: true });
  });
  return bank;
}
