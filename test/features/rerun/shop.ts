/** Packages and calls for the tests of reruns. Each test has a tenant of its own. */
import assert from 'node:assert/strict';
import { databaseNowMs } from '../../../base/database-time.ts';

export const ask = (id, more = '') => `{ user-task: ${id}, id: ${id}, ${more} }`;
export const work = (id, more = '') => `{ call: $-work, id: ${id}, ${more} }`;

/** Confirms that none of the instances so far has started another. */
export const untilNow = () => ({ includeUntil: new Date(databaseNowMs()).toISOString() });
export const untilNowOption = () => `--include-until ${untilNow().includeUntil}`;

/** In a flow, `$` stands for the tenant. */
export function shopOn(engine, tenant) {
  let version = 0;
  const channels = `channels:
  - { name: $-in, transport: http, bind: POST /$, ack-mode: on-persist, max-concurrent-instances: 2 }
  - { name: $-work, transport: pull }
  - { name: $-check, transport: pull }
  - { name: $-next, transport: local }
  - { name: $-pay, transport: pull, task: { effect: once } }`;
  return {
    deploy: (steps, { variables = '', inputs = '', review } = {}) => {
      const files = {
        'package.yaml': `labels: { tenant: $, module: shop, version: "${++version}" }`,
        'channels.yaml': channels,
        'flows/order.yaml': `${inputs && `inputs: { ${inputs} }\n`}${variables && `variables: { ${variables} }`}\nsteps: [${steps.join(', ')}]`,
        ...(review && { 'flows/review.yaml': `steps: [${review.join(', ')}]` }),
      };
      return engine.deploy(
        Object.fromEntries(Object.entries(files).map(([name, text]) => [name, text.replaceAll('$', tenant)])),
      );
    },
    start: async (variables = {}) => {
      const { body } = await engine.post(`/sutra/processes/order/start?tenant=${tenant}`, { variables });
      return body.instanceId ?? assert.fail(JSON.stringify(body));
    },
    finish: async (channel = 'work') => {
      const task = await engine.fetchTask(`${tenant}-${channel}`);
      assert.equal((await engine.complete(task, { ok: true })).status, 200);
      return task;
    },
    rerun: async (id, body = {}) => (await engine.post(`/admin/instances/${id}/rerun`, body)).body,
    cancel: (id, body = { abandon: true }) => engine.post(`/sutra/instances/${id}/cancel`, body),
    list: async () => (await engine.get(`/sutra/instances?tenant=${tenant}`)).body.instances,
  };
}
