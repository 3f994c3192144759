/** Failure text that no worker reports as a failure is redacted too: of instances, their history, dead letters and deliveries. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { simpleOrder } from '../../support/packages.ts';

for (const target of anyDatabase()) {
  describe(`stored failure text on ${target.name}`, () => {
    let engine: TestEngine;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      await engine.deploy(simpleOrder());
      await engine.deploy({
        'package.yaml': "labels: { tenant: test, module: letters, version: '1' }",
        'channels.yaml': `channels:
  - { name: letters, transport: http, bind: 'POST /letters', dead-letters: true, dedup-key: 'get value(payload, "token=made-up")' }`,
        'flows/letter.yaml': 'steps: [{ start: letters }]',
      });
    });
    after(() => engine.stop());

    async function assertRedacted(...paths: string[]): Promise<void> {
      for (const path of paths) {
        const text = JSON.stringify((await engine.get(path)).body);
        assert.ok(text.includes('token=***') && !text.includes('made-up'), `${path}: ${text}`);
      }
    }

    it('has no secret from a BPMN error that nothing catches', async () => {
      await engine.post('/channels/orders', {});
      const { id, lockToken, instanceId } = await engine.fetchTask('work');
      const error = {
        workerId: 'worker-1',
        lockToken,
        errorCode: 'NO',
        errorMessage: 'GET /a?token=made-up',
      };
      assert.equal((await engine.post(`/sutra/external-tasks/${id}/bpmn-error`, error)).status, 200);
      await assertRedacted(
        `/sutra/instances/${instanceId}`,
        `/sutra/incidents?instanceId=${instanceId}`,
        `/sutra/instances/${instanceId}/history`,
      );
    });

    it('has none in the reason of a dead letter', async () => {
      assert.equal((await engine.post('/letters', {})).body.code, 'SUTRA.INBOUND.DEDUP_KEY_INVALID');
      await assertRedacted('/admin/dead-letters', '/sutra/incidents?kind=dead-letter');
    });
  });
}
