/** A package whose instances can be followed, and a plain reader of their events. */
import assert from 'node:assert/strict';
import type { TestEngine } from '../../support/engine.ts';

const channels = `channels:
  - { name: ask, transport: pull }
  - { name: tool, transport: pull, task: { retry: { attempts: 2, delay: PT0.001S } } }
`;

export const CHAT = {
  'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }\n',
  'channels.yaml': channels,
  'flows/chat.yaml': `steps:
  - call: ask
    input: none
  - user-task: approve
  - flow: helper
    input: {}
`,
  'flows/helper.yaml': 'steps:\n  - call: tool\n    input: none\n',
  'flows/once.yaml': 'steps:\n  - call: ask\n    input: none\n',
  'flows/timed.yaml': 'steps:\n  - call: ask\n    input: none\n    timeout: PT1M\n',
  'flows/many.yaml': `steps:
  - for-each: item
    in: =items
    steps:
      - call: ask
        input: none
      - flow: helper
        input: {}
`,
};

export async function startProcess(engine: TestEngine, processId: string, variables = {}): Promise<string> {
  const answer = await engine.post(`/sutra/processes/${processId}/start`, { variables });
  assert.ok(answer.status < 300, JSON.stringify(answer.body));
  return answer.body.instanceId;
}

export function callAbout(engine: TestEngine, task, call: string, fields = {}) {
  const body = { workerId: 'worker-1', lockToken: task.lockToken, ...fields };
  return engine.post(`/sutra/external-tasks/${task.id}/${call}`, body);
}

export async function publish(engine: TestEngine, task, ...values): Promise<void> {
  const answer = await callAbout(engine, task, 'publish', { values });
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
}

function parse(block: string) {
  const [, id, data] = /^id: (.*)\ndata: (.*)$/.exec(block) ?? [];
  if (data === undefined) return [];
  const event = JSON.parse(data);
  assert.equal(event.id, id);
  return [event];
}

/** Opens one connection. Its `events` end with the response. */
export async function connect(engine: TestEngine & { headers?: object }, id: string, lastId?: string) {
  const hangUp = new AbortController();
  const headers = { ...engine.headers, ...(lastId && { 'last-event-id': lastId }) };
  const response = await fetch(`${engine.url}/sutra/events/${id}`, { headers, signal: hangUp.signal });
  async function* read() {
    let rest = '';
    for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
      const blocks = (rest + text).split('\n\n');
      rest = blocks.pop();
      yield* blocks.flatMap(parse);
    }
  }
  const events = read();
  /** Reads up to the first event of the type, or to the end of the response. */
  const until = async (type?: string) => {
    const seen = [];
    for (let next = await events.next(); !next.done; next = await events.next()) {
      seen.push(next.value);
      if (next.value.type === type) break;
    }
    return seen;
  };
  return { status: response.status, events, until, close: () => hangUp.abort() };
}

export async function eventsSoFar(engine, id: string) {
  const answer = await engine.get(`/sutra/events/${id}?wait=false`);
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
  return String(answer.body).split('\n\n').flatMap(parse);
}

export const valuesIn = (events) =>
  events.filter(({ type }) => type === 'published').map(({ value }) => value);
