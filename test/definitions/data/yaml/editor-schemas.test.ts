/** The JSON Schemas that the package ships for editors accept what the readers accept, and show unknown keys and wrong types. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Ajv } from 'ajv';
import { parse, parseAllDocuments } from 'yaml';
import { runAtOnce } from '../../../../base/steps.ts';
import { ConfigError, loadSettings } from '../../../../config/load.ts';
import { retiredSettings } from '../../../../config/retired.ts';
import { settingRows } from '../../../../config/schema.ts';
import { readChannels } from '../../../../definitions/notations/channels/read-channels.ts';
import { readFlow } from '../../../../definitions/notations/flows/read/read-flow.ts';
import { readCodecFolders } from '../../../../definitions/package/codec-folders.ts';
import { readStores } from '../../../../definitions/package/data-stores.ts';
import { readIdentity } from '../../../../definitions/package/identity.ts';
import { readScenario } from '../../../../definitions/package/scenarios/read-scenario.ts';
import { filesShownIn } from '../../../support/code-blocks.ts';
import { modelOf, namedTexts } from '../../package/scenarios/scenario-package.ts';

const root = new URL('../../../../', import.meta.url);
const textOf = (path) => readFileSync(new URL(path, root), 'utf8');
const file = (path, text) => ({ path, content: Buffer.from(text) });
const identity = { tenant: 'a', module: 'b', version: '1' };
const model = modelOf(namedTexts);
const scratch = mkdtempSync(join(tmpdir(), 'sutra-schemas-'));
after(() => rmSync(scratch, { recursive: true }));

function readSettings(text) {
  writeFileSync(join(scratch, 'sutra.yaml'), text);
  try {
    loadSettings({ env: {}, cwd: scratch });
    return { findings: [] };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { findings: error.faults };
  }
}

function readManifest(text) {
  const layout = { schemas: [], otherSchemaFiles: [file('schemas/a/codec-manifest.yaml', text)] };
  return runAtOnce(readCodecFolders(layout, new Map([['a', { schemaName: 'a' }]]), true));
}

const kinds = {
  flow: [/flows\/.*\.yaml$/, (text) => readFlow(file('flows/a.yaml', text))],
  scenario: [/scenarios\/.*\.yaml$/, (text) => readScenario(file('scenarios/a.yaml', text), model)],
  package: [/(^|\/)package\.yaml$/, (text) => readIdentity([file('package.yaml', text)], undefined)],
  channels: [
    /channels\.yaml$/,
    (text) => readChannels(file('channels.yaml', text), identity, null, { environment: 'any' }),
  ],
  datastores: [
    /datastores\.yaml$/,
    (text) => readStores([file('datastores.yaml', text), file('m/V1__a.sql', 'SELECT 1')]),
  ],
  'codec-manifest': [/codec-manifest\.yaml$/, readManifest],
  sutra: [/sutra\.yaml(\.tmpl)?$/, readSettings],
};

const ajv = new Ajv({ strict: true, strictRequired: false, allowUnionTypes: true });
const schemaOf = (kind) => JSON.parse(textOf(`docs/${kind}.schema.json`));
const validators = Object.fromEntries(Object.keys(kinds).map((kind) => [kind, ajv.compile(schemaOf(kind))]));
const errorsOf = (kind, value) =>
  kinds[kind][1](JSON.stringify(value)).findings.filter(({ severity }) => severity === 'error');

const filesUnder = (folder) =>
  readdirSync(new URL(folder, root), { recursive: true })
    .map((path) => `${folder}/${path}`)
    .filter((path) => !/node_modules|every-key/.test(path));

test('the schemas accept the YAML files of the repository, and those that the manual shows', () => {
  const paths = ['examples', 'bench/package', 'cli/templates', 'test/fixtures'].flatMap(filesUnder);
  const pages = ['README.md', ...filesUnder('docs').filter((path) => path.endsWith('.md'))];
  const shown = pages.flatMap((page) => filesShownIn(textOf(page)));
  const counts = {};
  for (const [path, text] of [...paths.map((path) => [path]), ...shown]) {
    const kind = Object.keys(kinds).find((each) => kinds[each][0].test(path));
    if (kind === undefined) continue;
    assert.ok(
      validators[kind](parse(text ?? textOf(path))),
      `${path}: ${ajv.errorsText(validators[kind].errors)}`,
    );
    counts[kind] = (counts[kind] ?? 0) + 1;
  }
  for (const kind of ['flow', 'scenario', 'package', 'channels']) assert.ok(counts[kind] > 10, kind);
  assert.ok(counts.sutra > 0);
});

/** Yields the document once for each of its keys, with `change` applied to the mapping that has the key. */
function* changed(value, change) {
  if (typeof value !== 'object' || value === null) return;
  for (const key of Object.keys(value)) {
    if (!Array.isArray(value)) yield change(value, key);
    for (const inner of changed(value[key], change))
      yield Array.isArray(value) ? value.with(Number(key), inner) : { ...value, [key]: inner };
  }
}

