/** A paused instance sends nothing over HTTP, and keeps the answers to requests that were under way. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { CALL, startShop } from '../doubt/bank.ts';
import { pause, resume, untilDue } from './stage.ts';

describe('the requests of a paused instance', () => {
  let shop: Awaited<ReturnType<typeof startShop>>;
  before(async () => {
    shop = await startShop();
    await shop.deploy(
      { bank: 'effect: idempotent' },
      {
        pay: `steps: [{ call: bank, id: charge, ${CALL}, timeout: PT1H }]`,
        brief: `steps: [{ call: bank, id: charge, ${CALL}, timeout: PT2S }]`,
      },
    );
  });
  after(() => shop.stop());

  /** Starts an order, and pauses it while the bank holds its first request. */
  async function pausedInFlight(
    flow: string,
    script: readonly unknown[],
  ): Promise<[id: string, key: string]> {
    const id = await shop.start(flow, ['hold', ...script]);
    const key = await eventually(() => shop.keysOf(id)[0]);
    await pause(shop.engine, id);
    return [id, key];
  }

  const deliveryOf = async (id: string) =>
    (await shop.engine.get(`/sutra/deliveries?instanceId=${id}&state=open`)).body.deliveries[0];

  /** The relay takes the oldest due rows first, so it has passed over the held one when a later order has ended. */
  async function assertUnsent(id: string, sentCount: number): Promise<void> {
    await eventually(async () => Date.parse((await deliveryOf(id)).visibleAt) < Date.now());
    assert.equal((await shop.order('pay', [200])).sent, 1);
    assert.equal(shop.keysOf(id).length, sentCount);
  }

  it('keeps the response to a request that was under way', async () => {
    const [id, key] = await pausedInFlight('pay', []);
    shop.release(key, 200);
    assert.deepEqual(await untilDue(shop.engine, id, 1), ['result charge']);
    assert.equal((await resume(shop.engine, id)).status, 'completed');
    assert.deepEqual(
      [(await shop.engine.instance(id)).variables.payment, shop.keysOf(id)],
      [{ id: 'P-1' }, [key]],
    );
  });

  it('repeats a failed request only after the resume, although its first timeout has passed', async () => {
    const [id, key] = await pausedInFlight('brief', [200]);
    shop.release(key, 503);
    await assertUnsent(id, 1);
    const { deadline } = await deliveryOf(id);
    await eventually(() => Date.now() > Date.parse(deadline));
    await resume(shop.engine, id);
    assert.deepEqual([(await shop.engine.ended(id)).status, shop.keysOf(id)], ['completed', [key, key]]);
  });

  it('holds a request that an operator retries', async () => {
    const { id, incident } = await shop.order('pay', [400, 200]);
    await pause(shop.engine, id);
    assert.equal((await shop.engine.post(`/admin/deliveries/${incident.subjectId}/requeue`, {})).status, 200);
    await assertUnsent(id, 1);
    await resume(shop.engine, id);
    assert.equal((await shop.engine.ended(id)).status, 'completed');
  });
});
