/**
 * An instance is held while a deployment that it runs on does not compile, or while its snapshot does not fit the compiled model.
 * This file has the refusals, and knows which modules have held instances. `watch.ts` raises the incidents.
 *
 * H1 Every turn of a held instance is refused as retryable, so its snapshot stays as it is.
 * H2 While a module's active deployment does not compile, the module takes no message and no start.
 * H3 A message that finds no receiver in a module with held instances is refused in the same way, because it may be for one.
 */
import { EngineError, type Finding } from '../../../base/engine-error.ts';
import { isInScope, type Scope } from '../../ports/scope.ts';
import { HOLD_CODES, MISFIT, UNREADABLE, type ModuleName } from '../../store/holds.ts';
import type { DeploymentRow } from '../../store/queries/deployments.ts';
import type { Misfit } from './misfit.ts';

type HoldCode = typeof UNREADABLE | typeof MISFIT;

const NO_RECEIVER_CODES: ReadonlySet<string> = new Set([
  'SUTRA.INBOUND.CHANNEL_UNKNOWN',
  'SUTRA.INBOUND.NO_SUBSCRIBER',
  'SUTRA.INBOUND.NOT_CORRELATED',
]);

export function isHold(error: unknown): error is EngineError & { readonly code: HoldCode } {
  return error instanceof EngineError && HOLD_CODES.has(error.code);
}

function remedyFor(deploymentId: string): string {
  return `Get the files with "sutra deployment download ${deploymentId} <folder>", correct them, and run "sutra deployment repair ${deploymentId} <folder>".`;
}

export function unreadableRefusal(deploymentId: string, findings: readonly Finding[]): EngineError {
  const first = findings.find(({ severity }) => severity === 'error');
  const { file = 'the package', line } = first?.place ?? {};
  const place = line === undefined ? file : `${file}:${line}`;
  const cause = first === undefined ? '' : `: ${place}: ${first.message.replace(/\.$/, '')}`;
  const message = `Deployment ${deploymentId} no longer compiles${cause}. ${remedyFor(deploymentId)}`;
  return new EngineError(UNREADABLE, message, { attributes: { deploymentId, retryable: true } });
}

export function misfitRefusal(instanceId: string, misfit: Misfit): EngineError {
  const { deploymentId, processId, elementId, file, expected } = misfit;
  const where = `${file ?? `process ${processId}`} of deployment ${deploymentId}`;
  let cause = `runs the process ${processId}, which no file of deployment ${deploymentId} has`;
  if (elementId !== null)
    cause =
      expected === null
        ? `needs the element ${elementId}, which ${where} lacks`
        : `needs the element ${elementId} to be ${expected}, which it is not in ${where}`;
  return new EngineError(MISFIT, `The instance ${cause}. ${remedyFor(deploymentId)}`, {
    attributes: { instanceId, deploymentId, retryable: true },
  });
}

/** A sender learns neither ids nor anything of the files. */
function senderRefusal(code: HoldCode): EngineError {
  const cause = code === UNREADABLE ? 'a deployment that no longer compiles' : 'an instance that is held';
  const message = `The request may be meant for ${cause}. Nothing was changed; send it again after an operator's repair.`;
  return new EngineError(code, message, { attributes: { retryable: true } });
}

export class Holds {
  /** The live deployments that do not compile. The registry sets them. */
  unreadable: readonly DeploymentRow[] = [];
  /** The modules in which an instance does not fit. The watch sets them. */
  misfitModules: readonly ModuleName[] = [];
  /** The watch listens for changes of the deployments, and for instances that a turn has found not to fit. */
  onChange: (instanceId?: string) => void = () => undefined;

  modules(): readonly ModuleName[] {
    return [...this.unreadable, ...this.misfitModules];
  }

  /** A null module stands for any. */
  hasUnreadable(tenant: string, module: string | null): boolean {
    return this.unreadable.some((row) => row.tenant === tenant && row.module === (module ?? row.module));
  }

  /** A null tenant or module stands for any (H2). @throws EngineError SUTRA.DEPLOYMENT.UNREADABLE */
  refuseActive(tenant: string | null, module: string | null, scope: Scope = null): void {
    for (const row of this.unreadable) {
      const isMeant = row.tenant === (tenant ?? row.tenant) && row.module === (module ?? row.module);
      if (isMeant && row.state === 'active' && isInScope(scope, row)) throw senderRefusal(UNREADABLE);
    }
  }

  /** Refuses a message that any module of the tenant may catch, as only the models could tell. @throws EngineError SUTRA.DEPLOYMENT.UNREADABLE */
  refuseUnaddressed(tenant: string | null, scope: Scope = null): void {
    if (this.unreadable.some((row) => row.tenant === (tenant ?? row.tenant) && isInScope(scope, row)))
      throw senderRefusal(UNREADABLE);
  }

  /** Returns the refusal for a message without a receiver (H3), or null if nothing is held. A null name stands for any. */
  refusalIn(tenant: string | null, module: string | null): EngineError | null {
    const isMeant = (held: ModuleName): boolean =>
      held.tenant === (tenant ?? held.tenant) && held.module === (module ?? held.module);
    if (this.unreadable.some(isMeant)) return senderRefusal(UNREADABLE);
    return this.misfitModules.some(isMeant) ? senderRefusal(MISFIT) : null;
  }

  /** Replaces a refusal that says that a message has no receiver (H3). */
  orHold(refusal: EngineError, { tenant, module }: ModuleName): EngineError {
    return (NO_RECEIVER_CODES.has(refusal.code) ? this.refusalIn(tenant, module) : null) ?? refusal;
  }

  /** Runs a search for a message's receivers, and replaces its refusal as `orHold` does. */
  finding<Found>(name: ModuleName, find: () => Found): Found {
    try {
      return find();
    } catch (error) {
      throw error instanceof EngineError ? this.orHold(error, name) : error;
    }
  }
}
