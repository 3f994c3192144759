/**
 * A request, the summary of a task and the digest of a key's content outlast the variables, and with them the values by which a
 * view would recognise the source of a secret. So they must know such sources by name, also if another package makes the secret.
 * Only summaries are read here, so no draining version is compiled.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { spread } from './copy-sources.ts';
import type { LiveModels } from './routing.ts';
import { summaryOf, tagOf, type ProcessSecrets } from './version-summary.ts';

/** Returns the names that are copied into a sensitive variable by these versions, or by a live process that they may call. */
export function secretSourcesOf(live: LiveModels, models: readonly PackageModel[]): ReadonlySet<string> {
  const ofTenant = liveModelsOf(live, models[0]?.identity.tenant);
  const reached = new Map<ProcessSecrets, PackageModel>();
  const reach = (among: readonly PackageModel[], id: string | null): void => {
    for (const model of among)
      for (const process of summaryOf(model).processSecrets)
        if (id === null || id === process.id) reached.set(process, model);
  };
  const followed = new Set<string | null>();
  reach(models, null);
  // A map's iterator also visits the processes that are added meanwhile.
  for (const [{ inwardIds, outwardIds }, model] of reached) {
    for (const id of inwardIds) reach([model], id);
    for (const id of outwardIds) {
      if (!followed.has(id)) reach(ofTenant, id);
      followed.add(id);
    }
  }
  const processes = [...reached.keys()];
  return spread(
    processes.flatMap(({ declaredSecrets }) => declaredSecrets),
    processes.flatMap(({ copySources }) => copySources),
  );
}

export interface ModuleSecrets {
  /** The keys are the ids of the deployments. */
  readonly versions: ReadonlyMap<string, PackageModel>;
  /** Returns the names that these versions and those that they call hide, with their sources. Their callers may count too. */
  names(hasCallers: boolean): ReadonlySet<string>;
}

const secretsByLive = new WeakMap<LiveModels, Map<string, ModuleSecrets>>();

/** Judges all live versions of the model's module together, because they share their keys. */
export function moduleSecretsOf(live: LiveModels, model: PackageModel): ModuleSecrets {
  const { tenant, module } = model.identity;
  const byModule = getOrAdd(secretsByLive, live, () => new Map<string, ModuleSecrets>());
  const key = `${tenant}\0${module}`;
  const known = byModule.get(key);
  if (known?.versions.has(model.deploymentId) === true) return known;
  const ofModule = live
    .map((each) => each.model)
    .filter(({ identity }) => identity.tenant === tenant && identity.module === module);
  // This replica may not yet have heard that the model is live.
  const versions = [...(known?.versions.values() ?? ofModule), model];
  const secrets = secretsOfVersions(live, new Map(versions.map((each) => [each.deploymentId, each])));
  byModule.set(key, secrets);
  return secrets;
}

function secretsOfVersions(live: LiveModels, versions: ModuleSecrets['versions']): ModuleSecrets {
  const known = new Map<boolean, ReadonlySet<string>>();
  const find = (hasCallers: boolean): ReadonlySet<string> => {
    const own = [...versions.values()];
    const models = hasCallers ? withCallers(live, own) : own;
    const hidden = models.flatMap((model) => summaryOf(model).hiddenNames);
    return new Set([...hidden, ...secretSourcesOf(live, models)]);
  };
  return { versions, names: (hasCallers) => getOrAdd(known, hasCallers, () => find(hasCallers)) };
}

/** Adds the tenant's live versions that may call these, directly or through others. */
function withCallers(live: LiveModels, models: readonly PackageModel[]): readonly PackageModel[] {
  const reached = new Set(models);
  const others = new Set(
    liveModelsOf(live, models[0]?.identity.tenant).filter((model) => !reached.has(model)),
  );
  // A set's iterator also visits the models that are added meanwhile.
  for (const called of reached) {
    for (const caller of others) {
      if (!mayCall(caller, called)) continue;
      others.delete(caller);
      reached.add(caller);
    }
  }
  return [...reached];
}

function liveModelsOf(live: LiveModels, tenant: string | undefined): readonly PackageModel[] {
  return live.flatMap(({ model }) => (model.identity.tenant === tenant ? model : []));
}

function mayCall(caller: PackageModel, called: PackageModel): boolean {
  return summaryOf(caller).outwardIds.some((id) => id === null || tagOf(called, 'process', id) !== null);
}
