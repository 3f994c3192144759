/**
 * Runs one package on one build, through that build's test engine, SDK and HTTP API. Its clock is virtual, so the same actions
 * always give the same run. An action names channels and elements but no ids, and does nothing where it does not apply.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { TestEngine } from '../../../support/engine.ts';

/** The folder whose `dist/` is today's build. */
export const TODAY = { version: 'today', dir: fileURLToPath(new URL('../../../../', import.meta.url)) };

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
  /** The calls that were handed out, the refusals, and what actions have read, since the last `observe`. */
  #news = { calls: [], refusals: [], records: {} };
  /** Ids differ between any two runs. Those that a worker has seen get numbers, which show whether they stay the same. */
  readonly #idNames = new Map<string, string>();
  #instanceId = null;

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

  /** Deploys a version of the package. Returns its id, or null if it is refused. */
  async deploy(version = '1'): Promise<string | null> {
    const files = Object.entries(this.#subject.filesOf(version)).map(([path, text]) => ({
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

  /** Returns what workers, senders, clerks and viewers see now. */
  async observe() {
    const earlier = this.instance?.openTasks ?? [];
    this.instance = this.#instanceId && (await this.#get(`instances/${this.#instanceId}`));
    const { status, failure, variables, openTasks = [], waits = [] } = this.instance ?? {};
    const { incidents } = await this.#get('incidents');
    const jobs = await Promise.all(this.#jobs.map((job) => this.#engine.client.getStep(job)));
    const changed = openTasks.filter((task) => !earlier.some((each) => isDeepStrictEqual(each, task)));
    const tasks = await Promise.all(changed.map(({ id }) => this.#get(`external-tasks/${id}`)));
    const { refusals, calls, records } = this.#news;
    this.#news = { calls: [], refusals: [], records: {} };
    const seen = {
      refusals,
      calls: { handedOut: calls, open: openTasks.map(({ channel, state }) => `${channel} ${state}`).sort() },
      replies: this.#messages.map(({ channel, answer }) => ({ channel, ...answer })),
      incidents: incidents.map(({ kind, code, elementId }) => `${kind} ${code} ${elementId}`).sort(),
      ends: { status, failure: failure?.code, variables, jobs: jobs.map((job) => job.status) },
      userTasks: waits.some(({ kind }) => kind === 'user-task') ? await this.#userTasks() : [],
      views: { instance: this.instance, incidents, tasks, jobs },
      records,
    };
    return JSON.parse(JSON.stringify(seen).replaceAll(UUID, (id) => this.#idNames.get(id) ?? '<id>'));
  }

  /** These records only grow, so it is enough to read them at the end. */
  async readRecords(): Promise<void> {
    const id = this.#instanceId;
    if (id === null) return;
    const stream = await this.#get(`events/${id}?wait=false`);
    this.#news.records = {
      events: [...stream.matchAll(/^(event|data): (.*)$/gm)].map(([, field, text]) =>
        field === 'data' ? JSON.parse(text) : text,
      ),
      history: (await this.#get(`instances/${id}/history?limit=200`)).entries,
      attempts: await this.#get(`instances/${id}/attempts`),
      userTasks: (await this.#get('user-tasks?completed=true')).userTasks,
      instances: (await this.#get('instances')).instances,
    };
  }

  async search(variable: string, value: string): Promise<void> {
    const { instances } = await this.#get(`instances?variable=${variable}&value=${value}`);
    this.#news.records = { foundCount: instances.length };
  }

  async #userTasks(): Promise<object[]> {
    const { userTasks } = await this.#get('user-tasks');
    return Promise.all(
      userTasks.map(async (listed) => ({ listed, ...(await this.#get(`user-tasks/${listed.id}`)) })),
    );
  }

  async #get(path: string) {
    const { status, body } = await this.#api.get(`/sutra/${path}`);
    assert.equal(status, 200, `${path}: ${JSON.stringify(body)}`);
    return body;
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
      const { channel } = held.task;
      for (const id of JSON.stringify(held.task).match(UUID))
        getOrAdd(this.#idNames, id, () => `<id ${this.#idNames.size + 1}>`);
      this.#news.calls.push(held.task);
      this.attempts.push({ held, channel, untilMs: this.#engine.now.getTime() + lockMs });
    }
  }

  /** Ends an attempt as a handler does. A handler cannot unlock its task, so that report loses the lock. */
  async report(
    channel: string,
    index: number,
    {
      kind,
      result,
      code,
      variables,
      outcome,
      retryAfterMs,
      isFinal,
      quote = '',
      message = `the target is down${quote}`,
    },
  ): Promise<void> {
    const attempt = this.attempts.filter((each) => each.channel === channel)[index];
    if (attempt === undefined) return;
    const [{ held }] = this.attempts.splice(this.attempts.indexOf(attempt), 1);
    const { BpmnError, NonRetryableError, RetryableError } = this.#sdk;
    const delay = retryAfterMs && { retryAfter: `PT${retryAfterMs / 1000}S` };
    // The engine stores an error's stack, which would name the run.
    const fail = (error: Error) => held.fail(Object.assign(error, { stack: String(error) }));
    if (quote !== '') await this.#publish(held.task, quote);
    if (kind === 'complete') await held.complete(result);
    else if (kind === 'unlock') await held.loseLock();
    else if (kind === 'bpmn-error')
      await fail(new BpmnError(code, variables, quote === '' ? undefined : `declined${quote}`));
    else if (outcome === undefined) await fail(new DOMException('no answer', 'TimeoutError'));
    else if (isFinal) await fail(new NonRetryableError(message, { outcome }));
    else await fail(new RetryableError(message, { outcome, ...delay }));
  }

  /** A held task has no lock token, so the engine refuses this for a task that needs one. */
  async #publish({ id }, value: string): Promise<void> {
    const { lockOwner: workerId } = (await this.#api.get(`/sutra/external-tasks/${id}`)).body;
    await this.#api.post(`/sutra/external-tasks/${id}/publish`, { workerId, values: [value] });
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

  async set(variables: object): Promise<void> {
    await this.#command('sutra', 'variables', { variables });
  }

  async repair(variables: object): Promise<void> {
    for (const { id: tokenId, state } of this.instance.tokens)
      if (state === 'failed') await this.#command('sutra', 'variables', { tokenId, variables });
    await this.#command('admin', 'retry', {});
  }

  retry(channel: string): Promise<void> {
    return this.repairTask(channel, 'retries', { retries: 1 });
  }

  async repairTask(channel: string, repair: string, body: object): Promise<void> {
    const { tasks } = await this.#get(`external-tasks?channel=${channel}`);
    const task = tasks.find(({ state }) => state === 'failed');
    if (task) await this.#engine.request('POST', `/admin/external-tasks/${task.id}/${repair}`, body);
  }

  async redo(elementId: string): Promise<void> {
    const token = this.instance.tokens.find((each) => each.elementId === elementId);
    if (token)
      await this.#command('admin', 'move', {
        moves: [{ tokenId: token.id, from: elementId, to: elementId }],
      });
  }

  async fire(): Promise<void> {
    const wait = this.instance.waits.find(({ kind }) => kind === 'timer');
    if (wait) await this.#command('sutra', `timers/${wait.id}/fire`, {});
  }

  async resolve(channel: string, isUndone: boolean, result = {}): Promise<void> {
    const call = this.instance.interruptedCalls?.find(
      (each) => each.channel === channel && each.state === 'incident',
    );
    const decision = isUndone ? { action: 'undo', result } : { action: 'let-go' };
    if (call) await this.#command('admin', `interrupted-calls/${call.number}/resolve`, decision);
  }

  async migrate(): Promise<void> {
    const version = this.instance.version === '1' ? '2' : '1';
    const elements = this.#subject.elementsFor?.(version);
    await this.#command('admin', 'migrate', { deploymentId: await this.deploy(version), elements });
  }

  async cancel(): Promise<void> {
    await this.#engine.client.cancelInstance(this.#instanceId);
  }

  #command(api: 'sutra' | 'admin', path: string, body: object): Promise<unknown> {
    return this.#engine.request('POST', `/${api}/instances/${this.#instanceId}/${path}`, body);
  }
}
