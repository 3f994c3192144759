/** Authentication, principals and the audit log of one engine, as one service. */
import type { Settings } from '../../../config/settings.ts';
import type { Service } from '../../../engine/ports/service.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { ADMIN_KEY_PRINCIPAL, Authenticator } from './authenticator.ts';
import { isEngineKey } from './credentials.ts';
import { OidcProviders, type BrowserLogin } from './oidc.ts';
import { People } from './people.ts';
import { Principals } from './principals.ts';

export interface IdentityOptions {
  readonly settings: Pick<Settings, 'admin' | 'audit' | 'auth'>;
  readonly database: Database;
  /** The `fetch` function for requests to the identity provider. */
  readonly fetch: typeof fetch;
  readonly log: Log;
  /** Returns the tenants of the live deployments. By default there are none. */
  readonly liveTenants?: () => readonly string[];
}

export class Identity implements Service {
  readonly authenticator: Authenticator;
  readonly principals: Principals;
  readonly people: People;
  readonly audit: AuditLog;
  readonly #provider: OidcProviders | null;
  readonly #options: IdentityOptions;

  constructor(options: IdentityOptions) {
    const { settings, database, log } = options;
    const oidc = settings.auth.oidc;
    this.#options = options;
    this.#provider = oidc === null ? null : new OidcProviders(oidc, options.fetch, log);
    this.authenticator = new Authenticator({ settings, database, provider: this.#provider, log });
    const { directory } = this.authenticator;
    this.people = new People(database, directory, oidc?.moreIssuers.flatMap(({ name }) => name ?? []) ?? []);
    this.principals = new Principals(database, directory, this.people, oidc?.groupGrants ?? []);
    this.audit = new AuditLog({
      database,
      log,
      keyHolder: settings.admin.apiKey === null ? null : ADMIN_KEY_PRINCIPAL,
      hasReads: settings.audit.hasReads,
      liveTenants: options.liveTenants ?? (() => []),
    });
  }

  isEngineKey(value: string): boolean {
    return isEngineKey(value, this.#options.settings.admin.apiKey);
  }

  async start(): Promise<void> {
    const { settings, log } = this.#options;
    const { isRequired, directory } = this.authenticator;
    await this.audit.start();
    this.#provider?.start();
    if (!isRequired) return;
    await directory.refresh();
    if (settings.admin.apiKey === null && this.#provider === null && !directory.hasKeys)
      log.warn('auth.locked-out', {
        notice: 'no credential exists yet: set sutra.admin.api-key to create the first principal',
      });
  }

  async stop(): Promise<void> {
    await this.#provider?.stop();
    await this.audit.stop();
    await this.authenticator.directory.stop();
  }

  /** Tells a browser how to log in. @throws EngineError SUTRA.AUTH.PROVIDER_UNAVAILABLE */
  async login(): Promise<{ readonly isAuthRequired: boolean; readonly oidc: BrowserLogin | null }> {
    const { isRequired } = this.authenticator;
    return {
      isAuthRequired: isRequired,
      oidc: isRequired ? ((await this.#provider?.browserLogin()) ?? null) : null,
    };
  }
}
