import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { defaultRequestLimits } from '../../../engine/relay/network-pass.ts';
import { RequestPlaces } from '../../../engine/relay/request-places.ts';

it('P4: large responses pause above the limit and all end, also beside one that hangs', async () => {
  const [pieceBytes, pieceCount, maxBytes] = [60_000, 100, 10_000_000];
  const places = new RequestPlaces({ ...defaultRequestLimits, maxBytes });
  const { signal } = new AbortController();
  await places.receive(places.take('hangs', 0), maxBytes, signal);
  let [held, mostHeld] = [0, 0];
  const read = async (_, index) => {
    const place = places.take(`channel-${index % 20}`, 0);
    for (let piece = 0; piece < pieceCount; piece += 1) {
      mostHeld = Math.max(mostHeld, (held += 1));
      await places.receive(place, pieceBytes, new AbortController().signal);
    }
    await setImmediate();
    held -= pieceCount;
    places.release(place);
  };
  await Promise.all(Array.from({ length: 100 }, read));
  assert.ok(mostHeld <= 2 * 100 + 7 * pieceCount, String(mostHeld));
});

it('P4: a paused response ends with its request', async () => {
  const places = new RequestPlaces({ ...defaultRequestLimits, maxBytes: 1 });
  const request = new AbortController();
  await places.receive(places.take('a', 0), 100_000, request.signal);
  const paused = places.receive(places.take('a', 0), 100_000, request.signal);
  request.abort();
  await assert.rejects(paused, { name: 'AbortError' });
});

it('P3: a channel that has answered and then hangs takes half of the memory, and one body more', () => {
  const places = new RequestPlaces({ ...defaultRequestLimits, maxBytes: 1_000_000 });
  const first = places.take('a', 200_000);
  places.noteAnswer(first);
  let count = 1;
  for (; places.room().byChannel.get('a') !== 0; count += 1) places.take('a', 200_000);
  assert.deepEqual([count, places.hasMemory], [3, true]);
  places.release(first);
  assert.notEqual(places.room().byChannel.get('a'), 0);
});
