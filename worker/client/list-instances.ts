/** Lists instances. */
import { CallError } from '../errors.ts';
import { withUpgradeAdvice } from '../http/older-engine.ts';
import { logToConsole, warnOnce } from '../warn-once.ts';
import { checkOptions, placeOf } from './call-options.ts';
import type { ClientCaller } from './client-caller.ts';
import type { InstanceFilter, InstancePage, InstanceSummary } from './client-types.ts';
import { CALLER, type Client } from './client.ts';

export interface InstanceListOptions extends InstanceFilter {
  /** Finds only those at this step. `review/check` names a step of a called flow. */
  readonly elementId?: string;
  /** Finds only those with an open incident, or only the others. */
  readonly stuck?: boolean;
  /** Finds only those that are paused, or only the others. */
  readonly paused?: boolean;
  readonly failureCode?: string;
  readonly failureElement?: string;
  readonly deploymentId?: string;
  readonly createdAfter?: string;
  readonly createdBefore?: string;
  /** A business key, or the value of a correlation key. */
  readonly key?: string;
  readonly aliasName?: string;
  readonly aliasValue?: string;
  readonly ids?: readonly string[];
  readonly idSuffix?: string;
  /** The path at which to look for `value`, such as `order.orderId`. */
  readonly variable?: string;
  readonly value?: string;
  /** The bounds of a range at `variable`, which belong to it: numbers, dates, or instants with an offset. */
  readonly valueFrom?: string;
  readonly valueTo?: string;
  /** Adds `waitsAt` to each instance. */
  readonly waits?: boolean;
  /** Lets the engine end a page early in a large table. */
  readonly partial?: boolean;
}

export interface ListedInstance extends InstanceSummary {
  readonly deploymentId: string;
  /** Each entry lists the calling steps from the outside inwards, and then the step that waits. */
  readonly waitsAt?: readonly (readonly { readonly processId: string; readonly elementId: string }[])[];
}

export interface InstanceList extends InstancePage<ListedInstance> {
  /** They say why a filter may select less than was meant. The client also logs them. */
  readonly warnings?: readonly string[];
}

/**
 * Returns a page of instances, newest first. A page may be short or empty, and only a `nextCursor` of null ends the list.
 * @throws CallError
 */
export async function listInstances(
  client: Pick<Client, 'getRun'>,
  options: InstanceListOptions = {},
): Promise<InstanceList> {
  const caller = Reflect.get(client, CALLER) as ClientCaller | undefined;
  if (caller === undefined) throw new TypeError('listInstances takes a client as its first argument');
  checkOptions('listInstances', options);
  const { signal, ids, ...filter } = options;
  if (ids?.length === 0) return { instances: [], nextCursor: null };
  const query = { ...filter, ids: ids?.join(','), ...placeOf(options, caller.place) };
  const page = await caller.json<InstanceList>({ method: 'GET', path: '/sutra/instances', query, signal });
  // The answer to a path has `warnings` even if there are none. An engine that takes the path for an id selects nothing.
  if (/[/>]/.test(`${filter.elementId ?? ''}${filter.failureElement ?? ''}`) && page.warnings === undefined)
    throw new CallError(withUpgradeAdvice('the engine does not know the paths of steps'), null, 200);
  for (const warning of page.warnings ?? []) warnOnce(logToConsole, warning);
  return page;
}
