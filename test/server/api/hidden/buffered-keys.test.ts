import assert from 'node:assert/strict';
import { it } from 'node:test';
import { flowPackage } from '../../../features/perimeter/packages.ts';
import { anyDatabase } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, startSecured } from '../../../support/principals.ts';

const FLOWS = {
  plain: "inputs: { order: string }\nsteps: [{ send: near, body: '={id: order}' }, { wait: { timer: P1D } }]",
  receiver: 'steps: [{ wait: near, alias: { id: =payload.id } }]',
};
/** Another module brings the secret, so only the message's marks tell it. */
const CALLER = 'variables: { card: { sensitive: true } }\nsteps: [{ flow: plain, input: { order: =card } }]';

it("hides the keys of a buffered message by its sender's marks, from all but administrators", async (t) => {
  const admin = await startSecured({ database: await anyDatabase()[0].open() });
  t.after(() => admin.stop());
  const operator = await principalWith(admin, [{ role: 'operator' }]);
  await admin.deploy(flowPackage(['name: near, transport: local, buffer: PT1H'], FLOWS));
  await admin.deploy(flowPackage(['name: unused, transport: pull'], { secret: CALLER }, 'caller'));
  // The first key of a local message is its sender's id.
  const keysFor = async (caller, query = '') =>
    (await caller.get(`/admin/buffered-messages${query}`)).body.messages.map(
      ({ correlationKeys }) => correlationKeys[1],
    );
  for (const [processId, variables] of Object.entries({
    secret: { card: '4111' },
    plain: { order: 'A-1' },
  })) {
    const { status, body } = await admin.post(`/sutra/processes/${processId}/start`, { variables });
    assert.equal(status, 201, JSON.stringify(body));
    await eventually(async () => (await admin.get('/sutra/deliveries')).body.deliveries.length === 0);
  }
  assert.deepEqual(await keysFor(admin), ['4111', 'A-1']);
  assert.deepEqual(await keysFor(operator), ['[withheld]', 'A-1']);
  assert.deepEqual(await keysFor(operator, '?correlationKey=4111'), []);
  assert.deepEqual(await keysFor(operator, '?correlationKey=A-1'), ['A-1']);
});
