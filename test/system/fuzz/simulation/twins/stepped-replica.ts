/**
 * A replica in the test's process, which fires timers, settles lost locks and sends requests only when the stage says so. Two runs
 * of a story could differ in any race between these.
 */
import { loadSettings } from '../../../../../config/load.ts';
import { DEPLOYMENTS_CHANGED } from '../../../../../engine/deployments/deployer.ts';
import { CLAIM_DELIVERIES } from '../../../../../engine/store/outbox/delivery.ts';
import { FIND_WAITING_DELIVERIES } from '../../../../../engine/store/outbox/gated-delivery.ts';
import { dueLostLocks } from '../../../../../engine/store/tasks/lost-locks.ts';
import { dueSignalDeliveries } from '../../../../../engine/store/triggers/signals.ts';
import { dueTimers } from '../../../../../engine/store/triggers/timers.ts';
import { assemble, type Components } from '../../../../../server/assemble.ts';
import { collectingLog } from '../../../../support/engine.ts';

const CLAIMS = [CLAIM_DELIVERIES, FIND_WAITING_DELIVERIES];
const RUNNING_LOOPS = ['relay', 'operations'];
const MAX_DUE = 200;

export class SteppedReplica {
  readonly log = collectingLog();
  readonly parts: Components;
  readonly database;
  url = '';
  /** While this is false, the relay finds no row, as if others had locked them all. */
  maySend = false;
  /** The statements and transactions that are under way. */
  busyCount = 0;
  /** The relay's requests that have got their response, or have failed. */
  endedCount = 0;

  /** @param env is read again for each secret */
  constructor(database, env: Record<string, string>) {
    this.database = database;
    const [run, transaction] = [database.run.bind(database), database.transaction.bind(database)];
    database.run = async (statement, values) =>
      CLAIMS.includes(statement) && !this.maySend ? [] : this.#counted(run(statement, values));
    database.transaction = (work, options) => this.#counted(transaction(work, options));
    const { settings, secrets } = loadSettings({ env, cwd: import.meta.dirname });
    const deps = { settings, secrets, database, log: this.log, functions: {}, tracer: null };
    this.parts = withoutJitter(() => assemble({ ...deps, isReady: () => true }));
    const { sink } = this.parts.transports.find(({ name }) => name === 'http');
    const deliver = sink.deliver.bind(sink);
    sink.deliver = (...request) => deliver(...request).finally(() => (this.endedCount += 1));
  }

  async start(): Promise<void> {
    const { registry, intake, transports, server } = this.parts;
    await this.database.listen(DEPLOYMENTS_CHANGED, () => registry.notify());
    // The replica learns the grace from its first heartbeat. The clock writes the later ones.
    const [heartbeat] = this.#loops(['outage-grace']);
    await heartbeat.start();
    await heartbeat.stop();
    for (const service of this.#services()) await service.start();
    for (const { source } of transports) source?.open(intake);
    this.url = `http://127.0.0.1:${await server.start()}`;
  }

  async stop(): Promise<void> {
    await this.parts.server.close();
    for (const service of this.#services().reverse()) await service.stop();
    await this.database.close();
  }

  /** Delivers a signal, or else ends the lock or timer that has been due for longest. Returns false if nothing is due. */
  async step(): Promise<boolean> {
    const { intake, pull } = this.parts;
    const [signal] = await dueSignalDeliveries(this.database, [], 1, 1_000_000);
    if (signal !== undefined) return intake.starts.deliverSignal(signal).then(() => true);
    const due = [
      ...(await dueLostLocks(this.database, MAX_DUE)),
      ...(await dueTimers(this.database, MAX_DUE)),
    ];
    const orderOf = ({ id, waitId }): string => id ?? `timer ${String(waitId).padStart(9)}`;
    const [first] = due.sort(
      (one, other) => other.lateMs - one.lateMs || (orderOf(one) < orderOf(other) ? -1 : 1),
    );
    if (first === undefined) return false;
    await ('id' in first ? pull.tasks.settleLostLock(first.id) : intake.fireTimer(first));
    return true;
  }

  #services() {
    const { identity, registry, transports, intake } = this.parts;
    return [identity, registry, ...transports, intake, ...this.#loops(RUNNING_LOOPS)];
  }

  #loops(names: readonly string[]) {
    return this.parts.background.flatMap(({ name, service }) => (names.includes(name) ? service : []));
  }

  #counted(work: Promise<unknown>) {
    this.busyCount += 1;
    return work.finally(() => (this.busyCount -= 1));
  }
}

/** The components keep the source of jitter that they find when they are made. */
function withoutJitter(make: () => Components): Components {
  const { random } = Math;
  Math.random = () => 0.5;
  try {
    return make();
  } finally {
    Math.random = random;
  }
}
