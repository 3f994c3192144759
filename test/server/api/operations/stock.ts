/** Instances that fail at a gateway until their `way` is right, and calls on operations. */
import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { call, flows, packageFiles } from '../../../support/packages.ts';

export const OPERATIONS = '/sutra/operations';
export const NO_FLOW = 'SUTRA.CORE.NO_FLOW_TAKEN';

export const shop = (processId, { condition = 'way = "pick"', tenant = 'test', version = '1.0.0' } = {}) =>
  packageFiles({
    files: { 'package.yaml': `labels: { tenant: ${tenant}, module: ${processId}, version: ${version} }` },
    channels: `  - { name: ${processId}-work, transport: pull }`,
    processes: {
      [processId]: `<startEvent id="start"/><exclusiveGateway id="choose"/>${call('pick', `${processId}-work`)}
        <userTask id="pack"/>${flows('start -> choose', 'pick -> pack')}
        <sequenceFlow id="to-pick" sourceRef="choose" targetRef="pick"><conditionExpression>${condition}</conditionExpression></sequenceFlow>`,
    },
  });

/** The ids, newest first. */
export async function begin(engine, processId, count, variables = {}, { tenant, ...more } = {}) {
  const start = () =>
    engine.post(`/sutra/processes/${processId}/start${tenant ? `?tenant=${tenant}` : ''}`, {
      variables,
      ...more,
    });
  const ids = [];
  while (ids.length < count) {
    const answers = await Promise.all(Array.from({ length: Math.min(25, count - ids.length) }, start));
    for (const { body } of answers) ids.push(body.instanceId ?? assert.fail(JSON.stringify(body)));
  }
  return ids.sort().reverse();
}

export async function operate(engine, request) {
  const { status, body } = await engine.post(OPERATIONS, request);
  assert.equal(status, 202, JSON.stringify(body));
  return body.id;
}

export function reached(engine, id, isReached = ({ state }) => state !== 'running') {
  let last;
  return eventually(
    async () => isReached((last = (await engine.get(`${OPERATIONS}/${id}`)).body)) && last,
    () => JSON.stringify(last),
  );
}

export const countsOf = ({ state, matched, succeeded, failed }) => [state, matched, succeeded, failed];
export const reasonsOf = ({ reasons }) => Object.fromEntries(reasons.map(({ code, count }) => [code, count]));
