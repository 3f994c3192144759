/** Two tenants with two modules each. All four packages have the same process and the same channel names. */
import assert from 'node:assert/strict';
import { call, flows, packageFiles, start } from '../../../support/packages.ts';
import { startSecured } from '../../../support/principals.ts';

export const TENANTS = ['acme', 'zeta'];
export const MODULES = ['shop', 'bank'];
export const PLACES = TENANTS.flatMap((tenant) => MODULES.map((module) => ({ tenant, module })));
export const TASKS = '/sutra/external-tasks';

export const pathOf = ({ tenant, module }) => `/in/${tenant}/${module}`;

/** An order waits for a task on `work` and one on `mail`. */
export function shop(place, version = '1.0.0', path = pathOf(place)) {
  const files = packageFiles({
    channels: `  - { name: orders, transport: http, bind: "POST ${path}", ack-mode: on-persist, dead-letters: true }
  - { name: work, transport: pull }
  - { name: mail, transport: pull }`,
    processes: {
      order: `${start('orders')}<parallelGateway id="fork"/>${call('work-it', 'work')}${call('mail-it', 'mail')}
        ${flows('start -> fork', 'fork -> work-it', 'fork -> mail-it')}`,
      plain: `<startEvent id="begin"/><userTask id="wait"/>${flows('begin -> wait')}`,
    },
  });
  return { ...files, 'package.yaml': JSON.stringify({ labels: { ...place, version } }) };
}

export async function startTenants(database, env = {}) {
  const compat = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };
  const admin = await startSecured({ database, env: { ...compat, ...env } });
  for (const place of PLACES) await admin.deploy(shop(place));
  return admin;
}

export async function order(caller, place) {
  const { status, body } = await caller.post(pathOf(place), {});
  assert.equal(status, 202, JSON.stringify(body));
  return body.instanceId;
}

/** Every role that a tenant's own people can have. */
export function everyRole(scope) {
  const roles = [
    'operator',
    'worker',
    'producer',
    ...(scope.channels ? [] : ['user', 'deployer', 'revealer']),
  ];
  return roles.map((role) => ({ role, ...scope }));
}

export function assertRefused({ status, body, headers }, expectedStatus, code) {
  assert.deepEqual(
    [status, headers.get('sutra-code') ?? body.code],
    [expectedStatus, code],
    JSON.stringify(body),
  );
}
