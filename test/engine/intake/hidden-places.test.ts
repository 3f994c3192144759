/** A key's digest leaves out what its own receiver hides, whatever a receiver of the same name hides in another module or tenant. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

const TENANTS = ['north', 'south'];
const MODULES = ['shop', 'bank'];
const NAMES = ['pay', 'ship'];
const PACKAGES = TENANTS.flatMap((tenant) => MODULES.map((module) => ({ tenant, module })));

/** Each flow has a transient field that no other has. */
const fieldOf = (...parts: string[]): string => parts.join('_');

function filesOf({ tenant, module }): Record<string, string> {
  const channels = NAMES.map((name) => ({
    name,
    transport: 'http',
    bind: `POST /${tenant}/${module}/${name}`,
    'ack-mode': 'on-persist',
  }));
  const flow = (id: string, step: string) => [
    `flows/${id}.yaml`,
    `variables: { ${fieldOf(tenant, module, id)}: { transient: true } }\nsteps: [${step}]`,
  ];
  return {
    'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: '1' }`,
    'channels.yaml': JSON.stringify({ channels }),
    ...Object.fromEntries([
      ...NAMES.map((name) => flow(name, `{ start: ${name}, merge: true }`)),
      flow('direct', '{ wait: { signal: go } }'),
    ]),
  };
}

const RECEIVERS = [
  ...PACKAGES.flatMap(({ tenant, module }) => [
    ...NAMES.map((name) => ({
      path: `/${tenant}/${module}/${name}`,
      hidden: [fieldOf(tenant, module, name)],
    })),
    {
      path: `/sutra/processes/direct/start?tenant=${tenant}&module=${module}`,
      hidden: [fieldOf(tenant, module, 'direct')],
    },
  ]),
  ...TENANTS.map((tenant) => ({
    path: `/sutra/signals/other?tenant=${tenant}`,
    hidden: MODULES.map((module) => fieldOf(tenant, module, 'direct')),
  })),
];

let engine: TestEngine;
before(async () => {
  engine = await TestEngine.start({ database: await anyDatabase()[0].open() });
  for (const each of PACKAGES) await engine.deploy(filesOf(each));
});
after(() => engine.stop());

/** Sends the fields twice under one key, and says how the repeat is answered. */
async function repeat(path: string, fields: readonly string[]): Promise<unknown> {
  const variables = Object.fromEntries(fields.map((name) => [name, 1]));
  const sent = path.startsWith('/sutra/') ? { variables } : variables;
  const headers = { 'idempotency-key': randomUUID() };
  await engine.post(path, sent, headers);
  const { body } = await engine.post(path, sent, headers);
  return body.code ?? body.duplicate;
}

it('compares every field of a message, start or signal but those that its own receiver hides', async () => {
  const all = RECEIVERS.flatMap(({ hidden }) => hidden);
  for (const { path, hidden } of RECEIVERS) {
    for (const field of hidden)
      assert.equal(await repeat(path, [field]), 'SUTRA.INBOUND.CONTENT_NOT_COMPARED', `${path} ${field}`);
    const others = all.filter((field) => !hidden.includes(field));
    assert.equal(await repeat(path, others), true, path);
  }
});
