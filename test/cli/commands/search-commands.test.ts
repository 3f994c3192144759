import assert from 'node:assert/strict';
import { it } from 'node:test';
import { change, orders, start } from '../../server/api/search/orders.ts';
import { sutraOrThrow } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';

for (const target of anyDatabase()) {
  it(`finds by value and shows timings from the command line on ${target.name}`, async (test) => {
    const engine = await TestEngine.start({ database: await target.open() });
    test.after(() => engine.stop());
    const sutra = (line) => sutraOrThrow([...line.split(' '), '--url', engine.url]);
    await engine.deploy(orders());
    const ids = [];
    for (const orderId of [4711, 4711, 1]) ids.unshift(await start(engine, { order: { orderId } }));
    await change(engine, `/sutra/instances/${ids[2]}/cancel`);

    const first = await sutra('instance list --variable order.orderId --value 4711 --limit 1');
    assert.ok(first.stdout.includes(ids[1]));
    const [, cursor] =
      /^looked in order\.orderId; read 2 one by one, as far as \S+\nthere may be more: --all, or --cursor (\S+)\n$/.exec(
        first.stderr,
      );
    const rest = JSON.parse(
      (await sutra(`instance list --variable order.orderId --value 4711 --cursor ${cursor} --json`)).stdout,
    );
    assert.deepEqual([rest.instances.map(({ id }) => id), rest.search.isComplete], [[ids[2]], true]);

    const inRange = await sutra(
      'instance list --variable order.orderId --value-from -1 --value-to 4710.5 --json',
    );
    assert.deepEqual(
      JSON.parse(inRange.stdout).instances.map(({ id }) => id),
      [ids[0]],
    );

    const { stdout } = await sutra('instance timings order --period PT1H');
    assert.match(
      stdout,
      /^ELEMENT +COUNT +P50 +P95 +WAITING P50.*\n\(whole instance\) +1 +[\d.]+ m?s [^]*\napprove +1 [^]*instances read: 3\n$/,
    );
    await assert.rejects(sutra('instance timings order --period PT30S'), {
      code: 2,
      stderr: /whole minutes/,
    });
  });
}
