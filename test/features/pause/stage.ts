/** What the tests of pauses share. */
import assert from 'node:assert/strict';
import type { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';

export const PAUSED = '422 INBOUND.INSTANCE_PAUSED';

export const call = (name: string, more: object = {}): object => ({
  call: `$${name}`,
  id: name,
  output: name,
  ...more,
});

async function command(engine: TestEngine, verb: string, id: string, body: object) {
  const answer = await engine.post(`/admin/instances/${id}/${verb}`, body);
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
  return answer.body;
}

export const pause = (engine: TestEngine, id: string, body: object = {}) =>
  command(engine, 'pause', id, body);
export const resume = (engine: TestEngine, id: string, body: object = {}) =>
  command(engine, 'resume', id, body);

/** Lists what a resume would take at once, as `<kind> <element>`. */
export async function due(engine: TestEngine, id: string): Promise<string[]> {
  const { preview } = await resume(engine, id, { dryRun: true });
  return preview.due.map(({ kind, elementId }) => `${kind} ${elementId}`);
}

/** Waits until so many events are due. They stay due only because the instance is paused. */
export function untilDue(engine: TestEngine, id: string, count: number): Promise<string[]> {
  return eventually(async () => {
    const events = await due(engine, id);
    return events.length >= count ? events : undefined;
  });
}

/** Lists the elements of the history's entries of one kind. */
export async function elementsOf(engine: TestEngine, id: string, wanted: string): Promise<string[]> {
  const { entries } = (await engine.get(`/sutra/instances/${id}/history?limit=200`)).body;
  return entries.filter(({ event }) => event === wanted).map(({ elementId }) => elementId);
}
