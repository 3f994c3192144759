/**
 * Runs one package on one build, through that build's test engine, SDK and HTTP API. Its clock is virtual, so the same actions
 * always give the same run. An action names channels and elements but no ids, and does nothing where it does not apply.
 */
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { TestEngine } from '../../support/engine.ts';

/** The folder whose `dist/` is today's build. */
export const TODAY = { version: 'today', dir: fileURLToPath(new URL('../../../', import.meta.url)) };

const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;

const byNumbers = (one: string, other: string): number => one.localeCompare(other, 'en', { numeric: true });

export class BuildRun {
  /** The instance as an operator saw it at the last `observe`. */
  instance = null;
  /** The attempts that workers hold, each with the end of its lock. */
  readonly attempts = [];
  readonly #engine;
  readonly #sdk;
  readonly #api: TestEngine;
  readonly #subject;
  readonly #messages = [];
  readonly #jobs = [];
  /** The calls that were handed out, and the refusals, since the last `observe`. */
  #news = { calls: [], refusals: [] };
  #instanceId = null;
  #versionCount = 0;

  private constructor(engine, sdk, subject) {
    this.#engine = engine;
    this.#sdk = sdk;
    this.#api = new TestEngine(engine, null);
    this.#subject = subject;
  }

  static async start({ dir }, subject): Promise<BuildRun> {
    const load = (path: string) => import(pathToFileURL(join(dir, 'dist', path)).href);
    const { createTestEngine } = await load('bin/testing.js');
    const engine = await createTestEngine({ ...subject.labels, env: { SUTRA_LOG_LEVEL: 'error' } });
    return new BuildRun(engine, await load('worker/index.js'), subject);
  }

  stop(): Promise<void> {
    return this.#engine.stop();
  }

