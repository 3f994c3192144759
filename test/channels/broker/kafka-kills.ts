/** Two replicas read one topic through a rebalance, a kill of the broker and a kill of one of them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { committed } from './kafka-stage.ts';
import { envOf, filesOf, numbers, STARTS, type Stage } from './stage.ts';

const ACCEPTED = 'sutra_broker_messages_total{transport="kafka",result="accepted"}';

export function kills(stage: Stage): void {
  it('starts one instance for each record over a rebalance and kills of the broker and of a replica', async (test) => {
    const { replicas, url } = await stage.replicas(test, {});
    const keys = { ...stage.end.channel('killed-in', 'inbound'), 'group.id': 'killed', prefetch: 4 };
    await replicas[0].deploy(filesOf('killed', { in: keys }, STARTS));
    const started = async () => Number((await sql(url, 'SELECT count(*) FROM instance'))[0].count);
    let sent = 0;
    // The records have no ids, so only their offsets keep them from being applied twice.
    const underLoadUntil = (isReached) =>
      eventually(
        async () => {
          if (sent < (await started()) + 40) {
            await stage.peer.write(
              'killed-in',
              numbers(20).map((n) => ({ partition: n % 4, value: '{}' })),
            );
            sent += 20;
          }
          return isReached();
        },
        undefined,
        120_000,
      );
    const untilEachReads = async (...engines) => {
      const counts = () => Promise.all(engines.map((engine) => stage.metric(ACCEPTED, engine)));
      const before = await counts();
      await underLoadUntil(async () => (await counts()).every((count, index) => count > before[index] + 60));
    };

    const port = await freePort();
    const doomed = new EngineProcess(port, { ...envOf(port, [stage.end]), SUTRA_DATASOURCE_URL: url });
    test.after(() => doomed.kill());
    const both = [replicas[0], new TestEngine({ url: doomed.url }, null)];
    await untilEachReads(replicas[0]);
    await doomed.start();
    await untilEachReads(...both);

    await stage.end.halt();
    await stage.end.start();
    await stage.connect();
    await untilEachReads(...both);

    await doomed.kill();
    await untilEachReads(replicas[0]);
    await eventually(async () => (await committed(stage, 'killed', 'killed-in')) === sent);
    assert.equal(await started(), sent);
    const places = await sql(
      url,
      "SELECT DISTINCT split_part(dedup_key, ':', 2) AS partition, split_part(dedup_key, ':', 3) FROM inbox",
    );
    assert.equal(places.length, sent);
  });
}
