/**
 * Runs the steps of a scenario. A step is a string such as `'do A'`, or that string and a value. Its first word names a method of
 * `Steps`, which gets the other words and the value.
 *
 * A task is named by its job type or its element id, and `A #2` is the one whose `item` is 2. A job is activated only when a step
 * asks for it, as by a worker that has just come. In expected values, `undefined` means that there is no such variable.
 */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { eventually } from '../../../../../../support/eventually.ts';
import { accepted, variablesOf } from './tenant.ts';

/** @param later the uploads for the steps `deploy 1`, `deploy 2` and so on */
export async function runSteps(tenant, steps, later) {
  const methods = new Steps(tenant, later);
  const all = steps.map((step) => (Array.isArray(step) ? step : [step]));
  for (const [index, [sentence, value]] of all.entries()) {
    const [name, ...words] = sentence.split(' ');
    methods.mayBeRefused = all[index + 1]?.[0].startsWith('status ') === true;
    try {
      await methods[name](words.join(' '), value);
    } catch (error) {
      error.message = `at step ${index + 1}, ${sentence}: ${error.message}`;
      throw error;
    }
  }
}

/** Expands `A, B x2` to `A`, `B` and `B`. A dash stands for none. */
function namesIn(words) {
  return words === '-'
    ? []
    : words.split(', ').flatMap((part) => {
        const [name, count = 1] = part.split(/ x(?=\d+$)/);
        return Array.from({ length: Number(count) }, () => name);
      });
}

const pick = (from, wanted) => Object.fromEntries(Object.keys(wanted).map((name) => [name, from[name]]));
const sortedNames = (tasks) => tasks.map(({ name }) => name).sort();
const isUserTask = (words) => words.startsWith('U');

async function becomes(read, wanted) {
  let seen;
  await eventually(
    async () => isDeepStrictEqual((seen = await read()), wanted),
    () => `saw ${JSON.stringify(seen)}`,
  );
}

class Steps {
  /** The next step checks the status of this one. */
  mayBeRefused = false;
  #tenant;
  #later;
  #instanceKey;
  #lastAnswer;
  #lastSentAtMs;
  #lastJob;

  constructor(tenant, later) {
    this.#tenant = tenant;
    this.#later = later;
  }

