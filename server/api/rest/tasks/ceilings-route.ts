/** The ceilings, with what workers ask for and use. See docs/reference/monitoring.md. */
import { MEASURED_CEILINGS } from '../../../../channels/pull/monitoring/ceiling-use.ts';
import {
  ceilingKeys,
  ceilingOf,
  formatCeiling,
  type CeilingKey,
  type Reload,
} from '../../../../config/ceilings.ts';
import { KEPT_HOURS, type CeilingReading } from '../../../../engine/store/workers/ceiling-use.ts';
import { jsonAnswer } from '../../http/answer.ts';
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
    'The ceilings of this replica; and over all replicas, what workers ask for and use, and who was refused.',
  query: {
    hours: q.integer(
      { minimum: 0, maximum: KEPT_HOURS, default: 24 },
      'The period: the present hour, and so many before it.',
    ),
  },
  answers: { 200: jsonDoc('The ceilings that SIGHUP reads again.', 'CeilingList') },
  handle: async ({ query, scope }, { ceilingUse, settings, lastReload }) => {
    const reading = await ceilingUse.read(scope, query.hours);
    const ceilings = ceilingKeys.map((key) => ceilingView(key, ceilingOf(settings, key), reading));
    // Only a caller without a scope sees the last reload, because its errors quote the installation's settings file.
    return jsonAnswer(200, { ceilings, lastReload: scope === null ? reloadView(lastReload()) : null });
  },
});

function ceilingView(key: CeilingKey, value: number, { spreads, refused }: CeilingReading): unknown {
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
    refusedCount: spreadOf('refused')?.count ?? 0,
    refused: refused.flatMap(({ name, most, lastAt, ...caller }) =>
      name === key ? { ...caller, mostAsked: show(most), lastAt: lastAt.toISOString() } : [],
    ),
  };
}

function reloadView(reload: Reload | null): unknown {
  return reload && { ...reload, changed: reload.changed.map(({ key, value }) => ({ key, value })) };
}
