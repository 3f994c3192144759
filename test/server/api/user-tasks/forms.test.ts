/** Forms of user tasks: what is served, and what a completion may write. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import fc from 'fast-check';
import { anyDatabase } from '../../../support/database.ts';
import { TestEngine } from '../../../support/engine.ts';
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
const listed = {
  components: [
    {
      type: 'dynamiclist',
      path: 'order.lines',
      allowAddRemove: true,
      components: [
        { type: 'textfield', key: 'name' },
        { type: 'number', key: 'count' },
      ],
    },
  ],
};
const line = {
  type: 'object',
  required: ['name'],
  properties: { name: { type: 'string' }, count: { type: 'number' }, sku: { readOnly: true } },
};
const itemized = {
  properties: { order: { type: 'object', properties: { lines: { type: 'array', items: line } } } },
};
const [pencil, desk, lamp] = ['pencil', 'desk', 'lamp'].map((name, index) => ({
  name,
  count: index + 1,
  sku: `S-${index}`,
}));
const seen = ({ name, count }) => ({ name, count });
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
          'flows/listed.yaml': flowWith('listed'),
          'flows/itemized.yaml': flowWith('itemized'),
          'forms/listed.form': JSON.stringify(listed),
          'forms/itemized.json': JSON.stringify(itemized),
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

    /** The lines that are stored afterwards, or the first fault. */
    async function linesAfter(form, before, lines, rows) {
      const task = await open(engine, form, { order: { lines: before } });
      const { status, body } = await act(engine, task, 'complete', { variables: { order: { lines } }, rows });
      return status === 200 ? (await engine.instance(task.instanceId)).variables.order.lines : body.detail;
    }

    test('a row keeps what the form does not show, wherever "rows" says that it has moved', async () => {
      const before = [pencil, desk, lamp, { ...desk, sku: 'twin' }];
      const origins = fc.shuffledSubarray([0, 1, 2, 3, null, null]);
      await fc.assert(
        fc.asyncProperty(fc.constantFrom('listed', 'itemized'), origins, async (form, from) => {
          const lines = from.map((_, count) => ({ name: 'desk', count }));
          assert.deepEqual(
            await linesAfter(form, before, lines, { 'order.lines': from }),
            from.map((origin, index) => ({ ...before[origin], ...lines[index] })),
          );
        }),
        { numRuns: 30 },
      );
    });

    test('"rows" must fit the lists', async () => {
      const lines = [pencil, desk].map(seen);
      for (const form of ['listed', 'itemized']) {
        for (const [rows, fault] of [
          [{ 'order.lines': [0] }, /order.lines must be a list of as many rows/],
          [{ lines: [0, 1] }, /^lines must be a list/],
          [{ 'order.lines': [0, 2] }, /has only 2 rows/],
          [{ 'order.lines': [1, 1] }, /names twice/],
          [{ 'order.lines': [0, -1] }, /rows/],
        ])
          assert.match(await linesAfter(form, [pencil, desk], lines, rows), fault);
      }
      const changed = [{ ...seen(desk), sku: 'other' }];
      assert.match(
        await linesAfter('itemized', [pencil, desk], changed, { 'order.lines': [1] }),
        /sku is read-only/,
      );
    });

    test('without "rows", a row is found by its position or its values, and never guessed', async () => {
      const before = [pencil, desk, lamp];
      const chair = { name: 'chair', count: 9 };
      for (const after of [
        [desk, lamp],
        [lamp, pencil, desk],
        [pencil, chair, desk, lamp],
        [{ ...pencil, name: 'pen' }, desk],
        [{ ...pencil, count: 2 }, { ...desk, count: 1 }, { ...lamp, name: 'light' }, chair],
        [],
      ])
        assert.deepEqual(await linesAfter('listed', before, after.map(seen)), after);
      for (const after of [[{ ...desk, count: 7 }], [desk, lamp, chair]])
        assert.match(await linesAfter('listed', before, after.map(seen)), /say in "rows" which is which/);
      assert.match(await linesAfter('listed', [desk, { ...desk, sku: 'twin' }], [seen(desk)]), /"rows"/);
      // Nothing can go to the wrong row if the form shows everything.
      assert.deepEqual(await linesAfter('listed', before.map(seen), [chair]), [chair]);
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
