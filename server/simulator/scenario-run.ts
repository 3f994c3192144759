/** Runs the steps of one scenario in order. The engine comes to rest after each step, and time passes only by `after`. */
import { EngineError } from '../../base/engine-error.ts';
import type { Settings } from '../../config/settings.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import { plusDate } from '../../definitions/model/time/calendar-text.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { registeredNamesOf } from '../../definitions/package/scenarios/check-names.ts';
import type {
  CompleteStep,
  Scenario,
  ScenarioStep,
  SendStep,
} from '../../definitions/package/scenarios/scenario.ts';
import { processToStart } from '../../engine/deployments/start-points.ts';
import { throwSignal } from '../../engine/intake/throw-signal.ts';
import type { BufferedOutcome, InboundOutcome } from '../../engine/ports/transport.ts';
import type { EmbeddedDatabase } from '../../engine/store/embedded/database.ts';
import { answerAtToken } from '../api/user-tasks/submission.ts';
import { AnswerBook } from './answer-book.ts';
import { findInstances, findUserTask } from './found-instances.ts';
import { HttpSender, refusalReply } from './http-sender.ts';
import type { Found, FoundReply } from './judge.ts';
import { mismatch, type Mismatch } from './mismatch.ts';
import { playRequest } from './play-request.ts';
import { ScenarioEngine } from './scenario-engine.ts';
import { scriptedServices } from './scripted-services.ts';
import { ScriptedWorkers } from './scripted-workers.ts';

export interface ScenarioRunOptions {
  readonly scenario: Scenario;
  readonly files: readonly PackageFile[];
  readonly folderName: string;
  readonly model: PackageModel;
  readonly settings: Settings;
  /** The database must be empty and migrated. */
  readonly database: EmbeddedDatabase;
  /** The engine must come to rest within this many rounds. */
  readonly maxRounds?: number | undefined;
}

export interface ScenarioOutcome {
  readonly found: Found;
  /** These problems came up during the steps, before any expectation was checked. */
  readonly problems: readonly Mismatch[];
}

export class ScenarioRun {
  readonly #options: ScenarioRunOptions;
  readonly #problems: Mismatch[] = [];
  readonly #internalErrors: unknown[] = [];
  readonly #sender: HttpSender;
  readonly #workers: ScriptedWorkers;
  readonly #engine: ScenarioEngine;
  /** This is the reply to the first message. It is null unless that was sent on an HTTP channel. */
  #firstReply: Promise<FoundReply> | null = null;
  #hasSent = false;

