/**
 * The settings as embedding programs see them. Programs build values of these types, so the types keep the shape in which
 * they were released. The field of a later setting is therefore optional.
 */
import type { CredentialHandle } from './credential-handles.ts';
import type { Issuer } from './issuers.ts';
import { loadSettings as load, type LoadedSettings as Loaded, type LoadOptions } from './load.ts';
import type { GroupGrant } from './roles.ts';
import type { LogLevel } from './rows/log.ts';
import type { TenantLimit } from './tenant-limits.ts';

/** The checked, frozen settings. Durations are milliseconds. */
export interface Settings {
  readonly http: {
    readonly port: number;
    readonly host: string;
    readonly maxHoldMs: number;
    readonly maxFollowers?: number;
    /** Without this, the engine serves plain HTTP. */
    readonly tls?: {
      readonly certFile: string;
      readonly keyFile: string;
      readonly clientCaFile: string | null;
    } | null;
    readonly corsOrigins?: readonly string[] | null;
    readonly allowedHosts?: readonly string[] | null;
  };
  /** These lists say what packages may use. A null list allows everything, or nothing if authentication is required. */
  readonly packages?: {
    readonly secrets: readonly string[] | null;
    readonly outbound: readonly string[] | null;
    /** The secret references that occur in the engine's own settings. No package may use them. */
    readonly ownReferences?: readonly string[];
  };
  readonly datasource: {
    /** A URL, or a reference to a secret that holds one. */
    readonly url: string | null;
    /** A reference to the secret that holds the password, such as `secret:db-password`. Default: the URL's password. */
    readonly password?: string | null;
    readonly poolMax: number;
    /** The PostgreSQL schema of the engine's tables. Default: the URL's `search_path`, else `public`. */
    readonly schema?: string | null;
    /** PostgreSQL ends a session that is idle in a transaction for this long. Default: ten seconds. */
    readonly idleInTransactionMs?: number;
    readonly raiseFormat?: 'on-use' | 'by-command';
  };
  /** `keys` is the resolved list, and is never printed. Without keys, nothing is encrypted. */
  readonly encryption?: { readonly keys: string | null };
  /** The embedded database's directory, or `memory:`. */
  readonly dataDir: string;
  readonly deployments: { readonly dir: string | null; readonly pollIntervalMs: number };
  readonly externalTask: {
    readonly defaultLockDurationMs: number;
    readonly maxLockDurationMs: number;
    readonly maxAsyncResponseTimeoutMs: number;
    readonly maxTasks: number;
    readonly retries: number;
    readonly maxRetries: number;
    readonly retryTimeoutMs: number;
    readonly maxRetryTimeoutMs: number;
    /** This limits how many locks in a row may expire without an outcome. Null means that there is no limit. */
    readonly maxAttempts: number | null;
    /** If true, a worker's report must carry its lock token. Default: false. */
    readonly requiresLockToken?: boolean;
    /** Locks last at least this long after an outage of the database. Default: 0, for no grace. */
    readonly outageGraceMs?: number;
    /** If true, every request over a ceiling is refused, as with `sutra.ceilings.enforce`. Default: false. */
    readonly enforcesCeilings?: boolean;
    readonly maxPublishedBytes?: number;
    readonly maxPublishRate?: number;
  };
  /** These settings concern streams and queries. If they are absent, the defaults apply. */
  readonly matching?: {
    readonly dispatchWaitMs: number;
    readonly queryTimeoutMs: number;
    readonly pingIntervalMs: number;
    readonly maxSlotsPerStream: number;
    readonly maxSlots: number;
  };
  /** Without this, no credential can be leased. */
  readonly credentials?: { readonly handles: readonly CredentialHandle[] };
  readonly outbox: {
    readonly tickIntervalMs: number;
    readonly retry: {
      readonly baseDelayMs: number;
      readonly maxDelayMs: number;
      readonly jitter: boolean;
      /** The most attempts to deliver an outgoing message, or null for no limit. */
      readonly maxAttempts: number | null;
    };
  };
  readonly inbox: { readonly retentionMs: number };
  readonly instance: {
    readonly retentionMs: number;
    readonly retentionSweepIntervalMs: number;
    readonly maxRetentionMs?: number;
    readonly isPacked?: boolean;
  };
  /** Without this, runs are kept for ever. */
  readonly run?: {
    readonly retentionMs: number;
    readonly idleRetentionMs: number;
    readonly refusesMisplacedJobs?: boolean;
  };
  /** `retentionMs` is never less than that of instances. */
  readonly history: {
    readonly retentionMs: number;
    readonly maxPayloadBytes: number;
    readonly keepsOldDecisionValues?: boolean;
  };
  readonly deadLetter: { readonly maxCount: number; readonly retentionMs: number };
  /** Ceilings on messages that come before an instance waits for them. */
  readonly buffer: { readonly maxDurationMs: number; readonly maxCount: number; readonly maxPerKey: number };
  readonly intake: { readonly maxInFlight: number; readonly maxWaitMs: number };
  /** A limit that is absent or null applies to no tenant. */
  readonly tenants?: {
    readonly messagesPerMinute: TenantLimit | null;
    readonly liveInstances: TenantLimit | null;
    readonly waitingFetches: TenantLimit | null;
  };
  /** These limit the cost of expressions, like `CostLimits` of definitions/feel. */
  readonly feel: {
    readonly turnUnits: number;
    readonly evaluationUnits: number;
    readonly iterations: number;
    readonly listSize: number;
    readonly depth: number;
  };
  /** By default the limits are not strict. */
  readonly limits?: { readonly isStrict: boolean };
  readonly codec: { readonly maxPayloadBytes: number };
  readonly admin: {
    /** The admin API key itself, or null. It is never printed. */
    readonly apiKey: string | null;
    readonly isOpen: boolean;
  };
  /** Without this, authentication is off. */
  readonly auth?: { readonly mode: 'off' | 'required'; readonly oidc: OidcSettings | null };
  /** Without this, the entries of the audit log are kept for ever. */
  readonly audit?: { readonly retentionMs: number; readonly hasReads?: boolean };
  readonly broker?: { readonly maxWaiting: number };
  /** Without this, the replica has no MQTT sessions of its own. */
  readonly mqtt?: { readonly replicaName: string | null };
  /** By default the web console is served. */
  readonly console?: { readonly isEnabled: boolean; readonly url?: string | null };
  /** The lowest level that is logged. Default: `info`. */
  readonly log?: { readonly level: LogLevel };
  /** These settings say which APIs of other systems are served. */
  readonly compat: {
    readonly camunda7: boolean;
    readonly camunda8: boolean;
    /** The version of Camunda whose answers `/v2` gives: `8.8` or `8.9`. Without it, that depends on the edition and the caller. */
    readonly camunda8Version?: string | null;
    readonly weave?: boolean;
    /** This names the installation in the paths of the Weave worker protocol. Default: `default`. */
    readonly environment?: string;
    readonly runsCodeAsTasks?: boolean;
    readonly ignoresListeners?: boolean;
    readonly usesTimeToLive?: boolean;
    readonly translatesScripts?: boolean;
    readonly translatesConnectors?: boolean;
    /** The one topic for all tasks that replace a model's code. Without it, each piece of code has its own topic. */
    readonly codeTopic?: string | null;
    readonly edition?: number | null;
  };
}

/** A program may build its settings itself, and those of release 0.1.0 have no `buffer`. */
export type GivenSettings = Omit<Settings, 'buffer'> & Partial<Pick<Settings, 'buffer'>>;

export interface OidcSettings {
  readonly issuer: string;
  readonly audience: string;
  readonly jwksUrl: string | null;
  readonly clockToleranceMs: number;
  readonly groupsClaim: string | null;
  readonly groupGrants: readonly GroupGrant[];
  readonly nameClaim: string;
  readonly clientId: string | null;
  readonly scope: string;
  readonly moreAudiences?: readonly string[];
  /** The token claim that holds the audience. Default: `aud`. */
  readonly audienceClaim?: string;
  /** Known signing keys are trusted this much longer while the provider cannot be reached. Default: 0. */
  readonly outageToleranceMs?: number;
  readonly moreIssuers?: readonly Issuer[];
}

export interface LoadedSettings extends Omit<Loaded, 'settings'> {
  readonly settings: Settings;
}

/** @throws ConfigError SUTRA.CONFIG.INVALID with every error in the file and the environment */
export function loadSettings(options: LoadOptions = {}): LoadedSettings {
  return load(options);
}
