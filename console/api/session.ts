/** The session holds the console's user and their permissions. The engine checks every request again. */
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { ApiError, get, request, resumeSession } from './client.ts';
import { hasCredential, setCredential, type Credential } from './credential.ts';
import { finishOidcLogin, type OidcClient } from './oidc.ts';

export type Permission =
  | 'read'
  | 'deployments:read'
  | 'metrics:read'
  | 'user-tasks:read'
  | 'user-tasks:work'
  | 'messages:send'
  | 'instances:write'
  | 'operate'
  | 'reveal'
  | 'deploy'
  | 'admin';

export interface RoleGrant {
  role: string;
  tenant?: string;
  module?: string;
  channels?: readonly string[];
}

export interface Me {
  id: string | null;
  /** The id and the name are null while authentication is off. */
  name: string | null;
  permissions: readonly Permission[];
  isHeld?: boolean;
}

export interface Session {
  isAuthRequired: boolean;
  oidc: OidcClient | null;
  /** The user is null until somebody has signed in. */
  me: Me | null;
  /** The error of the last attempt to sign in. */
  refusal?: Error;
}

export async function loadSession(): Promise<Session> {
  resumeSession();
  const login = await get<Omit<Session, 'me'>>('/sutra/login').catch((error: unknown) => {
    // A key works while the identity provider is down.
    if (!(error instanceof ApiError) || error.code !== 'SUTRA.AUTH.PROVIDER_UNAVAILABLE') throw error;
    return { isAuthRequired: true, oidc: null, refusal: error };
  });
  try {
    if (login.oidc !== null) await finishOidcLogin(login.oidc);
    if (login.isAuthRequired && !hasCredential()) return { ...login, me: null };
    return { ...login, me: await get<Me>('/sutra/me') };
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 401) throw error;
    setCredential(null);
    return { ...login, me: null, refusal: error };
  }
}

/** Tries a new credential, without changing the session. */
export function holderOf({ bearer }: Credential): Promise<Me> {
  return request('GET', '/sutra/me', { headers: { authorization: `Bearer ${bearer}` } });
}

export const MeContext = createContext<Me>({ id: null, name: null, permissions: [] });

export function useCan(permission: Permission): boolean {
  return useContext(MeContext).permissions.includes(permission);
}

/** Returns the user's name, or null while authentication is off. */
export function useName(): string | null {
  return useContext(MeContext).name;
}
