/** A claim whose flow calls another twice, beside a step that has the same id as one in there. */
import assert from 'node:assert/strict';

export const claims = (module, { version = '1', last = 'archive' } = {}) => ({
  'package.yaml': `labels: { tenant: acme, module: ${module}, version: "${version}" }\n`,
  'channels.yaml': `channels:\n${['assess', 'book', 'ledger', 'archive'].map((name) => `  - { name: ${module}-${name}, transport: pull }\n`).join('')}`,
  'flows/claim.yaml': `
name: Settle a claim
steps:
  - set: { claim: '={ amount: 90, due: date("2030-01-31") }' }
  - { call: ${module}-assess, name: Assess the damage }
  - for-each: line
    in: =[1, 2]
    steps:
      - try:
          - choose:
              - when: =line = 1
                steps: [{ next: skipped }]
          - set: { net: =line }
        on-error:
          - steps: [{ id: zero, set: { net: 0 } }]
  - parallel:
      - - { id: pay-customer, name: Pay the customer, flow: payment, input: { to: ="customer" } }
      - - { id: pay-garage, name: Pay the garage, flow: payment, input: { to: ="garage" } }
      - - { id: book, name: Book the claim, call: ${module}-ledger }
  - { id: ${last}, call: ${module}-archive, input: { year: =claim.due.year, amount: =claim.amount } }
`,
  'flows/payment.yaml': `
name: Payment
steps:
  - { id: book, name: Book the transfer, call: ${module}-book, input: { to: =to } }
`,
});

export async function startClaim(engine, module) {
  return (await engine.post(`/sutra/processes/claim/start?module=${module}`, {})).body.instanceId;
}

export async function failTask(engine, { id, lockToken }, retries) {
  const report = {
    workerId: 'worker-1',
    lockToken,
    errorMessage: 'The bank is closed.',
    retries,
    retryTimeout: 'PT0.1S',
  };
  const { status, body } = await engine.post(`/sutra/external-tasks/${id}/failure`, report);
  assert.equal(status, 200, JSON.stringify(body));
}
