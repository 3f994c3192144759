/** Rules over two settings. A start with values that contradict each other is refused. */
import { parseEncryptionKeys } from '../base/encryption-keys.ts';
import { isLoopback } from '../base/http/loopback.ts';
import { formatDuration } from '../base/iso8601.ts';
import type { Issuer } from './issuers.ts';
import { authRows } from './rows/auth.ts';
import type { SettingKey, SettingValues } from './schema.ts';
import { repeatedTenant } from './tenant-limits.ts';

/** A rule over two keys, or over the content of a secret. Its function returns an error message, or null if all is well. */
export interface Contradiction {
  readonly keys: readonly [SettingKey, ...SettingKey[]];
  readonly check: (values: SettingValues) => string | null;
}

export const contradictions: readonly Contradiction[] = [
  {
    keys: ['sutra.encryption.keys'],
    check: (values) => {
      const parsed = parseEncryptionKeys(values['sutra.encryption.keys']);
      return parsed.ok ? null : parsed.message;
    },
  },
  atMost(
    'sutra.external-task.default-lock-duration',
    'sutra.external-task.max-lock-duration',
    formatDuration,
    'a worker that names no lock duration would always be refused',
  ),
  atMost(
    'sutra.external-task.retries',
    'sutra.external-task.max-retries',
    String,
    'every parked task would start over the ceiling',
  ),
  atMost(
    'sutra.external-task.retry-timeout',
    'sutra.external-task.max-retry-timeout',
    formatDuration,
    'a worker that names no retry timeout would always be refused',
  ),
  atMost(
    'sutra.outbox.retry.base-delay',
    'sutra.outbox.retry.max-delay',
    formatDuration,
    'the first wait would already be over the longest one',
  ),
  atMost(
    'sutra.feel.max-cost',
    'sutra.feel.max-turn-cost',
    String,
    'an expression could never use what it may cost',
  ),
  {
    keys: ['sutra.instance.retention', 'sutra.history.retention'],
    check: ({ 'sutra.instance.retention': instance, 'sutra.history.retention': history }) =>
      history !== null && instance !== null && history < instance
        ? `sutra.history.retention ${formatDuration(history)} is less than sutra.instance.retention ` +
          `${formatDuration(instance)}: an instance would be shown without what happened to it`
        : null,
  },
  needs(
    'sutra.history.retention',
    'sutra.instance.retention',
    'a history stays as long as its instance, which is then for ever',
  ),
  needs('sutra.http.tls.cert-file', 'sutra.http.tls.key-file', 'a certificate needs its key'),
  needs('sutra.http.tls.key-file', 'sutra.http.tls.cert-file', 'a key needs its certificate'),
  needs(
    'sutra.http.tls.client-ca-file',
    'sutra.http.tls.cert-file',
    'clients can present a certificate only over TLS',
  ),
  {
    keys: ['sutra.admin.open', 'sutra.http.host'],
    check: (values) =>
      values['sutra.admin.open'] && !isLoopback(values['sutra.http.host'])
        ? `sutra.admin.open is true on the host ${values['sutra.http.host']}, which other machines can reach: ` +
          'set sutra.admin.api-key instead, or listen on 127.0.0.1'
        : null,
  },
  {
    keys: ['sutra.admin.open', 'sutra.admin.api-key'],
    check: (values) =>
      values['sutra.admin.open'] && values['sutra.admin.api-key'] !== null
        ? 'sutra.admin.open is true and sutra.admin.api-key is set: the key would protect nothing; remove one of them'
        : null,
  },
  {
    keys: ['sutra.admin.open', 'sutra.auth.mode'],
    check: (values) =>
      values['sutra.admin.open'] && values['sutra.auth.mode'] === 'required'
        ? 'sutra.admin.open is true and sutra.auth.mode is required: set sutra.admin.api-key instead'
        : null,
  },
  needs(
    'sutra.auth.oidc.issuer',
    'sutra.auth.oidc.audience',
    'a token meant for another service would be accepted',
  ),
  ...(['audience', 'more-audiences', 'more-issuers', 'jwks-url', 'groups-claim', 'client-id'] as const).map(
    (name) => needs(`sutra.auth.oidc.${name}`, 'sutra.auth.oidc.issuer', 'no token would be accepted'),
  ),
  {
    keys: ['sutra.auth.oidc.group-grants', 'sutra.auth.oidc.groups-claim'],
    check: (values) =>
      values['sutra.auth.oidc.group-grants'] !== null &&
      values['sutra.auth.oidc.groups-claim'] === null &&
      moreIssuers(values).every(({ groupsClaim }) => groupsClaim === null)
        ? 'sutra.auth.oidc.group-grants is set without sutra.auth.oidc.groups-claim: nobody would be in a group'
        : null,
  },
  {
    keys: ['sutra.auth.oidc.more-issuers', 'sutra.auth.oidc.issuer'],
    check: (values) => {
      const words = moreIssuers(values).flatMap(({ name, issuer }) => [name, issuer]);
      const twice = [values['sutra.auth.oidc.issuer'], ...words].find(
        (word, at, all) => all.indexOf(word) < at,
      );
      return typeof twice === 'string' ? `sutra.auth.oidc.more-issuers names ${twice} a second time` : null;
    },
  },
  ...(['messages-per-minute', 'live-instances', 'waiting-fetches'] as const).map((name): Contradiction => {
    const key = `sutra.tenants.max-${name}` as const;
    return {
      keys: [key],
      check: (values) => {
        const reason = repeatedTenant(values[key]);
        return reason === null ? null : `${key} ${reason}`;
      },
    };
  }),
  {
    keys: ['sutra.tenants.max-waiting-fetches', 'sutra.auth.mode'],
    check: (values) =>
      values['sutra.auth.mode'] !== 'required' &&
      values['sutra.tenants.max-waiting-fetches']?.[0] !== undefined
        ? 'sutra.tenants.max-waiting-fetches is set while sutra.auth.mode is off: only its principal says whose a fetch is'
        : null,
  },
];

type NumberKey = { [Key in SettingKey]: SettingValues[Key] extends number ? Key : never }[SettingKey];

function atMost(
  low: NumberKey,
  high: NumberKey,
  print: (value: number) => string,
  reason: string,
): Contradiction {
  return {
    keys: [low, high],
    check: (values) =>
      values[low] > values[high]
        ? `${low} ${print(values[low])} exceeds ${high} ${print(values[high])}: ${reason}`
        : null,
  };
}

function needs(key: SettingKey, needed: SettingKey, reason: string): Contradiction {
  return {
    keys: [key, needed],
    check: (values) =>
      values[key] !== null && values[needed] === null ? `${key} is set without ${needed}: ${reason}` : null,
  };
}

function moreIssuers(values: SettingValues): readonly Issuer[] {
  return authRows['sutra.auth.oidc.more-issuers'].convert(values['sutra.auth.oidc.more-issuers']);
}
