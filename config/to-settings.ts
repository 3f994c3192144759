/** From the table's flat keys to the nested, deeply frozen object that the parts of the engine take. */
import { parseHandle } from './credential-handles.ts';
import { parseIssuer, type Issuer } from './issuers.ts';
import { parseGroupGrant } from './roles.ts';
import { LOG_LEVELS } from './rows/log.ts';
import { DAY_MS } from './rows/row.ts';
import type { SettingValues } from './schema.ts';
import type { GivenSettings, OidcSettings, Settings } from './settings.ts';
import { parseTenantLimit } from './tenant-limits.ts';

export function toSettings(values: SettingValues, ownReferences: readonly string[]): Settings {
  return deepFreeze({
    http: httpSettings(values),
    packages: {
      secrets: values['sutra.secrets.allow'],
      outbound: values['sutra.outbound.allow'],
      ownReferences,
    },
    datasource: datasourceSettings(values),
    encryption: { keys: values['sutra.encryption.keys'] },
    dataDir: values['sutra.data-dir'],
    deployments: {
      dir: values['sutra.deployments.dir'],
      pollIntervalMs: values['sutra.deployments.poll-interval'],
    },
    externalTask: taskSettings(values),
    matching: matchingSettings(values),
    credentials: credentialSettings(values),
    outbox: {
      tickIntervalMs: values['sutra.outbox.tick-interval'],
      retry: {
        baseDelayMs: values['sutra.outbox.retry.base-delay'],
        maxDelayMs: values['sutra.outbox.retry.max-delay'],
        jitter: values['sutra.outbox.retry.jitter'],
        maxAttempts: values['sutra.outbox.retry.max-attempts'],
      },
    },
    inbox: { retentionMs: values['sutra.inbox.retention'] },
    instance: {
      retentionMs: values['sutra.instance.retention'],
      maxRetentionMs: values['sutra.instance.max-retention'],
      retentionSweepIntervalMs: values['sutra.instance.retention-sweep-interval'],
    },
    history: {
      retentionMs: values['sutra.history.retention'] ?? values['sutra.instance.retention'],
      keepsOldDecisionValues: values['sutra.history.old-decision-values'],
      maxPayloadBytes: values['sutra.history.max-payload-bytes'],
    },
    run: { retentionMs: values['sutra.run.retention'], idleRetentionMs: values['sutra.run.idle-retention'] },
    deadLetter: {
      maxCount: values['sutra.dead-letter.max-count'],
      retentionMs: values['sutra.dead-letter.retention'],
    },
    buffer: bufferCeilings(values),
    intake: {
      maxInFlight: values['sutra.intake.max-in-flight'],
      maxWaitMs: values['sutra.intake.max-wait'],
    },
    tenants: tenantLimits(values),
    feel: costLimits(values),
    limits: { isStrict: values['sutra.limits.strict'] },
    codec: { maxPayloadBytes: values['sutra.codec.max-payload-bytes'] },
    admin: { apiKey: values['sutra.admin.api-key'], isOpen: values['sutra.admin.open'] },
    compat: compatSettings(values),
    auth: { mode: values['sutra.auth.mode'] === 'off' ? 'off' : 'required', oidc: oidcSettings(values) },
    audit: { retentionMs: values['sutra.audit.retention'], hasReads: values['sutra.audit.reads'] },
    ...brokerSettings(values),
    console: { isEnabled: values['sutra.console.enabled'] },
    log: { level: LOG_LEVELS.find((level) => level === values['sutra.log.level']) ?? 'info' },
  });
}

function datasourceSettings(values: SettingValues): Settings['datasource'] {
  return {
    url: values['sutra.datasource.url'],
    poolMax: values['sutra.datasource.pool-max'],
    schema: values['sutra.datasource.schema'],
    idleInTransactionMs: values['sutra.datasource.idle-in-transaction-timeout'],
  };
}

function httpSettings(values: SettingValues): Settings['http'] {
  const { 'sutra.http.tls.cert-file': certFile, 'sutra.http.tls.key-file': keyFile } = values;
  const clientCaFile = values['sutra.http.tls.client-ca-file'];
  return {
    port: values['sutra.http.port'],
    host: values['sutra.http.host'],
    maxHoldMs: values['sutra.http.max-hold'],
    tls: certFile === null || keyFile === null ? null : { certFile, keyFile, clientCaFile },
    corsOrigins: values['sutra.http.cors.origins'],
    allowedHosts: values['sutra.http.allowed-hosts'],
  };
}

function compatSettings(values: SettingValues): Settings['compat'] {
  return {
    camunda7: values['sutra.compat.camunda7'],
    camunda8: values['sutra.compat.camunda8'],
    weave: values['sutra.compat.weave'],
    environment: values['sutra.environment'],
    runsCodeAsTasks: values['sutra.compat.code-as-tasks'],
    ignoresListeners: values['sutra.compat.ignore-listeners'],
    usesTimeToLive: values['sutra.compat.history-time-to-live'],
    translatesScripts: values['sutra.compat.translate-scripts'],
    translatesConnectors: values['sutra.compat.translate-connectors'],
    edition: values['sutra.compat.edition'],
    codeTopic: values['sutra.compat.code-topic'],
  };
}

