/** The grants that routes ask for, and the roles that hold each. `docs/reference/security.md` has the same table. */
import type { Role } from '../../../config/roles.ts';

interface GrantRow {
  /** The roles that hold the grant, besides `admin`, which holds all grants. `all` means any principal, even one without a role. */
  readonly roles: readonly Role[] | 'all';
  /** While authentication is off, this grant needs the admin key. Grants without this flag are then open to anybody. */
  readonly needsAdminKey?: true;
  /** The grant exposes all tenants at once, so a role with a scope does not hold it. */
  readonly isGlobal?: true;
  /** Whether changes under this grant are audited. `except` exempts callers that hold it only by that role. Default: never. */
  readonly audit?: 'always' | { readonly except: Role };
  /** Reads under this grant can return payloads, so they are audited if `sutra.audit.reads` is set. */
  readonly showsPayloads?: true;
}

const rows = {
  /** Covers the health probes, and the routes that a browser needs to log in. */
  public: { roles: 'all' },
  /** Covers facts about the caller or the software, but no tenant's data. */
  authenticated: { roles: 'all' },
  /** Allows reading instances, tasks, incidents, deliveries and history. */
  read: { roles: ['viewer', 'operator'], showsPayloads: true },
  /** Allows reading schedules, and a run by its id, with its jobs and their results. */
  'runs:read': { roles: ['producer', 'viewer', 'operator'], showsPayloads: true },
  'deployments:read': { roles: ['viewer', 'operator', 'deployer'] },
  'metrics:read': { roles: ['viewer', 'operator'], isGlobal: true },
  'tasks:work': { roles: ['worker'], audit: { except: 'worker' }, showsPayloads: true },
  'user-tasks:read': { roles: ['user', 'viewer', 'operator'], showsPayloads: true },
  'user-tasks:work': { roles: ['user', 'operator'], audit: 'always' },
  /** Allows sending messages and signals, starting instances, and adding jobs to runs. */
  'messages:send': { roles: ['producer', 'operator'], audit: { except: 'producer' } },
  'schedules:write': { roles: ['producer', 'operator'], audit: 'always' },
  /** Allows cancelling an instance and setting its variables. */
  'instances:write': { roles: ['operator'], audit: 'always' },
  /** Allows repairs, and access to dead letters, buffered messages and data stores. */
  operate: { roles: ['operator'], needsAdminKey: true, audit: 'always', showsPayloads: true },
  /** Allows reading the variables and errors of an instance that are hidden from all other readers. */
  reveal: { roles: ['revealer'], needsAdminKey: true, audit: 'always' },
  deploy: { roles: ['deployer'], needsAdminKey: true, audit: 'always' },
  /** Allows managing principals and keys, and reading the audit log. */
  admin: { roles: [], needsAdminKey: true, audit: 'always' },
} as const satisfies Readonly<Record<string, GrantRow>>;

export type Grant = keyof typeof rows;

export const grantRows: Readonly<Record<Grant, GrantRow>> = rows;
export const GRANTS = Object.keys(rows) as readonly Grant[];

export function holds(role: Role, grant: Grant): boolean {
  const { roles } = grantRows[grant];
  return role === 'admin' || roles === 'all' || roles.includes(role);
}

export function needsAdminKey(grant: Grant): boolean {
  return grantRows[grant].needsAdminKey === true;
}
