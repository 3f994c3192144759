/** The tenant of one scenario, as a client of the Camunda 8 API sees it. */
import { eventually } from '../../../../../../support/eventually.ts';
import { clientOf } from '../../../small-models.ts';

const LOCK_MS = 600_000;

export const variablesOf = (items) =>
  Object.fromEntries(items.map(({ name, value }) => [name, JSON.parse(value)]));

export class Tenant {
  /** The warnings of all uploads. */
  warnings = [];
  /** The variables that activations ask for. */
  fetchVariable;
  #engine;
  #database;
  #types;
  #held = [];

  /** @param types job types that no model names */
  constructor(engine, database, id, types = []) {
    this.id = id;
    this.#engine = engine;
    this.#database = database;
    this.#types = new Set(types);
  }

  /** A path without a leading `/` is one of `/v2`. */
  send(method, path, body) {
    const full = path.startsWith('/') ? path : `/v2/${path}`;
    return typeof body === 'string'
      ? this.#engine.call(method, full, body)
      : clientOf(this.#engine).send(method, full, body);
  }

  async ok(method, path, body) {
    return accepted(await this.send(method, path, body));
  }

  async search(path, filter) {
    return (await this.ok('POST', `${path}/search`, { filter: { tenantId: this.id, ...filter } })).items;
  }

  /** Workers get the jobs of all tenants, so each tenant has its own form of a type such as `A`. */
  #ownType(type) {
    return /^\w+$/.test(type) ? `${this.id}.${type}` : type;
  }

  async upload(files) {
    const body = new FormData();
    body.append('tenantId', this.id);
    for (const { name, text, types = [] } of files) {
      const own = text.replace(/ type="(\w+)"/g, (_, type) => ` type="${this.#ownType(type)}"`);
      body.append('resources', new Blob([own]), name);
      for (const type of types) this.#types.add(type);
    }
    const response = await fetch(`${this.#engine.url}/v2/deployments`, { method: 'POST', body });
    this.warnings.push(
      ...(accepted({ status: response.status, body: await response.json() }).warnings ?? []),
    );
  }

  async activate(type, timeout = LOCK_MS) {
    const { fetchVariable } = this;
    const request = {
      type: this.#ownType(type),
      timeout,
      maxJobsToActivate: 50,
      requestTimeout: -1,
      fetchVariable,
    };
    const { jobs } = await this.ok('POST', 'jobs/activation', request);
    return jobs.map((job) => ({ ...job, name: type }));
  }

  /** Activates the jobs of one type or of all, and returns them with those that were activated before and are still open. */
  async jobs(type) {
    const updates = await Promise.all(
      this.#held.map(({ jobKey }) =>
        this.send('PATCH', `jobs/${jobKey}`, { changeset: { timeout: LOCK_MS } }),
      ),
    );
    const activated = await Promise.all(
      [...(type ? [type] : this.#types)].map((each) => this.activate(each)),
    );
    this.#held = [...this.#held.filter((_, index) => updates[index].status < 300), ...activated.flat()];
    return this.#held;
  }

  release(job) {
    this.#held = this.#held.filter((each) => each !== job);
  }

  async userTasks() {
    const tasks = await this.search('user-tasks', { state: 'CREATED' });
    return Promise.all(
      tasks.map(async (task) => {
        const { items } = await this.ok('POST', `user-tasks/${task.userTaskKey}/variables/search`, {});
        return { ...task, name: task.elementId, variables: variablesOf(items) };
      }),
    );
  }

  /** The root instances, the oldest first. */
  async roots() {
    const instances = await this.search('process-instances');
    return instances
      .filter(({ parentProcessInstanceKey }) => !parentProcessInstanceKey)
      .sort((one, other) => Date.parse(one.startDate) - Date.parse(other.startDate));
  }

  incidents() {
    return this.search('incidents', { state: 'ACTIVE' });
  }

  /** Waits until the engine has delivered the signals and the buffered messages that earlier requests left to it. */
  async settle() {
    const { knex } = this.#database;
    const [{ max }] = await knex('buffer_check').max('id');
    const isDone = async (rows) => (await rows.limit(1)).length === 0;
    if (max !== null) await eventually(() => isDone(knex('buffer_check').where('id', '<=', max)));
    await eventually(() => isDone(knex('signal_delivery').where({ tenant: this.id, held: false })));
  }
}

export class Refusal extends Error {}

export function accepted({ status, body }) {
  if (status >= 300) throw new Refusal(`${status} ${body.detail ?? body.message}`);
  return body;
}