const WRONG_TYPE =
  /must be (text|true or false|a whole number(\.| from .* in plain)|a number\.|a mapping|a list|a FEEL|an ISO-8601 duration:)|is a (list|map|group)|has no value:/;

function assertAgreement(kind, document) {
  const misspelt = (mapping, key) => ({ ...mapping, [`${key}z`]: mapping[key] });
  for (const variant of changed(document, misspelt)) {
    const errors = errorsOf(kind, variant);
    const isUnknown = errors.some(({ message }) => / is not a (key of|known key)/.test(message));
    if (isUnknown || errors.length === 0)
      assert.equal(validators[kind](variant), !isUnknown, JSON.stringify(variant));
  }
  for (const other of ['text', 1.5, true, null, [], {}]) {
    for (const variant of changed(document, (mapping, key) => ({ ...mapping, [key]: other }))) {
      const errors = errorsOf(kind, variant);
      const isWrongType = errors.some(({ message }) => WRONG_TYPE.test(message));
      const shown = `${JSON.stringify(variant)} ${errors[0]?.message}`;
      if (isWrongType || errors.length === 0) assert.equal(validators[kind](variant), !isWrongType, shown);
    }
  }
}

function keysIn(value, under) {
  if (typeof value !== 'object' || value === null) return [];
  const own = Object.keys((under === undefined ? value : value[under]) ?? {});
  return [...own, ...Object.values(value).flatMap((inner) => keysIn(inner, under))];
}

for (const kind of ['package', 'channels', 'scenario', 'datastores', 'codec-manifest']) {
  test(`the schema of ${kind} agrees with its reader on every key`, () => {
    const documents = parseAllDocuments(textOf(`test/fixtures/every-key/${kind}.yaml`)).map((each) =>
      each.toJS(),
    );
    const used = new Set(keysIn(documents));
    const unused = keysIn(schemaOf(kind), 'properties').filter((key) => !used.has(key));
    assert.deepEqual(unused, [], `add these keys to test/fixtures/every-key/${kind}.yaml`);
    for (const document of documents) {
      assert.deepEqual(errorsOf(kind, document), []);
      assert.ok(validators[kind](document), ajv.errorsText(validators[kind].errors));
      assertAgreement(kind, document);
    }
  });
}

test('the schema of flows agrees with its reader on the flow of a new package', () => {
  assertAgreement('flow', parse(textOf('cli/templates/flow/flows/my-package.yaml')));
});

test('the schema of sutra.yaml takes only the value that always holds for a retired setting', () => {
  for (const { name, values } of retiredSettings) {
    for (const value of values) assert.ok(validators.sutra(parse(`${name}: ${value}`)), name);
    assert.ok(!validators.sutra({ [name]: 'other' }), name);
  }
});

test('the schema of sutra.yaml agrees with the loader on every setting, nested or dotted', () => {
  for (const [key, row] of Object.entries(settingRows)) {
    assertAgreement('sutra', { [key]: row.default });
    if (row.default === null) continue;
    const nested = key.split('.').reduceRight((inner, part) => ({ [part]: inner }), row.default);
    for (const document of [nested, { sutra: { [key.replace('sutra.', '')]: parse(row.default) } }])
      assert.ok(validators.sutra(document), `${key}: ${ajv.errorsText(validators.sutra.errors)}`);
  }
});
