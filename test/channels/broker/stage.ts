/** An engine with its database, and the far end of one transport. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { LOGIN, TLS } from '../../support/own-brokers.ts';
import { flows, packageFiles } from '../../support/packages.ts';
import type { FarEnd } from './far-ends.ts';

/** Sends each message of `in` to `out`, with the headers that it came with. */
const RELAY = `<dataObject id="got" name="got"/>
  <startEvent id="start"><extensionElements><q:source channel="in"/></extensionElements>
    <dataOutputAssociation id="keep"><targetRef>got</targetRef><assignment><from>header</from><to>got</to></assignment></dataOutputAssociation>
    <messageEventDefinition id="message"/></startEvent>
  <sendTask id="send"><extensionElements><q:send channel="out" body="={payload: payload, got: got}">
    <q:header name="x-colour" value="=if payload instance of context then payload.colour else null"/>
    <q:header name="file-name" value="=if payload instance of context then payload.name else null"/>
  </q:send></extensionElements></sendTask><endEvent id="end"/>${flows('start -> send', 'send -> end')}`;

/** @param steps of a flow that takes the place of the relay */
export function filesOf(module: string, channels: object, steps?: object[]) {
  return packageFiles({
    module,
    channels: Object.entries(channels)
      .map(([name, keys]) => `  - ${JSON.stringify({ name, ...keys })}`)
      .join('\n'),
    processes: steps ? {} : { relay: RELAY },
    files: steps ? { 'flows/main.yaml': JSON.stringify({ steps }) } : {},
  });
}

/** As `filesOf`, under another version. */
export function versionOf(version: number, module: string, channels: object, steps?: object[]) {
  const labels = { tenant: 'test', module, version: `${version}.0.0` };
  return { ...filesOf(module, channels, steps), 'package.yaml': JSON.stringify({ labels }) };
}

/** Gives the files a `package.yaml` with these keys. */
export function withKeys(files: object, module: string, keys: object) {
  const labels = { tenant: 'test', module, version: '1.0.0' };
  return { ...files, 'package.yaml': JSON.stringify({ labels, ...keys }) };
}

/** Steps that only start an instance. */
export const STARTS = [{ start: 'in' }, { set: { seen: '=true' } }];

export const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
/** The numbers that have come through the relay, each once. */
export const numbersIn = (messages) =>
  [...new Set(messages.map(({ body }) => body.payload.n))].sort((a, b) => a - b);

export function envOf(port: number, ends: readonly FarEnd[]) {
  return {
    SUTRA_HTTP_PORT: String(port),
    SUTRA_OUTBOUND_ALLOW: [...new Set(ends.map((end) => end.allowed()))].join(),
    SUTRA_OUTBOX_RETRY_BASE_DELAY: 'PT0.2S',
    SUTRA_OUTBOX_RETRY_MAX_DELAY: 'PT1S',
    ...{
      BROKER_PASSWORD: LOGIN.password,
      WRONG: 'a wrong password',
      CA: TLS.ca,
      CERT: TLS.cert,
      KEY: TLS.key,
    },
  };
}

const polls = new WeakMap();

/** Tests that wait side by side share one request. */
function connectionsOf(engine: TestEngine) {
  if (!polls.has(engine))
    polls.set(
      engine,
      sleep(30).then(async () => {
        polls.delete(engine);
        return (await engine.get('/sutra/connections')).body.connections;
      }),
    );
  return polls.get(engine);
}

/** A test in steps, so that several can share the restarts of one engine. */
export interface OverRestarts {
  readonly title: string;
  prepare(): Promise<unknown>;
  whileStopped?(): Promise<unknown>;
  /** The engine is stopped and started again once this module has an instance. */
  readonly module?: string;
  check(prepared): Promise<void>;
}

export class Stage {
  readonly end: FarEnd;
  target;
  database;
  engine: TestEngine;
  peer;
  env;
  readonly #listeners = [];

  constructor(end: FarEnd) {
    this.end = end;
  }

  async open(target): Promise<void> {
    await this.end.start();
    this.target = target;
    this.database = await target.createInProcess();
    this.env = envOf(await freePort(), [this.end]);
    await this.startEngine();
    await this.connect();
  }

  async close(): Promise<void> {
    try {
      await this.peer?.close();
      await this.engine?.stop();
    } finally {
      await this.end.remove();
      await this.database?.drop();
    }
  }

  /** Goes on with an empty database and without listeners. The far end keeps running. */
  async clear(): Promise<void> {
    this.#listeners.length = 0;
    this.peer.stopListening();
    await this.engine.stop();
    await this.database.drop();
    this.database = await this.target.createInProcess();
    await this.startEngine();
  }

  async startEngine(): Promise<void> {
    this.engine = await TestEngine.start({ database: await this.database.open(), env: this.env });
  }

  /** Engines on a database of their own, for one test. Each gets one of `envs`. */
  async replicas(test, ...envs: object[]) {
    const database = await this.target.createInProcess();
    const replicas: TestEngine[] = [];
    test.after(async () => {
      await Promise.all(replicas.map((replica) => replica.stop()));
      await database.drop();
    });
    const start = async (more) => {
      const env = { ...this.env, SUTRA_HTTP_PORT: '0', ...more };
      replicas.push(await TestEngine.start({ database: await database.open(), env }));
      return replicas.at(-1);
    };
    for (const more of envs) await start(more);
    const restart = () =>
      replicas
        .pop()
        .stop()
        .then(() => start(envs.at(-1)));
    return { replicas, restart, url: database.url };
  }

