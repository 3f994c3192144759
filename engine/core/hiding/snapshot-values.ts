/** Finds the sensitive names and values of a stored instance. */
import type { Context } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import type { ProcessReference } from '../state/interrupted-call.ts';
import type { Part, Scope, Snapshot } from '../state/snapshot.ts';
import { computedKeysOf, withSecretMarks, type NamesByProcess } from './computed-keys.ts';
import { optionsIn } from './computed/listed-options.ts';
import { withFormerNames } from './former-names.ts';
import { OrdinaryData, type ScopeData } from './ordinary-data.ts';
import { SensitiveValues } from './sensitive-values.ts';

/** Looks up a process definition. Returns null if this replica cannot read the deployment's model. */
export type ProcessOf = (deploymentId: string, processId: string) => ProcessDefinition | null;

/** Adds the instance's former names to the processes. */
function hidingProcessesOf({ formerNames }: Snapshot, processOf: ProcessOf): ProcessOf {
  return (deploymentId, processId) => {
    const process = processOf(deploymentId, processId);
    return process && withFormerNames(process, formerNames);
  };
}

/**
 * Returns the names under which a request may hold a secret that its model does not declare, as after a migration.
 * @param models these include the request's own, whose flow may have ended
 */
export function formerRequestNames(
  { formerNames }: Snapshot,
  models: readonly (PackageModel | null)[],
): readonly string[] {
  const { variables = [], requests } = formerNames ?? {};
  const derived = [...new Set(variables.map(({ processId }) => processId))]
    .flatMap((processId) => models.flatMap((model) => model?.processes.get(processId) ?? []))
    .flatMap((process) => [...(withFormerNames(process, formerNames).sensitiveNames ?? [])]);
  return [...new Set([...derived, ...(requests?.names ?? [])])];
}

export function scopesOf(snapshot: Snapshot): readonly Scope[] {
  return [snapshot, ...(snapshot.parts ?? [])].flatMap(scopesIn);
}

export function variablesByScope(snapshot: Snapshot): ReadonlyMap<number, Context> {
  return new Map(scopesOf(snapshot).map(({ id, variables }) => [id, variables]));
}

/** The local variables that a task's wait keeps are shown as one more scope, which has the id of that wait. */
export function scopesIn({ scopes, tokens, waits }: Snapshot | Part): readonly Scope[] {
  const ofWaits = waits.flatMap((wait): Scope[] => {
    if (!('locals' in wait)) return [];
    const { id, tokenId: ownerTokenId, elementId, locals: variables } = wait;
    const parentId = tokens.find((token) => token.id === ownerTokenId)?.scopeId ?? 0;
    return [{ id, parentId, elementId, ownerTokenId, variables, kind: 'frame' }];
  });
  return [...scopes, ...ofWaits];
}

/** Collects the values that stand under a sensitive name anywhere in the instance, and those that it only quotes. */
export function sensitiveValuesOf(snapshot: Snapshot, processOf: ProcessOf): SensitiveValues {
  return secretsOf(snapshot, processOf).values;
}

export interface Secrets {
  readonly values: SensitiveValues;
  readonly ordinary: OrdinaryData;
}

export function secretsOf(snapshot: Snapshot, processOf: ProcessOf): Secrets {
  const { quotedValues = [] } = snapshot;
  const scopes = scopesOf(snapshot);
  const sensitive = new SensitiveNames(snapshot, scopes, processOf);
  const known = scopes.flatMap((scope) => sensitive.dataOf(scope) ?? []);
  // Without all the models, nothing is known to be ordinary.
  const ordinary = new OrdinaryData(known.length === scopes.length ? known : [], quotedValues);
  const values = new SensitiveValues({ ordinary, findsShort: true });
  for (const scope of scopes)
    values.collectVariables(scope.variables, sensitive.of(scope) ?? new Set(Object.keys(scope.variables)));
  values.addQuoted(quotedValues);
  const keys = computedKeysOf(snapshot.aliases, namesByProcessOf(known));
  values.addQuoted(keys.filter((key) => !ordinary.isEcho(key)));
  optionsIn(quotedValues)?.addTo(values);
  return { values, ordinary };
}

/** Returns the values of the keys that no view may show. Release 0.7.0 has marked none, so the models are asked too. */
export function secretKeysOf(snapshot: Snapshot, processOf: ProcessOf): ReadonlySet<string> {
  const scopes = scopesOf(snapshot);
  const sensitive = new SensitiveNames(snapshot, scopes, processOf);
  const hidden = namesByProcessOf(scopes.flatMap((scope) => sensitive.dataOf(scope) ?? []));
  return new Set(
    withSecretMarks(snapshot.aliases, hidden).flatMap(({ value, isSecret }) => (isSecret ? value : [])),
  );
}

function namesByProcessOf(scopes: readonly ScopeData[]): NamesByProcess {
  return new Map(scopes.map(({ process, names }) => [process, names]));
}

/** Works out the sensitive names of each scope. */
export class SensitiveNames {
  readonly #scopes: ReadonlyMap<number, Scope>;
  readonly #processOf: ProcessOf;
  readonly #root: ProcessReference;
  readonly #known = new Map<number, ScopeData | null>();

  constructor(snapshot: Snapshot, scopes: readonly Scope[], processOf: ProcessOf) {
    this.#scopes = new Map(scopes.map((scope) => [scope.id, scope]));
    this.#processOf = hidingProcessesOf(snapshot, processOf);
    this.#root = snapshot;
  }

  /** Returns null if the names are unknown. Every variable then counts as sensitive. */
  of(scope: Scope): ReadonlySet<string> | null {
    return this.dataOf(scope)?.names ?? null;
  }

  dataOf(scope: Scope): ScopeData | null {
    let data = this.#known.get(scope.id);
    if (data === undefined) {
      data = this.#find(scope);
      this.#known.set(scope.id, data);
    }
    return data;
  }

  #find({ parentId, called, variables }: Scope): ScopeData | null {
    const entering = (
      { deploymentId, processId }: ProcessReference,
      inherited: Iterable<string>,
    ): ScopeData | null => {
      const process = this.#processOf(deploymentId, processId);
      return (
        process && {
          variables,
          process,
          names: new Set([...inherited, ...declaredSensitiveNames([process])]),
        }
      );
    };
    if (parentId === null) return entering(this.#root, []);
    const parent = this.#scopes.get(parentId);
    const outer = parent === undefined ? null : this.dataOf(parent);
    if (outer === null) return null;
    return called === undefined ? { ...outer, variables } : entering(called, outer.names);
  }
}

export function sensitiveNames(process: ProcessDefinition | null): ReadonlySet<string> | null {
  return process === null ? null : new Set(declaredSensitiveNames([process]));
}
