/**
 * The single entry point for messages, completions, timers, local deliveries and operators' commands.
 *
 * N1 Every change to an instance is a turn of the queue.
 * N2 A refused message leaves only a dead letter, if its channel keeps them. A duplicate runs nothing, and gets the same answer
 * as the first message.
 */
import { databaseNowMs } from '../../base/database-time.ts';
import { heapLimits } from '../../base/heap-limits.ts';
import { InvariantError } from '../../base/invariant-error.ts';
import { MemoryGate } from '../../base/memory-gate.ts';
import type { Settings } from '../../config/settings.ts';
import { TurnBudget } from '../../definitions/feel.ts';
import { UNAWAITED_HEADER } from '../codec/decode.ts';
import { dedupKeyOf, requestIdOf, withKey } from '../codec/dedup.ts';
import { withEventFacts } from '../codec/event-facts.ts';
import { withoutSentMarks, withSentMarks } from '../codec/sender-marks.ts';
import { MessageReader } from '../codec/thread/message-reader.ts';
import { runBatch, type BatchOptions } from '../commit/batch.ts';
import { bufferLimitsOf } from '../commit/read/buffer-state.ts';
import { ClockEstimate } from '../commit/read/clock-estimate.ts';
import { LargeValues } from '../commit/read/large-values.ts';
import { RowCache } from '../commit/read/row-cache.ts';
import { outboxRows, type OutboxRowOf } from '../commit/write/outbox-row.ts';
import type { DirectSinks } from '../commit/write/outgoing.ts';
import type { Written } from '../commit/write/write.ts';
import type { InboundMessage } from '../core/state/stimulus.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { ChannelRoute } from '../deployments/routing.ts';
import type { Service } from '../ports/service.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type {
  AddressedInboundPort,
  BufferedOutcome,
  Delivery,
  InboundDelivery,
  InboundOutcome,
  InstanceOutcome,
  PublishedDelivery,
} from '../ports/transport.ts';
import type { StoredMessage } from '../store/buffer/messages.ts';
import type { Database } from '../store/driver/database.ts';
import type { InboxKey } from '../store/instances/inbox.ts';
import { isOwnRepeat } from '../store/instances/submissions.ts';
import { retryDefaultsOf } from '../tasks/next-attempt.ts';
import type { Log, Meter } from '../telemetry/observe.ts';
import type { Tracer } from '../telemetry/tracer.ts';
import { checkBodySize, submissionIdOf } from '../turns/delivery-checks.ts';
import { asReplay, hasKey, KeyContents } from '../turns/key-contents.ts';
import { addressedTarget, inboxKeyOf, planMessage, shardKeyOf, startsOf } from '../turns/message-targets.ts';
import { orderValuesOf } from '../turns/order-keys.ts';
import type { LoopbackPort, SettledTurn, TimerPort } from '../turns/ports.ts';
import { busyError, instanceTarget, settledTurn } from '../turns/turn-answers.ts';
import { TurnQueue } from '../turns/turn-queue.ts';
import {
  isFollower,
  turnFor,
  type BufferedAnswer,
  type CallFailure,
  type SubmitTurn,
  type TurnAnswer,
  type TurnRequest,
} from '../turns/turn.ts';
import { withCausedStarts, type CausedStartOptions } from './caused-starts.ts';
import { planCompletion } from './completion-plan.ts';
import { DeadLetters } from './dead-letters.ts';
import { recordLateCallback } from './dropped-results.ts';
import { Erasure } from './erasure/erasure.ts';
import { BufferedRequests, unawaited } from './held/buffered-requests.ts';
import { awaitedBy, InstanceWatch } from './held/instance-watch.ts';
import { heldKeyOf, storageOf, storageOfStored } from './held/message-storage.ts';
import { resumeWait } from './held/resumed-wait.ts';
import { InstanceCommands } from './instance-commands.ts';
import { decodingLargeResults } from './large-results.ts';
import { MessageBuffer } from './message-buffer.ts';
import { withNoticeStarts } from './notices/notice-starts.ts';
import { Notices } from './notices/notices.ts';
import { ProcessStarts } from './process-starts.ts';
import { publicationRequest, withChecked, type PublicationDeps } from './publications.ts';
import { QueuedMessages, type PreparedMessage } from './queued/queued-messages.ts';
import { acceptRequest, failRequest } from './request-endings.ts';
import { StartRequests } from './requests/start-requests.ts';
import { requireRoute } from './require-route.ts';
import { Reruns } from './rerun/reruns.ts';
import { relayedDelivery, responseTurn } from './response-turn.ts';
import { SentMessages } from './sent-messages.ts';
import { TaskCalls } from './task-calls.ts';
import { LiveInstances } from './tenants/live-instances.ts';
import { MessageRate } from './tenants/message-rate.ts';

