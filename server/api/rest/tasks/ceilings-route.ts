/** The ceilings, with what workers ask for and use. See docs/reference/monitoring.md. */
import { MEASURED_CEILINGS } from '../../../../channels/pull/monitoring/ceiling-use.ts';
import {
  ceilingKeys,
  ceilingOf,
  formatCeiling,
  type CeilingKey,
  type Reload,
} from '../../../../config/ceilings.ts';
import { packageExcesses } from '../../../../definitions/package/over-ceilings.ts';
import { isInScope, type Scope } from '../../../../engine/ports/scope.ts';
import {
  KEPT_HOURS,
  type CeilingReading,
  type ExcessSource,
} from '../../../../engine/store/workers/ceiling-use.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import * as about from '../concerns.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';

export const ceilingsRoute = defineRoute({
  method: 'GET',
  path: '/sutra/ceilings',
  concerns: about.nothing,
  showsNoPayloads: true,
  grant: 'read',
  operationId: 'listCeilings',
  tag: 'releases and workers',
  summary:
    'The ceilings of this replica; and over all replicas, what workers ask for and use, who was refused, and what exceeds one.',
  query: {
    hours: q.integer(
      { minimum: 0, maximum: KEPT_HOURS, default: 24 },
      'The period: the present hour, and so many before it.',
    ),
  },
  answers: { 200: jsonDoc('The ceilings that SIGHUP reads again.', 'CeilingList') },
  handle: async ({ query, scope }, services) => {
    const { ceilingUse, settings, lastReload } = services;
    const reading = await ceilingUse.read(scope, query.hours);
    const exceeded = [...deployedExcesses(services, scope), ...reading.exceeded];
    const ceilings = ceilingKeys.map((key) => ceilingView(key, ceilingOf(settings, key), reading, exceeded));
    // Only a caller without a scope sees the last reload, because its errors quote the installation's settings file.
    return jsonAnswer(200, {
      ceilings,
      lastReload: scope === null ? reloadView(lastReload()) : null,
    });
  },
});

/** A package has no count and no time, and is listed for as long as it is active. */
type Exceeded = Omit<ExcessSource, 'count' | 'lastAt'> & Partial<ExcessSource>;

function deployedExcesses({ deployments, settings }: Services, scope: Scope): Exceeded[] {
  return deployments.live().flatMap(({ state, model }) => {
    const { tenant, module } = model.identity;
    if (state !== 'active' || !isInScope(scope, { tenant, module })) return [];
    return packageExcesses(model, settings.externalTask).map(({ setting: name, source, amount: most }) => ({
      name,
      tenant,
      module,
      source,
      most,
    }));
  });
}

function ceilingView(
  key: CeilingKey,
  value: number,
  { spreads, refused }: CeilingReading,
  exceeded: readonly Exceeded[],
): unknown {
  const show = (amount: number | null): string | null =>
    amount === null ? null : formatCeiling(key, amount);
  const spreadOf = (kind: string) => spreads.find((spread) => spread.name === key && spread.kind === kind);
  const [asked, used] = ['asked', 'used'].map((kind) => {
    const { count = 0, p50 = null, p95 = null, max = null } = spreadOf(kind) ?? {};
    return MEASURED_CEILINGS.includes(key) ? { count, p50: show(p50), p95: show(p95), max: show(max) } : null;
  });
  return {
    key,
    value: show(value),
    asked,
    used,
    exceeded: exceeded.flatMap(({ name, most, count = null, lastAt, ...source }) =>
      name === key ? { ...source, mostAsked: show(most), count, lastAt: lastAt?.toISOString() ?? null } : [],
    ),
    refusedCount: spreadOf('refused')?.count ?? 0,
    refused: refused.flatMap(({ name, most, lastAt, ...caller }) =>
      name === key ? { ...caller, mostAsked: show(most), lastAt: lastAt.toISOString() } : [],
    ),
  };
}

function reloadView(reload: Reload | null): unknown {
  return reload && { ...reload, changed: reload.changed.map(({ key, value }) => ({ key, value })) };
}
