/** The law that an export with a cursor has every ended instance exactly once. It exports beside the stories, through either replica. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer } from '../../../support/engine.ts';
import { Random } from '../random.ts';

const MAX_PAUSE_MS = 150;
/** One page in so many is lost, as if the exporter were killed before it had saved the cursor. */
const KILL_ODDS = 8;

export class ExportLaw {
  readonly #get: (path: string, replica: number) => Promise<Answer>;
  readonly #random: Random;
  readonly #counts = new Map<string, number>();
  readonly #refusals: string[] = [];
  readonly #running: Promise<void>;
  #cursor: string | null = null;
  #isStopped = false;

  constructor(get: (path: string, replica: number) => Promise<Answer>, seed: number) {
    this.#get = get;
    this.#random = new Random(seed, 'export');
    this.#running = this.#exportUntilStopped();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Ends the export with a run that is not killed, and lists what breaks the law. */
  async breaches(readEndedIds: () => Promise<readonly string[]>): Promise<readonly string[]> {
    await this.stop();
    const before = await readEndedIds();
    await this.#run(false);
    const after = new Set(await readEndedIds());
    const exported = [...this.#counts];
    return [
      ...this.#refusals,
      ...before.filter((id) => !this.#counts.has(id)).map((id) => `${id} has ended and was not exported`),
      ...exported.filter(([, count]) => count > 1).map(([id, count]) => `${id} was exported ${count} times`),
      ...exported.filter(([id]) => !after.has(id)).map(([id]) => `${id} was exported and has not ended`),
    ];
  }

  get exportedCount(): number {
    return this.#counts.size;
  }

  async #exportUntilStopped(): Promise<void> {
    while (!this.#isStopped && this.#refusals.length === 0) {
      await this.#run(true).catch((error: unknown) => this.#refusals.push(String(error)));
      await sleep(this.#random.below(MAX_PAUSE_MS));
    }
  }

  async #run(mayBeKilled: boolean): Promise<void> {
    let cursor = this.#cursor;
    do {
      const path = `/sutra/export?limit=${1 + this.#random.below(4)}${cursor === null ? '' : `&cursor=${cursor}`}`;
      const { status, body } = await this.#get(path, this.#random.below(2));
      if (status !== 200) throw new Error(`the export was refused: ${JSON.stringify(body)}`);
      if (mayBeKilled && this.#random.below(KILL_ODDS) === 0) return;
      for (const { id } of body.instances) this.#counts.set(id, (this.#counts.get(id) ?? 0) + 1);
      this.#cursor = body.cursor;
      cursor = body.nextCursor;
    } while (cursor !== null);
  }
}
