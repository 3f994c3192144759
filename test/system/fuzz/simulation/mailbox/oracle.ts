/** Says what becomes of each message of a story, by the rules of docs/reference/messages.md. It shares no code with the engine. */
import type { Entry, Plan, Stop } from './plan.ts';

export interface Message {
  readonly name: string;
  readonly channel: string;
  readonly atMs: number;
}

export type Answer = 'taken' | 'kept' | 'refused';

export class Oracle {
  nowMs: number;
  isPaused = false;
  state: 'unborn' | 'calling' | 'waiting' | 'handling' | 'ended' = 'unborn';
  /** The names of the messages and the ids of the timers that the instance has taken, in their order. */
  readonly taken: string[] = [];
  readonly letters: string[] = [];
  readonly sights = new Set<string>();
  queued: Message[] = [];
  buffered: Message[] = [];
  readonly #plan: Plan;
  readonly #beganAtMs: number;
  /** This has a channel once for each wait that has opened on it. */
  readonly #awaited: string[] = [];
  /** These messages came while their wait was open, and no later wait may take them. */
  readonly #forOpenWait = new Set<Message>();
  #index = 0;
  #round = 0;

  constructor(plan: Plan, nowMs: number) {
    this.#plan = plan;
    this.nowMs = this.#beganAtMs = nowMs;
  }

  get stop(): Stop {
    return this.#plan.stops[this.#index];
  }

  get #isOpen(): boolean {
    return this.state === 'waiting' || this.state === 'handling';
  }

  start(): void {
    this.#enter();
    const { buffered } = this;
    this.buffered = [];
    for (const message of buffered) {
      this.sights.add('adopted');
      this.#settleBefore(message.atMs);
      if (this.offer(message, true) === 'refused') this.letters.push(message.name);
    }
  }

  complete(): void {
    if (this.state === 'calling') this.#open();
    else this.state = 'waiting';
  }

  offer(message: Message, wasBuffered = false): Answer {
    if (this.state === 'unborn' || this.state === 'ended') {
      if (this.#plan.isBuffered) this.buffered.push(message);
      return this.#plan.isBuffered ? 'kept' : 'refused';
    }
    const isOldest = this.#firstMessage() === undefined && message.atMs <= this.#dueAtMs();
    const isOpen = this.#isAwaited(message.channel) && (!wasBuffered || this.#takesEarly(message.channel));
    if (isOpen && this.#canTake(message.channel) && isOldest) {
      this.#take(message);
      return 'taken';
    }
    if (
      this.queued.filter(({ channel }) => channel === message.channel).length >=
      this.#room(message.channel, isOpen)
    ) {
      this.sights.add(this.#ahead(message.channel).length > 0 ? 'late for a round' : 'late');
      return 'refused';
    }
    this.sights.add(
      this.#canTake(message.channel) ? 'behind' : this.isPaused ? 'paused' : `queued while ${this.state}`,
    );
    if (isOpen && this.#room(message.channel, isOpen) < Infinity) this.#forOpenWait.add(message);
    this.queued.push(message);
    return 'kept';
  }

  settle(): void {
    this.#settleBefore(this.nowMs + 1);
  }

  /** Takes the queued messages, and the timers that are due before that time. */
  #settleBefore(limitMs: number): void {
    for (;;) {
      const message = this.#firstMessage();
      const dueAtMs = this.#dueAtMs();
      if (message !== undefined && dueAtMs <= this.nowMs)
        this.sights.add(message.atMs <= dueAtMs ? 'message first' : 'timer first');
      if (message !== undefined && message.atMs <= dueAtMs) {
        this.queued = this.queued.filter((other) => other !== message);
        this.#take(message);
      } else if (dueAtMs < limitMs) {
        this.taken.push(`${this.stop.id}-timer`);
        this.#leave();
      } else return;
    }
  }

  #dueAtMs(): number {
    const minute = this.state === 'waiting' && !this.isPaused ? this.stop.dueMinute : null;
    return minute === null ? Infinity : this.#beganAtMs + minute * 60_000;
  }

  #firstMessage(): Message | undefined {
    return this.queued.find(({ channel }) => this.#canTake(channel));
  }

  #canTake(channel: string): boolean {
    return this.state === 'waiting' && !this.isPaused && this.#isAwaited(channel);
  }

  #isAwaited(name: string): boolean {
    return this.#isOpen && receiversOf(this.stop).some(({ channel }) => channel === name);
  }

  #ahead(name: string): Entry[] {
    if (this.state === 'ended') return [];
    const isOwnAhead = this.state === 'calling' || this.stop.rounds > 1;
    const stops = this.#plan.stops.slice(isOwnAhead ? this.#index : this.#index + 1);
    return stops.flatMap(receiversOf).filter(({ channel }) => channel === name);
  }

  #takesEarly(name: string): boolean {
    const { queue } = receiversOf(this.stop).find(({ channel }) => channel === name);
    return queue ?? this.#awaited.filter((channel) => channel === name).length < 2;
  }

  #room(channel: string, isOpen: boolean): number {
    if (this.#isOpen && this.stop.handlers.includes(channel)) return Infinity;
    const ahead = this.#ahead(channel);
    const takesEarly = ahead.length > 0 && !ahead.some(({ queue }) => queue === false);
    if (takesEarly && ahead.every(({ queue }) => queue === true)) return Infinity;
    return Number(isOpen || (takesEarly && !this.#awaited.includes(channel)));
  }

  #take({ name, channel }: Message): void {
    this.taken.push(name);
    if (this.stop.handlers.includes(channel)) this.state = 'handling';
    else this.#leave();
  }

  #leave(): void {
    this.#round += 1;
    if (this.#round === this.stop.rounds) [this.#index, this.#round] = [this.#index + 1, 0];
    this.#enter();
    const isReachable = (message: Message): boolean =>
      !this.#forOpenWait.has(message) &&
      (this.#isAwaited(message.channel) || this.#ahead(message.channel).length > 0);
    const lost = this.queued.filter((message) => !isReachable(message));
    if (lost.length > 0) this.sights.add('dead letter');
    this.letters.push(...lost.map(({ name }) => name));
    this.queued = this.queued.filter(isReachable);
  }

  #enter(): void {
    if (this.#index === this.#plan.stops.length) this.state = 'ended';
    else if (this.stop.hasCall) this.state = 'calling';
    else this.#open();
  }

  #open(): void {
    this.state = 'waiting';
    for (const { channel } of receiversOf(this.stop)) this.#awaited.push(channel);
  }
}

function receiversOf({ entries, handlers }: Stop): Entry[] {
  return [...entries, ...handlers.map((channel) => ({ channel, queue: true }))];
}
