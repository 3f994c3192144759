/** Starts and signals from outside: what the request means among all that is deployed, then the work itself. */
import type { DeploymentRegistry } from '../engine/deployments/registry.ts';
import type { LiveDeployment } from '../engine/deployments/routing.ts';
import { requireTenant, requireWholeTenant } from '../engine/deployments/scope-checks.ts';
import { conditionalStartsOf, processToStart, tenantOf } from '../engine/deployments/start-points.ts';
import type { ProcessStarts } from '../engine/intake/process-starts.ts';
import { throwSignal } from '../engine/intake/throw-signal.ts';
import { isInScope, type Scope } from '../engine/ports/scope.ts';
import type { Database } from '../engine/store/driver/database.ts';
import type { StartCommands } from './api/services.ts';

export interface StartCommandOptions {
  readonly database: Database;
  readonly registry: Pick<DeploymentRegistry, 'live' | 'refuseNewer'>;
  readonly starts: Pick<ProcessStarts, 'startProcess' | 'startByConditions'>;
  /** Called after a commit that put signals on their way. */
  readonly wakeSignals: () => void;
}

export function startCommands({
  database,
  registry,
  starts,
  wakeSignals,
}: StartCommandOptions): StartCommands {
  const live = (scope: Scope): readonly LiveDeployment[] =>
    scope === null
      ? registry.live()
      : registry.live().filter(({ model }) => isInScope(scope, model.identity));
  return {
    startProcess: async (request, variables, idempotencyKey, scope, requester) => {
      const deployments = live(scope);
      const isKnown = deployments.some(
        ({ state, model }) => state === 'active' && model.processes.has(request.processId),
      );
      if (!isKnown || request.module !== null) registry.refuseNewer(request.tenant, request.module, scope);
      return starts.startProcess(processToStart(deployments, request), variables, idempotencyKey, requester);
    },
    startByConditions: async (tenant, variables, idempotencyKey, scope, { trace }) => {
      const deployments = live(scope);
      const whose = tenantOf(deployments, tenant);
      if (whose === null) return { started: [], failed: [], isDuplicate: false };
      requireTenant(scope, whose);
      const conditional = conditionalStartsOf(deployments, whose);
      return starts.startByConditions(whose, conditional, variables, idempotencyKey, trace);
    },
    throwSignal: async (tenant, name, payload, idempotencyKey, scope, { trace }) => {
      const whose = tenantOf(live(scope), tenant);
      if (whose === null) return { instances: 0, starts: 0, isDuplicate: false };
      requireWholeTenant(scope, whose);
      const thrown = await throwSignal(database, {
        tenant: whose,
        name,
        payload,
        idempotencyKey,
        ...(trace && { trace }),
      });
      if (!thrown.isDuplicate && thrown.instances + thrown.starts > 0) wakeSignals();
      return thrown;
    },
  };
}