  constructor(options: ScenarioRunOptions) {
    const { scenario, database, settings, model } = options;
    this.#options = options;
    const report = (problem: Mismatch): void => {
      this.#problems.push(
        problem.code === 'SUTRA.SCENARIO.NEVER_AT_REST' ? { ...problem, place: scenario.place } : problem,
      );
    };
    const book = new AnswerBook(scenario.answers, () => this.#engine.clock.nowMs, settings.feel);
    this.#sender = new HttpSender({
      intake: () => this.#engine.parts.services.httpChannel,
      maxHoldMs: settings.http.maxHoldMs,
    });
    this.#workers = new ScriptedWorkers({
      tasks: () => this.#engine.parts.pull.tasks,
      loseLock: (task) => this.#engine.clock.loseLock(task),
      heldChannels: new Set(scenario.steps.flatMap((step) => (step.kind === 'answer' ? step.channel : []))),
      database,
      book,
      model,
      report,
    });
    this.#engine = new ScenarioEngine({
      database,
      settings,
      report,
      maxRounds: options.maxRounds,
      // The functions are never called, because the scenario's answers replace them.
      functions: Object.fromEntries(registeredNamesOf(model).map((name) => [name, (): void => {}])),
      workers: this.#workers,
      moved: (nowMs) => this.#sender.releaseExpired(nowMs),
      inbound: (engine) => this.#sender.before(engine),
      fetch: scriptedServices({
        book,
        report,
        deliveryOf: (key) => this.#engine.clock.deliveries.byKey(key),
        onInternalError: (error) => this.#internalErrors.push(error),
      }),
    });
  }

  /** @throws EngineError when the package cannot be deployed. */
  async run(): Promise<ScenarioOutcome> {
    const { scenario, files, folderName, database } = this.#options;
    await this.#engine.start(scenario.startsAtMs);
    try {
      await this.#engine.deploy(files, folderName);
      await this.#steps();
      if (this.#internalErrors.length > 0) throw this.#internalErrors[0];
      await this.#sender.releaseExpired(Infinity);
      const reply = await this.#firstReply;
      const found = {
        instances: await findInstances(database),
        sent: this.#engine.clock.deliveries.sent,
        reply,
      };
      return { found, problems: this.#problems };
    } finally {
      await this.#engine.stop();
    }
  }

  /** An unexpected refusal, or an engine that never rests, ends the scenario. Later steps would only add confusing errors. */
  async #steps(): Promise<void> {
    const { steps } = this.#options.scenario;
    // A start timer may be due at once, and then fires before time passes.
    if ((steps[0]?.kind ?? 'after') === 'after' && !(await this.#engine.clock.rest())) return;
    for (const step of steps) {
      if (!(await this.#take(step)) || !(await this.#engine.clock.rest())) return;
    }
  }

  async #take(step: ScenarioStep): Promise<boolean> {
    const { database, model } = this.#options;
    switch (step.kind) {
      case 'after':
        return this.#engine.clock.pass(
          plusDate(this.#engine.clock.nowMs, step.months ?? 0, 0) + step.durationMs,
        );
      case 'send':
        return this.#send(step);
      case 'start':
        return this.#attempt(step, `the start of ${step.process}`, async () => {
          if (step.user !== undefined) return playRequest(this.#engine.parts.intake, model, step, step.user);
          const request = { processId: step.process, tenant: null, module: null };
          const process = processToStart(this.#engine.parts.registry.live(), request);
          await this.#engine.parts.intake.starts.startProcess(process, step.variables, null);
        });
      case 'signal':
        return this.#attempt(step, `the signal ${step.name}`, async () => {
          const { tenant } = model.identity;
          await throwSignal(database, {
            tenant,
            name: step.name,
            payload: step.payload,
            idempotencyKey: null,
          });
        });
      case 'complete':
        return this.#complete(step);
      case 'answer':
        return this.#workers.answerHeld(step);
    }
  }

  async #attempt(step: ScenarioStep, what: string, act: () => Promise<void>): Promise<boolean> {
    try {
      await act();
      return true;
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      this.#refused(step, what, error);
      return false;
    }
  }

  async #complete(step: CompleteStep): Promise<boolean> {
    const task = await findUserTask(this.#options.database, step.element);
    if (task === null) {
      const message = `no instance waits for a person at ${step.element}`;
      this.#problems.push(mismatch('SUTRA.SCENARIO.NOT_WAITING', message, step.place));
      return false;
    }
    return this.#attempt(step, `the completion of ${step.element}`, async () => {
      const { intake, services } = this.#engine.parts;
      const answer = await answerAtToken(services, task, step.variables);
      await intake.commands.run(task.instanceId, {
        kind: 'completeUserTask',
        tokenId: task.tokenId,
        ...(step.user !== undefined && { user: step.user }),
        ...answer,
      });
    });
  }

  async #send(step: SendStep): Promise<boolean> {
    const isFirst = !this.#hasSent;
    this.#hasSent = true;
    try {
      const { outcome, reply } = await this.#deliver(step);
      if (isFirst) this.#firstReply = reply;
      return this.#isAsExpected(step, outcome);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (isFirst) this.#firstReply = Promise.resolve(refusalReply(error));
      const { becomes } = step;
      if (typeof becomes === 'object' && becomes.refused === error.code) return true;
      this.#refused(step, `the message on ${step.channel}`, error);
      return false;
    }
  }

  async #deliver(step: SendStep): Promise<{
    readonly outcome: InboundOutcome | BufferedOutcome;
    readonly reply: Promise<FoundReply> | null;
  }> {
    const { channels, identity } = this.#options.model;
    const channel = channels.get(step.channel);
    const sent =
      channel !== undefined && transportKindOf(channel)?.isRemote === true
        ? await this.#sender.send(channel, step, this.#engine.clock.nowMs)
        : null;
    if (sent !== null) return sent;
    const outcome = await this.#engine.parts.intake.deliver({
      tenant: identity.tenant,
      module: identity.module,
      channel: step.channel,
      headers: step.headers,
      contentType: step.contentType,
      body: step.body,
    });
    return { outcome, reply: null };
  }

  #isAsExpected(step: SendStep, { instanceId, isDuplicate }: InboundOutcome | BufferedOutcome): boolean {
    const { becomes, channel, place } = step;
    const found = isDuplicate ? 'duplicate' : instanceId === null ? 'buffered' : 'accepted';
    if (becomes === found || (becomes === 'accepted' && found === 'buffered')) return true;
    const expected = typeof becomes === 'object' ? `refused: ${becomes.refused}` : becomes;
    const message = `the message on ${channel} became something else`;
    this.#problems.push(mismatch('SUTRA.SCENARIO.MESSAGE_ACCEPTED', message, place, { expected, found }));
    return false;
  }

  #refused(step: ScenarioStep, what: string, { code, message }: EngineError): void {
    const wanted = step.kind === 'send' && typeof step.becomes === 'object' ? step.becomes.refused : null;
    const compared = { expected: wanted ?? 'accepted', found: code };
    const text = `${what} was refused: ${message} [${code}]`;
    this.#problems.push(mismatch('SUTRA.SCENARIO.MESSAGE_REFUSED', text, step.place, compared));
  }
}