export interface IntakeOptions extends CausedStartOptions {
  readonly database: Database;
  readonly deployments: DeploymentRegistry;
  readonly settings: Settings;
  /**
   * Returns the sinks that bypass the outbox. It is a function because the transports are created after the intake. Default:
   * none.
   */
  readonly sinks?: () => DirectSinks;
  /** This is called after each commit, to wake the relay and the timer loop. */
  readonly committed: (written: Written) => void;
  /** Called when a timer that is due at once was written outside a batch. */
  readonly timerDue?: () => void;
  readonly tracer?: Tracer | null;
  readonly meter: Meter;
  readonly log: Log;
  /** Expressions that run before a turn read `now()` from this clock. Default: `databaseNowMs`. */
  readonly nowMs?: () => number;
  /** Backoffs draw their jitter from this function. Default: `Math.random`. */
  readonly random?: () => number;
  /** The keys of a loop's items are derived from this secret. Only a simulation has none. */
  readonly keySecret?: (() => string) | undefined;
}

/**
 * The sender of an `awaited` message can wait for a reply, and that of a `stored` one can ask for it again. A stored message comes
 * out of the buffer or the dead letters. It is never buffered, and neither is one that must be taken `at-once`.
 */
type Arrival = 'awaited' | 'unawaited' | 'at-once' | 'stored';

const noSinks: DirectSinks = new Map();

/** The most frequent labels of `sutra_messages_total` are allocated only once. */
const APPLIED = Object.freeze({ outcome: 'applied' });

/** A batch has at most this many turns. In the order benchmark, larger batches were only slower. */
const maxBatch = 256;

/**
 * A second, concurrent batch starts only when this many turns wait. In the order benchmark with 64 workers, that saved half the
 * statements and a third of the CPU time.
 */
const minSecondBatch = 32;

