/** Each kind of background work has one mechanism. These tests fail when a second one appears. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readSources } from './source-files.ts';

const sources = new Map(
  [...readSources()].filter(([path]) => /^(?:base|engine|channels|server)\//.test(path)),
);

function filesWith(pattern: RegExp): string[] {
  return [...sources.keys()].filter((path) => pattern.test(sources.get(path))).sort();
}

it('periodic work is a WakeLoop, apart from the timers that belong to one connection, file, thread or process', () => {
  assert.deepEqual(filesWith(/\bsetInterval\(/), [
    'base/locks/directory-lock.ts',
    'channels/broker/file-rows.ts',
    'channels/broker/nats.ts',
    'engine/codec/thread/decoder-thread.ts',
    'engine/store/driver/pause-clock.ts',
    'engine/store/driver/pg-watch.ts',
    'engine/store/migrate.ts',
    'server/api/http/http-server.ts',
    'server/api/rest/streams/stream-parts.ts',
    'server/api/rest/streams/stream-socket.ts',
    'server/processes/supervisor.ts',
  ]);
  assert.deepEqual(
    filesWith(/\bsetTimeout\b/).filter((path) => path.endsWith('-loop.ts')),
    ['base/wake-loop.ts'],
  );
});

it('start and shutdown know the loops only by their list', () => {
  const named = [...sources.get('server/engine.ts').matchAll(/(\w+)\??\.(?:start|stop)\(\)/g)].map(
    ([, name]) => name,
  );
  assert.deepEqual([...new Set(named)].sort(), [
    'heartbeat',
    'holdWatch',
    'identity',
    'intake',
    'registry',
    'server',
    'service',
    'tracer',
    'transport',
  ]);
  assert.doesNotMatch(sources.get('server/assemble.ts'), /\.(?:start|stop)\(\)/);
});

it('a loop is in engine/scheduler, unless it is the relay or serves only the component beside it', () => {
  assert.deepEqual(
    filesWith(/\/wake-loop\.ts'/).filter((path) => !path.startsWith('engine/scheduler/')),
    [
      'channels/broker/leftovers.ts',
      'channels/pull/monitoring/ceiling-use.ts',
      'channels/pull/monitoring/presence.ts',
      'channels/pull/streams/directory.ts',
      'channels/pull/streams/lock-watch.ts',
      'engine/deployments/folder-watch.ts',
      'engine/deployments/hold/watch.ts',
      'engine/deployments/registry.ts',
      'engine/intake/held/buffered-requests.ts',
      'engine/intake/held/instance-watch.ts',
      'engine/intake/tenants/message-rate.ts',
      'engine/relay/relay.ts',
      'engine/store/driver/replaced-user.ts',
      'server/api/audit/audit-log.ts',
      'server/api/http/tls-files.ts',
      'server/api/identity/oidc.ts',
      'server/hold.ts',
    ],
  );
});

it('due rows are retried by DueRows, apart from the two queues that keep an order', () => {
  assert.deepEqual(filesWith(/\bnew Cooldown\(/), [
    'engine/scheduler/due-rows.ts',
    'engine/scheduler/send-loop.ts',
    'engine/scheduler/waiting-loop.ts',
  ]);
});

it('one function decides when a message has had enough attempts', () => {
  assert.deepEqual(filesWith(/MAX_MESSAGE_ATTEMPTS|[=!]== 'retryable'/), ['engine/scheduler/refusal.ts']);
});

it('one class waits for the end of an instance, and no API polls for it', () => {
  assert.deepEqual(filesWith(/\breadOutcomes\(/), ['engine/intake/held/instance-watch.ts']);
  const sleepers = filesWith(/node:timers\/promises/).filter((path) =>
    /^(?:server\/api|channels)\//.test(path),
  );
  assert.deepEqual(
    sleepers.filter((path) => /\breadInstance\w*\(/.test(sources.get(path))),
    [],
  );
});
