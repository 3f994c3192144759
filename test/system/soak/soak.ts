/**
 * One mixed run: orders with contracts, a gate, streams, encryption and a broker, while processes are killed at even steps
 * of its progress. An operator settles each charge whose outcome a kill has left unknown.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestTarget } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { pause } from '../../support/fault-load.ts';
import { checkMemory, checkOrders, LEAST_SAMPLES, type Memory } from './check.ts';
import { Ledger } from './ledger.ts';
import { CARD, CHARGE, MAX_RESERVING, orderOf, RESERVE } from './soak-package.ts';
import { SoakStage, VICTIMS } from './soak-stage.ts';

export interface SoakOptions {
  readonly orderCount: number;
  readonly killCount: number;
  /** The tasks of a killed worker that polls wait this long. If it is short, a busy machine loses locks without a kill. */
  readonly lockDuration: string;
  readonly print: (line: string) => void;
}

/** Orders that are sent and not yet confirmed. */
const MAX_OPEN_ORDERS = 1_000;
const BATCH = 100;
const SETTLED_AT_ONCE = 20;
const MOST_SAMPLES = 20;
/** Without a confirmation for this long, the missing orders count as lost. */
const PATIENCE_MS = 90_000;

export async function soak(target: TestTarget, options: SoakOptions) {
  const directory = mkdtempSync(join(tmpdir(), 'sutra-soak-'));
  const ledger = new Ledger(join(directory, 'ledger'));
  const stage = new SoakStage(ledger, options.lockDuration);
  const store = await target.create();
  const database = await store.open({ poolMax: 1 });
  try {
    await stage.start(store.env);
    return await new SoakRun(stage, ledger, database, options).run();
  } finally {
    await stage.stop();
    await database.close();
    await store.drop();
    ledger.close();
    rmSync(directory, { recursive: true });
  }
}

class SoakRun {
  readonly #stage: SoakStage;
  readonly #ledger: Ledger;
  readonly #database;
  readonly #options: SoakOptions;
  readonly #memory: Memory[] = [];
  readonly #seen = { kills: 0, chargesResolved: 0, chargesRearmed: 0, mostReserving: 0 };
  #sentCount = 0;
  #isOver = false;

  constructor(stage, ledger, database, options) {
    this.#stage = stage;
    this.#ledger = ledger;
    this.#database = database;
    this.#options = options;
  }

