/**
 * Plays the senders, workers, people and operators around one world, and writes into a ledger what they did and were told.
 *
 * An event is a few words, such as `complete call2`. It names channels and not ids, and is skipped if it does not apply, so a
 * story stays playable when events or steps are taken out of it.
 */
import { RetryableError } from '../../../worker/errors.ts';
import { FuzzFailure } from '../fuzz-failure.ts';
import type { Random } from '../random.ts';
import { Ledger } from './ledger.ts';
import { operate, otherRepairs, plainRepairs } from './operator.ts';
import type { Plan } from './plan.ts';
import { checkAtEnd, checkAtRest, checkReplies } from './rules.ts';
import { checkSecrets, quoteOf } from './secrets.ts';
import { checkIncidentsStay } from './undo-rules.ts';
import { BUSINESS_KEY, type Attempt, type Message, type View, type World } from './world.ts';

const SECOND_MS = 1_000;
const LOCKS_MS = { fetch: 600 * SECOND_MS, 'fetch-briefly': 10 * SECOND_MS };
const ASKED_DELAY_MS = 120 * SECOND_MS;
const DAY_MS = 86_400 * SECOND_MS;
/** These pauses outlast every lock, timer and retry delay of a plan. */
const LONG_PAUSES_MS = [660 * SECOND_MS, 660 * SECOND_MS, 1.1 * DAY_MS];
const MAX_ROUNDS = 300;

/** The ways in which an attempt can end. `works` says that the target has had its effect. */
const ENDINGS = {
  complete: { weight: 10, works: true, report: { kind: 'complete' } },
  decline: { weight: 5, report: { kind: 'bpmn-error' } },
  fail: { weight: 2, report: { kind: 'failure', outcome: 'failed' } },
  throttle: { weight: 1, report: { kind: 'failure', outcome: 'failed', retryAfterMs: ASKED_DELAY_MS } },
  'time-out': { weight: 1, works: true, report: { kind: 'failure' } },
  doubt: { weight: 1, works: true, report: { kind: 'failure', outcome: 'unknown' } },
  'give-up': { weight: 2, isWide: true, report: { kind: 'failure', outcome: 'failed', isFinal: true } },
  unlock: { weight: 1, report: { kind: 'unlock' } },
  die: { weight: 2, works: true },
};

/** The errors that a handler of the SDK throws. The engine's ceiling for a delay is one day. */
const SDK_ERRORS = {
  'sdk-time-out': { works: true, make: () => new DOMException('no answer', 'TimeoutError') },
  'sdk-ask-days': { delayMs: DAY_MS, make: () => new RetryableError('busy', { retryAfter: 'P2D' }) },
  'sdk-ask-free': {
    delayMs: ASKED_DELAY_MS,
    make: ({ retries }) => new RetryableError('busy', { retryAfter: 'PT2M', retries }),
  },
};

/** These events may close the incident of any undo step. */
const CLOSING_VERBS = ['repair', 'redo', 'cancel'];

export class Story {
  readonly events: string[] = [];
  readonly ledger: Ledger;
  readonly #plan: Plan;
  readonly #world: World;
  #view: View;

  constructor(plan: Plan, world: World) {
    this.#plan = plan;
    this.#world = world;
    this.ledger = new Ledger(plan);
  }

