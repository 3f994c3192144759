/** Small Camunda models, and a client for both APIs of one engine. */
import assert from 'node:assert/strict';
import { chain, element, vendorFile, zeebeFile } from '../../../definitions/vendors/vendor-file.ts';
import type { TestEngine } from '../../../support/engine.ts';

export { chain, element };

/** The start event `s` leads to `first`. */
const file = (text: string, id: string, first: string): string =>
  text.replace('id="p"', `id="${id}"`).replace('targetRef="n"', `targetRef="${first}"`);

export const seven = (id: string, first: string, inside: string, roots = ''): string =>
  file(vendorFile(inside, roots).replace(/\s*xmlns:zeebe="[^"]*"/, ''), id, first);

export const eight = (id: string, first: string, inside: string, roots = ''): string =>
  file(zeebeFile(inside, roots), id, first);

/** Its topic, or its job type, is its id. */
export const external = (id: string): string =>
  element('serviceTask', id, `camunda:type="external" camunda:topic="${id}"`);
export const job = (id: string): string =>
  element('serviceTask', id, '', `<zeebe:taskDefinition type="${id}"/>`);

export function deployModels(engine: TestEngine, module: string, models: readonly string[], version = '1') {
  return engine.deploy({
    'package.yaml': `labels: { tenant: default, module: ${module}, version: '${version}' }\n`,
    ...Object.fromEntries(models.map((text, index) => [`bpmn/model-${index}.bpmn`, text])),
  });
}

export const typed = (values: object) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, { value }]));

export function clientOf(engine: TestEngine) {
  const send = async (method: string, path: string, body?: unknown) => {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(engine.url + path, { method, headers, body: JSON.stringify(body) });
    const text = await response.text();
    return { status: response.status, body: text === '' ? null : JSON.parse(text) };
  };
  const ok = async (method: string, path: string, body?: unknown) => {
    const answer = await send(method, path, body);
    assert.ok(answer.status < 300, JSON.stringify(answer));
    return answer.body;
  };
  const rest = (method: string, path: string, body?: unknown) => ok(method, `/engine-rest/${path}`, body);
  return {
    send,
    ok,
    rest,
    start: async (key: string, values = {}, more = {}): Promise<string> =>
      (await rest('POST', `process-definition/key/${key}/start`, { variables: typed(values), ...more })).id,
    ids: async (path: string): Promise<string[]> => (await rest('GET', path)).map(({ id }) => id),
    /** Locks all tasks of the topic. */
    take: (topicName: string) =>
      rest('POST', 'external-task/fetchAndLock', {
        workerId: 'w',
        maxTasks: 100,
        topics: [{ topicName, lockDuration: 60_000 }],
      }),
    complete: ({ id }: { id: string }) => rest('POST', `external-task/${id}/complete`, { workerId: 'w' }),
    jobs: async (type: string) =>
      (
        await ok('POST', '/v2/jobs/activation', {
          type,
          timeout: 60_000,
          maxJobsToActivate: 10,
          requestTimeout: -1,
        })
      ).jobs,
  };
}
