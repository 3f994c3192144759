/** Which values a completion may write, by each route. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { keyOf } from '../../../../server/api/camunda/v8/keys.ts';
import { anyDatabase } from '../../../support/database.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';
import { open, outcomeOf, packageOf, TASKS } from './fixture.ts';

const flow = (more) => `steps: [{ user-task: Shelve, candidate-groups: warehouse, ${more} }]`;
const FILES = {
  'flows/bare.yaml': flow('id: shelve'),
  'flows/keyed.yaml': flow('form-key: elsewhere'),
  'flows/formed.yaml': flow('form: shelf'),
  'flows/loose.yaml': flow('form: loose'),
  'forms/loose.json': JSON.stringify({
    properties: { shelf: {}, order: { properties: { note: {} }, additionalProperties: true } },
    additionalProperties: true,
  }),
  'flows/kept.yaml': flow('output: entry'),
  'forms/shelf.json': JSON.stringify({ properties: { shelf: { type: 'string' } } }),
  'bpmn/foreign.bpmn': `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
      xmlns:camunda="http://camunda.org/schema/1.0/bpmn" id="d" targetNamespace="urn:test">
    <process id="foreign" isExecutable="true">
      <startEvent id="start"/><userTask id="shelve" camunda:candidateGroups="warehouse"/>
      <sequenceFlow id="on" sourceRef="start" targetRef="shelve"/>
    </process></definitions>`,
};

const typed = (variables) =>
  Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, { value }]));
const ROUTES = {
  own: ({ id }, variables) => [`${TASKS}/${id}/complete`, { variables }],
  camunda7: ({ id }, variables) => [`/engine-rest/task/${id}/complete`, { variables: typed(variables) }],
  camunda8: ({ id }, variables) => [`/v2/user-tasks/${keyOf(id)}/completion`, { variables }],
  instance: ({ instanceId, tokenId }, variables) => [
    `/sutra/instances/${instanceId}/user-tasks/${tokenId}/complete`,
    { variables },
  ],
};

for (const target of anyDatabase()) {
  describe(`the values of a completion on ${target.name}`, () => {
    let admin, ways;
    before(async () => {
      const env = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
      admin = await startSecured({ database: await target.open(), env });
      await admin.deploy(packageOf('returns', FILES));
      const clerk = await principalWith(admin, [{ role: 'user', tenant: 'acme' }], { groups: ['warehouse'] });
      const { instance, ...ofPeople } = ROUTES;
      ways = [
        ...Object.values(ofPeople).flatMap((route) => [
          [clerk, route],
          [admin, route],
        ]),
        [admin, instance],
      ];
    });
    after(() => admin.stop());

    const variablesOf = async ({ instanceId }) =>
      (await admin.get(`/sutra/instances/${instanceId}`)).body.variables;

    test('change no variable that is not a field, whoever sends them by whichever route', async () => {
      for (const [processId, fields] of [
        ['bare', {}],
        ['keyed', {}],
        ['formed', { shelf: 'A' }],
        ['loose', { shelf: 'A', note: 'new' }],
      ])
        for (const [caller, route] of ways) {
          const task = await open(admin, processId, { amount: 20 });
          const refused = await caller.post(...route(task, { ...fields, amount: 9000 }));
          assert.match(JSON.stringify(refused.body), /amount is no field/, route.name);
          assert.ok((await caller.post(...route(task, fields))).status < 300, route.name);
          assert.deepEqual(await variablesOf(task), { amount: 20, ...fields });
        }
    });

    test('replace nothing by an additional property, at any depth, and may repeat it', async () => {
      const task = await open(admin, 'loose', { order: { amount: 20 } });
      const complete = (amount) => admin.post(...ROUTES.own(task, { order: { amount, box: 7 } }));
      assert.match((await complete(9000)).body.detail, /^order\.amount is no field/);
      assert.equal((await complete(20)).status, 200);
      assert.deepEqual(await variablesOf(task), { order: { amount: 20, box: 7 } });
    });

    test('are refused with their names', async () => {
      const { status, body } = await admin.post(...ROUTES.own(await open(admin, 'bare'), { a: 1, b: null }));
      assert.deepEqual(
        [status, body.code, body.attributes.fields.map(({ field }) => field)],
        [422, 'SUTRA.USER_TASK.FORM_INVALID', ['a', 'b']],
      );
    });

    test("all go into an output, and into the scope of another engine's model", async () => {
      for (const [processId, expected] of [
        ['kept', { amount: 20, entry: { amount: 9000 } }],
        ['foreign', { amount: 9000 }],
      ])
        for (const [caller, route] of ways) {
          const task = await open(admin, processId, { amount: 20 });
          assert.ok((await outcomeOf(caller.post(...route(task, { amount: 9000 })))) < 300, route.name);
          assert.deepEqual(await variablesOf(task), expected);
        }
    });

    test('are asked for only by a task that takes them', async () => {
      for (const [processId, expected] of [['bare'], ['formed'], ['kept', true], ['foreign', true]]) {
        const { id } = await open(admin, processId);
        assert.equal((await admin.get(`${TASKS}/${id}`)).body.takesAnyVariables, expected, processId);
      }
    });
  });
}
