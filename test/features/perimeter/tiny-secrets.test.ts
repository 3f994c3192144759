/** A secret of one or two characters is hidden from the reports of a worker that has had it, and the log warns of it. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Readers } from './readers.ts';

const variables = { age: { sensitive: true }, card: { sensitive: true } };
const QUOTE = 'value 17 too low, try 2 for order 4711';
const HIDDEN = 'value [withheld] too low, try [withheld] for order 4711';
const stylesheet = (
  ...paths
) => `<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
  <xsl:output method="text"/><xsl:param name="person"/>
  <xsl:template match="/">${paths.map((path) => `She has <xsl:value-of select="${path}"/>`).join(', ')}</xsl:template>
</xsl:stylesheet>`;
const files = {
  'templates/joined.xsl': stylesheet('$person'),
  'templates/field.xsl': stylesheet('$person/town'),
  'templates/listed.hbs': 'She has {{#each person}}{{this}} {{/each}}',
  'templates/aliased.hbs': 'She has {{#each person as |value|}}{{value}} {{/each}}',
  'templates/looked-up.hbs': 'She has {{coalesce (lookup person wanted) ""}}',
};

describe('a tiny secret', () => {
  const readers = new Readers();

  async function begin(name, steps, given) {
    await readers.deploy(name, { [name]: { variables, steps: [...steps, { 'user-task': 'Look' }] } }, 1, {
      files,
    });
    return readers.start(name, given);
  }

  async function assertReport(name, id, text, expected) {
    await readers.complain(name, text);
    const shown = await readers.read(id);
    assert.ok(shown.includes(expected), shown);
    assert.equal(shown.includes(text), text === expected);
  }

  const requests = {
    all: (call) => [{ call }],
    renamed: (call) => [{ call, input: { years: '=age' } }],
    text: (call) => [{ call, input: { text: '="She is " + string(age)' } }],
    joined: (call) => [{ call, input: { text: '="Age" + string(age)' } }],
    copied: (call) => [{ set: { note: '="She is " + string(age)' } }, { call, input: { text: '=note' } }],
    header: (call) => [{ call, input: 'none', headers: { 'X-Years': '=age' } }],
    sent: (send) => [{ send, body: '={years: age}' }],
  };
  for (const [name, stepsOf] of Object.entries(requests)) {
    test(`is hidden with all that looks like it: ${name}`, async () => {
      await assertReport(name, await begin(name, stepsOf(name), { age: 17 }), QUOTE, HIDDEN);
    });

    for (const [age, next] of [
      [17, null],
      [737, 123],
    ])
      test(`is hidden if ${age} has become ${next} before the report: ${name}`, async () => {
        const channel = `${name}-${next}`;
        const id = await begin(channel, stepsOf(channel), { age });
        await readers.post(`/sutra/instances/${id}/variables`, { variables: { age: next } });
        await readers.complain(channel, `value ${age} too low`);
        assert.doesNotMatch(await readers.read(id), /value \d/);
      });
  }

  const wrapped = (call, text) => [{ call, input: { text } }];
  const input = { wanted: '="a" + "ge"' };
  const rendered = (render) => (call) => [{ render, input }, ...wrapped(call, '=responseBody')];
  for (const [name, stepsOf] of Object.entries({
    listed: rendered('listed.hbs'),
    aliased: rendered('aliased.hbs'),
    'looked-up': rendered('looked-up.hbs'),
    joined: rendered('joined.xsl'),
    flattened: (call) => wrapped(call, '=string(person)'),
    changed: (call) => wrapped(call, '=upper case(replace(string(person), ": ", "="))'),
    kept: (call) => [{ set: { note: '=string([person])' } }, ...wrapped(call, '=note')],
    unpacked: (call) => wrapped(call, '="She is " + string(get entries(person)[2].value)'),
  })) {
    test(`is hidden if the request has its object as a text: ${name}`, async () => {
      const id = await begin(name, stepsOf(name), { person: { town: 'Lisbon', age: 17 } });
      await assertReport(name, id, QUOTE, HIDDEN);
    });

    test(`is hidden there if it is a boolean: ${name}`, async () => {
      const call = `${name}-flag`;
      const id = await begin(call, stepsOf(call), { person: { town: 'Lisbon', age: true } });
      await assertReport(call, id, 'got true', 'got [withheld]');
    });

    test(`is not looked for if that object lacks it: ${name}`, async () => {
      const call = `${name}-without`;
      const id = await begin(call, stepsOf(call), { age: 17, person: { town: 'Lisbon', page: 17 } });
      await assertReport(call, id, QUOTE, QUOTE);
    });
  }

  test('is not looked for if a stylesheet has written another field', async () => {
    const id = await begin('field', rendered('field.xsl')('field'), { person: { town: 'Lisbon', age: 17 } });
    await assertReport('field', id, QUOTE, QUOTE);
  });

  test('that is a boolean hides both words, and gets the warning', async () => {
    const id = await begin('flag', requests.renamed('flag'), { age: true });
    await assertReport('flag', id, 'got true and not false', 'got [withheld] and not [withheld]');
    assert.ok(readers.engine.log.lines.some((line) => /secret.too-short.*"flag"/.test(line)));
    const bare = await begin('bare', requests.renamed('bare'), { age: true });
    await readers.report(await readers.engine.fetchTask('bare'), 'progress', {
      progress: { seen: true, as: 'age_true' },
    });
    assert.doesNotMatch(await readers.read(bare), /seen":true|age_true/);
    const plain = await begin('plain', requests.all('plain'), { age: 'seventeen', isNew: true });
    await assertReport('plain', plain, 'got true', 'got true');
  });

  test('of three digits is hidden beside letters, but not inside a number', async () => {
    const id = await begin('joined', requests.renamed('joined'), { age: 737 });
    await assertReport('joined', id, 'ref_737 x737 of 17370', 'ref_[withheld] x[withheld] of 17370');
    const mixed = await begin('mixed', requests.renamed('mixed'), { age: 'A7B' });
    await assertReport('mixed', mixed, 'bad refA7Bx', 'bad ref[withheld]x');
  });

  test('of letters hides short words too', async () => {
    const id = await begin('letters', requests.renamed('letters'), { age: 'B-' });
    await assertReport('letters', id, 'type B- was refused', 'type [withheld] was refused');
  });

  for (const [name, age, text, expected] of [
    ['latin', 'B', '血型B无效', '血型[withheld]无效'],
    ['chinese', '李明', 'error 404: 客户李明不存在', 'error 404: [withheld]'],
    ['number', 17, '年龄17无效', '年龄[withheld]无效'],
  ])
    test(`is hidden in a text without spaces: ${name}`, async () => {
      await assertReport(name, await begin(name, requests.renamed(name), { age }), text, expected);
    });

  for (const [name, age] of [
    ['arabic', '٤٢'],
    ['wide', '７３７'],
  ])
    test(`is hidden in the digits of any script: ${name}`, async () => {
      const id = await begin(name, requests.renamed(name), { age });
      await assertReport(name, id, `value ${age} too low`, 'value [withheld] too low');
    });

  for (const [name, age] of [
    ['only-a-sign', '+'],
    ['same-as-another', 12],
  ])
    test(`is named in the log: ${name}`, async () => {
      await begin(name, [], { age, card: { month: 12 } });
      assert.match(readers.engine.log.lines.join('\n'), new RegExp(`too-short.*"${name}","variable":"age"`));
    });

  test('is named in the log if the first turn has cleared it', async () => {
    await begin('cleared', [{ set: { age: '=null' } }], { age: 17 });
    assert.match(readers.engine.log.lines.join('\n'), /too-short.*"cleared","variable":"age"/);
  });

  test('is hidden if it was sent in one text with a field that is still there', async () => {
    const steps = [
      { send: 'wiped', body: '={line: card.number + " " + card.code, amount: amount}' },
      { set: { card: '={number: card.number}' } },
    ];
    const id = await begin('wiped', steps, {
      card: { number: '4111111111111111', code: '737' },
      amount: 120,
    });
    await assertReport('wiped', id, 'try 2 with 737 for 120', 'try 2 with [withheld] for 120');
  });

  test('hides nothing of a worker that has not had it', async () => {
    const steps = [{ call: 'other', input: { number: '=card.number' } }];
    const id = await begin('other', steps, { age: 17, card: { number: '4111111111111111', month: 6 } });
    await assertReport('other', id, QUOTE, QUOTE);
  });

  for (const [name, field, text, expected] of [
    [
      'month',
      6,
      'ran out in 06, see ORD-06-1 of 2027-01-04',
      'ran out in [withheld], see ORD-06-1 of 2027-01-04',
    ],
    ['country', 'DE', 'cards from DE are barred', 'cards from [withheld] are barred'],
    ['holder', 'Bob', 'Bob has not paid', '[withheld] has not paid'],
    ['sign', '+', 'got "+" for a well-known type', 'got \\"[withheld]\\" for a well-known type'],
  ])
    test(`that is a field is hidden as a word of its own: ${name}`, async () => {
      const id = await begin(name, [{ call: name, input: { card: '=card' } }], { card: { kept: field } });
      await assertReport(name, id, text, expected);
    });

  test('is named once in the log, without its value or instance', async () => {
    const name = 'logged';
    const lines = () =>
      readers.engine.log.lines.filter((line) => line.includes('secret.too-short') && line.includes(name));
    await begin(name, [], { age: 'seventeen', count: 1 });
    assert.deepEqual(lines(), []);
    for (const age of [17, 18]) await readers.start(name, { age, card: { code: 737 } });
    const fields = lines().map((line) => JSON.parse(line.slice(line.indexOf('{'))));
    assert.deepEqual(
      fields.map(({ variable }) => variable),
      ['age'],
    );
    assert.deepEqual(Object.keys(fields[0]), ['deploymentId', 'processId', 'variable', 'warning']);
  });
});