  async run() {
    const parts = [this.#send(), this.#kill(), this.#operate(), this.#watch()];
    // No part may start a process after another has failed.
    const ends = await Promise.allSettled(
      parts.map((part) => part.catch((error: unknown) => this.#fail(error))),
    );
    for (const end of ends) if (end.status === 'rejected') throw end.reason;
    const stored = await this.#checkDatabase();
    this.#ledger.read();
    const problems = [
      ...stored,
      ...checkOrders(this.#ledger, this.#options.orderCount),
      ...checkMemory(this.#memory),
    ];
    const { mostReserving } = this.#seen;
    if (mostReserving > MAX_RESERVING) problems.push(`wrong: the gate let ${mostReserving} tasks through`);
    return { problems, memory: this.#memory, ...this.#seen };
  }

  #fail(error): never {
    this.#isOver = true;
    throw error;
  }

  /** The share of the orders that are confirmed. */
  get #progress(): number {
    return this.#ledger.confirmations.size / this.#options.orderCount;
  }

  async #until(isReached: () => boolean): Promise<boolean> {
    await eventually(() => this.#isOver || isReached(), 'progress', Infinity);
    return !this.#isOver;
  }

  /** The orders for the time after a kill are held back until it, so that every kill meets work. */
  async #send(): Promise<void> {
    const { orderCount, killCount } = this.#options;
    const batchSize = Math.min(BATCH, Math.ceil(orderCount / (killCount + 1) / 2));
    const hasRoom = () =>
      this.#sentCount - this.#ledger.confirmations.size < MAX_OPEN_ORDERS &&
      this.#sentCount < (orderCount * (this.#seen.kills + 1.5)) / (killCount + 1);
    while (this.#sentCount < orderCount && (await this.#until(hasRoom))) {
      const batch = Array.from(
        { length: Math.min(batchSize, orderCount - this.#sentCount) },
        (_, at) => this.#sentCount + at,
      );
      const { peer } = this.#stage;
      const publish = (n) => peer.publish('orders', { id: `order-${n}`, body: JSON.stringify(orderOf(n)) });
      const sent = Promise.all(batch.map(publish));
      // The whole batch is sent again if the broker has not confirmed all of it.
      await sent.then(
        () => (this.#sentCount += batch.length),
        () => pause(100),
      );
    }
  }

  async #kill(): Promise<void> {
    const { killCount } = this.#options;
    const seen = this.#seen;
    while (
      seen.kills < killCount &&
      (await this.#until(() => this.#progress >= (seen.kills + 1) / (killCount + 1)))
    ) {
      await this.#stage.kill(VICTIMS[seen.kills % VICTIMS.length]);
      seen.kills += 1;
    }
  }

  async #operate(): Promise<void> {
    const path = `/sutra/external-tasks?state=failed&limit=${SETTLED_AT_ONCE}&channel=${CHARGE}`;
    while (!this.#isOver) {
      const { tasks } = await this.#stage.client.get(path);
      await Promise.all(tasks.map(({ id }) => this.#settle(id)));
      if (tasks.length < SETTLED_AT_ONCE) await pause(500);
    }
  }

  /** As docs/reference/task-options.md says: look the charge up at the bank, and then resolve or re-arm the task. */
  async #settle(id: string): Promise<void> {
    const { client } = this.#stage;
    const task = await client.get(`/sutra/external-tasks/${id}`);
    const mark = this.#ledger.settle(CHARGE, task.body.n, task.attempts);
    const answer = await (mark === undefined
      ? client.post(`/admin/external-tasks/${id}/retries`, { retries: 3 })
      : client.post(`/admin/external-tasks/${id}/resolve`, { result: { mark } }));
    // If it was not done, the task is listed again.
    if ([0, 429, 503].includes(answer.status)) return;
    assert.equal(answer.status, 200, JSON.stringify(answer.body));
    this.#seen[mark === undefined ? 'chargesRearmed' : 'chargesResolved'] += 1;
  }

  /** Samples the gate and the memory, and ends the run. */
  async #watch(): Promise<void> {
    const sampleCount = this.#options.orderCount < 10_000 ? LEAST_SAMPLES : MOST_SAMPLES;
    const startedAt = performance.now();
    let last = { progress: 0, at: startedAt };
    while (!this.#isOver) {
      await pause(250);
      const reserving = `external_task WHERE lock_owner IS NOT NULL AND policy -> 'contract' IS NOT NULL
        AND visible_at > clock_timestamp() AND channel = '${RESERVE}'`;
      this.#seen.mostReserving = Math.max(this.#seen.mostReserving, await this.#count(reserving));
      const now = { progress: this.#progress, at: performance.now() };
      if (now.progress >= (this.#memory.length + 1) / sampleCount) {
        const memory = await this.#stage.sampleMemory();
        this.#memory.push(memory);
        this.#options.print(
          `${Math.round((now.at - startedAt) / 1_000)} s: ${this.#ledger.confirmations.size} orders, ` +
            `${this.#seen.kills} kills, ${memory.liveMib} MiB live, ${memory.residentMib} MiB resident`,
        );
      }
      if (now.progress > last.progress) last = now;
      const isDone =
        now.progress >= 1 &&
        this.#seen.kills === this.#options.killCount &&
        this.#memory.length === sampleCount;
      this.#isOver ||= isDone || now.at - last.at > PATIENCE_MS;
    }
  }

  async #checkDatabase(): Promise<string[]> {
    const { orderCount } = this.#options;
    const until = performance.now() + PATIENCE_MS;
    while ((await this.#count('outbox')) > 0 && performance.now() < until) await pause(250);
    const expected = {
      instance: orderCount,
      "instance WHERE status = 'completed'": orderCount,
      [`instance WHERE snapshot LIKE '%${CARD}%'`]: 0,
      external_task: 0,
      outbox: 0,
      timer: 0,
      dead_letter: 0,
      'incident WHERE resolved_at IS NULL': 0,
    };
    const problems = [];
    for (const [rows, wanted] of Object.entries(expected)) {
      const count = await this.#count(rows);
      if (count !== wanted) problems.push(`wrong: ${count} rows instead of ${wanted} in ${rows}`);
    }
    return problems;
  }

  async #count(rows: string): Promise<number> {
    const [{ count }] = await this.#database.run(
      { name: '', text: `SELECT count(*)::integer AS count FROM ${rows}` },
      [],
    );
    return count;
  }
}
