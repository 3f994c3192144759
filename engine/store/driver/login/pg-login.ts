/**
 * Reads the database's user and password anew for each connection, so that they can rotate. PostgreSQL checks a password only at
 * the login, so open connections are replaced only for another user (`replaced-user.ts`).
 */
import { asError } from '../../../../base/as-error.ts';
import { isSecretReference, parseDatabaseUrl, type DatabaseUrl } from '../../../../base/database-url.ts';
import { EngineError } from '../../../../base/engine-error.ts';
import { within } from '../../../../base/within.ts';
import type { Log } from '../../../telemetry/observe.ts';

/** Returns the password for a new connection, or a user with a password. The engine waits for it as long as for a connection. */
export type DatabasePassword = () => GivenLogin | Promise<GivenLogin>;

type GivenLogin = string | { readonly user: string; readonly password: string };

export type Login = Pick<DatabaseUrl, 'user' | 'password'>;

export interface LoginSources {
  /** A URL, or a reference to a secret that holds one. */
  readonly url: string;
  /** A reference to a secret that replaces the URL's password. */
  readonly password?: string | null | undefined;
  /** This function replaces the passwords of both other sources. */
  readonly databasePassword?: DatabasePassword | undefined;
  readonly secrets?:
    | { resolve(reference: string): { ok: true; secret: string } | { ok: false; message: string } }
    | undefined;
}

/** Returns the URL as it is now. @throws EngineError SUTRA.STORE.URL_INVALID */
export function currentUrl(sources: LoginSources): string {
  return isSecretReference(sources.url) ? secretOf(sources, 'url', sources.url) : sources.url;
}

function secretOf({ secrets }: LoginSources, setting: string, reference: string): string {
  const found = secrets?.resolve(reference) ?? { ok: false, message: 'this program has no secrets' };
  if (found.ok) return found.secret;
  throw new EngineError('SUTRA.STORE.URL_INVALID', `sutra.datasource.${setting}: ${found.message}`);
}

/** @param first the URL with which the database was opened. Only the user and password of a later one count. */
export function loginReader(
  sources: LoginSources,
  first: DatabaseUrl,
  limitMs: number,
  log: Log,
): () => Promise<Login> {
  let knownPlace = placeOf(first);
  return async () => {
    const parsed = parseDatabaseUrl(currentUrl(sources));
    if (!parsed.ok) throw new Error(`sutra.datasource.url cannot be read: ${parsed.message}`);
    const { user, password } = parsed.url;
    if (placeOf(parsed.url) !== knownPlace) {
      knownPlace = placeOf(parsed.url);
      const notice =
        'the URL has changed in more than its user and password; the rest applies after a restart';
      log.warn('database.url-changed', { notice });
    }
    if (sources.databasePassword !== undefined)
      return { user, ...(await ask(sources.databasePassword, limitMs)) };
    return { user, password: sources.password ? secretOf(sources, 'password', sources.password) : password };
  };
}

/** Returns `currentUser` of a target. It never calls a program's function, which may create a user at each call. */
export function userReader(sources: LoginSources): (() => string | null) | undefined {
  if (sources.databasePassword !== undefined) return () => null;
  if (!isSecretReference(sources.url)) return undefined;
  return () => {
    const found = sources.secrets?.resolve(sources.url);
    const parsed = found?.ok === true ? parseDatabaseUrl(found.secret) : null;
    return parsed?.ok === true ? parsed.url.user : null;
  };
}

function placeOf({ hosts, database, parameters }: DatabaseUrl): string {
  return JSON.stringify([
    hosts,
    database,
    [...parameters].filter(([name]) => name !== 'user' && name !== 'password'),
  ]);
}

const LATE = Symbol('late');

/** Its errors have no code, because a code such as ECONNREFUSED would be taken for the database's own. */
async function ask(
  databasePassword: DatabasePassword,
  limitMs: number,
): Promise<{ user?: string; password: string }> {
  const given = await within(limitMs, Promise.resolve().then(databasePassword), LATE).catch(
    (error: unknown) => {
      throw new Error(`databasePassword failed: ${asError(error).message}`);
    },
  );
  if (given === LATE) throw new Error(`databasePassword did not answer within ${limitMs} ms`);
  if (typeof given === 'string') return { password: given };
  const { user, password } = Object(given) as Partial<Record<keyof Login, unknown>>;
  if (typeof user !== 'string' || typeof password !== 'string')
    throw new Error('databasePassword must return a string, or an object with a user and a password');
  return { user, password };
}
