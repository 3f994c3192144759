/**
 * A story leaves an instance waiting under a release, and finishes it under a later build. Both halves use only the HTTP API.
 * Each story has a package of its own. Its module, process and pull channel have the story's name.
 */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { packageFiles } from '../../support/packages.ts';
import { PEER_URL } from './stage.ts';
import type { Peer } from './stage.ts';

/** A parsed answer of the API. */
export type Json = ReturnType<typeof JSON.parse>;

export interface Story {
  readonly name: string;
  /** The format of the first release that can tell it. Default: 1. */
  readonly format?: number;
  /** The format of the last release that can tell it, if a later one no longer stores that state. */
  readonly lastFormat?: number;
  /** Lines of `flows/<name>.yaml` below `steps:`. */
  readonly steps?: string;
  /** Other files of the package, by path. */
  readonly files?: Readonly<Record<string, string>>;
  /** Its instance moves by itself as soon as a later engine starts, so it cannot be compared with what the release showed. */
  readonly movesByItself?: true;
  /** The instance queues its buffered message after the upgrade, which is a turn that moves no token. */
  readonly queuesMessage?: true;
  /** The peer answers the later build with this status from its start, before `finish` could set one. Default: 200. */
  readonly laterPeerStatus?: number;
  /** Its package has secrets, so only a revealer sees the data of an instance from before format 9. */
  readonly hasSecrets?: true;
  /** Its instance ends as terminated. */
  readonly isCancelled?: true;
  /** Runs on the release. Gives the instance's `id`, and whatever else a client would remember. Default: starts the process. */
  readonly begin?: (client: Client) => Promise<Json>;
  readonly finish: (client: Client, kept: Json) => Promise<unknown>;
  /** Runs last, when the engine has been started again with authentication required. */
  readonly whenSecured?: (client: Client, kept: Json) => Promise<unknown>;
  /** Variables of the completed instance. A story without an instance has none. */
  readonly variables?: Readonly<Record<string, unknown>>;
}

/** Long enough to write the fixture before it is over, and over whenever the fixture is read. */
export const SOON_SECONDS = 20;
export const SOON = `PT${SOON_SECONDS}S`;
/** The longest lock and retention that the settings allow. */
export const CENTURY = 'P36500D';

/** This cron expression matches once a year, first within two minutes: after the fixture is written, and before it is read. */
export function yearlyFromSoon(): string {
  const at = new Date(Date.now() + 120_000);
  return `${at.getUTCMinutes()} ${at.getUTCHours()} ${at.getUTCDate()} ${at.getUTCMonth() + 1} * Etc/UTC`;
}

export function packageOf({ name, steps, files }: Omit<Story, 'finish' | 'variables'>, version = '1.0.0') {
  return {
    'package.yaml': `labels: { tenant: acme, module: ${name}, version: '${version}' }\n`,
    'channels.yaml': `channels:
  - { name: ${name}, transport: pull }
  - { name: inbox, transport: http, bind: 'POST /channels/${name}', ack-mode: on-persist, dead-letters: true }
  - { name: peer, transport: http, bind: '${PEER_URL}/${name}' }
`,
    ...(steps === undefined ? {} : { [`flows/${name}.yaml`]: `steps:${steps}\n` }),
    ...files,
  };
}

export const inEdition = (edition: number, module: string) => ({
  'package.yaml': `edition: ${edition}\nlabels: { tenant: acme, module: ${module}, version: '1.0.0' }`,
});

/** The file of a BPMN process, from the XML inside it and the XML before it. */
export function bpmn(id: string, inside: string, definitions = ''): Record<string, string> {
  const path = `bpmn/${id}.bpmn`;
  return { [path]: packageFiles({ channels: '', processes: { [id]: inside }, definitions })[path] ?? '' };
}

export class Client {
  readonly #url: string;
  readonly #name: string;
  readonly peer: Peer;

  constructor(url: string, name: string, peer: Peer) {
    this.#url = url;
    this.#name = name;
    this.peer = peer;
  }

