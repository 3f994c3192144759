/** Finds the sensitive names and values of a stored instance. */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import type { Part, Scope, Snapshot } from '../state/snapshot.ts';
import { SensitiveValues } from './sensitive-values.ts';

/** Looks up a process definition. Returns null if this replica cannot read the deployment's model. */
export type ProcessOf = (deploymentId: string, processId: string) => ProcessDefinition | null;

export function scopesOf(snapshot: Snapshot): readonly Scope[] {
  return [snapshot, ...(snapshot.parts ?? [])].flatMap(scopesIn);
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
  const scopes = scopesOf(snapshot);
  const sensitive = new SensitiveNames(snapshot, scopes, processOf);
  const values = new SensitiveValues();
  for (const scope of scopes) {
    const names = sensitive.of(scope) ?? new Set(Object.keys(scope.variables));
    if (names.size > 0) values.collect(scope.variables, names);
  }
  values.addQuoted(snapshot.quotedValues ?? []);
  return values;
}

/** Works out the sensitive names of each scope. */
export class SensitiveNames {
  readonly #scopes: ReadonlyMap<number, Scope>;
  readonly #processOf: ProcessOf;
  readonly #root: ReadonlySet<string> | null;
  readonly #known = new Map<number, ReadonlySet<string> | null>();

  constructor({ deploymentId, processId }: Snapshot, scopes: readonly Scope[], processOf: ProcessOf) {
    this.#scopes = new Map(scopes.map((scope) => [scope.id, scope]));
    this.#processOf = processOf;
    this.#root = sensitiveNames(processOf(deploymentId, processId));
  }

  /** Returns null if the names are unknown. Every variable then counts as sensitive. */
  of(scope: Scope): ReadonlySet<string> | null {
    let names = this.#known.get(scope.id);
    if (names === undefined) {
      names = this.#find(scope);
      this.#known.set(scope.id, names);
    }
    return names;
  }

  #find({ parentId, called }: Scope): ReadonlySet<string> | null {
    if (parentId === null) return this.#root;
    const parent = this.#scopes.get(parentId);
    const outer = parent === undefined ? null : this.of(parent);
    if (called === undefined || outer === null) return outer;
    const own = sensitiveNames(this.#processOf(called.deploymentId, called.processId));
    return own === null ? null : new Set([...outer, ...own]);
  }
}

export function sensitiveNames(process: ProcessDefinition | null): ReadonlySet<string> | null {
  return process === null ? null : new Set(declaredSensitiveNames([process]));
}
