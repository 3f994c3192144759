/**
 * The law of handlers, on examples/booking: however slow the workers are, a booking ends as if each message and each due time had
 * been handled at once, one by one. `SUTRA_TEST_SEED` chooses other stories.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { createTestEngine } from '../../../server/testing/index.ts';
import { BpmnError } from '../../../worker/index.ts';
import { hasFewerRuns } from '../../support/enough-runs.ts';

const HOUR_MS = 3_600_000;
/** Hours pass in whole numbers, so a deadline at half past never ties with a message. */
const FIRST_DEADLINE = 24.5;

type Event =
  | { readonly kind: 'pickups' | 'cancellations' | 'worker' }
  | { readonly kind: 'extensions'; readonly hours: number; readonly isInStock: boolean }
  | { readonly kind: 'time'; readonly hours: number };

const events: fc.Arbitrary<Event[]> = fc.array(
  fc.oneof(
    { weight: 2, arbitrary: fc.constant({ kind: 'pickups' } as const) },
    { weight: 1, arbitrary: fc.constant({ kind: 'cancellations' } as const) },
    { weight: 3, arbitrary: fc.constant({ kind: 'worker' } as const) },
    {
      weight: 4,
      arbitrary: fc.record({
        kind: fc.constant('extensions' as const),
        hours: fc.integer({ min: 1, max: 60 }),
        isInStock: fc.boolean(),
      }),
    },
    {
      weight: 4,
      arbitrary: fc.record({ kind: fc.constant('time' as const), hours: fc.integer({ min: 1, max: 40 }) }),
    },
  ),
  { minLength: 5, maxLength: 12 },
);

/** Lists the calls that the story must lead to after the booking is confirmed. The machine comes back after its last event. */
function expectedCalls(story: readonly Event[]): readonly string[] {
  const calls: string[] = [];
  let now = 0;
  let nextFee = FIRST_DEADLINE;
  let isOut = false;
  for (const event of story) {
    if (event.kind === 'time') now += event.hours;
    for (; nextFee < now; nextFee += 24) calls.push('charge');
    if (event.kind === 'pickups') isOut = true;
    if (event.kind === 'cancellations' && !isOut) return [...calls, 'void', 'release'];
    if (event.kind !== 'extensions') continue;
    calls.push(`reserve ${now + event.hours + 0.5}`);
    if (event.isInStock) nextFee = Math.max(nextFee, now + event.hours + 0.5);
  }
  return [...calls, 'assess', 'void', 'release'];
}

test('a booking takes its messages and its deadlines one by one, in their order', async (t) => {
  let calls: string[] = [];
  let stock: boolean[] = [];
  let beginMs = 0;
  const noted =
    (name: string, result = {}) =>
    () => {
      calls.push(name);
      return result;
    };
  const engine = await createTestEngine({
    packages: [fileURLToPath(new URL('../../../examples/booking', import.meta.url))],
    handlers: {
      reserve: ({ body }) => {
        calls.push(`reserve ${(Date.parse(body.until) - beginMs) / HOUR_MS}`);
        if (stock.shift() === false) throw new BpmnError('OUT_OF_STOCK');
        return {};
      },
      authorise: noted('authorise', { id: 'A-1' }),
      assess: noted('assess', { cents: 0 }),
      charge: noted('charge'),
      void: noted('void'),
      release: noted('release'),
    },
  });
  t.after(() => engine.stop());
  const inHours = (hours: number): string => new Date(Number(engine.now) + hours * HOUR_MS).toISOString();
  let count = 0;

  const play = async (story: readonly Event[]): Promise<void> => {
    count += 1;
    const bookingId = `B-${count}`;
    calls = [];
    stock = [true, ...story.flatMap((event) => (event.kind === 'extensions' ? event.isInStock : []))];
    beginMs = Number(engine.now);
    const send = (channel: string, more = {}) =>
      engine.client.send(`/channels/${channel}`, { bookingId, ...more });
    await engine.hold('reserve', 'charge');
    const booking = {
      id: bookingId,
      sku: 'digger',
      until: inHours(FIRST_DEADLINE),
      deposit: 500,
      dayRate: 90,
    };
    const { instanceId } = await engine.client.send('/channels/bookings', booking);
    await send('deposits');
    for (const event of story) {
      if (event.kind === 'time') await engine.advance(`PT${event.hours}H`);
      else if (event.kind === 'worker') await engine.held[0]?.run();
      else await send(event.kind, event.kind === 'extensions' ? { until: inHours(event.hours + 0.5) } : {});
      // Messages for a booking that has ended would be refused.
      if (calls.includes('release')) break;
    }
    if (!calls.includes('release')) await send('returns');
    while (engine.held.length > 0) await engine.held[0].run();
    assert.deepEqual(calls, [`reserve ${FIRST_DEADLINE}`, 'authorise', ...expectedCalls(story)]);
    assert.equal((await engine.client.getInstance(instanceId)).status, 'completed');
  };

  const seed = Number(process.env['SUTRA_TEST_SEED'] ?? 1);
  await fc.assert(fc.asyncProperty(events, play), {
    seed,
    numRuns: hasFewerRuns ? 3 : 15,
    endOnFailure: true,
  });
});
