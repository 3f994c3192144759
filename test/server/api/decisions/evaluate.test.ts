/** The route that evaluates a decision fails where a step would. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { camundaDmn, labelled } from '../../../support/camunda-decisions.ts';
import { anyDatabase } from '../../../support/database.ts';
import { decisionModel, inputData, table } from '../../../support/decisions.ts';
import { TestEngine } from '../../../support/engine.ts';

const CODE = 'SUTRA.CORE.DECISION_FAILED';
const OWN = decisionModel(inputData('amount') + table('Fee', ['> 5 -> 1'], { inputs: ['amount'] }));
const camundaTable = (id, policy) =>
  labelled(
    id,
    `<decisionTable ${policy}><input><inputExpression><text>amount</text></inputExpression></input><output name="level"/>
    <rule><inputEntry><text>&gt; 5</text></inputEntry><outputEntry><text>"high"</text></outputEntry></rule></decisionTable>`,
  );
const CAMUNDA = camundaDmn(
  8,
  camundaTable('level', 'hitPolicy="UNIQUE"') + camundaTable('most', 'hitPolicy="COLLECT" aggregation="MAX"'),
);

for (const target of anyDatabase()) {
  describe(`evaluating a decision on ${target.name}`, () => {
    let database, engine;
    const evaluate = async (id, variables) =>
      (await engine.post(`/sutra/decisions/${id}/evaluate?tenant=acme`, { variables })).body;
    before(async () => {
      database = await target.open();
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
      engine = await TestEngine.start({ database, env });
      await engine.deploy({
        'package.yaml': `labels: { tenant: acme, module: m, version: '1' }`,
        'flows/p.yaml': 'steps: [{ decide: Fee, output: fee }]',
        'rules/fee.dmn': OWN,
        'rules/level.dmn': CAMUNDA,
      });
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    for (const [variables, cause] of [
      [{}, /there is no variable for the input "amount"/],
      [{ amount: 1 }, /no rule matches/],
    ] as const) {
      it(`fails for ${JSON.stringify(variables)}, but not in a Camunda API`, async () => {
        const { code, detail } = await evaluate('Fee', variables);
        assert.equal(code, CODE);
        assert.match(detail, cause);
        const v7 = await engine.post('/engine-rest/decision-definition/key/fee/tenant-id/acme/evaluate', {
          variables: 'amount' in variables ? { amount: { value: variables.amount } } : {},
        });
        const request = { decisionDefinitionId: 'fee', tenantId: 'acme', variables };
        const v8 = await engine.post('/v2/decision-definitions/evaluation', request);
        assert.deepEqual([v7.status, v7.body, v8.body.output], [200, [], 'null']);
        assert.ok(!v8.body.failureMessage, v8.body.failureMessage);
      });
    }

    it('gives the result of a rule that matches', async () => {
      assert.equal((await evaluate('Fee', { amount: 9 })).value, 1);
    });

    it('keeps the null of a Camunda file, and checks what it aggregates', async () => {
      assert.equal((await evaluate('level', { amount: 1 })).value, null);
      assert.equal((await evaluate('most', { amount: 9 })).code, CODE);
    });
  });
}
