/** Why a decision came out so: what the history keeps, which version it is shown on, and what stays hidden. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { readHistory } from '../../../../engine/store/queries/instances.ts';
import { contentsOf } from '../../../engine/intake/stored-rows.ts';
import { sutra } from '../../../support/command.ts';
import { anyDatabase } from '../../../support/database.ts';
import { keysEnv } from '../../../support/encryption.ts';
import { ADMIN_KEY, principalWith, startSecured } from '../../../support/principals.ts';
import { checkedCall } from '../../fixture.ts';
import { apply, loans } from './loans.ts';

const SOUND = { score: 650, applicant: { age: 40 } };

for (const target of anyDatabase()) {
  describe(`the decisions of an instance, on ${target.name}`, () => {
    let engine, database;
    before(async () => {
      database = await target.open();
      engine = await startSecured({ database, env: keysEnv('one') });
    });
    after(() => engine.stop());

    const pageOf = async (id, query = '') =>
      (
        await checkedCall(engine.url)('GET', `/sutra/instances/${id}/decisions${query}`, {
          headers: engine.headers,
        })
      ).json;
    const decide = async (options, variables = SOUND) => {
      await engine.deploy(loans(options));
      const id = await apply(engine, variables, options.module);
      return { id, ...(await pageOf(id)) };
    };
    const rulesOf = ({ steps }) =>
      steps.map(({ name, matches }) => [name, ...matches.map(({ rule }) => rule)]);

    it('has the inputs, the matched rules and the outputs of each step, on the version that decided', async () => {
      const { id } = await decide({ module: 'loans' });
      const deploymentId = await engine.deploy(loans({ version: '2.0.0', lowFrom: 700 }));
      await engine.post(`/admin/instances/${id}/migrate`, { deploymentId });
      await engine.post(`/admin/instances/${id}/move`, { moves: [{ from: 'sign', to: 'decide' }] });
      const [first, second] = (await pageOf(id)).decisions;
      assert.deepEqual(
        first.inputs,
        Object.entries(SOUND).map(([name, value]) => ({ name, value })),
      );
      assert.deepEqual([first.version, rulesOf(first)], ['1.0.0', [['Risk', 2], ['Adult'], ['Offer', 1]]]);
      assert.deepEqual([second.version, rulesOf(second)], ['2.0.0', [['Risk'], ['Adult'], ['Offer', 2]]]);
      assert.deepEqual(
        [first, second].map(({ steps }) => steps[0].table.rules[1].inputs),
        [['>= 600'], ['>= 700']],
      );
      assert.deepEqual(first.steps[2].inputs, [{ value: 'sound' }, { value: true }]);
      assert.equal((await engine.instance(id)).version, '2.0.0');

      const { stdout } = await sutra(['instance', 'explain', id], {
        ENGINE_URL: engine.url,
        ENGINE_API_KEY: ADMIN_KEY,
      });
      assert.match(
        stdout,
        /^ +Risk = "sound" \| Adult = true\n +rule 1: "sound" \| true -> 4\.750000000000000000001$/m,
      );
      assert.match(stdout, /^ +no rule matched$/m);
      const history = JSON.stringify((await engine.get(`/sutra/instances/${id}/history`)).body);
      assert.deepEqual([history.includes('"decided"'), history.includes('sound')], [true, false]);
      assert.ok(!JSON.stringify((await contentsOf(database)).history).includes('sound'));
    });

    it('is shown on the tables of the deployment that a call has reached', async () => {
      const deploymentId = await engine.deploy(loans({ version: '3.0.0', lowFrom: 610 }));
      const { id, decisions } = await decide({
        module: 'caller',
        hasRules: false,
        inside: '<q:call binding="latest"/>',
      });
      assert.deepEqual(
        [decisions[0].deploymentId, decisions[0].steps[0].table.rules[1].inputs],
        [deploymentId, ['>= 610']],
      );
      const viewer = await principalWith(engine, [{ role: 'viewer', tenant: 'test', module: 'caller' }]);
      const { body } = await viewer.get(`/sutra/instances/${id}/decisions`);
      assert.deepEqual(
        body.decisions[0].steps.map(({ table }) => table),
        [null, null, null],
      );
    });

    it('shows the rules that clash when a decision fails', async () => {
      const { decisions } = await decide({ module: 'clash', lowFrom: 500 }, { ...SOUND, score: 550 });
      assert.deepEqual([decisions[0].hasResult, rulesOf(decisions[0])[0]], [false, ['Risk', 1, 2]]);
    });

    const hidden = {
      'a sensitive input': [{ sensitive: 'score' }, { score: 6543 }],
      'a parameter that is computed from one': [
        { sensitive: 'pay', inside: '<q:param name="score" expression="pay + 1"/>' },
        { pay: 6542 },
      ],
      'a sensitive property that an expression reads': [{ sensitive: 'age' }, { applicant: { age: 6543 } }],
      'a sensitive property that an expression reads without its name': [
        { sensitive: 'age', adult: 'get entries(applicant)[1].value >= 18' },
        { applicant: { age: 6543 } },
      ],
      'a sensitive result': [{ sensitive: 'offer' }, {}],
    };
    for (const [index, [what, [options, variables]]] of Object.entries(hidden).entries()) {
      it(`stores neither rules nor outputs with ${what}`, async () => {
        const { id, decisions } = await decide(
          { module: `hidden${index}`, ...options },
          { ...SOUND, ...variables },
        );
        const [{ withheld, steps, inputs }] = decisions;
        assert.deepEqual([typeof withheld, steps, inputs.length], ['string', [], 2]);
        const [{ entries }] = await readHistory(database, id, 0, 1);
        assert.doesNotMatch(entries.replaceAll(/dep-\w+|[\da-f-]{36}/g, ''), /654|sound|4\.75/);
      });
    }

    it('explains a decision that cannot reach the sensitive property of its input', async () => {
      const { decisions } = await decide(
        { module: 'beside', sensitive: 'ssn' },
        { ...SOUND, applicant: { age: 40, ssn: '078-05' } },
      );
      assert.deepEqual(decisions[0].inputs[1].value, { age: 40, ssn: { withheld: 'ssn' } });
      assert.deepEqual(rulesOf(decisions[0]).at(-1), ['Offer', 1]);
    });

    it('records nothing where the model says so', async () => {
      assert.deepEqual(
        (await decide({ module: 'quiet', inside: '<q:audit payload="false"/>' })).decisions,
        [],
      );
    });

    it('keeps the rules beside a large input, and pages through the first hundred decisions of a turn', async () => {
      const loop =
        '<multiInstanceLoopCharacteristics isSequential="true"><loopCardinality>120</loopCardinality></multiInstanceLoopCharacteristics>';
      let page = await decide(
        { module: 'loop', before: loop },
        { ...SOUND, applicant: { age: 40, cv: 'x'.repeat(50_000) } },
      );
      const { id, decisions } = page;
      assert.deepEqual([decisions[0].inputs[1].value, decisions[0].steps.length], [{ omitted: true }, 3]);
      while (page.nextCursor !== null)
        decisions.push(...(page = await pageOf(id, `?cursor=${page.nextCursor}`)).decisions);
      assert.equal(decisions.length, 100);
    });
  });
}
