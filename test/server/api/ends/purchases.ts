/** Purchases that end in many ways. `how` chooses the way, and is the business key too. */
import assert from 'node:assert/strict';

export const purchases = (module, { version = '1', tenant = 'acme', billed = 'billed' } = {}) => ({
  'package.yaml': `labels: { tenant: ${tenant}, module: ${module}, version: "${version}" }\n`,
  'channels.yaml': `channels:\n${['check', 'ship'].map((name) => `  - { name: ${module}-${name}, transport: pull }\n`).join('')}`,
  'flows/purchase.yaml': `
steps:
  - choose:
      - { when: '=how = "rejected"', steps: [{ end: rejected }] }
      - { when: '=how = "stopped"', steps: [{ end: { name: stopped, terminate: true } }] }
      - { when: '=how = "broken"', steps: [{ fail: BROKEN }] }
  - id: handling
    try:
      - for-each: line
        in: =[1, 2]
        steps: [{ next: skipped }]
      - choose:
          - { when: '=how = "withdrawn"', steps: [{ end: withdrawn }] }
          - { when: '=how = "late"', steps: [{ id: too-${billed}, fail: LATE }] }
          - when: '=how = "wide"'
            steps:
              - for-each: item
                in: =[1, 2, 3]
                steps: [{ id: each, flow: approve, input: { how: =how } }]
      - { flow: approve, input: { how: =how } }
    on-error:
      steps:
        - { id: undo, call: ${module}-ship }
        - end: closed
`,
  'flows/approve.yaml': `
inputs: { how: string }
steps:
  - choose:
      - { when: '=how = "refused"', steps: [{ fail: REFUSED }] }
      - { when: '=how in ("checked", "wide")', steps: [{ id: check, call: ${module}-check }] }
`,
});

export async function startPurchase(engine, module, how, processId = 'purchase') {
  const path = `/sutra/processes/${processId}/start?module=${module}`;
  const { status, body } = await engine.post(path, { variables: { how }, businessKey: how });
  assert.ok(status < 300, JSON.stringify(body));
  return body.instanceId;
}
