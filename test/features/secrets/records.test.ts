/** A record of a data store keeps its marks, because any package of the tenant may read or write it. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { principalWith } from '../../support/principals.ts';
import { CARD, SENSITIVE, Shop } from './shop.ts';

const shop = new Shop();

function process(id: string, association: string, field = ''): Record<string, string> {
  return {
    [`bpmn/${id}.bpmn`]: `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="urn:sutra:q:1.0" targetNamespace="urn:t">
<process id="${id}" isExecutable="true">
  <dataStoreReference id="notes" name="notes"><extensionElements><q:store key="=key" ${field}/></extensionElements></dataStoreReference>
  <startEvent id="start"/><sequenceFlow id="on" sourceRef="start" targetRef="use"/>
  <serviceTask id="use">${association}</serviceTask>
</process></definitions>`,
  };
}

const WRITE =
  '<dataOutputAssociation><targetRef>notes</targetRef><assignment><from>=value</from><to>notes</to></assignment></dataOutputAssociation>';
const READ = `<ioSpecification><dataInput id="record" name="record"/><inputSet/><outputSet/></ioSpecification>
<dataInputAssociation><sourceRef>notes</sourceRef><targetRef>record</targetRef></dataInputAssociation>
<dataOutputAssociation><assignment><from>=record</from><to>got</to></assignment></dataOutputAssociation>`;

let operator;

/** Saves the value from a package that declares `card`, through a package that declares nothing. */
async function save(key: string, value: string): Promise<void> {
  const steps = [{ flow: 'save', input: { key: `="${key}"`, value } }];
  await shop.deploy(key, { [key]: { variables: { card: SENSITIVE }, steps } });
  await shop.start(key, { card: CARD, order: { id: 'A-1', card: CARD } });
}

/** Returns the record as an operator gets it, and as a viewer gets it in an instance that has read it. */
async function seen(key: string) {
  const { variables, hiddenBy } = await shop.viewer.instance(await shop.start('load', { key }));
  const { body } = await operator.get(`/admin/data-stores/notes/records/${key}?tenant=main`);
  return [body.value, variables.got ?? { withheld: hiddenBy.got }];
}

const WITHHELD = { withheld: 'card' };

describe('a record', () => {
  before(async () => {
    const files = {
      ...process('save', WRITE),
      ...process('note', WRITE, 'field="note"'),
      ...process('load', READ),
    };
    await shop.deploy('library', {}, { files });
    operator = await principalWith(shop.admin, [{ role: 'operator' }]);
  });

  for (const [key, value, expected] of [
    ['computed', '=card.number', WITHHELD],
    ['named', '=order', { id: 'A-1', card: WITHHELD }],
    ['clean', '=order.id', 'A-1'],
  ] as const)
    test(`another package hides what came from a secret, and nothing else: ${value}`, async () => {
      await save(key, value);
      assert.deepEqual(await seen(key), [expected, expected]);
    });

  test('the write of a field keeps the marks of the others, and that of the whole record replaces them', async () => {
    await save('kept', '={pan: card.number}');
    await shop.start('note', { key: 'kept', value: 'n' });
    const expected = { pan: WITHHELD, note: 'n' };
    assert.deepEqual(await seen('kept'), [expected, expected]);
    const { body } = await shop.admin.get('/admin/data-stores/notes/records/kept?tenant=main');
    assert.deepEqual(body.value, { pan: CARD.number, note: 'n' });
    await shop.start('save', { key: 'kept', value: 'new' });
    assert.deepEqual(await seen('kept'), ['new', 'new']);
  });

  test('the write of a field replaces its own mark', async () => {
    await save('replaced', '={note: card.number}');
    await shop.start('note', { key: 'replaced', value: 'n' });
    assert.deepEqual(await seen('replaced'), [{ note: 'n' }, { note: 'n' }]);
  });

  test('one that a package without secrets has written is shown, although others write secrets to its store', async () => {
    const files = process('keep', WRITE.replace('=value', '=card'));
    const declaration = '<q:variables><q:variable name="card" sensitive="true"/></q:variables>';
    files['bpmn/keep.bpmn'] = files['bpmn/keep.bpmn'].replace(
      '<dataStoreReference',
      `<extensionElements>${declaration}</extensionElements><dataStoreReference`,
    );
    await shop.deploy('keeper', {}, { files });
    await shop.start('save', { key: 'plain', value: 'Bath' });
    assert.deepEqual(await seen('plain'), ['Bath', 'Bath']);
    // An operator's record has no marks, like one of an earlier release, and a public field must not give it any.
    const path = '/admin/data-stores/notes/records/unmarked?tenant=main';
    await shop.admin.call('PUT', path, { value: { pan: CARD.number } });
    await shop.start('note', { key: 'unmarked', value: 'n' });
    assert.deepEqual((await operator.get(path)).body.value, WITHHELD);
  });
});