  /** Plays the events, or as many random ones, and then lets all work finish. @throws FuzzFailure if a rule is broken */
  async play(script: readonly string[] | Random): Promise<void> {
    try {
      await this.#send('begin', true);
      for (const job of this.#plan.jobs) await this.#world.enqueue(job);
      this.#view = await this.#world.view();
      if (Array.isArray(script)) for (const event of script) await this.#tell(event);
      else await this.#improvise(script);
      for (const isRepairing of [false, true]) {
        await this.#finish(isRepairing);
        checkAtRest(this.ledger, this.#view);
        await checkSecrets(this.#plan, this.#world);
      }
    } finally {
      await this.#world.close();
    }
    checkAtEnd(this.ledger, this.#view);
  }

  async #improvise(random: Random): Promise<void> {
    // Faults from the first moment on would leave little to undo.
    const smoothCount = this.#plan.isWide ? random.pick([0, 0, 1, 2, 6]) : 0;
    for (let left = smoothCount; left > 0; left -= 1) await this.#tell('work');
    for (let left = random.between(4, 40); left > 0 && !this.#isOver(); left -= 1)
      await this.#tell(this.#choose(random));
  }

  async #tell(event: string): Promise<void> {
    this.events.push(event);
    if (!(await this.#do(event))) this.events.pop();
    await checkSecrets(this.#plan, this.#world);
  }

  #choose(random: Random): string {
    const { ledger } = this;
    const world = this.#world;
    const weighted = (weight: number, events: readonly string[]) =>
      events.map((event) => ({ weight, event }));
    const channels = this.#channels();
    const held = ledger.held.map((attempt) => {
      const index = ledger.held.filter(({ channel }) => channel === attempt.channel).indexOf(attempt);
      return index === 0 ? attempt.channel : `${attempt.channel} ${index}`;
    });
    const each = (verb: string, names: readonly string[]) => names.map((name) => `${verb} ${name}`);
    const unheld = channels.filter((channel) => !held.includes(channel));
    const messages = this.#waitsFor('message');
    return random.weighted([
      ...weighted(30, each('fetch', unheld)),
      ...weighted(12, each('fetch-briefly', unheld)),
      ...weighted(2, each('fetch-briefly', channels)),
      ...Object.entries(ENDINGS).flatMap(([verb, { weight, isWide }]) =>
        weighted(isWide && !this.#plan.isWide ? 0 : weight, each(verb, held)),
      ),
      ...weighted(
        world.workWithSdk ? 3 : 0,
        Object.keys(SDK_ERRORS).flatMap((verb) => each(verb, unheld)),
      ),
      ...weighted(10, [...each('send', messages), ...this.#peoplesEvents()]),
      ...weighted(world.kill ? 10 : 0, each('send-twice', messages)),
      ...weighted(
        world.kill ? 2 : 0,
        each(
          'repeat-message',
          ledger.messages.map(({ channel }) => channel),
        ),
      ),
      ...weighted(1, each('repeat-report', ledger.reports.map(({ attempt }) => attempt.channel).slice(-3))),
      ...weighted(6, plainRepairs(this.#view)),
      ...(this.#plan.isWide ? this.#wideEvents() : []),
      ...weighted(5, ['pass 25']),
      ...weighted(2, ['pass 90', 'pass 330', 'migrate']),
      ...weighted(world.kill ? 1 : 0, ['kill']),
      ...weighted(random.chance(0.2) ? 1 : 0, ['cancel']),
    ]).event;
  }

  #channels(): string[] {
    const open = this.#view.tasks.filter(({ state }) => state === 'open');
    return [...new Set(open.map(({ channel }) => channel))].sort();
  }

  /** Lists the steps whose events are awaited. */
  #waitsFor(kind: string): string[] {
    const waits = this.#view.waits.filter((wait) => wait.kind === kind);
    return waits.map(({ elementId }) => elementId.replace(/^on-/, '')).sort();
  }

  #peoplesEvents(): string[] {
    const signals = this.#waitsFor('signal').map((id) => `signal ${id}`);
    return [...signals, ...this.#waitsFor('user-task').map((id) => `finish ${id}`)];
  }

  #wideEvents(): { weight: number; event: string }[] {
    const hasWork = this.#channels().some((channel) => !channel.startsWith('undo-'));
    const isUndoStuck = this.#view.incidents.some(({ elementId }) => elementId.startsWith('undo-'));
    return [
      ...otherRepairs(this.#view).map((event) => ({
        weight: event === 'fire' && !isUndoStuck ? 1 : 4,
        event,
      })),
      { weight: hasWork ? 15 : 0, event: 'work' },
      { weight: 2, event: 'migrate' },
    ];
  }

  /** Fetches every task but those of undo steps, and completes them at the same time, so that they can share a commit. */
  async #work(): Promise<boolean> {
    const { held } = this.ledger;
    const heldCount = held.length;
    for (const { channel } of this.#view.tasks)
      if (!channel.startsWith('undo-')) await this.#act('fetch', channel, 0);
    const ends = await Promise.all(
      held.slice(heldCount).map((attempt) => this.#end(ENDINGS.complete, attempt)),
    );
    return ends.length > 0;
  }

  /** Does all the work that there is, and lets time pass, until nothing more happens. */
  async #finish(isRepairing: boolean): Promise<void> {
    const pauses = [...LONG_PAUSES_MS];
    let progressCount = this.ledger.progressCount;
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const events = [
        ...this.ledger.held.map(({ channel }) => `complete ${channel}`),
        ...this.#channels().flatMap((channel) => [`fetch ${channel}`, `complete ${channel}`]),
        ...this.#waitsFor('message').flatMap((id) => (id.startsWith('ask') ? `send ${id}` : [])),
        ...this.#peoplesEvents(),
        ...(isRepairing ? plainRepairs(this.#view) : []),
      ];
      for (const event of events) await this.#do(event);
      const hasProgressed = this.ledger.progressCount > progressCount;
      progressCount = this.ledger.progressCount;
      if (hasProgressed) pauses.splice(0, Infinity, ...LONG_PAUSES_MS);
      else if (pauses.length === 0 || this.#isOver()) return;
      else await this.#do(`pass ${pauses.shift() / SECOND_MS}`);
    }
    throw new FuzzFailure('rule 6: the work ends', `work was left after ${MAX_ROUNDS} rounds`);
  }

  #isOver(): boolean {
    return this.#view.tokens.length === 0 && this.#channels().length + this.ledger.held.length === 0;
  }

  /** Returns false if the event does not apply now. */
  async #do(event: string): Promise<boolean> {
    const [verb, name, index = '0'] = event.split(' ');
    if ((await this.#act(verb, name, Number(index))) === false) return false;
    const before = this.#view;
    this.#view = await this.#world.view();
    this.ledger.saw(this.#view);
    checkReplies(this.ledger, this.#view);
    if (!CLOSING_VERBS.includes(verb)) checkIncidentsStay(before, this.#view, name);
    return true;
  }

  async #act(verb: string, name: string, index: number): Promise<boolean | void> {
    const { ledger } = this;
    const world = this.#world;
    if (verb in LOCKS_MS) {
      const attempt = this.#channels().includes(name) && (await world.fetch(name, LOCKS_MS[verb]));
      return attempt ? ledger.handedOut(attempt, world.nowMs) : false;
    }
    if (verb in ENDINGS)
      return this.#end(ENDINGS[verb], ledger.held.filter(({ channel }) => channel === name)[index]);
    if (verb in SDK_ERRORS) return this.#throwInSdk(SDK_ERRORS[verb], name);
    if (verb === 'send' || verb === 'send-twice')
      return this.#waitsFor('message').includes(name) && this.#send(name, verb === 'send-twice');
    if (verb === 'signal' || verb === 'finish') return this.#give(verb, name);
    if (verb === 'repeat-message' || verb === 'repeat-report') return this.#repeat(verb, name);
    if (verb === 'pass') return world.pass(Number(name) * SECOND_MS);
    if (verb === 'kill') return world.kill?.();
    if (verb === 'work') return this.#work();
    return operate(world, ledger, this.#view, verb, name);
  }

  async #send(channel: string, isTwice: boolean): Promise<void> {
    const mark = this.ledger.newMark();
    const body = { businessKey: BUSINESS_KEY, correlationKey: BUSINESS_KEY, [channel]: mark };
    const message: Message = { channel, key: mark, body, answers: [] };
    if (await this.#world.send(message, isTwice)) this.ledger.accepted(channel, mark, message);
  }

  /** A signal is given only to an instance that can take it, because nobody is told whether a broadcast has arrived. */
  async #give(verb: string, id: string): Promise<boolean> {
    const wait = this.#view.waits.find(({ elementId }) => elementId === id);
    if (wait === undefined || this.#view.status !== 'running') return false;
    const mark = this.ledger.newMark();
    const isAccepted = await (verb === 'signal'
      ? this.#world.signal(id, { [id]: mark })
      : this.#world.completeUserTask(wait.tokenId, { [id]: mark }));
    if (isAccepted) this.ledger.accepted(id, mark);
    return isAccepted;
  }

  async #end({ works = false, report: shape }, attempt: Attempt | undefined): Promise<boolean> {
    const { ledger } = this;
    if (attempt === undefined || !ledger.letGo(attempt, works, shape?.kind === 'bpmn-error')) return false;
    if (shape === undefined) return true;
    const mark = ledger.newMark();
    const result = { note: quoteOf(attempt), ...ledger.resultOf(attempt.channel, mark) };
    const report = { completionId: mark, result, ...shape };
    const atMs = this.#world.nowMs;
    ledger.reported(attempt, report, await this.#world.report(attempt, report), atMs);
    return true;
  }

  async #throwInSdk({ works = false, delayMs, make }, channel: string): Promise<boolean> {
    const { ledger } = this;
    const before = ledger.progressCount;
    await this.#world.workWithSdk?.(channel, (task) => {
      const atMs = this.#world.nowMs;
      const attempt = { taskId: task.id, channel, idempotencyKey: task.idempotencyKey, body: task.body };
      ledger.handedOut(attempt, atMs);
      ledger.letGo(ledger.held.at(-1), works, false);
      ledger.failed(task.id, atMs + (delayMs ?? 0));
      return make(task);
    });
    return ledger.progressCount > before;
  }

  async #repeat(verb: string, channel: string): Promise<boolean> {
    const { messages, reports } = this.ledger;
    if (verb === 'repeat-message') {
      const message = messages.findLast((each) => each.channel === channel);
      return message !== undefined && this.#world.send(message, false);
    }
    const { attempt, report } = reports.findLast((each) => each.attempt.channel === channel) ?? {};
    if (attempt === undefined) return false;
    if (await this.#world.report(attempt, report)) return true;
    throw new FuzzFailure(
      'rule 3: a repeated report',
      `the repeated ${report.kind} of ${channel} was refused`,
    );
  }
}
