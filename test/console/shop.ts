/** The demo's shop, driven step by step. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import type { TestEngine } from '../support/engine.ts';

/** The files of a folder in `examples/`, by path. */
export function exampleFiles(name: string): Record<string, string> {
  const folder = new URL(`../../examples/${name}/`, import.meta.url);
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return Object.fromEntries(
    paths
      .filter((path) => statSync(new URL(path, folder)).isFile())
      .map((path) => [path, readFileSync(new URL(path, folder), 'utf8')]),
  );
}

/** Completes the next task of the channel. */
export async function work(engine: TestEngine, channel: string, result = {}): Promise<void> {
  const answer = await engine.complete(await engine.fetchTask(channel), result);
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
}

/** Takes an order as far as its shipping. It fails there unless that is `standard` or `express`. */
export async function paidOrder(
  engine: TestEngine,
  orderId: string,
  shipping: string,
  more = '',
): Promise<string> {
  const order = `{"orderId":${JSON.stringify(orderId)},"amount":20,"country":"DE","shipping":"${shipping}"${more}}`;
  const { status, body } = await engine.post('/channels/shop-orders', order);
  assert.equal(status, 202, JSON.stringify(body));
  await work(engine, 'reserve-stock');
  await work(engine, 'charge-card');
  return body.instanceId;
}
