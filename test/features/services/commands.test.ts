/** The commands for services, as a person types them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sutra } from '../../support/command.ts';
import { anyDatabase } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { stage } from './stage.ts';

for (const target of anyDatabase()) {
  test(`an operator lists, pauses and resumes a service and changes single rules, on ${target.name}`, async (t) => {
    const database = await target.open();
    const engine = await TestEngine.start({ database });
    t.after(() => engine.stop().then(() => database.close()));
    const it = await stage(
      engine,
      'shop',
      { 'pay@1': null },
      { pay: { 'max-concurrent': 1, 'per-minute': 9 } },
    );
    const run = async (line) => {
      const { code, stdout, stderr } = await sutra([...line.split(' '), '--url', engine.url]);
      assert.equal(code, 0, stderr);
      return stdout;
    };
    await it.park(2);
    await it.poll();
    assert.match(await run('service list'), /^pay +test\/shop +at-capacity +1\/1 +1\/9 /m);
    assert.match(await run('service pause pay --module shop --reason outage'), /^pay .* paused .* outage$/m);
    await run(
      'service policy pay --retry attempts=6,delay=PT10S,multiplier=1.5,max-delay=PT10M,jitter=20 --circuit 5,PT1M --per-minute none',
    );
    const sheet = await run('service policy pay --max-concurrent 2');
    assert.match(
      sheet,
      /max-concurrent +2\nper-minute +none\ncircuit +5,PT1M\nbackoff +6,PT10S,1.5,PT10M,20\n/,
    );
    await run('service policy pay --retry attempts=20,delay=PT1H');
    assert.match(await run('service policy pay --per-minute 5'), /^backoff +20,PT1H,2,PT1H,20$/m);
    await run('service policy pay --per-second 3');
    assert.match(await run('service policy pay --max-concurrent 3'), /^per-second +3$/m);
    assert.match(await run('service list'), /PER SECOND[^]*^pay .*\/5 +3 /m);
    assert.doesNotMatch(await run('service policy pay --per-second none'), /per-second/);
    assert.equal(JSON.parse(await run('service resume pay --json')).status, 'open');
    const { code, stderr } = await sutra(['service', 'pause', 'mail', '--url', engine.url]);
    assert.deepEqual([code, stderr.includes('SUTRA.SERVICE.NOT_FOUND')], [1, true]);
  });
}