  async #act(method, path, body) {
    this.#lastSentAtMs = Date.now();
    this.#lastAnswer = await this.#tenant.send(method, path, body);
    return this.mayBeRefused ? this.#lastAnswer.body : accepted(this.#lastAnswer);
  }

  /** The instance that was started last, or else the first that an event has started. */
  async #instance() {
    this.#instanceKey ??= (await eventually(async () => (await this.#tenant.roots())[0])).processInstanceKey;
    return this.#instanceKey;
  }

  #task(words) {
    const [name, item] = words.split(' #');
    const isWanted = (task) =>
      task.name === name && (item === undefined || String(task.variables.item) === item);
    return eventually(
      async () =>
        (await (isUserTask(name) ? this.#tenant.userTasks() : this.#tenant.jobs(name))).find(isWanted),
      `${words} is open`,
    );
  }

  async #report(words, route, body) {
    this.#lastJob = await this.#task(words);
    this.#tenant.release(this.#lastJob);
    await this.#act('POST', `jobs/${this.#lastJob.jobKey}/${route}`, body);
  }

  async #toUserTask(words, route, body) {
    await this.#act('POST', `user-tasks/${(await this.#task(words)).userTaskKey}/${route}`, body);
  }

  #publication({ name, key = 'k', ttl, id, variables }) {
    return {
      name,
      correlationKey: key,
      timeToLive: ttl,
      messageId: id,
      variables,
      tenantId: this.#tenant.id,
    };
  }

  /** Checks a state once nothing that could still change it is under way. */
  async #settlesAt(read, wanted) {
    await this.#tenant.settle();
    await becomes(read, wanted);
  }

  async #state() {
    return (await this.#tenant.ok('GET', `process-instances/${await this.#instance()}`)).state;
  }

  // These steps act.

  deploy(number) {
    return this.#tenant.upload(this.#later[number - 1]);
  }

  start(processId, variables) {
    return this.create('', { processDefinitionId: processId || 'p', variables });
  }

  /** Takes the variables as JSON text, which can have numbers that JavaScript cannot hold. */
  async startWithJson(_, json) {
    await this.#act(
      'POST',
      'process-instances',
      `{"processDefinitionId":"p","tenantId":"${this.#tenant.id}","variables":${json}}`,
    );
  }

  async create(_, body) {
    const answer = await this.#act('POST', 'process-instances', { ...body, tenantId: this.#tenant.id });
    this.#instanceKey = answer.processInstanceKey;
  }

  /** Later steps concern the root instance at this position. */
  async use(number) {
    this.#instanceKey = (await this.#tenant.roots())[number - 1].processInstanceKey;
  }

  async cancel(words) {
    const key = words ? (await this.#task(words)).processInstanceKey : await this.#instance();
    await this.#act('POST', `process-instances/${key}/cancellation`, {});
  }

  async set(_, variables) {
    await this.#act('PUT', `element-instances/${await this.#instance()}/variables`, { variables });
  }

  async do(words, variables) {
    for (const name of namesIn(words))
      await (isUserTask(name)
        ? this.#toUserTask(name, 'completion', { variables })
        : this.#report(name, 'completion', { variables }));
  }

  /** Completes the job of a task listener with a result. */
  correct(words, result) {
    return this.#report(words, 'completion', { result: { type: 'userTask', ...result } });
  }

  throw(words, variables) {
    const [name, errorCode] = words.split(' ');
    return this.#report(name, 'error', { errorCode, variables });
  }

  fail(words, body) {
    return this.#report(words, 'failure', body);
  }

  /** Activates a job that no other step sees, for `again`. */
  async grab(type, { timeout }) {
    [this.#lastJob] = await this.#tenant.activate(type, timeout);
    assert.ok(this.#lastJob);
  }

  /** Completes the job that was last reported or grabbed. */
  again(_, variables) {
    return this.#act('POST', `jobs/${this.#lastJob.jobKey}/completion`, { variables });
  }

  fetch(_, names) {
    this.#tenant.fetchVariable = names;
  }

  assign(words, body) {
    return this.#toUserTask(words, 'assignment', body);
  }

  publish(_, message) {
    return this.#act('POST', 'messages/publication', this.#publication(message));
  }

  correlate(_, message) {
    return this.#act('POST', 'messages/correlation', this.#publication(message));
  }

  signal(signalName, variables) {
    return this.#act('POST', 'signals/broadcast', { signalName, variables, tenantId: this.#tenant.id });
  }

  decide(_, variables) {
    const body = { decisionDefinitionId: 'd', variables, tenantId: this.#tenant.id };
    return this.#act('POST', 'decision-definitions/evaluation', body);
  }

  /** Fires a timer of the only instance. Camunda's API cannot do that, so this step uses ours. */
  async fire(elementId) {
    const { instances } = await this.#tenant.ok('GET', `/sutra/instances?tenant=${this.#tenant.id}`);
    const path = `/sutra/instances/${instances[0].id}`;
    const { waits } = await this.#tenant.ok('GET', path);
    const wait = waits.find((each) => each.kind === 'timer' && each.elementId === elementId);
    await this.#act('POST', `${path}/timers/${wait.id}/fire`, {});
  }

  async resolve() {
    for (const { incidentKey } of await this.#tenant.incidents())
      await this.#act('POST', `incidents/${incidentKey}/resolution`, {});
  }

  /** Gives the failed job retries, and resolves its incident. */
  async retry() {
    const [{ jobKey, incidentKey }] = await this.#tenant.incidents();
    await this.#act('PATCH', `jobs/${jobKey}`, { changeset: { retries: 2 } });
    await this.#act('POST', `incidents/${incidentKey}/resolution`, {});
  }

  /** Lets milliseconds pass, where their passing is what the scenario is about. */
  wait(ms) {
    return setTimeout(Number(ms));
  }

  // These steps check.

  /** The status of the last request, such as `409` or `4xx`. */
  status(code) {
    assert.match(String(this.#lastAnswer.status), new RegExp(code.replaceAll('x', '.')));
  }

  answer(_, wanted) {
    assert.deepEqual(pick(this.#lastAnswer.body, wanted), wanted);
  }

  /** At least this many milliseconds have passed since the last request was sent. */
  elapsed(ms) {
    assert.ok(Date.now() - this.#lastSentAtMs >= Number(ms));
  }

  /** Exactly these jobs and user tasks are open. */
  open(words) {
    const read = async () =>
      sortedNames([...(await this.#tenant.jobs()), ...(await this.#tenant.userTasks())]);
    return this.#settlesAt(read, namesIn(words).sort());
  }

  jobs(words) {
    return this.#settlesAt(async () => sortedNames(await this.#tenant.jobs()), namesIn(words).sort());
  }

  /** The task has these variables, among others. */
  async sees(words, wanted) {
    assert.deepEqual(pick((await this.#task(words)).variables, wanted), wanted);
  }

  async seesOnly(words, wanted) {
    assert.deepEqual((await this.#task(words)).variables, wanted);
  }

  /** The task has these fields. */
  has(words, wanted) {
    return becomes(async () => pick(await this.#task(words), wanted), wanted);
  }

  /** The process instance has these variables. */
  holds(_, wanted) {
    return becomes(async () => {
      const key = await this.#instance();
      return pick(
        variablesOf(await this.#tenant.search('variables', { processInstanceKey: key, scopeKey: key })),
        wanted,
      );
    }, wanted);
  }

  finds(path, { filter, count }) {
    return becomes(async () => (await this.#tenant.search(path, filter)).length, count);
  }

  ended() {
    return becomes(() => this.#state(), 'COMPLETED');
  }

  running() {
    return this.#settlesAt(() => this.#state(), 'ACTIVE');
  }

  instances(count) {
    return this.#settlesAt(async () => (await this.#tenant.roots()).length, Number(count));
  }

  /** One incident is open, and has these fields. With `*`, there may be more. Of the types of jobs, only its own finds it. */
  async incident(words, wanted = {}) {
    await becomes(async () => {
      const open = await this.#tenant.incidents();
      return (words === '*' ? open.slice(0, 1) : open).map((each) => pick(each, wanted));
    }, [wanted]);
    if (!wanted.errorType?.endsWith('_NO_RETRIES')) return;
    for (const kind of ['JOB', 'EXECUTION_LISTENER', 'TASK_LISTENER']) {
      const errorType = `${kind}_NO_RETRIES`;
      const found = await this.#tenant.search('incidents', { errorType });
      assert.equal(found.length > 0, errorType === wanted.errorType, errorType);
    }
  }

  noIncident() {
    return this.#settlesAt(() => this.#tenant.incidents(), []);
  }
}
