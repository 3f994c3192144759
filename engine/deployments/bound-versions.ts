/**
 * Keeps the deployments live that calls are bound to by version, tag or deployment id.
 *
 * A turn finds a called process or decision among the live deployments, without waiting for anything, and workers and
 * messages reach only those. So an earlier version that a call can reach must drain and not retire.
 *
 * B1 A deployment is kept while a caller that can reach it, also through others, is active or has instances.
 * B2 One that has retired is brought back. Any replica may do that, so one that retires it too early does no harm.
 * B3 Without a bound call nothing is read.
 */
import type { PackageModel } from '../../definitions/model/package-model.ts';
import {
  listBusyDeployments,
  listVersions,
  reviveDeployments,
  type VersionRow,
} from '../store/deployments.ts';
import type { Database } from '../store/driver/database.ts';
import type { LiveDeployment } from './routing.ts';
import { summaryOf, tagOf, type BoundCall } from './version-summary.ts';

/**
 * Only this many of the newest deployments are searched for a tag, or kept live for a computed version or tag. Each costs a
 * compiled model in every replica. The number is a guess.
 */
export const MAX_SEARCHED_VERSIONS = 100;

export class BoundVersions {
  readonly #database: Database;
  readonly #load: (deploymentId: string) => Promise<PackageModel | null>;
  /** This maps each calling deployment to the deployments that its bound calls can reach. */
  #targets: ReadonlyMap<string, readonly string[]> = new Map();

  constructor(database: Database, load: (deploymentId: string) => Promise<PackageModel | null>) {
    this.#database = database;
    this.#load = load;
  }

  /** Records which deployments the bound calls can reach. Returns `live`, with version numbers if any call is bound. */
  async follow(live: readonly LiveDeployment[]): Promise<readonly LiveDeployment[]> {
    const callers = live.filter(({ model }) => summaryOf(model).boundCalls.length > 0);
    const versions = callers.length === 0 ? [] : await listVersions(this.#database);
    const targets = new Map<string, readonly string[]>();
    for (const { id, model } of callers) {
      const reached: string[] = [];
      for (const call of summaryOf(model).boundCalls)
        reached.push(...(await this.#reachedBy(call, model, live, versions)));
      targets.set(id, reached);
    }
    this.#targets = targets;
    if (callers.length === 0) return live;
    const numbers = new Map(versions.map(({ id, versionNumber }) => [id, versionNumber]));
    return live.map((deployment) => ({ versionNumber: numbers.get(deployment.id), ...deployment }));
  }

  /** The deployments that must not retire now (B1), and whether one of them had to be brought back (B2). */
  async keep(): Promise<{ readonly keptIds: readonly string[]; readonly hasRevived: boolean }> {
    const targets = this.#targets;
    if (targets.size === 0) return { keptIds: [], hasRevived: false };
    const busy = await listBusyDeployments(this.#database, [...targets.keys()]);
    const kept = new Set(busy.flatMap((id) => targets.get(id) ?? []));
    // A set's iterator also visits the entries that the loop adds.
    for (const id of kept) for (const target of targets.get(id) ?? []) kept.add(target);
    const keptIds = [...kept];
    return { keptIds, hasRevived: (await reviveDeployments(this.#database, keptIds)).length > 0 };
  }

  /** Lists the deployments that a bound call can reach. `versions` covers all modules, the newest first. */
  async #reachedBy(
    { kind, id, binding }: BoundCall,
    { identity: { tenant } }: PackageModel,
    live: readonly LiveDeployment[],
    versions: readonly VersionRow[],
  ): Promise<readonly string[]> {
    const { value } = binding;
    const ofTenant = versions.filter((row) => row.tenant === tenant);
    if (binding.kind === 'deployment') return idsOf(ofTenant.filter((row) => row.id === value));
    // A file that was uploaded alone got a module named after its id, so its earlier versions may be in that module.
    const having = live.filter(({ model }) => id === null || tagOf(model, kind, id) !== null);
    const modules = new Set([id, ...having.map(({ model }) => model.identity.module)]);
    const candidates = ofTenant.filter(({ module }) => id === null || modules.has(module));
    if (binding.kind === 'version' && typeof value === 'string') {
      return idsOf(candidates.filter(({ versionNumber }) => versionNumber === Number(value)));
    }
    const searched = idsOf(candidates.slice(0, MAX_SEARCHED_VERSIONS));
    if (id === null || typeof value !== 'string') return searched;
    for (const deploymentId of searched) {
      const model = await this.#load(deploymentId);
      if (model !== null && tagOf(model, kind, id) === value) return [deploymentId];
    }
    return [];
  }
}

function idsOf(rows: readonly VersionRow[]): readonly string[] {
  return rows.map(({ id }) => id);
}