export class Intake implements Service, AddressedInboundPort, TimerPort, LoopbackPort {
  readonly commands: InstanceCommands;
  readonly tasks: TaskCalls;
  readonly starts: ProcessStarts;
  readonly reruns: Reruns;
  readonly requests: StartRequests;
  readonly deadLetters: DeadLetters;
  readonly buffer: MessageBuffer;
  readonly sent: SentMessages;
  readonly erasure: Erasure;
  readonly queued: QueuedMessages;
  readonly notices: Notices;
  readonly outboxRowOf: OutboxRowOf;
  readonly contents: KeyContents;
  /** This is null if no tenant has a limit on its messages per minute. */
  readonly rate: MessageRate | null;
  readonly #submit: SubmitTurn;
  readonly #options: IntakeOptions;
  readonly #queue: TurnQueue;
  readonly #watch: InstanceWatch;
  readonly #held: BufferedRequests;
  readonly #reader = new MessageReader({
    onNoThread: (reason) => this.#options.log.warn('codec.no-thread', { reason }),
  });
  /** The relay brings a hundred bodies at once, which may not fit into the heap when they are decoded. */
  readonly #relayed = new MemoryGate(heapLimits.requestBytes);

  constructor(options: IntakeOptions) {
    this.#options = options;
    this.outboxRowOf = outboxRows(options.settings, options.deployments.services);
    this.#watch = new InstanceWatch(options.database, options.settings.http.maxFollowers, options.log);
    const batchOptions = {
      database: options.database,
      loadModel: (id: string, runner: StatementRunner) => options.deployments.modelToRun(id, runner),
      holds: options.deployments.holds,
      liveDeployments: () => options.deployments.live(),
      planCompletion: planCompletion(options.deployments, options.settings.feel),
      outboxRowOf: this.outboxRowOf,
      sinks: options.sinks ?? ((): DirectSinks => noSinks),
      dropsEnded: options.settings.instance.retentionMs === 0,
      keepsHistory: (options.settings.history.retentionMs ?? 0) > 0,
      isPacked: options.settings.instance.isPacked,
      maxAuditBytes: options.settings.history.maxPayloadBytes,
      largeValues: new LargeValues(),
      remembered: new RowCache(),
      // Scenarios stop and set the clock of the embedded database.
      clock: options.database.kind === 'embedded' ? null : new ClockEstimate(),
      bufferLimits: bufferLimitsOf(options.settings),
      costLimits: options.settings.feel,
      keySecret: options.keySecret,
      get maxRetries() {
        return options.settings.externalTask.maxRetries;
      },
      retryCeilings: options.settings.externalTask,
      services: options.deployments.services,
      graceMs: options.settings.externalTask.defaultLockDurationMs,
      retryDefaults: retryDefaultsOf(options.settings.externalTask, options.random ?? Math.random),
      committed: (written: Written, instances: Parameters<InstanceWatch['committed']>[0]) => {
        this.#watch.committed(instances);
        this.deadLetters.counted({ kept: written.letters, dropped: [] });
        this.buffer.hasKept ||= written.hasBufferChecks;
        options.committed(written);
      },
      tracer: options.tracer ?? null,
      meter: options.meter,
      log: options.log,
    };
    this.#queue = this.#createQueue(batchOptions);
    this.rate = createRate(options);
    this.#held = new BufferedRequests(options.database, this.#watch, options.log);
    const contents = (this.contents = new KeyContents(options));
    const submit = (this.#submit = this.contents.logging(this.#createSubmit()));
    this.commands = new InstanceCommands(submit);
    this.tasks = this.#createTasks(submit, batchOptions);
    this.deadLetters = this.#createDeadLetters(submit);
    this.starts = new ProcessStarts({ ...options, submit, contents, letters: this.deadLetters });
    this.reruns = new Reruns(submit, options);
    this.requests = new StartRequests({ ...this.#publicationDeps(), ...options, submit, contents });
    this.buffer = this.#createBuffer(submit);
    this.erasure = new Erasure({ budget: () => this.#budget(), ...options });
    this.sent = this.#createSent(submit);
    this.queued = this.#createQueued(submit);
    this.notices = new Notices({ outboxRowOf: this.outboxRowOf, budget: () => this.#budget(), ...options });
    this.#observe(options.meter);
  }

  get followers(): InstanceWatch['followers'] {
    return this.#watch.followers;
  }

  #createSubmit(): SubmitTurn {
    const submit = withCausedStarts(
      withNoticeStarts((request) => this.#queue.submit(request)),
      this.#options,
    );
    const limit = this.#options.settings.tenants.liveInstances;
    if (!limit) return submit;
    const instances = new LiveInstances(limit, this.#options);
    return (request) => instances.submit(request, submit);
  }

  #createTasks(submit: SubmitTurn, batchOptions: BatchOptions): TaskCalls {
    const options = this.#options;
    return new TaskCalls({
      submit: decodingLargeResults(submit, this.#reader, options),
      timerDue: () => options.timerDue?.(),
      changed: (instanceId) => this.followers.changed(instanceId),
      deployments: options.deployments,
      ...batchOptions,
    });
  }

  #createDeadLetters(submit: SubmitTurn): DeadLetters {
    const { database, deployments, settings, meter, log } = this.#options;
    return new DeadLetters({
      requestOf: async (delivery, isCorrected) => {
        if (delivery.module === '') return publicationRequest(this.#publicationDeps(), delivery, 0, null);
        const route = this.#routeOf(delivery);
        const { request } = await this.#prepare(route, { ...delivery, hasSendersKey: true }, 'stored');
        return asReplay(route, request, isCorrected);
      },
      reader: this.#reader,
      live: () => deployments.live(),
      budget: () => this.#budget(),
      maxCount: settings.deadLetter.maxCount,
      database,
      submit,
      meter,
      log,
    });
  }

  #createQueue(batchOptions: BatchOptions): TurnQueue {
    const options = this.#options;
    return new TurnQueue({
      // Two concurrent commits keep the disk busy under load, and more were no faster. The embedded database has only one connection.
      maxConcurrent: Math.min(2, options.database.poolSize),
      minSecondBatch,
      maxBatch,
      get maxInFlight() {
        return options.settings.intake.maxInFlight;
      },
      get maxWaitMs() {
        return options.settings.intake.maxWaitMs;
      },
      run: (turns) => runBatch(turns, batchOptions),
      refused: (refusal) => options.meter.add('sutra_turns_refused_total', 1, { ...refusal }),
    });
  }

  #observe(meter: Meter): void {
    meter.gauge('sutra_turns_in_flight', () => this.#queue.inFlight);
    meter.gauge('sutra_messages_wait_seconds', () => this.#queue.newWaitMs / 1000);
    meter.gauge('sutra_requests_held', () => this.#watch.size + this.#held.size);
    meter.gauge('sutra_followers', () => this.followers.count);
  }

  #createBuffer(submit: SubmitTurn): MessageBuffer {
    const { database, meter, log } = this.#options;
    return new MessageBuffer({
      requestOf: (message) => this.#bufferedRequest(message),
      left: (id) => this.#held.left(id),
      countLetters: (counts) => this.deadLetters.counted(counts),
      database,
      submit,
      meter,
      log,
    });
  }

  #createSent(submit: SubmitTurn): SentMessages {
    return new SentMessages({
      deployments: this.#options.deployments,
      requestOf: async (delivery) =>
        (await this.#prepare(this.#routeOf(delivery), delivery, 'unawaited')).request,
      buffered: (answer) => this.buffer.kept(answer),
      rate: this.rate,
      submit,
    });
  }

  #createQueued(submit: SubmitTurn): QueuedMessages {
    const { database, deployments, settings, meter, log } = this.#options;
    return new QueuedMessages({
      prepare: (delivery, ownKey) => this.#prepare(this.#routeOf(delivery), delivery, 'awaited', ownKey),
      take: (message) => this.#take(message),
      buffered: (answer) => this.buffer.kept(answer),
      deadLetters: this.deadLetters,
      rate: this.rate,
      maxCount: settings.broker.maxWaiting,
      database,
      deployments,
      submit,
      meter,
      log,
    });
  }

  async start(): Promise<void> {
    await this.rate?.start();
    await this.#queue.start();
  }

  /** Refuses new turns, tells waiting senders that their instances are still running, and lets accepted turns commit. */
  async stop(): Promise<void> {
    this.#watch.stop();
    this.#held.stop();
    await Promise.all([this.#queue.stop(), this.#reader.stop()]);
    await this.rate?.stop();
  }

  /**
   * Lets a transport check that the engine has room before it reads a message's body.
   * @throws EngineError SUTRA.INTAKE.CAPACITY, SUTRA.INTAKE.STOPPING, SUTRA.TENANT.RATE_EXCEEDED
   */
  admit(tenant: string): void {
    this.rate?.check(tenant);
    this.#queue.admitNew();
  }

  deliver(delivery: InboundDelivery): Promise<InboundOutcome | BufferedOutcome> {
    if (this.rate === null) return this.#deliver(delivery, 'awaited');
    return this.rate.around(delivery.tenant, () => this.#deliver(delivery, 'awaited'));
  }

  deliverOrBuffer(delivery: InboundDelivery): Promise<InboundOutcome | BufferedOutcome> {
    return this.#deliver(delivery, 'awaited');
  }

  async deliverNow(delivery: InboundDelivery): Promise<InboundOutcome> {
    const outcome = await this.#deliver(unawaited(delivery), 'at-once');
    if (outcome.instanceId === null) throw new InvariantError('a message was buffered without a plan');
    return outcome;
  }

  async #deliver(given: InboundDelivery, arrival: Arrival): Promise<InboundOutcome | BufferedOutcome> {
    const delivery = withoutSentMarks(given);
    const route = this.#routeOf(delivery);
    // Capacity is checked first, because decoding would be the most expensive part of a refusal.
    this.#queue.admitNew();
    if (delivery.acceptedAs !== undefined) {
      const prepared = await this.#prepare(route, delivery, arrival);
      const take = (request: TurnRequest) => this.#take({ ...prepared, request });
      return resumeWait(this.#options.database, this.#held, { ...prepared, take }, delivery.acceptedAs);
    }
    try {
      return await this.#take(await this.#prepare(route, delivery, arrival));
    } catch (refusal) {
      throw await this.deadLetters.keep(route, delivery, refusal);
    }
  }

  async #take(prepared: PreparedMessage): Promise<InboundOutcome | BufferedOutcome> {
    const { request, ackMode, requestId, heldKey } = prepared;
    const answer = await this.#submit(request);
    if (isFollower(request) && (answer.kind === 'busy' || answer.kind === 'refused')) throw busyError('');
    if (answer.kind === 'refused')
      await recordLateCallback(this.#options, request.targets, answer.error.code);
    const outcome =
      answer.kind === 'buffered'
        ? this.#buffered(answer, answer.isPaused ? null : heldKey())
        : this.#outcome(answer, ackMode, request, requestId);
    if (!outcome.isDuplicate || request.submissionId === undefined) return outcome;
    const bufferedId = outcome.instanceId === null ? outcome.messageId : undefined;
    return { isOwnRepeat: await isOwnRepeat(this.#options.database, request, bufferedId), ...outcome };
  }

  async publish(
    delivery: PublishedDelivery,
    keepMs: number,
    checked: readonly string[],
  ): Promise<InboundOutcome | BufferedOutcome> {
    this.#queue.admitNew();
    const answer = await this.#submit(
      await publicationRequest(this.#publicationDeps(), withChecked(delivery, checked), keepMs, null),
    );
    return answer.kind === 'buffered' ? this.#buffered(answer) : this.#outcome(answer, 'on-persist');
  }

  async deliverTo(
    instanceId: string,
    delivery: InboundDelivery,
    callId: number | undefined,
    whole: InboundDelivery,
  ): Promise<InboundOutcome> {
    const route = this.#routeOf(delivery);
    this.#queue.admitNew();
    const message = withKey(await this.#decode(route, delivery), null);
    const turn = turnFor(addressedTarget(route, message, instanceId, callId));
    const keyed = this.heedsKey(whole) ? this.contents.ofAddressed(route, whole, this.#budget()) : null;
    return this.#outcome(await this.#submit({ ...turn, ...keyed }), route.channel.ackMode);
  }

  heedsKey({ tenant, module, channel, headers }: InboundDelivery): boolean {
    const route = this.#options.deployments.route(tenant, module, channel);
    return route !== undefined && hasKey(route, headers);
  }

  awaitEnd(instanceId: string, holdMs: number, signal: AbortSignal): Promise<InstanceOutcome> {
    return this.#watch.lookUp({ instanceId, kind: 'end', key: null, requestId: null }, holdMs, signal);
  }

  failFromOutbox(delivery: Delivery, failure: CallFailure): Promise<boolean> {
    return failRequest(this.#submit, delivery, failure);
  }

  acceptFromOutbox(delivery: Delivery, status: number): Promise<boolean> {
    return acceptRequest(this.#submit, delivery, status);
  }

  async fireTimer({ instanceId, waitId }: Parameters<TimerPort['fireTimer']>[0]): Promise<SettledTurn> {
    const target = instanceTarget(instanceId, { kind: 'timer', waitId });
    return settledTurn(await this.#queue.submit(turnFor(target, { kind: 'timer', instanceId, waitId })));
  }

  async deliverFromOutbox(
    delivery: Delivery,
    response: Parameters<LoopbackPort['deliverFromOutbox']>[1],
  ): Promise<SettledTurn> {
    const leave = await this.#relayed.enter((response ?? delivery).body.length);
    return this.#deliverRelayed(delivery, response).finally(leave);
  }

  async #deliverRelayed(
    delivery: Delivery,
    response: Parameters<LoopbackPort['deliverFromOutbox']>[1],
  ): Promise<SettledTurn> {
    const inbound = await relayedDelivery(this.#options.deployments, delivery, response);
    const route = this.#routeOf(inbound, response !== null);
    const deps = { ...this.#publicationDeps(), ...this.#options, reader: this.#reader };
    const request =
      response === null
        ? (await this.#prepare(route, inbound, 'unawaited')).request
        : await responseTurn(deps, route, inbound, delivery, response);
    const answer = await this.#submit({ ...request, settles: { kind: 'outbox', id: delivery.id } });
    if (answer.kind === 'buffered') this.buffer.kept(answer);
    return settledTurn(answer);
  }

  #routeOf(delivery: InboundDelivery, isAnswer = false): ChannelRoute {
    return requireRoute(this.#options.deployments, delivery, isAnswer);
  }

  async #decode(route: ChannelRoute, delivery: InboundDelivery): Promise<InboundMessage> {
    checkBodySize(route.channel, delivery.body, this.#options.settings.codec.maxPayloadBytes);
    if (route.drainingIds.length > 0) await this.#options.deployments.loadRoute(route);
    const model = this.#options.deployments.loadedModel(route.deploymentId);
    return withEventFacts(route.channel, delivery, await this.#reader.read(model, route.channel, delivery));
  }

  /** @param storedKey the key under which the message was buffered, or that its consumer has made up */
  async #prepare(
    route: ChannelRoute,
    delivery: InboundDelivery,
    arrival: Arrival,
    storedKey: string | null = null,
  ): Promise<PreparedMessage> {
    if (route.drainingIds.length > 0 && !(await this.#options.deployments.loadRoute(route)))
      return this.#prepare(this.#routeOf(delivery), delivery, arrival, storedKey);
    const message = await this.#decode(route, delivery);
    const budget = this.#budget();
    const starts = startsOf(route, message);
    const key = dedupKeyOf(route.channel, starts[0]?.source ?? null, message, budget);
    const dedup = inboxKeyOf(route, key ?? storedKey);
    const replyTo = { channel: route.channel.name, dedupKey: key ?? storedKey };
    const ackMode = starts[0]?.source.ack ?? route.channel.ackMode;
    const isAwaited = arrival === 'stored' ? !(UNAWAITED_HEADER in delivery.headers) : arrival === 'awaited';
    const requestId =
      isAwaited && ackMode === 'on-complete' ? requestIdOf(route.channel, replyTo.dedupKey) : null;
    const keyExpression = starts[0]?.source.dedupKey ?? route.channel.dedupKey;
    const plain = withSentMarks(withKey(message, key, keyExpression), delivery.headers);
    const keyed = requestId === null ? plain : { requestId, ...plain };
    const { targets, isBroadcast } = this.#options.deployments.holds.finding(route, () =>
      planMessage(route, starts, keyed, budget, replyTo),
    );
    const { isImpatient } = delivery;
    const shardKey = shardKeyOf(key, targets);
    const submissionId = submissionIdOf(delivery.headers);
    const content = this.contents.ofMessage(route, delivery, plain);
    const plan = { shardKey, dedup, submissionId, settles: null, targets, isBroadcast, isImpatient };
    const request = content === undefined ? plan : { content, ...plan };
    const maxKeepMs = this.#options.settings.buffer.maxDurationMs;
    const isUnawaited = !isAwaited && ackMode === 'on-complete';
    const options = { budget, fallbackKey: storedKey, maxKeepMs, isUnawaited };
    const mayStore = arrival === 'awaited' || arrival === 'unawaited';
    const storage = mayStore ? storageOf(route, delivery, keyed, targets, options) : null;
    return {
      heldKey: () => (requestId === null ? null : heldKeyOf(route, storage)),
      request: storage === null ? request : { ...storage, ...request },
      ackMode,
      requestId,
      orderValues: () => orderValuesOf(route, starts, targets, keyed, this.#budget()),
    };
  }

  async #bufferedRequest(message: StoredMessage): Promise<TurnRequest> {
    if (message.module === '') return publicationRequest(this.#publicationDeps(), message, 0, message);
    const { request } = await this.#prepare(this.#routeOf(message), message, 'stored', message.dedupKey);
    return { ...storageOfStored(message), ...request };
  }

  #publicationDeps(): PublicationDeps {
    return {
      deployments: this.#options.deployments,
      decode: (route, delivery) => this.#decode(route, delivery),
      budget: () => this.#budget(),
    };
  }

  #buffered(answer: BufferedAnswer, heldKey: InboxKey | null = null): BufferedOutcome {
    const { messageId, isDuplicate } = answer;
    this.#options.meter.add('sutra_messages_total', 1, { outcome: isDuplicate ? 'duplicate' : 'buffered' });
    this.buffer.kept(answer);
    const outcome = { instanceId: null, messageId, isDuplicate };
    return heldKey === null
      ? outcome
      : { answered: this.#held.answerTo({ id: messageId, ...heldKey }), ...outcome };
  }

  /** The local clock serves only key and alias expressions that call now(). The turn itself uses the database's time. */
  #budget(): TurnBudget {
    return new TurnBudget((this.#options.nowMs ?? databaseNowMs)(), this.#options.settings.feel);
  }

  #outcome(
    answer: TurnAnswer,
    ackMode: InboundOutcome['ackMode'],
    request?: TurnRequest,
    requestId: string | null = null,
  ): InboundOutcome {
    const labels = answer.kind === 'applied' ? APPLIED : { outcome: answer.kind };
    this.#options.meter.add('sutra_messages_total', 1, labels);
    if (answer.kind === 'refused') throw answer.error;
    if (answer.kind === 'duplicate') {
      return {
        instanceId: answer.instanceId,
        isDuplicate: true,
        ackMode,
        settled: (holdMs, signal) =>
          this.#watch.lookUp(
            { instanceId: answer.instanceId, kind: 'duplicate', key: answer.key, requestId },
            holdMs,
            signal,
          ),
      };
    }
    const first = answer.kind === 'applied' ? answer.instances[0] : undefined;
    if (first === undefined) throw busyError('');
    const awaited = awaitedBy(request, requestId, first);
    return {
      instanceId: first.instanceId,
      callId: answer.kind === 'applied' ? answer.callId : undefined,
      isDuplicate: false,
      ackMode,
      settled: (holdMs, signal) => this.#watch.afterTurn(first, awaited, holdMs, signal),
    };
  }
}

function createRate(options: IntakeOptions): MessageRate | null {
  const perMinute = options.settings.tenants.messagesPerMinute;
  return perMinute ? new MessageRate(perMinute, options) : null;
}
