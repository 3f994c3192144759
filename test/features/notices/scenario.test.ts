import { after, it } from 'node:test';
import { assertPassed, closeDatabase, runAll } from '../../server/simulator/run.ts';
import { FAILS, filesOf } from './shop.ts';

after(closeDatabase);

it('a scenario sees the notice of its incident', async () => {
  const channels = ['{ name: a-chat, transport: http, bind: "https://chat.example.com" }'];
  const told = `start: { process: order }
expect:
  status: failed
  sent: [{ channel: a-chat, body: { count: 1, kind: instance-failed, elementId: check } }]`;
  const results = await runAll(filesOf('a', { channels, flows: { order: [FAILS] } }), { told });
  assertPassed(results.get('told'));
});
