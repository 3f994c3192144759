/** Plain requests to the Camunda 8 API of one engine, and parts of models for them. */
import assert from 'node:assert/strict';
import { clientOf, element } from '../small-models.ts';

export const mappedJob = (id, mappings) =>
  element(
    'serviceTask',
    id,
    '',
    `<zeebe:taskDefinition type="${id}"/><zeebe:ioMapping>${mappings}</zeebe:ioMapping>`,
  );

export const userTask = (id, more = '') =>
  element('userTask', id, `name="Task ${id}"`, `<zeebe:userTask/>${more}`);

export const each = (collection) =>
  `<bpmn:multiInstanceLoopCharacteristics><bpmn:extensionElements><zeebe:loopCharacteristics inputCollection="=${collection}" inputElement="item"/></bpmn:extensionElements></bpmn:multiInstanceLoopCharacteristics>`;

export function requestsTo(engine) {
  const { send, ok, jobs } = clientOf(engine);
  const search = async (path, filter = {}, more = {}) =>
    (await ok('POST', `/v2/${path}/search`, { filter, ...more })).items;
  return {
    jobs,
    search,
    send: (method, path, body) => send(method, `/v2/${path}`, body),
    ok: (method, path, body) => ok(method, `/v2/${path}`, body),
    /** Takes the files' texts by their names. */
    async upload(files) {
      const body = new FormData();
      for (const [name, text] of Object.entries(files)) body.append('resources', new Blob([text]), name);
      const response = await fetch(`${engine.url}/v2/deployments`, { method: 'POST', body });
      const answer = await response.json();
      assert.equal(response.status, 200, answer.detail);
      return answer;
    },
    start: async (processDefinitionId, variables = {}) =>
      (await ok('POST', '/v2/process-instances', { processDefinitionId, variables })).processInstanceKey,
    complete: ({ jobKey }, variables = {}) => ok('POST', `/v2/jobs/${jobKey}/completion`, { variables }),
    /** Returns the variables of the process, and those of all its inner scopes. */
    async variablesOf(processInstanceKey) {
      const found = { process: {}, inner: {} };
      for (const { name, value, scopeKey } of await search('variables', { processInstanceKey }))
        found[scopeKey === processInstanceKey ? 'process' : 'inner'][name] = JSON.parse(value);
      return found;
    },
  };
}
