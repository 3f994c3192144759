/** A package whose processes move money between the records of the store `accounts`. */
import { flows, packageFiles } from '../../support/packages.ts';

const reference = (id, attributes) =>
  `<dataStoreReference id="${id}" name="${id}" dataStoreRef="ds"><extensionElements><q:store ${attributes}/></extensionElements></dataStoreReference>`;
const read = (id, from, to) =>
  `<dataObject id="${to}" name="${to}"/><task id="${id}"><dataInputAssociation><sourceRef>${from}</sourceRef><targetRef>${to}</targetRef></dataInputAssociation></task>`;
const write = (id, to, value) =>
  `<task id="${id}"><dataOutputAssociation><targetRef>${to}</targetRef><assignment><from>=${value}</from><to>${to}</to></assignment></dataOutputAssociation></task>`;
const when = (from, to, condition) =>
  `<sequenceFlow id="${from}-${to}" sourceRef="${from}" targetRef="${to}"><conditionExpression>${condition}</conditionExpression></sequenceFlow>`;

/** One transaction for each of `amounts`, all at once. The first write comes before any check. */
const transfer = (middle) => `<startEvent id="start"/>
  <transaction id="move">
    <multiInstanceLoopCharacteristics><loopCardinality>=count(amounts)</loopCardinality></multiInstanceLoopCharacteristics>
    ${reference('giver', 'key="=source" field="sum" forUpdate="true"')}${reference('taker', 'key="=target" field="sum" forUpdate="true"')}
    <startEvent id="begin"/>${read('get', 'giver', 'had')}${write('take', 'giver', 'had - amounts[loopCounter]')}${middle}
    <exclusiveGateway id="covered" default="on"/><sequenceFlow id="on" sourceRef="covered" targetRef="look"/>
    ${when('covered', 'stop', 'amounts[loopCounter] > had')}<endEvent id="stop"><cancelEventDefinition/></endEvent>
    ${read('look', 'taker', 'has')}${write('give', 'taker', '(if has = null then 0 else has) + amounts[loopCounter]')}
    ${flows('begin -> get', 'get -> take', 'take -> middle', 'middle -> covered', 'look -> give')}
  </transaction>
  <boundaryEvent id="stopped" attachedToRef="move"><cancelEventDefinition/></boundaryEvent><userTask id="declined"/>
  ${flows('start -> move', 'stopped -> declined')}`;

/** Reads, waits for a person, and writes. `isBlind`: it does not read. `isFirst`: it writes before it reads. */
const checked = `<startEvent id="start"/>${reference('plain', 'key="=key"')}${reference('same', 'key="=key" expect="Unchanged"')}
  <exclusiveGateway id="how" default="usual"/><sequenceFlow id="usual" sourceRef="how" targetRef="get"/>
  ${when('how', 'ask', 'isBlind = true')}${when('how', 'open', 'isFirst = true')}${write('open', 'plain', '{sum: 1}')}
  ${read('get', 'plain', 'old')}<userTask id="ask"/>${write('save', 'same', '{sum: 77}')}
  ${flows('start -> how', 'open -> get', 'get -> ask', 'ask -> save')}`;

const TABLE = `CREATE TABLE IF NOT EXISTS data_store (
  store_name text, store_key text, tenant_id text, module_id text, module_version text, rev integer NOT NULL DEFAULT 1, updated_at timestamptz NOT NULL DEFAULT now(),
  store_value text NOT NULL CONSTRAINT at_most_500 CHECK (store_value NOT LIKE '{%' OR (store_value::jsonb ->> 'sum')::numeric <= 500),
  PRIMARY KEY (store_name, store_key))`;

export const declared = (url = 'STORE_URL') => ({
  'datastores.yaml': `datastores:
  - { name: accounts, type: sql, dataClass: financial, sql: { url-ref: "env:${url}", username-ref: "env:STORE_USER", password-ref: "env:STORE_PASSWORD", migrations: sql } }
  - { name: coverage, type: sql, sql: { url-ref: "env:${url}", username-ref: "env:STORE_USER" } }
`,
  'sql/V10__rows.sql': `INSERT INTO data_store (store_name, store_key, store_value) VALUES ('accounts', 'first', '{"sum":100}') ON CONFLICT DO NOTHING; SELECT 1;`,
  'sql/V2__table.sql': TABLE,
});

export function storePackage(files = {}, { version = 'v1', middle = '<task id="middle"/>' } = {}) {
  const processes = { transfer: transfer(middle), checked };
  return packageFiles({
    version,
    channels: '  []',
    definitions: '<dataStore id="ds" name="accounts"/>',
    processes,
    files,
  });
}

/** The process `stamp` writes a time in a zone to the record `stamp`. */
export function stampPackage() {
  const stamp = write('save', 'record', '{due: @"2030-03-05T17:00:00@Europe/Berlin"}');
  return packageFiles({
    channels: '  []',
    definitions: '<dataStore id="ds" name="accounts"/>',
    processes: { stamp: reference('record', `key='="stamp"'`) + stamp },
    files: {
      ...declared(),
      'package.yaml': 'labels: { tenant: test, module: stamp, version: v1 }',
    },
  });
}

/** Starts `checked`, does something while it waits, and gives the failure's code or the status. */
export async function checkedWrite(engine, variables, meanwhile = async () => {}) {
  const { instanceId } = (
    await engine.post('/sutra/processes/checked/start?tenant=test', {
      variables: { isBlind: false, isFirst: false, ...variables },
    })
  ).body;
  const { tokens } = await engine.instance(instanceId);
  await meanwhile();
  await engine.post(`/sutra/instances/${instanceId}/user-tasks/${tokens[0].id}/complete`, {});
  const { status, failure } = await engine.instance(instanceId);
  return failure?.code ?? status;
}
