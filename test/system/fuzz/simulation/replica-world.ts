/** A world on two replicas, spoken to over HTTP. It uses SQL only to see what has become of a message or task, and to check the stored rows. */
import assert from 'node:assert/strict';
import { Worker } from '../../../../worker/index.ts';
import { accept } from '../../../support/accept.ts';
import { eventually } from '../../../support/eventually.ts';
import { demand } from '../fuzz-failure.ts';
import type { Plan } from './plan.ts';
import { quoteInError } from './secrets.ts';
import { checkStoredRows } from './stored-rows.ts';
import { elementsFor } from './versions.ts';
import type { Attempt, Message, Report, View, World } from './world.ts';
import { ERROR_CODE } from './write-bpmn.ts';

const TASKS = '/sutra/external-tasks';
const PATIENCE_MS = 60_000;

const HAS_DUE_TASK = `
SELECT FROM external_task
WHERE channel = $1 AND state = 'open' AND NOT held AND lock_owner IS NULL AND visible_at <= now()
  AND (deadline IS NULL OR deadline > now() + interval '1 minute')`;

const TAKE_NOTICES = `
WITH tasks AS (DELETE FROM external_task WHERE (tenant, module, channel) = ($1, $2, 'notices') RETURNING body),
  sent AS (SELECT body FROM tasks UNION ALL SELECT body FROM outbox WHERE (tenant, module, channel) = ($1, $2, 'notices'))
SELECT (SELECT count(*) FROM incident WHERE (tenant, module) = ($1, $2))::integer AS raised,
  (SELECT count(*) FROM incident_notice WHERE (tenant, module) = ($1, $2))::integer
    + (SELECT COALESCE(sum((convert_from(body, 'UTF8')::json ->> 'count')::integer), 0) FROM sent)::integer AS told
FROM notice_sender
WHERE (tenant, module) = ($1, $2)`;

export class ReplicaWorld implements World {
  readonly hasReplicas = true;
  readonly #stage;
  readonly #plan: Plan;
  readonly #module: string;
  readonly #deploy: (version: string) => Promise<string>;
  readonly #deploymentIds: string[] = [];
  readonly #runIds: string[] = [];
  readonly #requests: Promise<void>[] = [];
  readonly #rejectedIds = new Set<string>();
  #instanceId = '';
  #version = '1';

  /** @param stage the `ReplicaStage` or the `Tenant` that makes the calls */
  constructor(stage, plan: Plan, module: string, deploy: (version: string) => Promise<string>) {
    this.#stage = stage;
    this.#plan = plan;
    this.#module = module;
    this.#deploy = deploy;
  }

  get nowMs(): number {
    return this.#stage.nowMs;
  }

