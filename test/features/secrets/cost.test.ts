/** Marks travel in the rows that the engine reads and writes anyway. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { RequestCosts } from '../../support/request-costs.ts';
import { flowPackage } from '../perimeter/packages.ts';

test("a sensitive list adds no statement to a failure or completion in its loop, and none to another package's work", async (t) => {
  const database = await anyDatabase()[0].open();
  const costs = new RequestCosts(database);
  const engine = await TestEngine.start({ database });
  t.after(() => engine.stop().finally(() => costs.stop()));
  const staff = Array.from({ length: 200 }, (_, index) => ({ iban: `XX${index}` }));
  const reports = {
    progress: { progress: 'half' },
    publish: { values: [1] },
    failure: { errorMessage: 'the bank is down' },
    complete: { result: {} },
  };

  async function statementsOf(name: string, declaration: string): Promise<object> {
    const flow = `variables: { staff: ${declaration} }
steps: [{ for-each: person, in: =staff, steps: [{ call: ${name}, input: { iban: =person.iban } }] }]`;
    await engine.deploy(flowPackage([`name: ${name}, transport: pull`], { [name]: flow }, name));
    await engine.post(`/sutra/processes/${name}/start`, { variables: { staff } });
    const statements = {};
    for (const [kind, report] of Object.entries(reports)) {
      const { id, lockToken } = await engine.fetchTask(name);
      const sent = { workerId: 'worker-1', lockToken, ...report };
      const cost = await costs.of(() => engine.post(`/sutra/external-tasks/${id}/${kind}`, sent));
      assert.equal(cost.result.status, 200);
      statements[kind] = cost.statements;
    }
    return statements;
  }

  const plain = await statementsOf('plain', '{}');
  const { failure, complete } = await statementsOf('payroll', '{ sensitive: true }');
  assert.deepEqual([failure, complete], [plain.failure, plain.complete]);
  assert.deepEqual(await statementsOf('beside', '{}'), plain);
});
