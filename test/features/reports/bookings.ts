/** The package and the SQL of docs/reference/reports.md, and database roles to read with. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statementsOf } from '../../engine/store/manual-sql.ts';
import type { TestEngine } from '../../support/engine.ts';
import { sql } from '../../support/own-servers.ts';

export const PAGE = 'reference/reports.md';
export const [FEES_QUERY] = statementsOf(PAGE, 'sum(fee)');
export const VIEWS = ['instances', 'values', 'user_tasks', 'incidents'];

export function bookings(tenant = 'acme', module = 'bookings') {
  const [manifest] = statementsOf(PAGE, 'searchable: [');
  return {
    'package.yaml': manifest.replace('acme', tenant).replace('bookings', module),
    'channels.yaml': 'channels: [{ name: confirm, transport: pull }]',
    'flows/booking.yaml': `inputs: { booking: any }
steps:
  - set: { fee: =booking.nights * 10.1 }
  - { id: approve, user-task: Approve the booking, candidate-groups: desk }
  - { id: confirm, call: confirm }
  - end: booked`,
  };
}

export async function posted(engine: TestEngine, path: string, body: unknown) {
  const answer = await engine.post(path, body);
  assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
  return answer.body;
}

/** Starts a booking, which waits for its approval. */
export async function book(engine: TestEngine, place: string, booking: object): Promise<string> {
  const [tenant, module] = place.split('/');
  const path = `/sutra/processes/booking/start?tenant=${tenant}&module=${module}`;
  return (await posted(engine, path, { variables: { booking } })).instanceId;
}

/** Returns the task that confirms the booking. */
export async function approve(engine: TestEngine, instanceId: string) {
  const [{ id }] = (await engine.get(`/sutra/user-tasks?instanceId=${instanceId}`)).body.userTasks;
  await posted(engine, `/sutra/user-tasks/${id}/complete`, { variables: {} });
  return engine.fetchTask('confirm');
}

export function fail(engine: TestEngine, { id, lockToken }, errorMessage = 'no room') {
  const report = { workerId: 'worker-1', lockToken, errorMessage, retryable: false, outcome: 'failed' };
  return posted(engine, `/sutra/external-tasks/${id}/failure`, report);
}

/** Roles belong to the whole server, so each has a random suffix. Drop them after their databases. */
export class Roles {
  readonly #suffix = randomBytes(4).toString('hex');
  readonly #server = process.env.SUTRA_TEST_DATABASE_URL;

  nameOf(name: string): string {
    return `${name}_${this.#suffix}`;
  }

  async create(name: string): Promise<string> {
    await sql(this.#server, `CREATE ROLE "${this.nameOf(name)}" LOGIN PASSWORD 'change-me'`);
    return this.nameOf(name);
  }

  async drop(): Promise<void> {
    const roles = await sql(
      this.#server,
      `SELECT rolname FROM pg_roles WHERE rolname LIKE '%${this.#suffix}'`,
    );
    await sql(this.#server, ...roles.map(({ rolname }) => `DROP ROLE "${String(rolname)}"`));
  }
}

export const urlAs = (url: string, role: string): string =>
  Object.assign(new URL(url), { username: role, password: 'change-me' }).href;
