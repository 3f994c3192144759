/** The routes of runs and of contracts share these fields, and the rule for the module that a request means. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import type { TaskLimits } from '../../../../channels/pull/task-limits.ts';
import type { Value } from '../../../../definitions/data/values/value.ts';
import { MAX_BACKOFF_ATTEMPTS, MAX_BACKOFF_MS } from '../../../../definitions/model/backoff.ts';
import { isLabel, LABEL_RULE } from '../../../../definitions/package/identity.ts';
import { requirePlace } from '../../../../engine/deployments/scope-checks.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import type { ChannelAddress } from '../../../../engine/runs/channel-package.ts';
import type { NamedChannel, RunChannels } from '../../../../engine/runs/run-channels.ts';
import { orNull } from '../request-fields.ts';
import { count, duration } from '../tasks/task-requests.ts';

const label = orNull(z.string().refine(isLabel, `must be ${LABEL_RULE}`));

export const moduleFields = {
  tenant: label.describe("Default: the caller's only tenant, else `default`."),
  module: label.describe("Default: the caller's only module, else `default`."),
};

/** These are the fields of a request that also names a channel. */
export const jobModuleFields = {
  tenant: label.describe(
    "Default: that of the only package that declares the channel, else the caller's only tenant, else `default`.",
  ),
  module: label.describe(
    "Default: that of the only package that declares the channel, else the caller's only module, else `default`.",
  ),
};

export const anyValue = z.custom<Value>((value) => value !== undefined, 'is required');

export const attemptTimeout = duration({ min: 1, max: MAX_BACKOFF_MS, maxKey: null });

export function attemptCount({ retries }: TaskLimits): z.ZodType<number> {
  return count({
    min: 1,
    get max() {
      return Math.min(Math.max(retries.max, 1), MAX_BACKOFF_ATTEMPTS);
    },
    get maxKey() {
      return retries.max < MAX_BACKOFF_ATTEMPTS ? retries.maxKey : null;
    },
  });
}

interface Module {
  readonly tenant: string;
  readonly module: string;
}

/** Fills in a request's missing tenant or module from the caller's scope. @throws EngineError SUTRA.TENANT.AMBIGUOUS */
export function moduleOf(given: Readonly<Record<keyof Module, string | null>>, scope: Scope): Module {
  const tenant = given.tenant ?? theOnly('tenant', scope?.map((entry) => entry.tenant) ?? []);
  const ofTenant = scope?.filter((entry) => (entry.tenant ?? tenant) === tenant) ?? [];
  return {
    tenant,
    module:
      given.module ??
      theOnly(
        'module',
        ofTenant.map((entry) => entry.module),
      ),
  };
}

export interface JobPlace {
  readonly address: ChannelAddress;
  /** The job would go here if no other module declared its channel. It is null if that is `address`, or no place of the caller. */
  readonly usual: ChannelAddress | null;
}

/** Finds the module of a job, within the caller's scope. @throws EngineError SUTRA.TENANT.AMBIGUOUS, SUTRA.AUTH.FORBIDDEN */
export async function placeOfJob(
  channels: RunChannels,
  named: NamedChannel,
  scope: Scope,
): Promise<JobPlace> {
  const byGrants = (): ChannelAddress => ({ channel: named.channel, ...moduleOf(named, scope) });
  const usual = unlessAmbiguous(byGrants);
  const placed = await channels.place(named, usual, scope);
  if (placed !== null)
    return { address: placed, usual: usual !== null && isInScope(scope, usual) ? usual : null };
  const address = usual ?? byGrants();
  requirePlace(scope, address);
  return { address, usual: null };
}

function unlessAmbiguous(find: () => ChannelAddress): ChannelAddress | null {
  try {
    return find();
  } catch (error) {
    if (error instanceof EngineError) return null;
    throw error;
  }
}

/** Returns the only tenant or module that is granted, and throws if there are several. A null (any) counts as `default`. */
function theOnly(field: keyof Module, granted: readonly (string | null)[]): string {
  const names = new Set(granted.map((name) => name ?? 'default'));
  const [first = 'default'] = names;
  if (names.size <= 1) return first;
  throw new EngineError(
    'SUTRA.TENANT.AMBIGUOUS',
    `the caller has grants in more than one ${field}; name the ${field}`,
  );
}

/** A run has no channel, so a grant for some channels of its module reaches it. It then covers only the jobs on those. */
export function withoutChannels(scope: Scope): Scope {
  return scope?.map((entry) => ({ ...entry, channels: null })) ?? null;
}
