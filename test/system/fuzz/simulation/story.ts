/**
 * Plays the senders, workers, people and operators around one world, and writes into a ledger what they did and were told.
 *
 * An event is a few words, such as `complete call2`. It names channels and not ids, and is skipped if it does not apply, so a
 * story stays playable when events or steps are taken out of it.
 */
import { demand, FuzzFailure } from '../fuzz-failure.ts';
import type { Random } from '../random.ts';
import { checkAnswers } from './answer-rules.ts';
import { DAY_MS, ENDINGS, SDK_ERRORS, type Ending } from './endings.ts';
import { checkIncidentsClose } from './incident-rules.ts';
import { Ledger } from './ledger.ts';
import { operate, otherRepairs, plainRepairs } from './operator.ts';
import { checkEffectsAtRest, checkLaws } from './outcomes/laws.ts';
import { checkQuiet } from './outcomes/quiet-laws.ts';
import { situationsAt, situationsAtEnd, strandingEvents } from './outcomes/situations.ts';
import type { Plan } from './plan.ts';
import { checkRequester, completeTask, otherRequester, REQUESTER } from './requests.ts';
import { responseOf } from './responses.ts';
import { checkAtEnd, checkAtRest, checkReplies } from './rules.ts';
import { checkSecrets, quotesIn } from './secrets.ts';
import { serve, SERVICE_VERBS, serviceEvents } from './services.ts';
import { SURROUNDING_VERBS, Surroundings } from './surroundings.ts';
import { Sights } from './twin-rules.ts';
import { checkIncidentsStay } from './undo-rules.ts';
import { BUSINESS_KEY, type Attempt, type Message, type View, type World } from './world.ts';

const SECOND_MS = 1_000;
/** With `fetch-plainly`, a worker has an id of its own, and sends no lock token unless it must. */
const LOCKS_MS = { fetch: 600 * SECOND_MS, 'fetch-briefly': 10 * SECOND_MS, 'fetch-plainly': 60 * SECOND_MS };
/** These pauses outlast every lock, timer and retry delay of a plan. */
const LONG_PAUSES_MS = [660 * SECOND_MS, 660 * SECOND_MS, 1.1 * DAY_MS];
/** Only a worker can do these. The attempts of a portable plan begin by themselves. */
const WORKERS_VERBS = /^(fetch|overtake|extend|mistake|contradict|repeat-report|renew)/;
const MAX_ROUNDS = 300;

/** These events may close the incident of any undo step. */
const CLOSING_VERBS = ['repair', 'redo', 'force', 'cancel', 'block'];

export class Story {
  readonly events: string[] = [];
  readonly ledger: Ledger;
  readonly surroundings: Surroundings;
  readonly #plan: Plan;
  readonly #world: World;
  readonly #sights: Sights | undefined;
  #view: View;

  /** @param first what the same story has seen in another world */
  constructor(plan: Plan, world: World, first?: Sights) {
    this.#plan = plan;
    this.#world = world;
    this.ledger = new Ledger(plan);
    this.surroundings = new Surroundings(this.ledger, world, (attempt) =>
      this.do(`hang-up ${this.#nameOf(attempt)}`),
    );
    if (first ?? world.makeTwin) this.#sights = new Sights(plan, world, first);
  }

