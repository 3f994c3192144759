/** One PostgreSQL database on which a release runs as real processes, and then this build. */
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { collectingLog, TestEngine } from '../../support/engine.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { sql } from '../../support/own-servers.ts';
import { shortLifeArguments } from '../../support/program.ts';
import { releases, type Release } from './release-build.ts';

export class MixedReplicas {
  store;
  readonly release: Release;
  readonly #stops: (() => Promise<unknown>)[] = [];

  constructor(release = releases[0]) {
    this.release = release;
  }

  /** The database is empty, so that the release sets it up. */
  async create(target): Promise<this> {
    this.store = await target.create();
    this.atEnd(() => this.store.drop());
    await this.sql('DROP SCHEMA public CASCADE; CREATE SCHEMA public');
    return this;
  }

  sql(text: string) {
    return sql(this.store.url, text);
  }

  async format() {
    return (await this.sql('SELECT number FROM database_format'))[0].number;
  }

  startOld(env = {}, release = this.release) {
    return this.startProcess(env, [...shortLifeArguments, release.program]);
  }

  /** Stops the release's replica in good order, so that the upgrade need not wait for its heartbeat, and starts this build. */
  async upgradeFrom(old, env = {}) {
    await old.process.kill('SIGTERM');
    return this.startNew(env);
  }

  /** Without a command: of this build. */
  async startProcess(env = {}, command?: string[]) {
    const replica = new EngineProcess(await freePort(), { ...this.store?.env, ...env }, command);
    this.atEnd(() => replica.kill());
    await replica.start();
    recordEvidence('release');
    return Object.assign(new TestEngine(replica, null), { process: replica });
  }

  async startNew(env = {}) {
    const log = collectingLog();
    const engine = await TestEngine.start({ database: await this.store.open({ log }), env, log });
    this.atEnd(() => engine.stop());
    return engine;
  }

  atEnd(stop: () => Promise<unknown>): void {
    this.#stops.unshift(stop);
  }

  async stop(): Promise<void> {
    for (const stop of this.#stops) await stop();
  }
}
