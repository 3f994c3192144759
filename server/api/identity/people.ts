/**
 * Decides who is who in a tenant. A task knows people only by name, so the engine records which account has used each name.
 *
 * W1 Two accounts are one person if they share a principal or a subject.
 * W2 They are two people if they are two principals that both exist, or two subjects of one issuer.
 * W3 Otherwise they may be one person if they share a spelling. Such a doubt refuses a vote, and gives no access.
 * W4 Only the tenant's own principals and records count.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { foldName, type PersonNames } from '../../../definitions/model/user-task.ts';
import type { StatementRunner } from '../../../engine/ports/statement-runner.ts';
import {
  ALL_TENANTS,
  findAccounts,
  recordAccount,
  type Account,
} from '../../../engine/store/identity/accounts.ts';
import type { Caller } from '../http/access.ts';
import type { PrincipalDirectory, StoredPrincipal } from './directory.ts';

type KnownPrincipal = Pick<StoredPrincipal, 'id' | 'name' | 'subject' | 'grants'>;

export class People {
  readonly #database: StatementRunner;
  readonly #directory: PrincipalDirectory;
  readonly #issuerPrefixes: readonly string[];
  readonly #namePrefixes: readonly string[];
  readonly #accounts = new WeakMap<KnownPrincipal, Account>();

  /** @param issuerNames the names of the additional issuers */
  constructor(database: StatementRunner, directory: PrincipalDirectory, issuerNames: readonly string[]) {
    this.#database = database;
    this.#directory = directory;
    this.#issuerPrefixes = issuerNames.map((name) => `${name}:`);
    this.#namePrefixes = ['oidc:', ...this.#issuerPrefixes.map(foldName), ''];
  }

  /** Returns the names that a task of the tenant may have for the person whom the caller names, who may be the caller. */
  async namesOf(caller: Caller, tenant: string, name: string): Promise<PersonNames> {
    const given = this.#accountOf(caller, tenant, name);
    const all = await this.#accountsAround(tenant, given);
    const holdersOf = (held: string): Account[] => all.filter((account) => account.name === held);
    // An operator knows a token's holder only by name.
    const holder = holdersOf(name).find((one, _, holders) => holders.every((other) => isSame(one, other)));
    const person = isOnlyName(given) && holder?.principalId === null ? holder : given;
    const withSame = (some: Account[]): Account[] => [
      ...some,
      ...all.filter((one) => some.some((other) => isSame(one, other))),
    ];
    const selves = withSame([person]);
    const alike = all.filter(
      (one) => selves.some((self) => isAlike(one, self)) && !this.#areTwo(one, person),
    );
    const spellings = new Set([...selves, ...withSame(alike)].flatMap((account) => account.spellings));
    const near = all.filter((account) => spellings.has(this.#spellingOf(account.name)));
    const names = [...new Set([name, ...near.map((account) => account.name)])];
    return {
      name,
      own: names.filter((each) =>
        holdersOf(each).every((one) => isSame(one, person) || (each === name && isOnlyName(one))),
      ),
      spellings: [...spellings].flatMap((spelling) =>
        this.#namePrefixes.map((prefix) => foldName(prefix + spelling)),
      ),
      others: names.filter(
        (each) => each !== name && holdersOf(each).every((one) => this.#areTwo(one, person)),
      ),
    };
  }

  /** Records who has this name. Call it before a process gets the name, so that a crash leaves no vote without its record. */
  async record(caller: Caller, tenant: string, name: string): Promise<void> {
    const account = this.#accountOf(caller, tenant, name);
    // A portal's customers leave no record. A name that resembles a principal's does, as a later principal may take it.
    if (isOnlyName(account) && !this.#membersOf(tenant).some((member) => isAlike(member, account))) return;
    await recordAccount(this.#database, tenant, account);
  }

  /** Records a principal before its name or subject changes, because earlier releases have recorded no votes. */
  async recordFormer(transaction: StatementRunner, principal: KnownPrincipal): Promise<void> {
    const tenants = new Set(principal.grants.map(({ tenant }) => tenant ?? ALL_TENANTS));
    for (const tenant of tenants.size === 0 ? [ALL_TENANTS] : tenants)
      await recordAccount(transaction, tenant, this.#ofPrincipal(principal));
  }

  /** Returns the last time at which another principal or subject worked under the caller's name, or -Infinity. */
  async namesakeSeenAtMs(caller: Caller, tenant: string, name: string): Promise<number> {
    const person = this.#accountOf(caller, tenant, name);
    const namesakes = (await findAccounts(this.#database, person.spellings)).filter(
      (row) => row.tenant === tenant && row.name === name && !isOnlyName(row) && !isSame(row, person),
    );
    return Math.max(...namesakes.map(({ usedAt }) => usedAt.getTime()));
  }

  #accountOf({ principal, authority }: Caller, tenant: string, name: string): Account {
    if (principal?.name !== name)
      return (
        this.#membersOf(tenant).find((member) => member.name === name) ?? this.#account(name, null, null)
      );
    const stored = this.#directory.withId(principal.id);
    return authority?.kind === 'token'
      ? this.#account(name, stored?.id ?? null, authority.subject, authority.name)
      : this.#account(name, principal.id, stored?.subject ?? null);
  }

  /** Lists the tenant's principals and the records that may concern the account. A subject has its present principal. */
  async #accountsAround(tenant: string, account: Account): Promise<Account[]> {
    const members = this.#membersOf(tenant);
    const alike = [account, ...members.filter((member) => isAlike(member, account))];
    const rows = await findAccounts(
      this.#database,
      alike.flatMap(({ spellings }) => spellings),
    );
    const recorded = rows
      .filter((row) => row.tenant === tenant || row.tenant === ALL_TENANTS)
      .map((row) => ({
        ...row,
        principalId: row.principalId ?? this.#directory.linkedTo(row.subject ?? '')?.id ?? null,
      }));
    return [...members, ...recorded];
  }

  #areTwo(one: Account, other: Account): boolean {
    if (isSame(one, other)) return false;
    if ([one, other].every(({ principalId }) => this.#directory.withId(principalId ?? '') !== undefined))
      return true;
    const issuerOf = (subject: string): number =>
      this.#issuerPrefixes.findIndex((prefix) => subject.startsWith(prefix));
    return (
      one.subject !== null && other.subject !== null && issuerOf(one.subject) === issuerOf(other.subject)
    );
  }

  #membersOf(tenant: string): Account[] {
    return this.#directory.membersOf(tenant).map((principal) => this.#ofPrincipal(principal));
  }

  #ofPrincipal(principal: KnownPrincipal): Account {
    return getOrAdd(this.#accounts, principal, () =>
      this.#account(principal.name, principal.id, principal.subject),
    );
  }

  #account(name: string, principalId: string | null, subject: string | null, claimedName = name): Account {
    const texts = [name, principalId, subject, claimedName].filter((text) => text !== null);
    return {
      name,
      principalId,
      subject,
      spellings: [...new Set(texts.map((text) => this.#spellingOf(text)))],
    };
  }

  #spellingOf(name: string): string {
    const folded = foldName(name);
    return folded.slice(this.#namePrefixes.find((prefix) => folded.startsWith(prefix))?.length);
  }
}

function isOnlyName({ principalId, subject }: Account): boolean {
  return principalId === null && subject === null;
}

function isSame({ principalId, subject }: Account, other: Account): boolean {
  return (
    (principalId !== null && principalId === other.principalId) ||
    (subject !== null && subject === other.subject)
  );
}

function isAlike({ spellings }: Account, other: Account): boolean {
  return spellings.some((spelling) => other.spellings.includes(spelling));
}
