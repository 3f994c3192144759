/** A process that stores a record under a time in a zone, sends that time, and reads the record by the answer. */
import { call } from '../../../support/packages.ts';
import { bpmn, extended, path, START } from './remedies/bpmn-parts.ts';

const reference = (id, key) =>
  `<dataStoreReference id="${id}" name="slots">${extended(`<q:store key="${key}"/>`)}</dataStoreReference>`;

export const zonedStore = (readKey = '=answer.due') =>
  bpmn([
    START + reference('written', '=string(due)') + reference('read', readKey),
    `<scriptTask id="set">${extended('<q:output variable="due"/>')}<script>=@"2030-03-05T17:00:00@Europe/Berlin"</script></scriptTask>`,
    '<manualTask id="put"><dataOutputAssociation><targetRef>written</targetRef><assignment><from>=7</from><to>written</to></assignment></dataOutputAssociation></manualTask>',
    call('a', 'a', '<q:param name="due" expression="due"/><q:output variable="answer"/>'),
    '<dataObject id="slot" name="slot"/><manualTask id="get"><dataInputAssociation><sourceRef>read</sourceRef><targetRef>slot</targetRef></dataInputAssociation></manualTask>',
    call('b', 'b', '<q:param name="slot" expression="slot"/>'),
    path('start', 'set', 'put', 'a', 'get', 'b'),
  ]);