  async request(
    method: string,
    path: string,
    body?: unknown,
    headers = {},
  ): Promise<{ status: number; body: Json }> {
    const isJson = body !== undefined && !(body instanceof FormData);
    const response = await fetch(this.#url + path, {
      method,
      headers: isJson ? { 'content-type': 'application/json', ...headers } : headers,
      body: isJson ? JSON.stringify(body) : (body ?? null),
    });
    const text = await response.text();
    return { status: response.status, body: text === '' ? null : JSON.parse(text) };
  }

  async #succeed(method: string, path: string, body?: unknown, headers = {}): Promise<Json> {
    const answer = await this.request(method, path, body, headers);
    assert.ok(answer.status < 300, `${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  get(path: string): Promise<Json> {
    return this.#succeed('GET', path);
  }

  post(path: string, body: unknown = {}, headers = {}): Promise<Json> {
    return this.#succeed('POST', path, body, headers);
  }

  async deploy(files: Readonly<Record<string, string>>): Promise<string> {
    const upload = Object.entries(files).map(([path, text]) => ({ path, text }));
    return (await this.post('/admin/deployments', { files: upload })).deploymentId;
  }

  async start(variables = {}): Promise<string> {
    return (await this.post(`/sutra/processes/${this.#name}/start`, { variables })).instanceId;
  }

  /** To the package's channel `inbox`. */
  send(message: unknown, headers = {}): Promise<Json> {
    return this.post(`/channels/${this.#name}`, message, headers);
  }

  /** Waits for the next task of the story's channel, and locks it. */
  async fetch(lockDuration = 'PT5M', channel = this.#name): Promise<Json> {
    const request = { workerId: 'worker', channels: [channel], maxTasks: 1, lockDuration };
    const { tasks } = await this.post('/sutra/external-tasks/fetch-and-lock', request);
    assert.equal(tasks.length, 1, `a task on the channel ${channel}`);
    return tasks[0];
  }

  report(verb: string, { id, lockToken }: Json, fields: object): Promise<Json> {
    return this.post(`/sutra/external-tasks/${id}/${verb}`, { workerId: 'worker', lockToken, ...fields });
  }

  /** Fetches the next task and completes it with `resultOf(its body)`. Gives the task. */
  async work(resultOf: (body: Json) => unknown = () => ({ done: true })): Promise<Json> {
    const task = await this.fetch();
    await this.report('complete', task, { result: resultOf(task.body) });
    return task;
  }

  instance(id: string): Promise<Json> {
    return this.get(`/sutra/instances/${id}`);
  }

  async events(id: string): Promise<Json[]> {
    const text = await (await fetch(`${this.#url}/sutra/events/${id}?wait=false`)).text();
    return [...text.matchAll(/^data: (.*)$/gm)].map(([, data]) => JSON.parse(data));
  }

  async tokenAt(id: string, elementId: string): Promise<string> {
    const find = async () =>
      (await this.instance(id)).tokens.find((token: Json) => token.elementId === elementId);
    return String((await eventually(find, `a token at ${elementId}`)).id);
  }

  /** The stories' tasks have no forms, so an operator sets the variables. */
  async completeUserTask(id: string, elementId: string, variables?: object): Promise<void> {
    const tokenId = await this.tokenAt(id, elementId);
    if (variables !== undefined) await this.post(`/sutra/instances/${id}/variables`, { variables });
    await this.post(`/sutra/instances/${id}/user-tasks/${tokenId}/complete`, { variables: {} });
  }

  incidentOf(id: string): Promise<Json> {
    return this.first(`/sutra/incidents?instanceId=${id}`, 'incidents');
  }

  deliveryOf(id: string): Promise<Json> {
    return this.first(`/sutra/deliveries?instanceId=${id}`, 'deliveries');
  }

  /** Waits until the list at `path` has an entry, and gives the first. */
  first(path: string, list: string): Promise<Json> {
    return eventually(async () => (await this.get(path))[list][0], `an entry in ${path}`);
  }
}
