/**
 * The requests that a path has taken and not answered, by their ids. A token carries those of its path, oldest first.
 *
 * A new scope's tokens begin with the requests of the scope's owner, and a token that is removed hands its own to that owner.
 * The branches of a fork each get a copy, and a join unites them. `semantics/replies.ts` says which of them a reply answers.
 */
import { MAX_OPEN_REQUESTS } from '../../../definitions/model/paths.ts';
import type { LiveScope, LiveToken } from './live-state.ts';

/** The id of the request that has started the instance. */
export const START_REQUEST = 'start';

const ONLY_START: readonly string[] = [START_REQUEST];

export function requestsOf(token: LiveToken | null): readonly string[] {
  return token?.requests ?? ONLY_START;
}

export function unite(older: readonly string[], newer: readonly string[]): readonly string[] {
  return [...new Set([...older, ...newer])].slice(-MAX_OPEN_REQUESTS);
}

export function forgetRequests(token: LiveToken, answeredIds: readonly string[]): void {
  const open = requestsOf(token);
  if (open.some((id) => answeredIds.includes(id)))
    token.requests = open.filter((id) => !answeredIds.includes(id));
}

/** Lets `heir` carry the requests of a path that ends. */
export function inheritRequests(heir: LiveToken | null, ended: LiveToken): void {
  if (heir === null) return;
  if (heir.requests !== ended.requests) heir.requests = unite(requestsOf(heir), requestsOf(ended));
}

/** Collects the requests of all paths in an activity or scope, for the handler of an event there. Null means only the start. */
export function requestsWithin(holder: LiveToken | LiveScope): readonly string[] | null {
  const isScope = 'tokens' in holder;
  let all = isScope ? (holder.owner?.requests ?? null) : holder.requests;
  for (const inner of (isScope ? holder.tokens : holder.childScopes) ?? []) {
    const own = requestsWithin(inner);
    if (own !== null && own !== all) all = unite(all ?? ONLY_START, own);
  }
  return all;
}