  /** Also after the far end has come back. */
  async connect(): Promise<void> {
    await this.peer?.close();
    this.peer = await this.end.connect(this.engine.url);
    for (const [place, receive] of this.#listeners) await this.peer.listen(place, receive);
  }

  /** The list grows with each message that arrives there. Bodies are parsed. */
  async listen(place: string, then = (_message) => {}) {
    const messages = [];
    const receive = (message) => {
      messages.push({ ...message, body: JSON.parse(message.body) });
      then(message);
    };
    this.#listeners.push([place, receive]);
    await this.peer.listen(place, receive);
    return messages;
  }

  /** The module relays from the place `<module>-in` to `<module>-out`. */
  relayFiles(module: string, inbound = {}, outbound = {}) {
    return filesOf(module, {
      in: { ...this.end.channel(`${module}-in`, 'inbound'), ...inbound },
      out: { ...this.end.channel(`${module}-out`, 'outbound'), ...outbound },
    });
  }

  async relay(module: string, inbound = {}, outbound = {}) {
    await this.engine.deploy(this.relayFiles(module, inbound, outbound));
    await this.until(module, 'up');
    return this.listen(`${module}-out`);
  }

  send(module: string, payload: unknown, id?: string, headers = {}): Promise<void> {
    return this.peer.publish(`${module}-in`, { id, headers, body: JSON.stringify(payload) });
  }

  /**
   * Sends numbered messages to the relay without letting up, so that some are on their way in both directions.
   * `more` tops them up, and `finish` sends those again that were not confirmed and waits for each at the far end.
   */
  stream(module: string, out) {
    const unconfirmed = new Set<number>();
    let total = 0;
    const send = (n) => this.send(module, { n }, `R-${n}`).then(() => unconfirmed.delete(n));
    const more = () => {
      for (; unconfirmed.size < 8 && total < out.length + 24; total += 1) {
        unconfirmed.add(total);
        send(total).catch(() => {});
      }
      return out.length;
    };
    const finish = async () => {
      await Promise.all([...unconfirmed, total].map(send));
      await eventually(
        () => numbersIn(out).length > total,
        () => `${numbersIn(out).length} of ${total + 1} arrived`,
        120_000,
      );
      assert.equal(await this.instanceCount(module), total + 1);
      assert.equal(new Set(out.map(({ id }) => id)).size, total + 1);
    };
    return { more, finish };
  }

  /** Waits until all connections of the module, or those of one direction, are in this state. */
  until(module: string, state: string, direction?: string, engine = this.engine) {
    let own = [];
    return eventually(
      async () => {
        own = (await connectionsOf(engine)).filter(
          (each) => each.module === module && (direction ?? each.direction) === each.direction,
        );
        return (
          (own.length > 0 || this.end.name === 'http') && own.every((each) => each.state === state) && own
        );
      },
      () => `${state}: ${JSON.stringify(own)}`,
    );
  }

  /** Waits until an inbound connection of the module says this. */
  untilDetail(module: string, pattern: RegExp, engine = this.engine) {
    return this.untilInbound(module, ({ detail }) => pattern.test(detail ?? ''), engine);
  }

  /** Waits until so many messages wait for room, and the channel goes on. */
  untilWaiting(module: string, count: number, engine = this.engine) {
    const isReached = ({ state, detail, waiting }) => state === 'up' && !detail && waiting?.count === count;
    return this.untilInbound(module, isReached, engine);
  }

  untilInbound(module: string, isReached, engine = this.engine) {
    let own = [];
    return eventually(
      async () => {
        own = (await connectionsOf(engine)).filter((each) => each.module === module);
        return own.find((each) => each.direction === 'inbound' && isReached(each));
      },
      () => JSON.stringify(own),
    );
  }

  async rows(sql: string, ...values: string[]) {
    return (await this.engine.engine.database.knex.raw(sql, values)).rows;
  }

  async deadLetters(module: string) {
    return (await this.engine.get(`/admin/dead-letters?module=${module}`)).body.deadLetters;
  }

  async instanceCount(module: string): Promise<number> {
    return (await this.rows('SELECT id FROM instance WHERE module = ?', module)).length;
  }

  /** Waits for a delivery of the module whose last attempt has failed, and gives its error. */
  async deliveryError(module: string, pattern: RegExp): Promise<void> {
    let rows = [];
    await eventually(
      async () =>
        (rows = await this.rows('SELECT last_error FROM outbox WHERE module = ?', module)).some((row) =>
          pattern.test(row.last_error ?? ''),
        ),
      () => `${pattern}: ${JSON.stringify(rows)}`,
    );
  }

  async metric(series: string, engine = this.engine): Promise<number> {
    const line = (await engine.get('/metrics')).body
      .split('\n')
      .find((each) => each.startsWith(`${series} `));
    return Number(line?.slice(series.length) ?? 0);
  }
}
