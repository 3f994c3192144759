/** Says for which person a request is made, and which stored data is certainly theirs. */
import type { Principal } from '../http/access.ts';
import type { Identity } from './identity.ts';

export interface Person {
  /** `completed-by` records this name. */
  readonly name: string;
  /** Data is stored under the first key. Data under any of the keys is certainly this person's. */
  readonly keys: readonly string[];
}

/**
 * Returns the principal itself, or the `user` of a principal with `actsForUsers`, which is null if it names nobody.
 * A portal's name for a person stands for a principal only if that belongs to the tenant and has exactly this name.
 */
export function personOf(
  { authenticator }: Identity,
  principal: Principal,
  tenant: string,
  user: string | null,
): Person | null {
  const { directory } = authenticator;
  const keysOf = (id: string): string[] => {
    const subject = directory.withId(id)?.subject ?? null;
    // The subject comes first, so that its data does not pass to the next subject that is linked to the principal.
    return subject === null ? [id] : [authenticator.idOfSubject(subject), id];
  };
  if (principal.actsForUsers !== true || user === principal.name)
    return { name: principal.name, keys: keysOf(principal.id) };
  if (user === null) return null;
  const named = directory.membersOf(tenant).find(({ name }) => name === user);
  return { name: user, keys: [...(named === undefined ? [] : keysOf(named.id)), `name:${tenant}:${user}`] };
}