function credentialSettings(values: SettingValues): NonNullable<Settings['credentials']> {
  return { handles: values['sutra.credentials.handles']?.flatMap((entry) => parseHandle(entry) ?? []) ?? [] };
}

function taskSettings(values: SettingValues): Settings['externalTask'] {
  return {
    defaultLockDurationMs: values['sutra.external-task.default-lock-duration'],
    maxLockDurationMs: values['sutra.external-task.max-lock-duration'],
    maxAsyncResponseTimeoutMs: values['sutra.external-task.max-async-response-timeout'],
    maxTasks: values['sutra.external-task.max-tasks'],
    retries: values['sutra.external-task.retries'],
    maxRetries: values['sutra.external-task.max-retries'],
    retryTimeoutMs: values['sutra.external-task.retry-timeout'],
    maxRetryTimeoutMs: values['sutra.external-task.max-retry-timeout'],
    maxAttempts: values['sutra.external-task.max-attempts'],
    requiresLockToken: values['sutra.external-task.require-lock-token'],
  };
}

function matchingSettings(values: SettingValues): NonNullable<Settings['matching']> {
  return {
    dispatchWaitMs: values['sutra.matching.dispatch-wait'],
    queryTimeoutMs: values['sutra.matching.query-timeout'],
    pingIntervalMs: values['sutra.matching.ping-interval'],
    maxSlotsPerStream: values['sutra.matching.max-slots-per-stream'],
    maxSlots: values['sutra.matching.max-slots'],
  };
}

function oidcSettings(values: SettingValues): OidcSettings | null {
  const { 'sutra.auth.oidc.issuer': issuer, 'sutra.auth.oidc.audience': audience } = values;
  if (issuer === null || audience === null) return null;
  const groupGrants = values['sutra.auth.oidc.group-grants']?.map(parseGroupGrant) ?? [];
  return {
    issuer,
    audience,
    jwksUrl: values['sutra.auth.oidc.jwks-url'],
    clockToleranceMs: values['sutra.auth.oidc.clock-tolerance'],
    groupsClaim: values['sutra.auth.oidc.groups-claim'],
    groupGrants: groupGrants.filter((read) => read !== null),
    nameClaim: values['sutra.auth.oidc.name-claim'],
    clientId: values['sutra.auth.oidc.client-id'],
    scope: values['sutra.auth.oidc.scope'],
    moreAudiences: values['sutra.auth.oidc.more-audiences'] ?? [],
    audienceClaim: values['sutra.auth.oidc.audience-claim'],
    moreIssuers: moreIssuers(values),
  };
}

function tenantLimits(values: SettingValues): NonNullable<Settings['tenants']> {
  return {
    messagesPerMinute: parseTenantLimit(values['sutra.tenants.max-messages-per-minute']),
    liveInstances: parseTenantLimit(values['sutra.tenants.max-live-instances']),
    waitingFetches: parseTenantLimit(values['sutra.tenants.max-waiting-fetches']),
  };
}

export function moreIssuers(values: SettingValues): readonly Issuer[] {
  return values['sutra.auth.oidc.more-issuers']?.flatMap((text) => parseIssuer(text) ?? []) ?? [];
}

/** Settings that have `buffer` stay the same object, by which `entriesOf` knows them. */
export function withBuffer(settings: GivenSettings): Settings {
  if (settings.buffer !== undefined) return settings as Settings;
  return { ...settings, buffer: { maxDurationMs: 30 * DAY_MS, maxCount: 100_000, maxPerKey: 1000 } };
}

function brokerSettings(values: SettingValues): Pick<Settings, 'broker' | 'mqtt'> {
  return {
    broker: { maxWaiting: values['sutra.broker.max-waiting'] },
    mqtt: { replicaName: values['sutra.mqtt.replica-name'] },
  };
}

function bufferCeilings(values: SettingValues): Settings['buffer'] {
  return {
    maxDurationMs: values['sutra.buffer.max-duration'],
    maxCount: values['sutra.buffer.max-count'],
    maxPerKey: values['sutra.buffer.max-per-key'],
  };
}

function costLimits(values: SettingValues): Settings['feel'] {
  return {
    turnUnits: values['sutra.feel.max-turn-cost'],
    evaluationUnits: values['sutra.feel.max-cost'],
    iterations: values['sutra.feel.max-iterations'],
    listSize: values['sutra.feel.max-list-size'],
    depth: values['sutra.feel.max-depth'],
  };
}

function deepFreeze<Value extends object>(value: Value): Value {
  for (const part of Object.values(value) as unknown[]) {
    if (typeof part === 'object' && part !== null) {
      deepFreeze(part);
    }
  }
  return Object.freeze(value);
}
