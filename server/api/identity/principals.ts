/**
 * What an administrator does with principals and keys. `scope` is where the caller is an administrator.
 *
 * P1 An administrator with a scope sees and changes only principals whose grants all lie within it, and gives no grant
 *    outside it. So no key that it can create is stronger than its own.
 * P2 Only an administrator without a scope links subjects, which belong to the whole installation.
 * P3 A linked principal lends its name and groups to a token, whose groups may have grants anywhere. So only an
 *    administrator whose scope covers all group grants may rename, regroup, disable, enable or delete it, or change
 *    its `actsForUsers`.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { newId } from '../../../base/new-id.ts';
import { formatGrant, type GroupGrant, type RoleGrant } from '../../../config/roles.ts';
import { covers, type Scope } from '../../../engine/ports/scope.ts';
import type { StatementRunner } from '../../../engine/ports/statement-runner.ts';
import type { Connection, Database } from '../../../engine/store/driver/database.ts';
import * as store from '../../../engine/store/identity/principals.ts';
import {
  decodeCursor,
  encodeCursor,
  type Page,
  type PageRequest,
} from '../../../engine/store/queries/list.ts';
import { ADMIN_KEY_PRINCIPAL } from './authenticator.ts';
import { digestOf, newKey } from './credentials.ts';
import type { PrincipalDirectory } from './directory.ts';
import type { People } from './people.ts';

/** Principals are limited because every replica holds all of them in memory, and reloads them after each change. */
export const MAX_PRINCIPALS = 10_000;
export const MAX_KEYS = 20;

export type PrincipalFields = store.PrincipalFields<RoleGrant>;
type PrincipalRow = store.PrincipalRow<RoleGrant>;

export class Principals {
  readonly #database: Database;
  readonly #directory: PrincipalDirectory;
  readonly #people: People;
  readonly #groupGrants: readonly GroupGrant[];

  constructor(
    database: Database,
    directory: PrincipalDirectory,
    people: People,
    groupGrants: readonly GroupGrant[],
  ) {
    this.#groupGrants = groupGrants;
    this.#database = database;
    this.#directory = directory;
    this.#people = people;
  }

  async list(scope: Scope, name: string | null, { limit, cursor }: PageRequest): Promise<Page<PrincipalRow>> {
    const [afterName = ''] = cursor === null ? [] : decodeCursor('list_principals', cursor, [/^\P{Cc}+$/u]);
    const all = await store.listPrincipals<RoleGrant>(this.#database, afterName);
    const found = all.filter((row) => isManaged(scope, row) && (name === null || row.name === name));
    const last = found.length > limit ? found[limit - 1] : undefined;
    return {
      rows: found.slice(0, limit),
      nextCursor: last ? encodeCursor('list_principals', [last.name]) : null,
    };
  }

  get(scope: Scope, id: string): Promise<PrincipalRow> {
    return requirePrincipal(this.#database, scope, id);
  }

  create(scope: Scope, fields: PrincipalFields): Promise<PrincipalRow> {
    return this.#change((transaction) => write(transaction, scope, newId(), fields, null));
  }

  update(scope: Scope, id: string, changes: Partial<PrincipalFields>): Promise<PrincipalRow> {
    return this.#change(async (transaction) => {
      const before = await requirePrincipal(transaction, scope, id);
      const after = { ...before, ...changes };
      const lent = ({ name, groups, isDisabled, actsForUsers }: PrincipalFields): string =>
        JSON.stringify([name, groups.toSorted(), isDisabled, actsForUsers]);
      if (lent(after) !== lent(before)) this.#requireWholeIdentity(scope, before);
      if (after.name !== before.name || after.subject !== before.subject)
        await this.#people.recordFormer(transaction, before);
      return write(transaction, scope, id, after, before.subject);
    });
  }

