/** Lists the people to whom a tenant's tasks can be assigned, and warns of any other name. */
import { foldName } from '../../../definitions/model/user-task.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { listAccounts } from '../../../engine/store/identity/accounts.ts';
import { listCompleters } from '../../../engine/store/team-counts.ts';
import type { Identity } from './identity.ts';

/** Both limits are guesses. A person beyond them only causes a needless warning. */
const MAX_ACCOUNTS = 10_000;
const MAX_COMPLETED_TASKS = 5_000;

const WORKING_ROLES = ['user', 'operator', 'admin'];

interface Reader {
  readonly database: Database;
  readonly identity: Identity;
}

/** Returns the sorted names of the principals that can do the tenant's tasks, and of the other people who have worked there. */
export async function knownPeople(
  { database, identity }: Reader,
  tenant: string,
): Promise<readonly string[]> {
  const { directory } = identity.authenticator;
  const accounts = await listAccounts(database, tenant, MAX_ACCOUNTS);
  const names = await listCompleters(database, tenant, MAX_COMPLETED_TASKS);
  // A name that a principal or a subject has given up reaches nobody.
  for (const { name, principalId, subject } of accounts)
    if ((principalId ?? subject) !== null) names.delete(name);
  for (const { name } of directory.membersOf(tenant)) names.delete(name);
  const latest = new Map(accounts.toReversed().map((account) => [account.subject, account]));
  for (const [subject, { name, principalId }] of latest) {
    if (subject === null) continue;
    const linked = directory.linkedTo(subject);
    if (linked === undefined ? principalId === null : !linked.isDisabled) names.add(linked?.name ?? name);
  }
  return [...new Set([...workingPrincipals(identity, tenant), ...names])].sort();
}

/**
 * Warns if tasks of these modules may not reach the assignee. Without authentication anybody may come, so only a similar name
 * is a reason to warn.
 */
export async function assigneeWarnings(
  services: Reader,
  tenant: string,
  name: string,
  modules: readonly string[],
): Promise<readonly string[]> {
  const works = (module?: string): boolean =>
    workingPrincipals(services.identity, tenant, module).includes(name);
  if (works())
    return modules
      .filter((module) => !works(module))
      .map(
        (module) =>
          `${JSON.stringify(name)} has no role for the tasks of the module ${module}, so they may be in nobody's inbox.`,
      );
  const known = await knownPeople(services, tenant);
  if (known.includes(name)) return [];
  const bare = (each: string): string => foldName(each).replace(/^[^:]*:/, '');
  const similar = known.find((each) => bare(each) === bare(name));
  if (similar === undefined && !services.identity.authenticator.isRequired) return [];
  const advice =
    similar === undefined
      ? 'Check the name. A person without a principal is known only after their first task.'
      : `Did you mean ${JSON.stringify(similar)}?`;
  return [
    `${JSON.stringify(name)} is not known in the tenant ${tenant}, so the task may be in nobody's inbox. ${advice}`,
  ];
}

/** @param module without it, a role in any module counts */
function workingPrincipals({ authenticator }: Identity, tenant: string, module?: string): readonly string[] {
  if (!authenticator.isRequired) return [];
  return authenticator.directory
    .membersOf(tenant)
    .filter(({ isDisabled, actsForUsers }) => !isDisabled && !actsForUsers)
    .filter(({ grants }) =>
      grants.some(
        (grant) =>
          WORKING_ROLES.includes(grant.role) &&
          (grant.tenant ?? tenant) === tenant &&
          (module === undefined || (grant.module ?? module) === module),
      ),
    )
    .map(({ name }) => name);
}
