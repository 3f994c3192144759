/**
 * Plays a random story through the API, and compares it with the oracle. These are the laws:
 *
 * 1. Nothing passes an older event that the instance could take.
 * 2. An accepted message is taken once, is still kept, or is a dead letter. A repetition with its key changes nothing.
 * 3. A message that comes between two rounds is refused, unless the wait takes a stream.
 * 4. Handlers run one at a time, and a paused instance takes nothing.
 */
import assert from 'node:assert/strict';
import type { Random } from '../../random.ts';
import { Oracle, type Message } from './oracle.ts';
import { channelsOf, packageOf, type Plan } from './plan.ts';
import type { World } from './worlds.ts';

const EVENT_COUNT = 16;

export class Story {
  readonly lines: string[] = [];
  readonly oracle: Oracle;
  readonly #world: World;
  readonly #plan: Plan;
  readonly #module: string;
  readonly #ref: string;
  readonly #random: Random;
  readonly #beganAt: string;
  readonly #accepted: Message[] = [];
  #instanceId: string | null = null;

  constructor(world: World, plan: Plan, module: string, ref: string, random: Random) {
    [this.#world, this.#plan, this.#module, this.#ref, this.#random] = [world, plan, module, ref, random];
    this.oracle = new Oracle(plan, world.nowMs());
    this.#beganAt = new Date(world.nowMs()).toISOString();
  }

  async play(): Promise<void> {
    for (let count = this.#random.below(3) * this.#random.below(3); count > 0; count -= 1) await this.#send();
    await this.#start();
    for (let count = 0; count < EVENT_COUNT && this.oracle.state !== 'ended'; count += 1) {
      await this.#random.weighted(this.#events()).happen();
      await this.#settle();
      assert.deepEqual(await this.#taken(), this.oracle.taken);
    }
    if (this.oracle.state !== 'ended') await this.#cancel();
    await this.#checkAccounts();
  }

  #events(): { weight: number; happen: () => Promise<unknown> }[] {
    const { state, isPaused } = this.oracle;
    const isWorking = (state === 'calling' || state === 'handling') && !isPaused;
    return [
      { weight: 8, happen: () => this.#send() },
      { weight: this.#accepted.length > 0 ? 1 : 0, happen: () => this.#repeat() },
      { weight: isWorking ? 4 : 0, happen: () => this.#complete() },
      { weight: 4, happen: () => this.#pass(this.#random.pick([1_000, 60_000, 60_000])) },
      {
        weight: this.#world.hasOutages && state === 'waiting' ? 5 : 0,
        happen: () => this.#sendAfterOutage(),
      },
      { weight: isPaused ? 3 : 1, happen: () => this.#togglePause() },
    ];
  }

  async #start(): Promise<void> {
    this.lines.push('start');
    this.#instanceId = (
      await this.#post(`/${this.#module}/open`, { ref: this.#ref, at: this.#beganAt })
    ).instanceId;
    this.oracle.start();
    await this.#settle();
  }

  async #settle(): Promise<void> {
    await this.#world.settle();
    this.oracle.settle();
  }

  async #sendAfterOutage(): Promise<void> {
    await this.#pass(120_000);
    await this.#send(this.#random.pick(channelsOf([this.oracle.stop])));
  }

  async #send(channel = this.#random.pick(channelsOf(this.#plan.stops))): Promise<void> {
    const message = { name: `${this.#ref}-${channel}${this.lines.length}`, channel, atMs: this.oracle.nowMs };
    const expected = this.oracle.offer(message);
    this.lines.push(`send ${message.name}: ${expected}`);
    assert.equal(answerOf(await this.#deliver(message)), expected);
    if (expected !== 'refused') this.#accepted.push(message);
  }

  /** A dead letter has freed its key, so its repetition is a new message. */
  async #repeat(): Promise<void> {
    const message = this.#random.pick(this.#accepted);
    if (this.oracle.letters.includes(message.name)) return;
    this.lines.push(`repeat ${message.name}`);
    assert.equal((await this.#deliver(message)).duplicate, true);
  }

  #deliver({ name, channel }: Message) {
    return this.#request(
      'POST',
      `/${this.#module}/${channel}`,
      { ref: this.#ref, name },
      { 'idempotency-key': name },
    );
  }

  async #complete(): Promise<void> {
    this.lines.push('complete');
    const demand = { workerId: 'w', channels: ['work'], maxTasks: 9, asyncResponseTimeout: 'PT0S' };
    const { tasks } = await this.#post('/sutra/external-tasks/fetch-and-lock', demand);
    assert.equal(tasks.length, 1, 'one call at a time');
    await this.#post(`/sutra/external-tasks/${tasks[0].id}/complete`, {
      workerId: 'w',
      lockToken: tasks[0].lockToken,
      result: {},
    });
    this.oracle.complete();
  }

  async #pass(durationMs: number): Promise<void> {
    this.lines.push(`pass ${durationMs} ms`);
    await this.#world.pass(durationMs);
    this.oracle.nowMs += durationMs;
  }