  /** Removes the principal together with its keys. */
  remove(scope: Scope, id: string): Promise<PrincipalRow> {
    return this.#change(async (transaction) => {
      const before = await requirePrincipal(transaction, scope, id);
      this.#requireWholeIdentity(scope, before);
      await store.deletePrincipal(transaction, id);
      return before;
    });
  }

  async listKeys(scope: Scope, principalId: string): Promise<readonly store.KeyRow[]> {
    await requirePrincipal(this.#database, scope, principalId);
    return store.listPrincipalKeys(this.#database, principalId);
  }

  /** Creates a key and returns its secret, which cannot be read again later. It also deletes the principal's expired keys. */
  createKey(
    scope: Scope,
    principalId: string,
    expiresAt: Date | null,
  ): Promise<store.KeyRow & { key: string }> {
    return this.#change(async (transaction) => {
      const { name } = await requirePrincipal(transaction, scope, principalId);
      await store.deleteExpiredKeys(transaction, principalId);
      if ((await store.listPrincipalKeys(transaction, principalId)).length >= MAX_KEYS)
        throw limitReached(`${name} has ${MAX_KEYS} keys`, MAX_KEYS);
      const key = newKey();
      const hash = Buffer.from(digestOf(key), 'hex');
      const row = await store.insertPrincipalKey(transaction, { id: newId(), principalId, hash, expiresAt });
      if (row !== null) return { ...row, key };
      throw new EngineError('SUTRA.HTTP.FIELD_INVALID', 'expiresAt is in the past', {
        attributes: { field: 'expiresAt' },
      });
    });
  }

  revokeKey(scope: Scope, principalId: string, keyId: string): Promise<void> {
    return this.#change(async (transaction) => {
      const { name } = await requirePrincipal(transaction, scope, principalId);
      if (await store.deletePrincipalKey(transaction, principalId, keyId)) return;
      throw new EngineError('SUTRA.PRINCIPAL.KEY_NOT_FOUND', `${name} has no key ${keyId}`);
    });
  }

  /** Refuses a change to a linked principal unless the administrator's scope covers all group grants (P3). */
  #requireWholeIdentity(scope: Scope, { name, subject }: PrincipalFields): void {
    if (subject === null || this.#groupGrants.every(({ grant }) => covers(scope, grant))) return;
    throw new EngineError(
      'SUTRA.AUTH.FORBIDDEN',
      `${name} is linked to an identity that may have grants outside your scope; you can change only its grants and keys`,
    );
  }

  async #change<Result>(work: (transaction: Connection) => Promise<Result>): Promise<Result> {
    const result = await store.changePrincipals(this.#database, work);
    await this.#directory.catchUp();
    return result;
  }
}

/** A principal without grants belongs to no tenant, and so to no administrator with a scope. */
function isManaged(scope: Scope, { grants }: PrincipalFields): boolean {
  return scope === null || (grants.length > 0 && grants.every((grant) => covers(scope, grant)));
}

async function requirePrincipal(runner: StatementRunner, scope: Scope, id: string): Promise<PrincipalRow> {
  const row = await store.readPrincipal<RoleGrant>(runner, id);
  if (row !== null && isManaged(scope, row)) return row;
  throw new EngineError('SUTRA.PRINCIPAL.NOT_FOUND', `there is no principal ${id}`);
}

async function write(
  transaction: Connection,
  scope: Scope,
  id: string,
  fields: PrincipalFields,
  subjectBefore: string | null,
): Promise<PrincipalRow> {
  if (!isManaged(scope, fields)) {
    const outside = fields.grants.find((grant) => !covers(scope, grant));
    const what = outside === undefined ? 'a principal without grants' : `the grant ${formatGrant(outside)}`;
    throw new EngineError('SUTRA.AUTH.FORBIDDEN', `${what} is outside the scope of your role admin`);
  }
  if (scope !== null && fields.subject !== subjectBefore)
    throw new EngineError('SUTRA.AUTH.FORBIDDEN', 'only an admin of all tenants can link a subject');
  const others = await store.readOtherPrincipals(transaction, id, fields);
  const isNameTaken = others.hasName || fields.name === ADMIN_KEY_PRINCIPAL.name;
  if (isNameTaken || others.hasSubject) {
    const field = isNameTaken ? 'name' : 'subject';
    const message = `another principal has the ${field} ${JSON.stringify(fields[field])}`;
    throw new EngineError('SUTRA.PRINCIPAL.EXISTS', message, { attributes: { field } });
  }
  if (others.count >= MAX_PRINCIPALS)
    throw limitReached(`there are ${MAX_PRINCIPALS} principals`, MAX_PRINCIPALS);
  return store.writePrincipal(transaction, id, fields);
}

function limitReached(fact: string, limit: number): EngineError {
  return new EngineError('SUTRA.PRINCIPAL.LIMIT_REACHED', `${fact}, which is the limit`, {
    attributes: { limit },
  });
}
