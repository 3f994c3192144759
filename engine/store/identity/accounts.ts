/** Stores who has worked under which name in a tenant. */
import { createHash } from 'node:crypto';
import { returningNothing, returningRows } from '../driver/returning.ts';
import type { OpenRows } from '../encryption/open-rows.ts';

export const ALL_TENANTS = '';

/** An account is one way in which a person is known. It has neither a principal nor a subject if it is only a name. */
export interface Account {
  readonly name: string;
  readonly principalId: string | null;
  readonly subject: string | null;
  /** The folded forms of all that may name the person: the name, the principal's id, the subject and the name claim. */
  readonly spellings: readonly string[];
}

export interface AccountRow extends Account {
  readonly tenant: string;
  readonly usedAt: Date;
}

const COLUMNS = `tenant, name, principal_id AS "principalId", subject, spellings, used_at AS "usedAt"`;

/** Spellings are stored in ASCII, because folding can give a character that the database's encoding lacks. */
const open: OpenRows<AccountRow> = (_, rows) => {
  for (const row of rows) Object.assign(row, { spellings: row.spellings.map(decodeURIComponent) });
  return rows;
};

export const RECORD_ACCOUNT = {
  name: 'record_account',
  text: `
INSERT INTO account (id, tenant, name, principal_id, subject, spellings)
VALUES ($1::uuid, $2::text, $3::text, $4::uuid, $5::text, $6::text[])
ON CONFLICT (id) DO UPDATE SET used_at = now()`,
};

export const recordAccount = returningNothing<[tenant: string, account: Account]>(RECORD_ACCOUNT, {
  bind: (tenant, { name, principalId, subject, spellings }) => {
    const values = [tenant, name, principalId, subject, spellings.map(encodeURIComponent)];
    return [createHash('sha256').update(JSON.stringify(values)).digest('hex').slice(0, 32), ...values];
  },
});

/** Finds the accounts with one of the spellings, and those that share a spelling with them, in all tenants. */
export const FIND_ACCOUNTS = {
  name: 'find_accounts',
  text: `
SELECT ${COLUMNS}
FROM account
WHERE spellings && ARRAY(SELECT DISTINCT unnest(spellings) FROM account WHERE spellings && $1::text[])`,
};

export const findAccounts = returningRows<AccountRow, [spellings: readonly string[]]>(FIND_ACCOUNTS, {
  bind: (spellings) => [spellings.map(encodeURIComponent)],
  open,
});

export const LIST_ACCOUNTS = {
  name: 'list_accounts',
  text: `
SELECT ${COLUMNS}
FROM account
WHERE tenant = $1::text
ORDER BY used_at DESC
LIMIT $2::integer`,
};

export const listAccounts = returningRows<AccountRow, [tenant: string, limit: number]>(LIST_ACCOUNTS, {
  open,
});