  async #togglePause(): Promise<void> {
    const verb = this.oracle.isPaused ? 'resume' : 'pause';
    this.lines.push(verb);
    await this.#post(
      `/admin/instances/${this.#instanceId}/${verb}`,
      verb === 'pause' ? { reason: 'a story' } : {},
    );
    this.oracle.isPaused = !this.oracle.isPaused;
  }

  async #cancel(): Promise<void> {
    this.lines.push('cancel');
    await this.#post(`/sutra/instances/${this.#instanceId}/cancel`, {});
    await this.#world.settle();
    this.oracle.letters.push(...this.oracle.queued.splice(0).map(({ name }) => name));
  }

  async #taken(): Promise<string[]> {
    const { entries } = await this.#request('GET', `/sutra/instances/${this.#instanceId}/history?limit=200`);
    return entries.flatMap(({ event, elementId, detail }) => {
      if (event === 'timerFired' && detail.purpose === 'event') return elementId;
      return event === 'messageReceived' && detail.dedupKey?.startsWith(this.#ref) ? detail.dedupKey : [];
    });
  }

  async #checkAccounts(): Promise<void> {
    const { messages } = await this.#request('GET', `/admin/buffered-messages?correlationKey=${this.#ref}`);
    const { deadLetters } = await this.#request(
      'GET',
      `/admin/dead-letters?module=${this.#module}&limit=200`,
    );
    const bodies = await Promise.all(
      deadLetters.map(({ id }) => this.#request('GET', `/admin/dead-letters/${id}`)),
    );
    const letters = bodies
      .map(({ body }) => body)
      .filter(({ ref }) => ref === this.#ref)
      .map(({ name }) => name);
    const kept = messages.map(({ dedupKey }) => dedupKey);
    const taken = (await this.#taken()).filter((name) => name.startsWith(this.#ref));
    assert.deepEqual([...taken, ...kept, ...letters].sort(), this.#accepted.map(({ name }) => name).sort());
    // A message that is offered just after the instance has ended waits for the next one.
    assert.deepEqual(
      [...letters, ...kept].sort(),
      [...this.oracle.letters, ...this.oracle.buffered.map(({ name }) => name)].sort(),
    );
    if (!this.#plan.isBuffered) assert.deepEqual(kept, []);
  }

  async #post(path: string, body: unknown) {
    const answer = await this.#request('POST', path, body);
    assert.equal(answer.code, undefined, JSON.stringify(answer));
    return answer;
  }

  #request(method: string, path: string, body?: unknown, headers = {}) {
    return request(this.#world, method, path, body, headers);
  }
}

export async function deploy(world: World, plan: Plan, module: string): Promise<void> {
  const files = Object.entries(packageOf(plan, module)).map(([path, text]) => ({ path, text }));
  const answer = await request(world, 'POST', '/admin/deployments', { files });
  assert.equal(answer.code, undefined, JSON.stringify(answer));
  await world.deployed();
}

async function request(world: World, method: string, path: string, body?: unknown, headers = {}) {
  const init = {
    method,
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  };
  return (await fetch(`${world.url()}${path}`, init)).json();
}

function answerOf({ code, buffered }): string {
  if (code !== undefined) return code === 'SUTRA.INBOUND.NOT_CORRELATED' ? 'refused' : code;
  return buffered === true ? 'kept' : 'taken';
}
