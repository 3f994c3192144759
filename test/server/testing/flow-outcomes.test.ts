/** What a flow learns of a worker's last failure and of who completed a task, and what a migration tells an operator. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createTestEngine } from '../../../server/testing/index.ts';
import { NonRetryableError } from '../../../worker/index.ts';
import { DEPLOY_ANYWAY } from '../../support/accept.ts';
import { OPEN_FORM } from '../../support/packages.ts';

const TERMINAL = 'SUTRA.EXTERNAL_TASK.TERMINAL';
const CARD = '4111111111111111';
const AGENT = `variables: { card: { sensitive: true } }
steps:
  - try: [{ call: tool, input: { kind: =kind, card: =card }, retry: 2, output: result }]
    on-error: { code: ${TERMINAL}, code-variable: code, message-variable: why }`;

describe('a flow', () => {
  let engine;
  const post = async (path, body) => {
    const headers = { 'content-type': 'application/json' };
    return (
      await fetch(new URL(path, engine.url), { method: 'POST', headers, body: JSON.stringify(body) })
    ).json();
  };
  const deploy = async (module, version, flow) => {
    const texts = {
      'package.yaml': `labels: { tenant: acme, module: ${module}, version: '${version}' }`,
      'channels.yaml': 'channels: [{ name: tool, transport: pull }]',
      [`flows/${module}.yaml`]: flow,
      ...OPEN_FORM,
    };
    const answer = await post(DEPLOY_ANYWAY, {
      files: Object.entries(texts).map(([path, text]) => ({ path, text })),
    });
    assert.ok(answer.deploymentId, JSON.stringify(answer));
    return answer.deploymentId;
  };
  const variablesOf = async ({ instanceId }) => (await engine.client.getInstance(instanceId)).variables;

  before(async () => {
    const tool = ({ body: { kind, card } }) => {
      if (kind === 'coded') throw new NonRetryableError(`the card ${card} is blocked`, { code: 'BLOCKED' });
      throw new Error('the disk is full');
    };
    engine = await createTestEngine({ handlers: { tool } });
  });
  after(() => engine.stop());

  it('gets the code and the message of a caught failure, which only a reveal shows after a request with a secret', async () => {
    await deploy('agent', 1, AGENT);
    const coded = await engine.client.start('agent', { kind: 'coded', card: CARD });
    const repeated = await engine.client.start('agent', { kind: 'plain', card: CARD });
    await engine.advance('PT1H');
    const revealed = async ({ instanceId }) =>
      (await engine.client.revealInstance(instanceId, 'a test')).variables;
    const [first, second] = [await revealed(coded), await revealed(repeated)];
    assert.deepEqual([first.code, second.code], ['BLOCKED', TERMINAL]);
    assert.match(first.why, /the card 4111111111111111 is blocked/);
    assert.match(second.why, /the disk is full/);
    const history = await (
      await fetch(new URL(`/sutra/instances/${coded.instanceId}/history`, engine.url))
    ).text();
    assert.doesNotMatch(history + JSON.stringify(await variablesOf(coded)), /is blocked|BLOCKED|41111111/);
  });

  it('gets who completed a user task, whatever that person submits', async () => {
    await deploy('approval', 1, 'steps: [{ user-task: Approve, form: open, completed-by: approver }]');
    const started = await engine.client.start('approval');
    const { userTasks } = await engine.client.listUserTasks({ processId: 'approval' });
    await engine.client.completeUserTask(userTasks[0], { approver: 'director' }, { user: 'clerk' });
    assert.equal((await variablesOf(started)).approver, 'clerk');
  });

  it('that would miss a variable is not migrated, and the refusal names the variable', async () => {
    const wait = '{ wait: { timer: P1D } }';
    await deploy('shop', 1, `steps: [${wait}]`);
    const path = `/admin/instances/${(await engine.client.start('shop')).instanceId}/migrate`;
    const deploymentId = await deploy(
      'shop',
      2,
      `steps: [{ set: { limit: 9 } }, ${wait}, { set: { most: =limit } }]`,
    );
    const refusal = await post(path, { deploymentId });
    assert.match(refusal.code, /MIGRATION_REFUSED/);
    assert.match(refusal.detail, /limit/);
  });
});
