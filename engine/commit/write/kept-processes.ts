/** Tells which ended instances are left to the sweep of retention, where `sutra.instance.retention` deletes the others at their end. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { LiveDeployment } from '../../deployments/routing.ts';

export interface ProcessName {
  readonly tenant: string;
  readonly module: string;
  readonly processId: string;
}

const known = new WeakMap<readonly LiveDeployment[], ReadonlySet<string>>();

/** Whether any live version gives the process a retention. */
export function hasLiveRetention(live: readonly LiveDeployment[], process: ProcessName): boolean {
  return getOrAdd(known, live, () => new Set(live.flatMap(namesWithRetention))).has(nameOf(process));
}

function namesWithRetention({ model }: LiveDeployment): string[] {
  return [...(model.retention?.keys() ?? [])].map((processId) => nameOf({ ...model.identity, processId }));
}

function nameOf({ tenant, module, processId }: ProcessName): string {
  return `${tenant}/${module}/${processId}`;
}
