import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { postgresqlOnly } from '../../../support/database.ts';
import { eventually } from '../../../support/eventually.ts';
import { sql } from '../../../support/own-servers.ts';
import { call, flows, packageFiles } from '../../../support/packages.ts';
import { withEngine } from '../on-url.ts';
import { TcpProxy } from '../tcp-proxy.ts';

const ORDER = packageFiles({
  channels: '  - { name: work, transport: pull }',
  processes: {
    order: `<startEvent id="start"/>${call('job', 'work')}<endEvent id="end"/>${flows('start -> job', 'job -> end')}`,
  },
});

for (const target of postgresqlOnly()) {
  describe('a Camunda 8 start that has committed when the database goes down', () => {
    it('is not answered with the title on which clients repeat it', async () => {
      const store = await target.create();
      const { proxy, url } = await TcpProxy.start(store.url ?? '');
      try {
        await withEngine(
          url,
          async (engine) => {
            await engine.deploy(ORDER);
            const start = {
              processDefinitionId: 'order',
              tenantId: 'test',
              awaitCompletion: true,
              requestTimeout: 25_000,
            };
            const answer = engine.post('/v2/process-instances', start);
            await Promise.race([
              eventually(
                async () => (await sql(store.url ?? '', 'SELECT 1 FROM external_task')).length === 1,
              ),
              answer.then(({ body }) => assert.fail(JSON.stringify(body))),
            ]);
            proxy.takeDown();
            const { status, body } = await answer;
            proxy.restore();
            assert.deepEqual([status, Reflect.get(body, 'title')], [503, 'UNAVAILABLE']);
          },
          { SUTRA_COMPAT_CAMUNDA8: 'true' },
        );
      } finally {
        await proxy.stop();
        await store.drop();
      }
    });
  });
}
