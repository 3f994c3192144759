/** Where an instance waits or is stuck, through the processes that it has called. The engine and the console share this. */

export interface DeployedProcess {
  readonly deploymentId: string;
  readonly processId: string;
}

/** A position lists the call activities from the instance's own process inwards, and then the element itself. */
export type Position = readonly (DeployedProcess & { readonly elementId: string })[];

interface Token {
  readonly id: number;
  readonly scopeId: number;
  readonly elementId: string;
  readonly state: string;
}

/** Both a snapshot and the API's view of it have these fields. */
export interface InstanceTree extends DeployedProcess {
  readonly tokens: readonly Token[];
  readonly scopes: readonly {
    readonly id: number;
    readonly parentId: number | null;
    readonly elementId: string;
    readonly called?: DeployedProcess | null | undefined;
  }[];
  readonly waits: readonly {
    readonly tokenId: number | null;
    readonly idempotencyKey?: string | undefined;
    readonly incident?: string | undefined;
  }[];
}

export function positionsIn(tree: InstanceTree): (token: Pick<Token, 'scopeId' | 'elementId'>) => Position {
  const scopes = new Map(tree.scopes.map((scope) => [scope.id, scope]));
  return (token) => {
    const inner: Position[number][] = [];
    let { elementId } = token;
    for (
      let scope = scopes.get(token.scopeId);
      scope !== undefined;
      scope = scopes.get(scope.parentId ?? -1)
    ) {
      if (!scope.called) continue;
      inner.unshift({
        deploymentId: scope.called.deploymentId,
        processId: scope.called.processId,
        elementId,
      });
      ({ elementId } = scope);
    }
    return [{ deploymentId: tree.deploymentId, processId: tree.processId, elementId }, ...inner];
  };
}

/** A task or a delivery. */
interface Work {
  readonly state: string;
  readonly idempotencyKey: string;
}

/** Returns the tokens that have failed, or that wait for a call with an incident, as when its task or delivery is out of attempts. */
export function stuckTokens({ tokens, waits }: InstanceTree, work: readonly Work[]): readonly Token[] {
  const keys = new Set(work.filter(({ state }) => state !== 'open').map((each) => each.idempotencyKey));
  const ids = new Set(
    waits
      .filter((wait) => wait.incident !== undefined || keys.has(wait.idempotencyKey ?? ''))
      .map((wait) => wait.tokenId),
  );
  return tokens.filter(({ id, state }) => state === 'failed' || ids.has(id));
}
