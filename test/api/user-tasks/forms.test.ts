/** Forms of user tasks: what is served, and what a completion may write. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { act, open, packageOf, TASKS } from './fixture.ts';

const drawn = {
  id: 'drawn',
  type: 'default',
  components: [
    { type: 'text', text: '# Review' },
    { type: 'number', key: 'order.total', readonly: true },
    { type: 'textfield', key: 'order.note', validate: { pattern: '^(a+)+$', maxLength: 80 } },
    { type: 'checkbox', key: 'approved' },
    { type: 'textarea', key: 'reason', conditional: { hide: '=approved' }, validate: { required: true } },
    { type: 'number', key: 'refund', decimalDigits: 2, validate: { min: 0, max: '=order.total' } },
    { type: 'select', key: 'desk', valuesKey: 'desks' },
    {
      type: 'dynamiclist',
      path: 'lines',
      components: [{ type: 'number', key: 'count', validate: { min: 1 } }],
    },
  ],
};
const described = {
  required: ['approved'],
  properties: {
    approved: { type: 'boolean', title: 'Approve' },
    desk: { enum: ['a', 'b'] },
    order: {
      type: 'object',
      properties: { total: { type: 'number', readOnly: true }, note: { type: 'string', maxLength: 3 } },
    },
  },
};
const flowWith = (form) => `steps:\n  - { user-task: Review, form: ${form} }\n`;
const given = { order: { id: 'A', total: 50 }, desks: ['a', 'b'] };

for (const target of anyDatabase()) {
  describe(`forms on ${target.name}`, () => {
    let database, engine;
    before(async () => {
      database = await target.open();
      engine = await TestEngine.start({ database });
      await engine.deploy(
        packageOf('forms', {
          'flows/drawn.yaml': flowWith('drawn'),
          'flows/described.yaml': flowWith('described'),
          'forms/any-name.form': JSON.stringify(drawn),
          'forms/described.json': JSON.stringify(described),
        }),
      );
    });
    after(async () => {
      await engine.stop();
      await database.close();
    });

    async function assertRefused(task, cases) {
      for (const [variables, field] of cases) {
        const { body } = await act(engine, task, 'complete', { variables });
        assert.equal(body.code, 'SUTRA.USER_TASK.FORM_INVALID', JSON.stringify(variables));
        assert.deepEqual(
          body.attributes.fields.map((error) => error.field),
          [field],
          body.detail,
        );
      }
    }
    async function variablesAfter(task, variables) {
      const { status, body } = await act(engine, task, 'complete', { variables });
      assert.equal(status, 200, body.detail);
      return (await engine.instance(task.instanceId)).variables;
    }

    test('a .form file is served as it is, and its rules hold', async () => {
      const task = await open(engine, 'drawn', given);
      const { form, variables } = (await engine.get(`${TASKS}/${task.id}`)).body;
      assert.deepEqual([form, variables], [{ id: 'drawn', source: 'form', schema: drawn }, given]);
      const approved = true;
      await assertRefused(task, [
        [{}, 'reason'],
        [{ approved, reason: 'hidden' }, 'reason'],
        [{ approved, isAdmin: true }, 'isAdmin'],
        [{ approved, order: { total: 1 } }, 'order.total'],
        [{ approved, order: { id: 'B' } }, 'order.id'],
        [{ approved, order: { note: `${'a'.repeat(60)}!` } }, 'order.note'],
        [{ approved: 'yes', reason: 'x' }, 'approved'],
        [{ approved, refund: 50.01 }, 'refund'],
        [{ approved, refund: 1.234 }, 'refund'],
        [{ approved, desk: 'c' }, 'desk'],
        [{ approved, lines: [{ count: 1 }, { count: 0 }] }, 'lines.1.count'],
      ]);
      const values = { approved, refund: 9.5, desk: 'b', lines: [{ count: 2 }] };
      assert.deepEqual(await variablesAfter(task, { ...values, order: { total: 50, note: 'aa' } }), {
        ...given,
        ...values,
        order: { ...given.order, note: 'aa' },
      });
    });

    test('a JSON Schema is served as a form, and holds', async () => {
      const task = await open(engine, 'described', given);
      const { source, schema } = (await engine.get(`${TASKS}/${task.id}`)).body.form;
      assert.deepEqual(
        [source, ...schema.components.map(({ type, label }) => `${type} ${label}`)],
        ['json-schema', 'checkbox Approve', 'select desk', 'group order'],
      );
      await assertRefused(task, [
        [{}, 'approved'],
        [{ approved: true, desk: 'c' }, 'desk'],
        [{ approved: true, other: 1 }, 'other'],
        [{ approved: true, order: { total: 1 } }, 'order.total'],
        [{ approved: true, order: { note: 'long' } }, 'order.note'],
      ]);
      assert.deepEqual(
        await variablesAfter(task, { approved: false, desk: null, order: { total: 50, note: 'ok' } }),
        {
          ...given,
          approved: false,
          desk: null,
          order: { ...given.order, note: 'ok' },
        },
      );
    });

    test("a package is refused if a task's form is broken or missing", async () => {
      const badPattern = { components: [{ type: 'textfield', validate: { pattern: '(' } }] };
      for (const [path, text, code] of [
        ['forms/other.form', '{"components":[]}', 'FORM_UNKNOWN'],
        ['forms/f.form', '{"components":', 'FORM_INVALID'],
        ['forms/f.form', '{"components":[7]}', 'FORM_INVALID'],
        ['forms/f.form', JSON.stringify(badPattern), 'FORM_INVALID'],
        ['forms/f.json', '{"properties":{"a":{"type":"word"}}}', 'FORM_INVALID'],
      ]) {
        const files = Object.entries(packageOf('bad', { 'flows/bad.yaml': flowWith('f'), [path]: text }));
        const { body } = await engine.post('/admin/deployments', {
          files: files.map(([path, text]) => ({ path, text })),
        });
        assert.match(JSON.stringify(body), new RegExp(`SUTRA.PACKAGE.${code}`), text);
      }
    });
  });
}
