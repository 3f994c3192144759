/** Plays runs on a real engine, over HTTP. Each run has a tenant of its own, and a viewer who reads all of it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { accept } from '../../../support/accept.ts';
import { eventually } from '../../../support/eventually.ts';
import { principalWith, type SignedIn } from '../../../support/principals.ts';
import { packageOf } from './plan.ts';
import { normalised, readReports, readTenant } from './readings.ts';
import type { Run } from './run.ts';
import { SECRET } from './terms.ts';

export const ENGINE_ENV = { SUTRA_COMPAT_CAMUNDA7: 'true', SUTRA_COMPAT_CAMUNDA8: 'true' };

/** The HTTP API that flows call. It holds each request until the play answers it. */
export async function startApi() {
  const requests = [];
  const server = createServer((request, response) => {
    void request.toArray().then((chunks) => {
      const body = JSON.parse(Buffer.concat(chunks).toString());
      requests.push({ body, note: request.headers['x-note'], response });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${server.address().port}`;
  return { url, requests, stop: () => server.close().closeAllConnections() };
}

type Api = Awaited<ReturnType<typeof startApi>>;

let tenantCount = 0;

/** @param logLines the engine's log, which grows */
export function enginePlayer(admin: SignedIn, api: Api, logLines: string[]): (run: Run) => Promise<void> {
  return async (run) => {
    const tenant = `tenant-${1_000 + (tenantCount += 1)}`;
    const grant = (role: string) => ({ role, tenant });
    const actor = await principalWith(admin, ['operator', 'worker', 'producer'].map(grant), {
      name: `${tenant}-actor`,
    });
    const viewer = await principalWith(admin, [grant('viewer')]);
    logLines.length = 0;
    await new EnginePlay(run, { admin, actor, viewer, api, tenant }).play();
    if (!run.isDeclared) return;
    // The lines of earlier tenants' deployments come at any time.
    const lines = logLines.filter((line) => !/^info deployments?-/.test(line));
    run.readings.push(['log', lines.map((line) => normalised(line)).toSorted()]);
  };
}

class EnginePlay {
  readonly #run: Run;
  readonly #stage;
  #id = '';

  constructor(run: Run, stage) {
    this.#run = run;
    this.#stage = stage;
  }

  async play(): Promise<void> {
    const run = this.#run;
    await this.#deploy(1);
    this.#id = (await this.#post('/sutra/processes/main/start', { variables: run.input })).instanceId;
    for (let count = 0; ; count += 1) {
      const work = await eventually(() => this.#nextWork(), 'a request, a wait or the end', 20_000);
      if (work === 'none') break;
      if (count === run.plan.migratesAt)
        await this.#post(`/admin/instances/${this.#id}/migrate`, {
          deploymentId: await this.#deploy(2),
          accept,
        });
      await work();
    }
    await this.#read('all');
    const instance = await this.#stage.viewer.instance(this.#id);
    run.variables = instance.variables;
    run.conduct.push({ status: instance.status, ends: instance.ends, failedAt: instance.failure?.elementId });
  }

  #deploy(version: 1 | 2): Promise<string> {
    const { admin, tenant, api } = this.#stage;
    const { plan, isDeclared } = this.#run;
    // The second version knows of no secret, so it may index the paths that the instance's marks hide.
    const terms = version === 1 ? plan.terms.filter(({ level }) => level < SECRET) : plan.terms;
    const paths = terms.map(({ feel }) => feel);
    const searchable = [...new Set([...paths.slice(0, 10), ...paths.slice(-10)])];
    return admin.deploy(packageOf(plan, { tenant, version, isDeclared, apiUrl: api.url, searchable }));
  }

  async #post(path: string, body: unknown) {
    const answer = await this.#stage.actor.post(path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  /** Returns null while the engine has work of its own. */
  async #nextWork(): Promise<(() => Promise<void>) | 'none' | null> {
    const { actor, api } = this.#stage;
    const tasks = await actor.fetchTasks('work', { maxTasks: 20, asyncResponseTimeout: 'PT0S' });
    if (tasks.length > 0) return () => this.#workOn(tasks);
    const request = api.requests.shift();
    const { status, tokens } = await actor.instance(this.#id);
    const { incidents } = (await actor.get('/sutra/incidents')).body;
    const at = (pattern: RegExp) => tokens.find(({ elementId }) => pattern.test(elementId))?.elementId;
    if (request !== undefined) return () => this.#respond(at(/^c\d+$/), request);
    if (status !== 'running' || incidents.length > 0) return 'none';
    if (at(/^u\d+$/) !== undefined) return () => this.#fillIn(at(/^u\d+$/));
    return at(/^back\d+$/) === undefined ? null : () => this.#callBack(at(/^back\d+$/));
  }

  async #workOn(tasks): Promise<void> {
    const run = this.#run;
    for (const { id, lockToken, elementId, body, headers, attempts } of tasks.toSorted(
      (a, b) => a.body.run - b.body.run,
    )) {
      const { text, code, result } = run.take({ elementId, body, note: headers['x-note'] });
      const report = (kind: string, more: object) =>
        this.#post(`/sutra/external-tasks/${id}/${kind}`, { workerId: 'worker-1', lockToken, ...more });
      await report('progress', { progress: `at ${text}` });
      await report('publish', { values: [`so far ${text}`, result] });
      for (const part of [body, `at ${text}`, `so far ${text}`]) run.expect(elementId, part);
      await this.#read('work');
      const { ending } = run.plan.calls.get(elementId);
      const errorMessage = `refused ${text}`;
      if (ending === 'failure' || (ending === 'flaky' && attempts <= 1)) {
        const next = ending === 'flaky' ? { retries: 1, retryTimeout: 'PT0S' } : { retryable: false };
        await report('failure', { errorMessage, errorDetails: text, code, outcome: 'failed', ...next });
        run.expect(elementId, errorMessage);
      } else if (ending.endsWith('error')) {
        const errorCode = ending === 'named-error' ? 'DECLINED' : code;
        await report('bpmn-error', { errorCode, errorMessage, variables: result });
      } else await report('complete', ending === 'repeat' ? {} : { result });
    }
  }

  async #respond(elementId: string, { body, note, response }): Promise<void> {
    const { text, result } = this.#run.take({ elementId, body, note });
    const isRefused = this.#run.plan.calls.get(elementId).ending === 'failure';
    response.writeHead(isRefused ? 400 : 200, { 'content-type': 'application/json', 'x-echo': text });
    response.end(JSON.stringify(isRefused ? { message: text } : result));
  }

  /** The person repeats the task's title, and all that its form shows. */
  async #fillIn(elementId: string): Promise<void> {
    const { actor } = this.#stage;
    await this.#read('work');
    const [{ id }] = (await actor.get('/sutra/user-tasks')).body.userTasks;
    const { name: title } = (await actor.get(`/sutra/user-tasks/${id}`)).body;
    const { text } = this.#run.take({ elementId, body: title, note: undefined });
    await this.#post(`/sutra/user-tasks/${id}/complete`, { variables: { [`${elementId}typed`]: text } });
  }

  async #callBack(channel: string): Promise<void> {
    await this.#read('all');
    this.#run.conduct.push(await this.#post(`/${this.#stage.tenant}/${channel}`, this.#run.callback()));
  }

  async #read(extent: 'work' | 'all'): Promise<void> {
    const run = this.#run;
    if (!run.isDeclared && extent === 'work') return;
    const { admin, viewer, tenant } = this.#stage;
    const readings = await readTenant(viewer, extent);
    if (extent === 'all') readings.push(...(await readReports(admin.engine.database, tenant)));
    for (const [place, shown] of readings) {
      run.readings.push([place, shown]);
      if (/"withheld":"|\[withheld|hiddenBy"|unlistedBy/.test(JSON.stringify(shown))) run.marked.add(place);
    }
  }
}
