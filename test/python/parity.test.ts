/** Compares the two SDKs member by member. What Python lacks is listed here, and the reference must name it. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import ts from '@typescript/typescript6';
import * as sdk from '../../worker/index.ts';
import { projectDir } from '../support/command.ts';
import { hasPython, PYTHON_ENV, pythonFile } from './python.ts';

/** Each TypeScript type is listed with its counterpart in members.py. */
const COUNTERPARTS = {
  Worker: 'Worker',
  WorkerOptions: 'Worker.__init__',
  ChannelOptions: 'Channel',
  WorkerEvents: 'events',
  WorkerHealth: 'Health',
  Task: 'Task',
  HandlerContext: 'Context',
  TaskResult: 'TaskResult',
  Query: 'Query',
  RetryableOptions: 'RetryableError.__init__',
  NonRetryableOptions: 'NonRetryableError.__init__',
  Client: 'Client',
  ClientOptions: 'Client.__init__',
  TransactionClient: 'TransactionClient',
  ClientCredentials: 'ClientCredentials',
  AccessToken: 'AccessToken',
  Debounce: 'Debounce',
  Replace: 'Replace',
  Enqueued: 'Enqueued',
  Sent: 'Sent',
};

const ONLY_TYPESCRIPT = {
  exports: ['WaitTimeoutError', 'WorkerOptionsError', 'stopOnSignals'],
  Worker: ['readiness', 'state'],
  'Worker.__init__': ['fetch', 'lazyValues', 'log', 'valueCacheBytes', 'webSocket'],
  Event: ['channels', 'code', 'failures', 'maxTasks', 'nextPollInMs', 'reason', 'since'],
  Health: ['state'],
  Context: ['signal'],
  'RetryableError.__init__': ['cause'],
  'NonRetryableError.__init__': ['cause'],
  'Client.__init__': ['fetch', 'transport'],
};

const snakeCase = (name) =>
  /^[A-Z]/.test(name) ? name : name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

/** Returns the names of TypeScript's members by the name of their counterpart. */
function typescriptMembers() {
  const entry = join(projectDir, 'worker/index.ts');
  const program = ts.createProgram([entry], {
    lib: ['lib.es5.d.ts'],
    types: [],
    module: ts.ModuleKind.NodeNext,
  });
  const checker = program.getTypeChecker();
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)));
  const typeOf = (name) =>
    checker.getDeclaredTypeOfSymbol(checker.getAliasedSymbol(exported.find((each) => each.name === name)));
  const propertiesOf = (type) =>
    type
      .getNonNullableType()
      .getProperties()
      .filter(({ name }) => /^[a-z]/.test(name));
  const namesOf = (type) => propertiesOf(type).map(({ name }) => name);
  const members = { exports: Object.keys(sdk) };
  for (const [type, counterpart] of Object.entries(COUNTERPARTS))
    members[counterpart] = namesOf(typeOf(type));
  members.Event = [
    ...new Set(
      propertiesOf(typeOf('WorkerEvents')).flatMap((event) => namesOf(checker.getTypeOfSymbol(event))),
    ),
  ];
  for (const method of propertiesOf(typeOf('Client'))) {
    const options = checker.getTypeOfSymbol(method).getCallSignatures()[0].parameters.at(-1);
    // No call of Python's client can be aborted.
    members[`Client.${snakeCase(method.name)}`] = namesOf(checker.getTypeOfSymbol(options)).filter(
      (name) => name !== 'signal',
    );
  }
  return members;
}

const VARIABLES = {
  ENGINE_URL: 'http://engine.invalid',
  ENGINE_API_KEY: 'key',
  ENGINE_TENANT: 'tenant',
  ENGINE_MODULE: 'module',
};

/** Returns the default of each option in the reference. One that is described in words is null. */
function documentedDefaults(owner) {
  const page = readFileSync(join(projectDir, 'docs/reference/sdks.md'), 'utf8');
  const groups = page.matchAll(new RegExp(`^\\| \\*\\*(?:Both|${owner})\\*.*\n((?:\\| \`.*\n)+)`, 'gm'));
  const valueOf = (cell) => {
    const [, code = 'null'] = /^`(.*)`$/.exec(cell) ?? [];
    return VARIABLES[code] ?? JSON.parse(code.replaceAll("'", '"'));
  };
  const defaults = {};
  for (const row of [...groups].flatMap(([, rows]) => rows.trimEnd().split('\n'))) {
    const [, name, cell] = /^\| `(\w+)` \| (.*?) \|/.exec(row);
    if (ONLY_TYPESCRIPT[`${owner}.__init__`].includes(name)) continue;
    defaults[snakeCase(name)] = valueOf(cell);
  }
  return defaults;
}

if (hasPython) {
  it("has the options and defaults of the reference's table, under both names", () => {
    const env = { ...PYTHON_ENV, ...VARIABLES };
    const python = JSON.parse(execFileSync('python3', [pythonFile('defaults.py')], { env }));
    for (const owner of ['Worker', 'Client']) assert.deepEqual(python[owner], documentedDefaults(owner));
  });

  it('has every member of the TypeScript SDK in Python, except those that are listed', () => {
    const python = JSON.parse(execFileSync('python3', [pythonFile('members.py')], { env: PYTHON_ENV }));
    const missing = Object.entries(typescriptMembers())
      .map(([owner, names]) => [
        owner,
        names.filter((name) => !python[owner]?.includes(snakeCase(name))).toSorted(),
      ])
      .filter(([, names]) => names.length > 0);
    assert.deepEqual(Object.fromEntries(missing), ONLY_TYPESCRIPT);
  });

  it('names in the reference each member that Python lacks', () => {
    const [, section] = readFileSync(join(projectDir, 'docs/reference/sdks.md'), 'utf8').split(
      '## The Python SDK',
    );
    assert.deepEqual(
      Object.values(ONLY_TYPESCRIPT)
        .flat()
        .filter((name) => !section.includes(`\`${name}\``)),
      [],
    );
  });
}
