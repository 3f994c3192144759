/** Limits on the work that requests and expressions may cause. */
import { isTenantLimitEntry, parseTenantLimit, TENANT_LIMIT_FORM } from '../tenant-limits.ts';
import { TIMER_MAX_MS, type SettingRows } from './row.ts';

const forEachTenant = {
  kind: 'list',
  entry: TENANT_LIMIT_FORM,
  isEntry: isTenantLimitEntry,
  convert: parseTenantLimit,
  default: null,
} as const;

export const limitRows = {
  'sutra.limits.strict': {
    field: 'limits.isStrict',
    kind: 'boolean',
    default: 'false',
    meaning:
      'Lower the limits on bodies, instances and packages, so that several of the largest fit into the heap at once and ' +
      'none keeps other requests waiting for long. Set it if you do not trust all senders.',
  },
  'sutra.intake.max-in-flight': {
    field: 'intake.maxInFlight',
    kind: 'integer',
    default: '10000',
    min: 1,
    max: 1_000_000,
    meaning:
      'The most messages that this replica has taken in and not yet committed. Further ones get 429 with Retry-After. ' +
      'Completions, timers and commands are refused at twice as many.',
  },
  'sutra.intake.max-wait': {
    field: 'intake.maxWaitMs',
    kind: 'duration',
    default: 'PT2S',
    minMs: 1,
    maxMs: TIMER_MAX_MS,
    meaning:
      'A message that would wait longer than this for its place in a commit is refused: 429 with Retry-After.',
  },
  'sutra.tenants.max-messages-per-minute': {
    field: 'tenants.messagesPerMinute',
    ...forEachTenant,
    meaning:
      'The most messages, starts, signals and jobs that a tenant may send in a minute, to all replicas together. Further ones get 429 with Retry-After.',
  },
  'sutra.tenants.max-live-instances': {
    field: 'tenants.liveInstances',
    ...forEachTenant,
    meaning: 'The most running and failed instances of a tenant. A further start from outside gets 429.',
  },
  'sutra.tenants.max-waiting-fetches': {
    field: 'tenants.waitingFetches',
    ...forEachTenant,
    meaning:
      "The most fetches and streams that a tenant's workers may have open on each replica. It needs `sutra.auth.mode: required`.",
  },
  'sutra.feel.max-turn-cost': {
    field: 'feel.turnUnits',
    kind: 'integer',
    default: '12000000',
    min: 100_000,
    max: 2_000_000_000,
    meaning:
      'The most work that an instance may do between two waits, for all expressions, decisions and elements, in units of 20 to 40 ns. Nothing ' +
      'else runs meanwhile. Over it the instance fails with SUTRA.CORE.COST_LIMIT, and can be retried.',
  },
  'sutra.feel.max-cost': {
    field: 'feel.evaluationUnits',
    kind: 'integer',
    default: '5000000',
    min: 10_000,
    max: 2_000_000_000,
    meaning: 'The most work for one expression or decision, in the units of `sutra.feel.max-turn-cost`.',
  },
  'sutra.feel.max-iterations': {
    field: 'feel.iterations',
    kind: 'integer',
    default: '100000',
    min: 100,
    max: 100_000_000,
    meaning:
      'The most elements that one expression may go through: with `for`, `some`, `every` and filters, nested ones ' +
      'multiplied.',
  },
  'sutra.feel.max-list-size': {
    field: 'feel.listSize',
    kind: 'integer',
    default: '1000000',
    min: 100,
    max: 100_000_000,
    meaning: 'The most elements of a list that an expression makes.',
  },
  'sutra.feel.max-depth': {
    field: 'feel.depth',
    kind: 'integer',
    default: '256',
    min: 10,
    max: 500,
    meaning: 'How deep lists and contexts may nest in the result of an expression.',
  },
  'sutra.codec.max-payload-bytes': {
    field: 'codec.maxPayloadBytes',
    kind: 'integer',
    default: '10485760',
    min: 1,
    max: 268_435_456,
    meaning: 'The largest body that is read, in bytes. A channel may lower it with `payload-cap-bytes`.',
  },
} as const satisfies SettingRows;
