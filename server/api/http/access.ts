/** The request pipeline's interface to callers. `server/api/identity` implements it. */
import type { IncomingMessage } from 'node:http';
import { EngineError } from '../../../base/engine-error.ts';
import type { RoleGrant } from '../../../config/roles.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Grant } from './grants.ts';

export interface Principal {
  /** The id is always a UUID, even for the admin key and for a token without a linked principal. */
  readonly id: string;
  readonly name: string;
  /** The principal's groups, which are matched against the candidate groups of user tasks. */
  readonly groups: readonly string[];
  readonly grants: readonly RoleGrant[];
  /** The principal completes user tasks in the name of other people, as a portal does. */
  readonly actsForUsers?: true;
}

/** Identifies a credential without containing its secret. Background work stores it, to check the caller's rights again later. */
export type Authority =
  | { readonly kind: 'adminKey' }
  | { readonly kind: 'key'; readonly digest: string }
  | {
      readonly kind: 'token';
      readonly issuerName?: string;
      readonly subject: string;
      readonly name: string;
      readonly nameFault?: NameFault;
      readonly groups: readonly string[];
    };

/** Says why a token's claim, the configured `name-claim`, does not name its holder. */
export interface NameFault {
  readonly kind: 'absent' | 'unverified';
  readonly claim: string;
}

export interface Caller {
  /** There is no principal while authentication is off, nor on a public route. */
  readonly principal: Principal | null;
  /** Identifies the caller's credential. It is null whenever `principal` is. */
  readonly authority: Authority | null;
  /** @throws EngineError with status 401 or 403, unless the caller has the grant somewhere */
  authorize(grant: Grant): void;
  /** Returns the scope in which the caller has the grant. Call `authorize` first for a grant that is not the route's own. */
  scope(grant: Grant): Scope;
}

/** Whether the caller has the grant somewhere. While authentication is off, some grants need the admin key. */
export function holds(caller: Caller, grant: Grant): boolean {
  try {
    caller.authorize(grant);
    return true;
  } catch (error) {
    if (error instanceof EngineError) return false;
    throw error;
  }
}

/** A caller, plus the means for the request pipeline to notice that its credential has changed. */
export interface Session extends Caller {
  /** The credential was revoked or has expired, or its grants have changed. Authenticate again to learn which. */
  readonly hasEnded: boolean;
  /** A signal that aborts when `disconnected` does or the session ends. */
  signalWith(disconnected: AbortSignal): AbortSignal;
}

/** A route's requirements of its callers. */
export interface Guard {
  /** The caller needs this grant. There is no default, so that no route is open by accident. */
  readonly grant: Grant;
  /** The route needs a principal even while authentication is off. */
  readonly isAuthRequired?: true;
}

/**
 * Identifies the caller. It returns a promise only if it must query the database or the identity provider.
 * @throws EngineError SUTRA.AUTH.UNAUTHENTICATED, or a 503 when the credential cannot be checked
 */
export type Authenticate = (request: IncomingMessage, guard: Guard) => Session | Promise<Session>;