  /** Plays the events, or as many random ones, and then lets all work finish. @throws FuzzFailure if a rule is broken */
  async play(script: readonly string[] | Random): Promise<void> {
    try {
      await this.#world.neighbour?.begin();
      await this.begin();
      if (Array.isArray(script)) for (const event of script) await this.#tell(event);
      else await this.#improvise(script);
      for (const event of this.surroundings.recoveries()) await this.do(event);
      for (const isRepairing of [false, true]) {
        await this.#finish(isRepairing);
        checkAtRest(this.ledger, this.#view);
        checkEffectsAtRest(this.ledger, this.#view);
        await checkSecrets(this.#plan, this.#world);
      }
      await this.#sights?.note('end', this.ledger, this.#view);
    } finally {
      await this.#world.close().finally(() => this.#world.neighbour?.close());
    }
    checkAtEnd(this.ledger, this.#view);
    for (const name of situationsAtEnd(this.ledger, this.#view)) this.ledger.situations.add(name);
  }

  async begin(): Promise<void> {
    await this.#send('begin', true);
    for (const job of this.#plan.jobs) await this.#world.enqueue(job);
    await this.surroundings.fetchAll();
    this.#view = await this.#world.view();
    this.ledger.saw(this.#view);
    checkRequester(this.#plan, this.#view);
  }

  /** Returns the story that must see the same as this one has, if the plan asks for one. */
  makeTwin(): Story | undefined {
    return this.#world.makeTwin && new Story(this.#plan, this.#world.makeTwin(), this.#sights);
  }

  async #improvise(random: Random): Promise<void> {
    if (this.#plan.isWidest && random.chance(0.08)) return this.#haveGoodDay(random);
    // Faults from the first moment on would leave little to undo.
    const smoothCount = this.#plan.isWide ? random.pick([0, 0, 1, 2, 6]) : 0;
    for (let left = smoothCount; left > 0; left -= 1) await this.#tell('work');
    for (let left = random.between(4, 40); left > 0 && !this.#isOver(); left -= 1) {
      const events =
        this.#plan.isWide && random.chance(0.25) ? strandingEvents(this.ledger, this.#view, random) : [];
      for (const event of events.length > 0 ? events : [this.choose(random)]) await this.#tell(event);
      left -= Math.max(events.length - 1, 0);
    }
  }

  /** Each attempt succeeds at once, while everything else happens as on any day. */
  async #haveGoodDay(random: Random): Promise<void> {
    for (let left = random.between(2, 20); left > 0 && !this.#isOver(); left -= 1) {
      const event = this.choose(random);
      const [verb, name] = event.split(' ');
      if (verb in ENDINGS || verb === 'work') continue;
      await this.#tell(event);
      if (verb in LOCKS_MS) await this.#tell(`complete ${name}`);
      if (verb === 'deliver') await this.#tell(`respond ${name}`);
    }
  }

  async #tell(event: string): Promise<void> {
    this.events.push(event);
    if (!(await this.do(event))) this.events.pop();
    if (this.#plan.twin === undefined) await checkSecrets(this.#plan, this.#world);
  }

  choose(random: Random): string {
    const { neighbour } = this.#world;
    if (neighbour !== undefined && random.chance(0.4)) return `other ${neighbour.choose(random)}`;
    const events = [...this.#events(random), ...this.surroundings.events(this.#view)];
    return random.weighted(events.filter(({ event }) => !this.#isForWorkers(event))).event;
  }

  #isForWorkers(event: string): boolean {
    return this.#plan.isPortable === true && WORKERS_VERBS.test(event);
  }

  #events(random: Random): { weight: number; event: string }[] {
    const { ledger } = this;
    const world = this.#world;
    const weighted = (weight: number, events: readonly string[]) =>
      events.map((event) => ({ weight, event }));
    const channels = this.#channels();
    const held = ledger.held.map((attempt) => this.#nameOf(attempt));
    const each = (verb: string, names: readonly string[]) => names.map((name) => `${verb} ${name}`);
    const unheld = channels.filter((channel) => !held.includes(channel));
    const messages = this.#waitsFor('message');
    const reported = ledger.reports.map(({ attempt }) => attempt.channel).slice(-3);
    return [
      ...weighted(30, each('fetch', unheld)),
      ...weighted(12, each('fetch-briefly', unheld)),
      ...weighted(2, each('fetch-briefly', channels)),
      ...weighted(8, each('fetch-plainly', unheld)),
      ...Object.entries(ENDINGS).flatMap(([verb, ending]) =>
        weighted(
          this.#plan.isPortable ? Math.max(ending.weight, 4) : ending.weight,
          each(
            verb,
            held.filter((_, at) => this.#suits(ending, ledger.held[at])),
          ),
        ),
      ),
      ...weighted(3, [...each('overtake', held), ...each('extend', held)]),
      ...weighted(1, each('mistake', held)),
      ...weighted(
        world.workWithSdk ? 3 : 0,
        Object.keys(SDK_ERRORS).flatMap((verb) => each(verb, unheld)),
      ),
      ...weighted(10, [...each('send', messages), ...this.#peoplesEvents()]),
      ...weighted(world.hasReplicas ? 10 : 0, each('send-twice', messages)),
      ...weighted(
        world.hasReplicas ? 2 : 0,
        each(
          'repeat-message',
          ledger.messages.map(({ channel }) => channel),
        ),
      ),
      ...weighted(1, [...each('repeat-report', reported), ...each('contradict', reported.slice(-1))]),
      ...weighted(15, serviceEvents(ledger, this.#view)),
      ...weighted(6, plainRepairs(this.#view)),
      ...(this.#plan.isWide ? this.#wideEvents() : []),
      ...weighted(5, ['pass 25']),
      ...weighted(2, ['pass 90', 'pass 330', 'migrate']),
      ...weighted(world.kill ? 1 : 0, ['kill']),
      ...weighted(random.chance(0.2) ? 1 : 0, ['cancel']),
    ];
  }

  #nameOf(attempt: Attempt): string {
    const index = this.ledger.held.filter(({ channel }) => channel === attempt.channel).indexOf(attempt);
    return index === 0 ? attempt.channel : `${attempt.channel} ${index}`;
  }

  #suits(ending: Ending, attempt: Attempt): boolean {
    const [{ suits }, { channel }] = [ending, attempt];
    if (this.#plan.isPortable && responseOf(ending, attempt, this.ledger) === null) return false;
    return suits === undefined || Boolean(suits(this.ledger.steps.get(channel)?.step, this.#plan));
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
      ...otherRepairs(this.#view, this.ledger).map((event) => ({
        weight: (event === 'fire' && !isUndoStuck) || event.startsWith('force') ? 1 : 4,
        event,
      })),
      { weight: hasWork ? 15 : 0, event: 'work' },
      { weight: this.#hasCallAtRisk() ? 10 : 0, event: 'pass 200' },
      { weight: 2, event: 'migrate' },
      { weight: this.#plan.isWidest && this.ledger.effects.size > 0 ? 2 : 0, event: 'cancel-undoing' },
      { weight: this.#plan.isWidest && this.ledger.effects.size > 0 ? 0.5 : 0, event: 'block' },
    ];
  }

  /** Whether a timer can fire while a call is under way or in doubt. */
  #hasCallAtRisk(): boolean {
    const hasBegun = this.ledger.calls.all.some(
      ({ leftAt, openAttempts }) => leftAt === null && openAttempts.size > 0,
    );
    return hasBegun && this.#waitsFor('timer').length > 0;
  }

  /** Fetches every task but those of undo steps, and completes them at the same time, so that they can share a commit. */
  async #work(): Promise<boolean> {
    const { held } = this.ledger;
    const heldCount = this.#plan.isPortable ? 0 : held.length;
    for (const { channel } of this.#view.tasks)
      if (!channel.startsWith('undo-')) await this.#act('fetch', channel, 0);
    const attempts = held.slice(heldCount).filter(({ channel }) => !channel.startsWith('undo-'));
    // The order within a commit is a race, which a twin might not repeat.
    if (this.#plan.twin) for (const attempt of attempts) await this.#end(ENDINGS.complete, attempt);
    else await Promise.all(attempts.map((attempt) => this.#end(ENDINGS.complete, attempt)));
    return attempts.length > 0;
  }

  /** Does all the work that there is, and lets time pass, until nothing more happens. */
  async #finish(isRepairing: boolean): Promise<void> {
    // A day would outlast the keys of HTTP calls.
    const allPauses = LONG_PAUSES_MS.slice(0, this.#plan.isPortable ? -1 : undefined);
    const pauses = [...allPauses];
    let progressCount = this.ledger.progressCount;
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const events = [
        ...this.ledger.held.map(({ channel }) => `complete ${channel}`),
        ...this.#channels().flatMap((channel) => [`fetch ${channel}`, `complete ${channel}`]),
        ...this.#waitsFor('message').flatMap((id) => (id.startsWith('ask') ? `send ${id}` : [])),
        ...serviceEvents(this.ledger, this.#view),
        ...this.#peoplesEvents(),
        ...(isRepairing && !this.#isWarnedOff() ? plainRepairs(this.#view) : []),
      ];
      for (const event of events) await this.do(event);
      const hasProgressed = this.ledger.progressCount > progressCount;
      progressCount = this.ledger.progressCount;
      if (hasProgressed) pauses.splice(0, Infinity, ...allPauses);
      else if (pauses.length === 0 || this.#isOver()) return;
      else await this.do(`pass ${pauses.shift() / SECOND_MS}`);
    }
    throw new FuzzFailure('rule 6: the work ends', `work was left after ${MAX_ROUNDS} rounds`);
  }

  /** A retry judges the same answer, so it cannot mend an uncaught error of `throws`. */
  #isWarnedOff(): boolean {
    const failedIds = this.#view.tokens.flatMap((token) => (token.state === 'failed' ? token.elementId : []));
    return this.ledger.reports.some(
      ({ attempt, report }) => report.result.risk > 80 && failedIds.includes(attempt.channel),
    );
  }

  #isOver(): boolean {
    return this.#view.tokens.length === 0 && this.#channels().length + this.ledger.held.length === 0;
  }

  /** Returns false if the event does not apply now. */
  async do(event: string): Promise<boolean> {
    const [verb, name, index = '0'] = event.split(' ');
    const situations = situationsAt(this.ledger, this.#view, verb);
    const other = verb === 'other' && this.#world.neighbour.act(event.replace('other ', ''));
    if ((await (other || this.#act(verb, name, Number(index)))) === false) return false;
    for (const situation of situations) this.ledger.situations.add(situation);
    await this.surroundings.fetchAll();
    const before = this.#view;
    this.#view = await this.#world.view();
    await this.#sights?.note(event, this.ledger, this.#view);
    this.ledger.saw(this.#view);
    checkLaws(this.ledger, before, this.#view);
    if (!this.#world.kill) checkQuiet(this.ledger, this.#view, this.#world.nowMs);
    checkReplies(this.ledger, this.#view);
    checkAnswers(this.ledger, this.#view);
    checkRequester(this.#plan, this.#view);
    checkIncidentsClose(before, this.#view, this.ledger.settledKeys.splice(0));
    if (!this.#world.kill) this.ledger.accounts.checkSpent(this.#view, this.#world.nowMs);
    if (this.#plan.twin) this.ledger.accounts.checkLocks(this.#view, this.#world.nowMs);
    if (!CLOSING_VERBS.includes(verb)) checkIncidentsStay(before, this.#view, name);
    return true;
  }

  async #act(verb: string, name: string, index: number): Promise<boolean | void> {
    const { ledger } = this;
    const world = this.#world;
    const attempt = ledger.held.filter(({ channel }) => channel === name)[index];
    if (this.#isForWorkers(verb)) return false;
    if (verb === 'look' || verb === 'list') return true;
    if (verb in LOCKS_MS) return this.#channels().includes(name) && this.#fetch(verb, name);
    if (verb in ENDINGS) return attempt !== undefined && this.#end(ENDINGS[verb], attempt);
    if (verb === 'overtake') return attempt !== undefined && this.#overtake(name);
    if (verb === 'extend') return attempt !== undefined && this.#extend(attempt);
    if (verb === 'mistake') return attempt !== undefined && this.#mistake(attempt);
    if (verb === 'contradict') return this.#contradict(name);
    if (verb in SDK_ERRORS) return this.#throwInSdk(SDK_ERRORS[verb], name);
    if (verb === 'send' || verb === 'send-twice')
      return this.#waitsFor('message').includes(name) && this.#send(name, verb === 'send-twice');
    if (verb === 'signal' || verb === 'finish') return this.#give(verb, name);
    if (verb === 'repeat-message' || verb === 'repeat-report') return this.#repeat(verb, name);
    if (SURROUNDING_VERBS.includes(verb)) return this.surroundings.act(verb, name, this.#view);
    if (verb === 'kill') return world.kill?.();
    if (SERVICE_VERBS.includes(verb)) return serve(world, ledger, this.#view, verb, name);
    if (verb === 'work') return this.#work();
    return operate(world, ledger, this.#view, verb, name);
  }

  /** Returns the answer to a request, and the period that it took. */
  async #timed(request: (world: World) => Promise<unknown>) {
    const fromMs = this.#world.nowMs;
    return [await request(this.#world), { fromMs, toMs: this.#world.nowMs }];
  }

  async #fetch(verb: string, channel: string): Promise<boolean> {
    const { ledger } = this;
    const isPlain = verb === 'fetch-plainly';
    const workerId = isPlain ? `worker-${ledger.eventCount}` : 'worker';
    const [attempt, during] = await this.#timed((world) => world.fetch(channel, LOCKS_MS[verb], workerId));
    if (attempt === null) return false;
    const hasToken = !isPlain || ledger.accounts.needsToken(channel);
    ledger.handedOut(hasToken ? attempt : { ...attempt, lockToken: undefined }, during, LOCKS_MS[verb]);
    return true;
  }

  /** Outlasts a short lock and the delay after it, and fetches the task while its first worker still runs. */
  async #overtake(channel: string): Promise<void> {
    await this.surroundings.pass(90 * SECOND_MS);
    await this.#fetch('fetch', channel);
  }

  async #extend(attempt: Attempt): Promise<void> {
    const [isAccepted, during] = await this.#timed((world) => world.extend(attempt, LOCKS_MS.fetch));
    this.ledger.accounts.extended(attempt, isAccepted, during, LOCKS_MS.fetch);
    if (isAccepted) this.ledger.calls.extended(attempt);
  }

  /** A worker reports on a task that it has never fetched. The holder then forgets a token that it needs. */
  async #mistake(attempt: Attempt): Promise<void> {
    const needsToken = this.ledger.accounts.needsToken(attempt.channel);
    for (const workerId of ['stranger', ...(needsToken ? [attempt.workerId] : [])]) {
      const report = { kind: 'failure', completionId: this.ledger.newMark(), result: { note: '' } };
      const isAccepted = await this.#world.report({ ...attempt, workerId, lockToken: undefined }, report);
      demand(
        !isAccepted,
        'rule 4: no lock',
        `${workerId} has ended an attempt of ${attempt.channel} without its lock`,
      );
    }
  }

  /** A worker gives an attempt that it has ended another outcome. */
  async #contradict(channel: string): Promise<boolean> {
    const { attempt, report } =
      this.ledger.reports.findLast((each) => each.attempt.channel === channel) ?? {};
    // A result with a secret is not even hashed, so nothing can differ from it.
    if (attempt === undefined || report.flaw === 'secret') return false;
    const isAccepted = await this.#world.report(attempt, {
      ...report,
      kind: 'bpmn-error',
      result: { note: ' after all' },
      isContradiction: true,
    });
    demand(!isAccepted, 'rule 3: another report', `an attempt of ${channel} has ended twice`);
    return true;
  }

  async #send(channel: string, isTwice: boolean): Promise<void> {
    const mark = this.ledger.newMark();
    const body = {
      businessKey: BUSINESS_KEY,
      correlationKey: BUSINESS_KEY,
      [channel]: mark,
      ...otherRequester(this.#plan, 'message'),
    };
    const user = channel === 'begin' && this.#plan.request ? REQUESTER : undefined;
    const message: Message = { channel, key: mark, body, user, answers: [] };
    if (await this.#world.send(message, isTwice)) this.ledger.accepted(channel, mark, message);
  }

  /** A signal is given only to an instance that can take it, because nobody is told whether a broadcast has arrived. */
  async #give(verb: string, id: string): Promise<boolean> {
    const wait = this.#view.waits.find(({ elementId }) => elementId === id);
    if (wait === undefined || this.#view.status !== 'running') return false;
    const mark = this.ledger.newMark();
    const fields = {
      [id]: mark,
      ...otherRequester(this.#plan, verb === 'signal' ? 'message' : 'completion'),
    };
    const isAccepted = await (verb === 'signal'
      ? this.#world.signal(id, fields)
      : completeTask(this.#world, this.ledger.steps.get(id).step, wait.tokenId, fields));
    if (isAccepted) this.ledger.accepted(id, mark);
    return isAccepted;
  }

  async #end(ending: Ending, attempt: Attempt): Promise<boolean> {
    const { ledger } = this;
    const { works = false, declines = false, report: shape, fields } = ending;
    if (!this.#suits(ending, attempt) || !ledger.letGo(attempt, works, declines)) return false;
    if (shape === undefined) return true;
    const mark = ledger.newMark();
    const result = { ...quotesIn(attempt), ...ledger.resultOf(attempt.channel, mark), ...fields };
    const report = {
      completionId: mark,
      result,
      ...shape,
      ...(this.#plan.isPortable && responseOf(ending, attempt, ledger)),
    };
    ledger.reported(attempt, report, ...(await this.#timed((world) => world.report(attempt, report))));
    return true;
  }

  async #throwInSdk({ works = false, delayMs, make }, channel: string): Promise<boolean> {
    const { ledger } = this;
    const before = ledger.progressCount;
    await this.#world.workWithSdk?.(channel, (task) => {
      const atMs = this.#world.nowMs;
      const attempt = { taskId: task.id, channel, idempotencyKey: task.idempotencyKey, body: task.body };
      ledger.handedOut(attempt, { fromMs: atMs, toMs: atMs }, 0);
      ledger.letGo(ledger.held.at(-1), works, false);
      ledger.accounts.failed(attempt, atMs, { outcome: works ? 'unknown' : 'failed', retryAfterMs: delayMs });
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