  async send(message: Message, isTwice: boolean): Promise<boolean> {
    if (this.#deploymentIds.length === 0) this.#deploymentIds.push(await this.#deploy('1'));
    const request = (replica?: number) => this.#request(message, replica);
    await (isTwice ? this.#stage.atOnce(request) : request());
    await this.#rest();
    if (message.user) return message.answers.some(({ instanceId }) => instanceId);
    const isRecorded = await this.#isRecorded(message);
    if (isRecorded) await this.#sendChanged(message);
    return isRecorded;
  }

  async #sendChanged({ channel, key, body }: Message): Promise<void> {
    const path = `/channels/${this.#stage.tenant}/${this.#module}/${channel}`;
    const answer = await this.#post(path, { ...body, amount: 999 }, { 'idempotency-key': key });
    demand(
      answer.body.code === 'SUTRA.INBOUND.KEY_REUSED',
      'rule 3: a key with other content',
      JSON.stringify(answer.body),
    );
  }

  async enqueue({ id: channel, attempts }): Promise<void> {
    const run = await this.#post('/sutra/runs', {
      name: channel,
      tenant: this.#stage.tenant,
      module: this.#module,
    });
    const retry = attempts && { retry: { attempts } };
    const add = async (fields: object): Promise<void> => {
      const body = { channel, input: {}, ...retry, ...fields };
      const job = await this.#post(`/sutra/runs/${run.body.id}/steps`, body);
      assert.ok(job.status < 300, JSON.stringify(job.body));
    };
    await this.#addByKey(channel, add);
    this.#runIds.push(run.body.id);
  }

  /** The job replaces a cancelled one and a waiting one, outlasts their repeats, and is moved to now. */
  async #addByKey(channel: string, add: (fields: object) => Promise<void>): Promise<void> {
    const post = (path: string, fields: object) =>
      this.#post(`/sutra/jobs${path}`, {
        channel,
        tenant: this.#stage.tenant,
        module: this.#module,
        ...fields,
      });
    const later = { replace: { key: 'k' }, delay: 'P1D' };
    const sendEarlier = async (): Promise<void> => {
      await post('', { input: {}, ...later, idempotencyKey: 'cancelled' });
      await post('/cancel', { key: 'k', idempotencyKey: 'cancel' });
      await post('', { input: {}, ...later, idempotencyKey: 'replaced' });
    };
    await sendEarlier();
    await add({ ...later, idempotencyKey: channel });
    await sendEarlier();
    const { body } = await post('/move', { key: 'k', delay: 'PT0S', idempotencyKey: 'move' });
    demand(body.outcome === 'MOVED', 'rule 3: a repeat has changed a later job', JSON.stringify(body));
  }

  async fetch(channel: string, lockMs: number, workerId: string, replica?: number): Promise<Attempt | null> {
    const wish = { channels: [channel], maxTasks: 1, lockDuration: `PT${lockMs / 1000}S` };
    const { body } = await this.#post(
      `${TASKS}/fetch-and-lock`,
      { workerId, asyncResponseTimeout: 'PT0S', ...wish },
      {},
      replica,
    );
    const [task] = body.tasks;
    return task === undefined ? null : { taskId: task.id, ...task, workerId };
  }

  async extend({ taskId, workerId, lockToken }: Attempt, lockMs: number): Promise<boolean> {
    const wish = { workerId, lockToken, lockDuration: `PT${lockMs / 1000}S` };
    const path = `${TASKS}/${taskId}/extend-lock`;
    const { status, body } = await this.#post(path, wish);
    if (!body.attributes?.cancelRequested) return status < 300;
    return (await this.#post(path, { ...wish, stopSeen: true })).status < 300;
  }

  async report(attempt: Attempt, report: Report): Promise<boolean> {
    const { taskId, workerId, lockToken } = attempt;
    const quote = quoteInError(attempt);
    const { kind, completionId, result, outcome, retryAfterMs } = report;
    const retryAfter = retryAfterMs && `PT${retryAfterMs / 1000}S`;
    const fields = {
      complete: { completionId, result },
      'bpmn-error': {
        completionId,
        errorCode: ERROR_CODE,
        errorMessage: `declined${quote}${report.isContradiction ? ' after all' : ''}`,
      },
      failure: {
        completionId,
        errorMessage: `the target is down${quote}`,
        outcome,
        retryAfter,
        ...(report.isFinal && { retryable: false }),
      },
    };
    if (quote !== '')
      await this.#post(`${TASKS}/${taskId}/publish`, {
        workerId,
        lockToken,
        values: [quote],
      });
    if (kind === 'unlock') return this.#postOnce(`${TASKS}/${taskId}/unlock`, { workerId, lockToken });
    // A withdrawn task answers a report with a secret as a live one does, so only its row tells them apart.
    const mayReject = this.#rejectedIds.has(completionId) || (await this.#hasTask(taskId));
    const answer = await this.#post(`${TASKS}/${taskId}/${kind}`, {
      workerId,
      lockToken,
      ...fields[kind],
    });
    if (answer.status === 400) assert.match(answer.body.detail, /lockToken is required/);
    const status = answer.body.receipt?.status;
    if (status !== 'rejected') return answer.status < 300 && status !== 'ignored';
    if (mayReject) this.#rejectedIds.add(completionId);
    return mayReject;
  }

  async #hasTask(id: string): Promise<boolean> {
    return (await this.#stage.sql.query('SELECT FROM external_task WHERE id = $1', [id])).rowCount > 0;
  }

  async signal(name: string, payload: object): Promise<boolean> {
    const headers = { 'idempotency-key': `${this.#module} ${JSON.stringify(payload)}` };
    return (
      (await this.#post(`/sutra/signals/${name}?tenant=${this.#stage.tenant}`, payload, headers)).status < 300
    );
  }

  async completeUserTask(tokenId: number, variables: object, user?: string): Promise<boolean> {
    if (user !== undefined) {
      const { body } = await this.#stage.call('GET', `/sutra/user-tasks?instanceId=${this.#instanceId}`);
      const { id } = body.userTasks.find((task) => task.tokenId === tokenId);
      return (await this.#post(`/sutra/user-tasks/${id}/complete`, { variables, user })).status < 300;
    }
    const path = `/sutra/instances/${this.#instanceId}/user-tasks/${tokenId}/complete`;
    return (await this.#post(path, { variables })).status < 300;
  }

  async pass(durationMs: number): Promise<void> {
    await this.#stage.pass(durationMs);
    await this.#rest();
  }

  async repair(tokenIds: readonly number[], variables: object): Promise<void> {
    for (const tokenId of tokenIds)
      await this.#post(`/sutra/instances/${this.#instanceId}/variables`, { tokenId, variables });
    await this.#post(`/admin/instances/${this.#instanceId}/retry`, {});
  }

  async retryTask(taskId: string, retries: number): Promise<void> {
    await this.#post(`/admin/external-tasks/${taskId}/retries`, { retries });
  }

  renewTask(taskId: string): Promise<boolean> {
    return this.#postOnce(`/admin/external-tasks/${taskId}/renew`, {});
  }

  resolveTask(taskId: string, result: object): Promise<boolean> {
    return this.#postOnce(`/admin/external-tasks/${taskId}/resolve`, { result });
  }

  move(move, abandon = false): Promise<boolean> {
    return this.#postOnce(`/admin/instances/${this.#instanceId}/move`, { moves: [move], abandon });
  }

  fireTimer(waitId: number): Promise<boolean> {
    return this.#postOnce(`/sutra/instances/${this.#instanceId}/timers/${waitId}/fire`, {});
  }

  async resolveCall(number: number, isUndone: boolean, result = {}): Promise<boolean> {
    const decision = isUndone ? { action: 'undo', result } : { action: 'let-go' };
    const answer = await this.#post(
      `/admin/instances/${this.#instanceId}/interrupted-calls/${number}/resolve`,
      decision,
    );
    assert.notEqual(answer.status, 400, JSON.stringify(answer.body));
    return answer.status < 300;
  }

  async migrate(): Promise<void> {
    const version = this.#version === '1' ? '2' : '1';
    this.#deploymentIds.push(await this.#deploy(version));
    await this.#post(`/admin/instances/${this.#instanceId}/migrate`, {
      accept,
      deploymentId: this.#deploymentIds.at(-1),
      elements: elementsFor(this.#plan, version),
    });
  }

  async cancel(compensates = false): Promise<void> {
    await this.#post(`/sutra/instances/${this.#instanceId}/cancel`, { abandon: !compensates });
  }

  /** The rules need the real variables. */
  async view(): Promise<View> {
    const shown = await this.#shownView();
    if (shown.hiddenBy === undefined) return shown;
    const { body } = await this.#post(`/sutra/instances/${this.#instanceId}/reveal`, {
      reason: 'simulation',
    });
    return { ...shown, variables: body.variables };
  }

  async #shownView(): Promise<View> {
    const id = this.#instanceId;
    const get = async (path: string) => (await this.#stage.call('GET', path)).body;
    // A lock may expire meanwhile, so each consequence is read before its cause.
    const { incidents } = await get(`/sutra/incidents?instanceId=${id}`);
    const instance = await get(`/sutra/instances/${id}`);
    const [{ entries, nextCursor }, ...lists] = await Promise.all([
      get(`/sutra/instances/${id}/history?limit=200`),
      ...[id, ...this.#runIds].map((ownerId) => get(`${TASKS}?instanceId=${ownerId}`)),
    ]);
    await checkStoredRows(this.#stage.sql, id);
    this.#version = instance.version;
    assert.equal(nextCursor, null, 'the history fits on one page');
    const history = entries.filter(({ turn }) => turn !== null);
    return { ...instance, history, incidents, tasks: lists.flatMap(({ tasks }) => tasks) };
  }

  async readAll() {
    const id = this.#instanceId;
    const get = async (path: string) => (await this.#stage.call('GET', path)).body;
    return {
      events: await get(`/sutra/events/${id}?wait=false`),
      history: await get(`/sutra/instances/${id}/history?limit=200`),
      attempts: await get(`/sutra/instances/${id}/attempts`),
      instance: await this.#shownView(),
    };
  }

  /** Nothing of this world may stay, because the next one has channels and signals of the same names. */
  async close(): Promise<void> {
    if (this.#instanceId !== '') await this.cancel();
    for (const runId of this.#runIds) await this.#post(`/sutra/runs/${runId}/cancel`, {});
    await Promise.all(this.#requests);
    for (const id of this.#deploymentIds.slice(-1))
      await this.#stage.call('DELETE', `/admin/deployments/${id}`);
    if (this.#instanceId !== '') await this.#letAllGo();
    await this.#checkNotices();
  }

  /** With `on-incident`, each incident is either queued or counted by one notice. The tasks then go, so that the package can retire. */
  async #checkNotices(): Promise<void> {
    const { rows } = await this.#stage.sql.query(TAKE_NOTICES, [this.#stage.tenant, this.#module]);
    for (const { raised, told } of rows)
      demand(raised === told, 'rule 6: incident without its notice', `${told} of ${raised} are told`);
  }

  /** An instance that has ended has no incident left once a person has dealt with its calls. */
  async #letAllGo(): Promise<void> {
    for (const { number } of (await this.view()).interruptedCalls ?? [])
      await this.resolveCall(number, false);
    const { incidents } = await this.view();
    demand(incidents.length === 0, 'rule 6: incident after the end', JSON.stringify(incidents));
  }

  /** Resolves when the message has been taken or refused. Its answer may come much later. */
  async #request(message: Message, replica?: number): Promise<void> {
    const { channel, key, user, answers } = message;
    const [path, body] = user
      ? ['/sutra/requests', { processId: 'main', module: this.#module, user, variables: message.body }]
      : [`/channels/${this.#stage.tenant}/${this.#module}/${channel}`, message.body];
    let isAnswered = false;
    const request = this.#stage
      .call('POST', path, body, { 'idempotency-key': key }, replica)
      .then((answer) => {
        const { instanceId, code, attributes, from } = answer.body;
        const id = answer.headers.get('sutra-instance-id') ?? instanceId ?? attributes?.instanceId;
        const isRefused = code !== undefined && (code.startsWith('SUTRA.INBOUND.') || id === undefined);
        answers.push(isRefused ? { refusal: code } : { instanceId: id, reply: from && { from } });
        if (!isRefused) this.#instanceId ||= id;
        isAnswered = true;
      });
    this.#requests.push(request);
    const isTaken = async () => isAnswered || (this.#instanceId !== '' && (await this.#isRecorded(message)));
    await eventually(isTaken, () => `${channel} was neither taken nor refused`, PATIENCE_MS);
  }

  async #isRecorded({ channel, key }: Message): Promise<boolean> {
    const text = 'SELECT FROM inbox WHERE tenant = $1 AND module = $2 AND channel = $3 AND dedup_key = $4';
    return (await this.#stage.sql.query(text, [this.#stage.tenant, this.#module, channel, key])).rowCount > 0;
  }

  /** Unlocks and some repairs have no receipt, so they cannot be repeated. */
  async #postOnce(path: string, body: object): Promise<boolean> {
    const answer = await this.#stage.callOnce(path, body);
    assert.ok(answer.status < 500, `${path}: ${JSON.stringify(answer.body)}`);
    await this.#rest();
    return answer.status < 300;
  }

  async #post(path: string, body: object, headers = {}, replica?: number) {
    const answer = await this.#stage.call('POST', path, body, headers, replica);
    assert.ok(answer.status < 500, `${path}: ${JSON.stringify(answer.body)}`);
    await this.#rest();
    return answer;
  }

  #rest(): Promise<void> {
    return this.#stage.rest(this.#instanceId);
  }
}

/** Only replicas that are processes can be killed, and only a clock that runs suits the SDK. */
export class ProcessWorld extends ReplicaWorld {
  readonly #stage;

  constructor(stage, ...rest) {
    super(stage, ...rest);
    this.#stage = stage;
  }

  kill(): void {
    this.#stage.killSoon();
  }

  async workWithSdk(channel: string, fail: (task) => Error): Promise<void> {
    const baseUrl = await this.#stage.liveUrl();
    if ((await this.#stage.sql.query(HAS_DUE_TASK, [channel])).rowCount === 0) return;
    let isHandled = false;
    const handler = (task): never => {
      isHandled = true;
      throw fail(task);
    };
    const worker = new Worker({
      transport: 'poll',
      baseUrl,
      log: () => {},
      concurrency: 1,
      channels: { [channel]: handler },
    });
    await worker.start();
    await eventually(
      () => isHandled,
      () => `the SDK got no task of ${channel}`,
      PATIENCE_MS,
    ).finally(() => worker.stop());
    await this.pass(0);
  }
}
