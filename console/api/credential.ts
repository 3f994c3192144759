/**
 * The person's key or access token, and the renewal of a token (RFC 6749 §6). They are kept for this tab and its duplicates,
 * and never in a cookie, so no other site can use them.
 *
 * A token is renewed only while the console is in use, so the provider's limit on idle sessions still applies to a hidden tab.
 */
import { SharedSession, type Lineage } from './shared-session.ts';

const CREDENTIAL = 'sutra.credential';
const RENEWAL = 'sutra.renewal';
const TIMEOUT_MS = 10_000;
/** Another tab is given this long to pass on its credential, before it is asked again. */
const ANSWER_MS = 100;
/** A provider that has not answered is asked again after this time. */
export const RETRY_MS = 3_000;

export interface TokenClient {
  clientId: string;
  tokenEndpoint: string;
}

interface Renewal extends TokenClient {
  /** This is null if the provider gave none. */
  refreshToken: string | null;
  /** The time is by the wall clock, which also runs while the computer sleeps. */
  obtainedAt: number;
  lifeMs: number | null;
  /** The console of an earlier release stored none. */
  lineage?: Lineage;
}

export interface Credential {
  bearer: string;
  renewal?: Renewal;
}

interface TokenAnswer {
  access_token?: string;
  refresh_token?: string;
  expires_in?: number | string;
  error?: string;
  error_description?: string;
}

/** The provider has refused a request, and would refuse it again. */
class ProviderRefusal extends Error {}

let renewing: Promise<Error | null> | null = null;
let failure: { error: Error; retryAt: number } | null = null;
let shared: SharedSession<Credential> | null = null;

export function setCredential(credential: Credential | null): void {
  failure = null;
  sessionStorage.removeItem(RENEWAL);
  if (credential === null) sessionStorage.removeItem(CREDENTIAL);
  else sessionStorage.setItem(CREDENTIAL, credential.bearer);
  if (credential?.renewal) sessionStorage.setItem(RENEWAL, JSON.stringify(credential.renewal));
  shareSession();
}

/** Joins the tabs that have the same sign-in as this one. Call it when the page loads. */
export function shareSession(): void {
  const renewal = storedRenewal();
  if (shared?.id !== renewal?.lineage?.id) {
    shared?.leave();
    shared = null;
  }
  if (renewal === null) return;
  const { lineage = { id: crypto.randomUUID(), channel: crypto.randomUUID(), turn: 0 } } = renewal;
  sessionStorage.setItem(RENEWAL, JSON.stringify({ ...renewal, lineage }));
  const offer = (): Credential | null => {
    const [bearer, own] = [storedBearer(), storedRenewal()];
    return bearer !== null && own?.lineage?.id === lineage.id ? { bearer, renewal: own } : null;
  };
  shared ??= new SharedSession(lineage, offer, takeIfNewer);
  shared.holdTurn(lineage.turn);
}

/** The person may have signed out, or in again, since the renewal began. */
function takeIfNewer(credential: Credential): void {
  const [own, offered] = [storedRenewal()?.lineage, credential.renewal?.lineage];
  if (own !== undefined && offered?.id === own.id && offered.turn > own.turn) setCredential(credential);
}

export function storedBearer(): string | null {
  return sessionStorage.getItem(CREDENTIAL);
}

export function hasCredential(): boolean {
  return storedBearer() !== null;
}

function storedRenewal(): Renewal | null {
  return JSON.parse(sessionStorage.getItem(RENEWAL) ?? 'null') as Renewal | null;
}

/** Renews a token after half of its life. It waits for the new one only if the old one is about to expire. */
export async function renewIfDue(): Promise<void> {
  if (usedShare() > 0.9) await renew();
  else if (usedShare() > 0.5) void renew();
}

function usedShare(): number {
  const renewal = storedRenewal();
  return renewal?.lifeMs ? (Date.now() - renewal.obtainedAt) / renewal.lifeMs : 0;
}

/** Resolves with the reason of a failure, or else with null. Callers share one request, because a refresh token may work only once. */
export function renew(): Promise<Error | null> {
  if (failure !== null && performance.now() < failure.retryAt) return Promise.resolve(failure.error);
  return (renewing ??= renewInTurn().finally(() => (renewing = null)));
}

async function renewInTurn(): Promise<Error | null> {
  const [session, bearer] = [shared, storedBearer()];
  if (session === null) return null;
  return session.alone(async () => {
    const deadline = performance.now() + TIMEOUT_MS;
    while (await session.isSpent(storedRenewal()?.lineage?.turn ?? Infinity)) {
      if (performance.now() > deadline) return new Error('another tab has renewed it, and does not answer');
      session.send(null);
      await new Promise((resolve) => setTimeout(resolve, ANSWER_MS));
    }
    const isRenewed = storedBearer() !== bearer && usedShare() <= 0.5;
    return isRenewed || shared !== session ? null : renewStored(session);
  });
}

async function renewStored(session: SharedSession<Credential>): Promise<Error | null> {
  const [bearer, renewal] = [storedBearer(), storedRenewal()];
  if (renewal?.lineage === undefined) return null;
  if (renewal.refreshToken === null)
    return new Error(
      'the provider gave no refresh token, for which sutra.auth.oidc.scope may need offline_access',
    );
  const grant = { grant_type: 'refresh_token', refresh_token: renewal.refreshToken };
  const result = await requestToken(renewal, grant).catch((error: unknown) => error as Error);
  if (result instanceof Error) {
    if (storedBearer() !== bearer) return null;
    failure = {
      error: result,
      retryAt: result instanceof ProviderRefusal ? Infinity : performance.now() + RETRY_MS,
    };
    return result;
  }
  const lineage = { ...renewal.lineage, turn: renewal.lineage.turn + 1 };
  const renewed = { ...result, renewal: { ...result.renewal, lineage } };
  session.send(renewed);
  takeIfNewer(renewed);
  return null;
}

/** @throws Error whose message is the provider's reason */
export async function requestToken(
  { clientId, tokenEndpoint }: TokenClient,
  grant: Readonly<Record<string, string>>,
): Promise<Required<Credential>> {
  const obtainedAt = Date.now();
  const body = new URLSearchParams({ ...grant, client_id: clientId });
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await fetch(tokenEndpoint, { method: 'POST', body, signal }).catch(() => {
    throw new Error(`the provider did not answer, or does not allow requests from ${location.origin}`);
  });
  const answer = ((await response.json().catch(() => null)) ?? {}) as TokenAnswer;
  if (typeof answer.access_token !== 'string') {
    const reason = answer.error_description ?? answer.error ?? `the provider answered ${response.status}`;
    const isFinal = answer.error !== undefined && response.status < 500 && response.status !== 429;
    throw isFinal ? new ProviderRefusal(reason) : new Error(reason);
  }
  const refreshToken = answer.refresh_token ?? grant['refresh_token'] ?? null;
  const lifeMs = Number(answer.expires_in) * 1_000 || null;
  return {
    bearer: answer.access_token,
    renewal: { clientId, tokenEndpoint, refreshToken, obtainedAt, lifeMs },
  };
}
