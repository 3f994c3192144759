/**
 * Warns of the starts to which a replica of 0.7.0 gives random ids. A restored engine repeats those under other keys, although their
 * packages have stable keys (`engine/intake/caused-starts.ts`).
 *
 * R1 A backup says nothing about the time after it. Below format 8 an operator can go back to 0.7.0 at any moment, so neither the
 *    backup's migrations nor its heartbeats rule that release out. Only its format does.
 * R2 Raising the format after the restore removes no doubt. So a held replica goes by the format with which it started.
 */
import { databaseNowMs } from '../../base/database-time.ts';
import { WakeLoop } from '../../base/wake-loop.ts';
import { within } from '../../base/within.ts';
import { startPointsOf } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { local, transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { isInScope, type Scope } from '../ports/scope.ts';
import type { Service } from '../ports/service.ts';
import { listStoringChannels } from '../store/buffer/storing-channels.ts';
import type { Database } from '../store/driver/database.ts';
import { knownFormat } from '../store/format/format.ts';
import { describeReplica, HEARTBEAT_MS, listReplicas, type Replica } from '../store/format/replicas.ts';
import { readStartTimers } from '../store/triggers/start-timers.ts';
import type { Log } from '../telemetry/observe.ts';

/** Every replica that knows this format derives ids from causes. */
const DERIVING_FORMAT = 8;
const MAX_NAMED = 10;
/** A shutdown waits this long for the warnings. The number is a guess. */
const MAX_STOP_MS = 2_000;
const IN_DOUBT =
  'may already have run under other idempotency keys, if this database was restored and a replica of 0.7.0 ran after its backup';
const NO_OLDER_REPLICA =
  'Run no replica of 0.7.0 on a restored database: it repeats every such start under other keys. ' +
  "To shut it out, run 'sutra db migrate --raise-format' when you have dealt with these starts";

export const givesRandomIds = ({ format }: Pick<Replica, 'format'>): boolean => format < DERIVING_FORMAT;

/** The start events of the package's processes with stable keys. */
function stableStartsOf({ identity: { tenant, module }, processes }: PackageModel) {
  return [...processes.values()]
    .filter(({ rules }) => rules.hasStableKeys)
    .flatMap((process) =>
      startPointsOf(process).map((point) => ({
        ...point,
        processId: process.id,
        name: `${process.id} in ${tenant}/${module}`,
      })),
    );
}

/** Names the processes that a signal, a local message or a stored message starts. */
async function receiversOf(
  database: Database,
  models: readonly PackageModel[],
  stored: 'pending' | 'possible',
): Promise<readonly string[]> {
  const storing = await listStoringChannels(database, stored);
  return models.flatMap((model) =>
    stableStartsOf(model).flatMap(({ event, name }) => {
      if (event.kind !== 'message') return event.kind === 'signal' ? name : [];
      const channel = model.channels.get(event.source.channel);
      const isCaused =
        transportKindOf(channel) === local ||
        (stored === 'possible' && channel?.bufferMs !== undefined) ||
        storing.has(`${model.identity.tenant} ${model.identity.module} ${event.source.channel}`);
      return isCaused ? name : [];
    }),
  );
}

/** Returns a warning that ends with the names of the processes, or none if there is no name. */
function warningAbout(names: readonly string[], text: string): string[] {
  const all = [...new Set(names)].sort();
  const more = all.length > MAX_NAMED ? ` and ${all.length - MAX_NAMED} more` : '';
  return all.length === 0 ? [] : [`${text}. This concerns ${all.slice(0, MAX_NAMED).join(', ')}${more}`];
}

async function overdueWarnings(database: Database, models: readonly PackageModel[]): Promise<string[]> {
  const names: string[] = [];
  for (const model of models) {
    const starts = stableStartsOf(model).filter(({ event }) => event.kind === 'timer');
    const timers = starts.length === 0 ? [] : await readStartTimers(database, model.deploymentId);
    const overdue = timers.filter(({ dueAt }) => dueAt.getTime() <= databaseNowMs());
    const processIds = new Set(overdue.map(({ processId }) => processId));
    names.push(...starts.flatMap(({ processId, name }) => (processIds.has(processId) ? name : [])));
  }
  return warningAbout(
    names,
    `Overdue timer starts ${IN_DOUBT}. Under 'sutra serve --hold', leave out each that has run with 'sutra timer-start skip'`,
  );
}

/** Names the starts that an engine on this database may repeat under other keys, if it was restored below format 8. */
export async function restoreWarnings(
  database: Database,
  models: readonly PackageModel[],
): Promise<string[]> {
  const ofReceivers = warningAbout(
    await receiversOf(database, models, 'pending'),
    `Starts by signals and by local or stored messages, pending or sent again, ${IN_DOUBT}. Under 'sutra serve --hold', ` +
      "stop their effects with 'sutra service pause'; after the hold, cancel each instance that is a repeat",
  );
  return [...(await overdueWarnings(database, models)), ...ofReceivers];
}

/** @param replicas are live, and give random ids */
export async function replicaWarnings(
  database: Database,
  models: readonly PackageModel[],
  replicas: readonly Replica[],
): Promise<string[]> {
  const [first] = replicas;
  if (first === undefined) return [];
  const timed = models.flatMap(stableStartsOf).filter(({ event }) => event.kind === 'timer');
  return warningAbout(
    [...timed.map(({ name }) => name), ...(await receiversOf(database, models, 'possible'))],
    `The replica ${describeReplica(first)} gives random ids to the instances that timers, signals and local or stored messages ` +
      `start, so a restore would repeat them under other idempotency keys. To end that, stop the replicas of 0.7.0, ` +
      "run 'sutra db migrate --raise-format', and then take a backup",
  );
}

type LiveDeployments = readonly { readonly state: 'active' | 'draining'; readonly model: PackageModel }[];

interface RandomStartOptions {
  readonly database: Database;
  readonly registry: { live(): LiveDeployments };
  readonly isHeld: boolean;
  readonly log: Log;
}

/** A held replica logs its warnings when the hold begins and ends. Any other logs once that an older replica runs beside it. */
export class RandomStartWatch implements Service {
  readonly #options: RandomStartOptions;
  readonly #loop: WakeLoop;
  #isInDoubt = false;
  #firstWarnings: readonly string[] = [];
  /** These deployments were checked while an older replica ran. */
  #checked: LiveDeployments = [];

  constructor(options: RandomStartOptions) {
    this.#options = options;
    // The heartbeat reports a database that fails.
    this.#loop = new WakeLoop({ firstDelayMs: 0, pass: () => this.#check(), onFailure: () => undefined });
  }

  async start(): Promise<void> {
    const { database, isHeld } = this.#options;
    if (!givesRandomIds({ format: knownFormat(database) })) return;
    if (!isHeld) return this.#loop.start();
    this.#isInDoubt = true;
    this.#firstWarnings = await this.holdWarnings(null);
    this.#logHoldWarnings(this.#firstWarnings);
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    // A database that fails or hangs must not disturb the shutdown, so the warnings of the start then stand.
    const latest = this.holdWarnings(null).catch(() => this.#firstWarnings);
    this.#logHoldWarnings(await within(MAX_STOP_MS, latest, this.#firstWarnings));
  }

  /** Says which starts the end of the hold may repeat under other keys. */
  async holdWarnings(scope: Scope): Promise<readonly string[]> {
    if (!this.#isInDoubt) return [];
    const { database } = this.#options;
    const models = this.#activeModels().filter(({ identity }) => isInScope(scope, identity));
    const warnings = await restoreWarnings(database, models);
    if (warnings.length === 0 || !givesRandomIds({ format: knownFormat(database) })) return warnings;
    return [...warnings, NO_OLDER_REPLICA];
  }

  #logHoldWarnings(warnings: readonly string[]): void {
    for (const notice of warnings) this.#options.log.warn('hold.keys-in-doubt', { notice });
  }

  async #check(): Promise<number | null> {
    const { database, registry, log } = this.#options;
    if (database.kind === 'embedded' || !givesRandomIds({ format: knownFormat(database) })) return null;
    const live = registry.live();
    const replicas = live === this.#checked ? [] : (await listReplicas(database)).filter(givesRandomIds);
    const [notice] = await replicaWarnings(database, this.#activeModels(), replicas);
    if (replicas.length > 0) this.#checked = live;
    if (notice === undefined) return HEARTBEAT_MS;
    log.warn('replica.random-ids', { notice });
    return null;
  }

  #activeModels(): readonly PackageModel[] {
    return this.#options.registry.live().flatMap(({ state, model }) => (state === 'active' ? model : []));
  }
}