  /** Deploys the package's next version. Returns its id, or null if it is refused. */
  async deploy(): Promise<string | null> {
    const files = Object.entries(this.#subject.filesOf(String(++this.#versionCount))).map(([path, text]) => ({
      path,
      text,
    }));
    return (await this.#api.post('/admin/deployments', { files })).body.deploymentId ?? null;
  }

  async act([verb, ...given]): Promise<void> {
    try {
      await this[verb](...given);
    } catch (error) {
      if (error.name !== 'CallError') throw error;
      this.#news.refusals.push(error.code);
    }
  }

  /** Returns what workers, senders and operators have seen. Ids differ between any two runs, so they are left out. */
  async observe() {
    const get = async (path: string) => (await this.#api.get(path)).body;
    this.instance = this.#instanceId && (await get(`/sutra/instances/${this.#instanceId}`));
    const { status, failure, variables, openTasks = [] } = this.instance ?? {};
    const { incidents } = await get('/sutra/incidents');
    const jobs = await Promise.all(this.#jobs.map((job) => this.#engine.client.getStep(job)));
    const seen = {
      refusals: this.#news.refusals,
      calls: {
        handedOut: this.#news.calls,
        open: openTasks.map(({ channel, state }) => `${channel} ${state}`).sort(),
      },
      replies: this.#messages.map(({ channel, answer }) => ({ channel, ...answer })),
      incidents: incidents.map(({ kind, code, elementId }) => `${kind} ${code} ${elementId}`).sort(),
      ends: { status, failure: failure?.code, variables, jobs: jobs.map((job) => job.status) },
    };
    this.#news = { calls: [], refusals: [] };
    return JSON.parse(JSON.stringify(seen).replaceAll(UUID, '<id>'));
  }

  async send(channel: string, body: object): Promise<void> {
    // Release 0.4.0 tells by their times which replies have followed a message.
    await this.#engine.advance('PT0.001S');
    const message = { channel, body, idempotencyKey: `message-${this.#messages.length}` };
    this.#messages.push(message);
    await this.#deliver(message);
  }

  /** A test engine holds no request, so each sender without an answer repeats its message. */
  async collectReplies(): Promise<void> {
    for (const message of this.#messages)
      if (message.answer.status === 'running') await this.#deliver(message);
  }

  async #deliver(message): Promise<void> {
    const { channel, body, idempotencyKey } = message;
    const { tenant, module } = this.#subject.labels;
    const { instanceId, reply, status, code } = await this.#engine.client
      .send(`/channels/${tenant}/${module}/${channel}`, body, { idempotencyKey })
      .catch((error) => {
        if (error.name !== 'CallError') throw error;
        return { code: error.code, instanceId: error.attributes?.instanceId };
      });
    this.#instanceId ??= instanceId ?? null;
    message.answer = { reply, status, code };
  }

  async enqueue(channel: string, attempts?: number): Promise<void> {
    this.#jobs.push(await this.#engine.client.enqueue(channel, {}, attempts ? { retry: { attempts } } : {}));
  }

  /** Takes all due tasks of the channels, because their order in the queue is not promised. */
  async fetch(channels: readonly string[], lockMs: number): Promise<void> {
    await this.#engine.hold(...channels);
    await this.#engine.hold();
    const taken = this.#engine.held
      .filter((held) => !this.attempts.some((each) => each.held === held))
      .sort((one, other) => byNumbers(one.task.idempotencyKey, other.task.idempotencyKey));
    for (const held of taken) {
      const { channel, body, retries, undoable, effect } = held.task;
      this.#news.calls.push({ channel, body, retries, undoable, effect });
      this.attempts.push({ held, channel, untilMs: this.#engine.now.getTime() + lockMs });
    }
  }

  /** Ends an attempt as a handler does. A handler cannot unlock its task, so that report loses the lock. */
  async report(
    channel: string,
    index: number,
    { kind, result, code, variables, outcome, retryAfterMs },
  ): Promise<void> {
    const attempt = this.attempts.filter((each) => each.channel === channel)[index];
    if (attempt === undefined) return;
    const [{ held }] = this.attempts.splice(this.attempts.indexOf(attempt), 1);
    const { BpmnError, RetryableError } = this.#sdk;
    const delay = retryAfterMs && { retryAfter: `PT${retryAfterMs / 1000}S` };
    if (kind === 'complete') await held.complete(result);
    else if (kind === 'unlock') await held.loseLock();
    else if (kind === 'bpmn-error') await held.fail(new BpmnError(code, variables));
    else if (outcome === undefined) await held.fail(new DOMException('no answer', 'TimeoutError'));
    else await held.fail(new RetryableError('the target is down', { outcome, ...delay }));
  }

  async pass(durationMs: number): Promise<void> {
    const endMs = this.#engine.now.getTime() + durationMs;
    const advanceTo = (atMs: number) =>
      this.#engine.advance(`PT${Math.max(atMs - this.#engine.now.getTime(), 0) / 1000}S`);
    const expiring = this.attempts.filter(({ untilMs }) => untilMs <= endMs);
    for (const attempt of expiring.sort((one, other) => one.untilMs - other.untilMs)) {
      this.attempts.splice(this.attempts.indexOf(attempt), 1);
      await advanceTo(attempt.untilMs);
      await attempt.held.loseLock();
    }
    await advanceTo(endMs);
  }

  async signal(name: string, payload: object): Promise<void> {
    await this.#engine.client.sendSignal(name, payload);
  }

  async finish(elementId: string, variables: object): Promise<void> {
    const wait = this.instance.waits.find((each) => each.elementId === elementId);
    if (wait) await this.#command('sutra', `user-tasks/${wait.tokenId}/complete`, { variables });
  }

  async repair(variables: object): Promise<void> {
    for (const { id: tokenId, state } of this.instance.tokens)
      if (state === 'failed') await this.#command('sutra', 'variables', { tokenId, variables });
    await this.#command('admin', 'retry', {});
  }

  async retry(channel: string): Promise<void> {
    const { tasks } = (await this.#api.get(`/sutra/external-tasks?channel=${channel}`)).body;
    for (const { id, state } of tasks)
      if (state === 'failed')
        await this.#engine.request('POST', `/admin/external-tasks/${id}/retries`, { retries: 1 });
  }

  async resolve(channel: string, isUndone: boolean): Promise<void> {
    const call = this.instance.interruptedCalls?.find(
      (each) => each.channel === channel && each.state === 'incident',
    );
    const decision = isUndone ? { action: 'undo', result: {} } : { action: 'let-go' };
    if (call) await this.#command('admin', `interrupted-calls/${call.number}/resolve`, decision);
  }

  async migrate(): Promise<void> {
    await this.#command('admin', 'migrate', { deploymentId: await this.deploy() });
  }

  async cancel(): Promise<void> {
    await this.#engine.client.cancelInstance(this.#instanceId);
  }

  #command(api: 'sutra' | 'admin', path: string, body: object): Promise<unknown> {
    return this.#engine.request('POST', `/${api}/instances/${this.#instanceId}/${path}`, body);
  }
}
