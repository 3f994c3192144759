/** A second tenant, with the first one's module, process, channels, business key and message keys. It plays a story of its own. */
import type { Random } from '../../random.ts';
import type { Plan } from '../plan.ts';
import { Story } from '../story.ts';
import type { TenantWorld } from './tenant-world.ts';

/** The clock is shared, and only the first tenant's story moves it. */
const TAKES_TIME = /^(pass|outage|overtake|crash|find-secret)\b/;

export class Neighbour {
  readonly #plan: Plan;
  readonly #makeWorld: () => TenantWorld;
  #world: TenantWorld;
  /** This is null while the tenant is removed. */
  #story: Story | null = null;

  constructor(plan: Plan, makeWorld: () => TenantWorld) {
    this.#plan = plan;
    this.#makeWorld = makeWorld;
  }

  async begin(): Promise<void> {
    this.#world = this.#makeWorld();
    this.#story = new Story(this.#plan, this.#world);
    await this.#story.begin();
  }

  choose(random: Random): string {
    if (this.#story === null) return 'admit';
    if (random.chance(0.06)) return 'remove';
    const event = this.#story.choose(random);
    return TAKES_TIME.test(event) ? 'work' : event;
  }

  /** Returns false if the event does not apply now. */
  async act(event: string): Promise<boolean> {
    if ((this.#story === null) !== (event === 'admit')) return false;
    if (event === 'admit') await this.#world.tenant.admit().then(() => this.begin());
    else if (event === 'remove') await this.#world.tenant.remove().then(() => (this.#story = null));
    else return this.#story.do(event);
    return true;
  }

  async elapse(durationMs: number, isOutage: boolean, moveClock: () => Promise<void>): Promise<void> {
    if (this.#story === null) return moveClock();
    await this.#story.surroundings.elapse(durationMs, isOutage, moveClock);
    await this.#story.do('look');
  }

  async close(): Promise<void> {
    if (this.#story !== null) await this.#world.close();
  }
}

/** This takes the neighbour's place when the first tenant runs alone. */
export const NOBODY = {
  begin: async () => {},
  act: async () => true,
  elapse: (_durationMs: number, _isOutage: boolean, moveClock: () => Promise<void>) => moveClock(),
  close: async () => {},
};
