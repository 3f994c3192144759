/** The request pipeline's interface to callers. `server/api/identity` implements it. */
import type { IncomingMessage } from 'node:http';
import type { RoleGrant } from '../../../config/roles.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Grant } from './grants.ts';

export interface Principal {
  /** A UUID, also for the admin key and for a token without a linked principal. */
  readonly id: string;
  readonly name: string;
  /** Matched against the candidate groups of user tasks. */
  readonly groups: readonly string[];
  readonly grants: readonly RoleGrant[];
}

/** Names a credential without being one, so that work which outlives its request can be stored and checked again. */
export type Authority =
  | { readonly kind: 'adminKey' }
  | { readonly kind: 'key'; readonly digest: string }
  | {
      readonly kind: 'token';
      readonly issuerName?: string;
      readonly subject: string;
      readonly name: string;
      readonly groups: readonly string[];
    };

export interface Caller {
  /** There is no principal while authentication is off, nor on a public route. */
  readonly principal: Principal | null;
  /** It is null whenever `principal` is. */
  readonly authority: Authority | null;
  /** @throws EngineError with status 401 or 403, unless the caller has the grant somewhere */
  authorize(grant: Grant): void;
  /** Returns the scope in which the caller has the grant. Call `authorize` first for a grant that is not the route's own. */
  scope(grant: Grant): Scope;
}

/** A caller as the pipeline sees it. */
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
 * A promise only if the database or the identity provider has to be asked.
 * @throws EngineError SUTRA.AUTH.UNAUTHENTICATED, or a 503 when the credential cannot be checked
 */
export type Authenticate = (request: IncomingMessage, guard: Guard) => Session | Promise<Session>;
