/** The applications in this folder call an engine through the published clients of Camunda 7 and 8, and check each answer. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { chain, element, external, seven } from '../../server/api/camunda/small-models.ts';
import { order } from '../../server/api/camunda/v8/fixture.ts';
import { loanFiles } from '../../server/api/camunda/v8/loan.ts';
import { counterpartFolder, hasCamundaClients, javaOptions } from '../../support/counterparts.ts';
import { anyDatabase } from '../../support/database.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { ADMIN_KEY, startSecured } from '../../support/principals.ts';

const WAREHOUSE =
  '<camunda:properties><camunda:property name="warehouse" value="north"/></camunda:properties>';
const ORDER_OF_SEVEN = seven(
  'order',
  'reserve',
  `${element('serviceTask', 'reserve', 'camunda:type="external" camunda:topic="reserve"', WAREHOUSE)}
  ${external('charge')}${external('remind')}
  ${element('boundaryEvent', 'declined', 'attachedToRef="charge"', '', '<bpmn:errorEventDefinition errorRef="error"/>')}
  <bpmn:receiveTask id="paid" messageRef="message"/><bpmn:userTask id="approve"/>
  ${chain('reserve', 'charge')}${chain('declined', 'remind', 'paid', 'approve')}`,
  '<bpmn:message id="message" name="paid"/><bpmn:error id="error" errorCode="DECLINED"/>',
);

async function startEngine(test) {
  const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
  const engine = await startSecured({ database: await anyDatabase()[0].open(), env });
  test.after(() => engine.stop());
  return engine;
}

/** Runs the application in a folder that has these models. */
async function run(test, engine, client: string, application: string, models = []): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), 'sutra-camunda-'));
  test.after(() => rmSync(cwd, { recursive: true }));
  for (const { name, xml } of models) writeFileSync(join(cwd, name), xml);
  const [program, ...options] = application.endsWith('.java')
    ? ['java', ...javaOptions(client)]
    : ['python3', '-S'];
  const source = fileURLToPath(new URL(application, import.meta.url));
  const env = { PATH: process.env['PATH'], PYTHONPATH: join(counterpartFolder(client), 'lib') };
  await promisify(execFile)(program, [...options, source, engine.url, ADMIN_KEY], {
    cwd,
    env,
    timeout: 240_000,
  });
  recordEvidence('camunda-clients');
}

/** Neither client of Camunda 7 has a call to deploy, or to complete a user task. */
async function withOrderOfSeven(test, work): Promise<void> {
  const engine = await startEngine(test);
  const body = new FormData();
  body.set('order.bpmn', new File([ORDER_OF_SEVEN], 'order.bpmn'));
  const deployed = await fetch(`${engine.url}/engine-rest/deployment/create`, {
    method: 'POST',
    headers: engine.headers,
    body,
  });
  assert.equal(deployed.status, 200, await deployed.text());
  await work(engine);
  const [task] = (await engine.get('/engine-rest/task')).body;
  await engine.post(`/engine-rest/task/${task.id}/complete`, {});
  assert.deepEqual(await statesOf(engine, 'order'), ['COMPLETED']);
}

async function statesOf(engine, processDefinitionId: string): Promise<string[]> {
  const { body } = await engine.post('/v2/process-instances/search', { filter: { processDefinitionId } });
  return body.items.map(({ state }) => state);
}

if (hasCamundaClients) {
  for (const [client, application] of [
    ['camunda8-java', 'Camunda8.java'],
    ['camunda8-python-9', 'camunda8.py'],
    ['camunda8-python-10', 'camunda8.py'],
  ])
    it(`serves an application on ${client}`, async (test) => {
      const engine = await startEngine(test);
      await run(test, engine, client, application, [order, ...loanFiles()]);
      assert.deepEqual(await statesOf(engine, 'order'), ['COMPLETED', 'COMPLETED']);
      assert.deepEqual(await statesOf(engine, 'loan'), ['TERMINATED']);
    });

  it('serves workers on camunda7-java', (test) =>
    withOrderOfSeven(test, async (engine) => {
      await engine.post('/engine-rest/process-definition/key/order/start', { businessKey: 'order-1' });
      await run(test, engine, 'camunda7-java', 'Camunda7.java');
      await engine.post('/engine-rest/message', { messageName: 'paid', businessKey: 'order-1' });
    }));

  it('serves an application on camunda7-python', (test) =>
    withOrderOfSeven(test, (engine) => run(test, engine, 'camunda7-python', 'camunda7.py')));
}
