/** The grants that routes ask for, and the roles that hold each. `docs/reference/security.md` has the same table. */
import type { Role } from '../../../config/roles.ts';

interface GrantRow {
  /** Beside `admin`, which holds every grant. `all`: any principal, even one without a role. */
  readonly roles: readonly Role[] | 'all';
  /** While authentication is off, it needs the admin key. Every other grant is then open to anybody. */
  readonly needsAdminKey?: true;
  /** It shows all tenants at once, so a role with a scope does not hold it. */
  readonly isGlobal?: true;
  /** Its changes go into the audit log, unless the caller holds it by this role of programs alone. Absent: never. */
  readonly audit?: 'always' | { readonly except: Role };
  /** Its reads go into the audit log if `sutra.audit.reads` is set. */
  readonly showsPayloads?: true;
}

const rows = {
  /** The health probes, and what a browser needs to log in. */
  public: { roles: 'all' },
  /** Facts about the caller or the software, and no tenant's data. */
  authenticated: { roles: 'all' },
  /** Instances, tasks, incidents, deliveries and history. */
  read: { roles: ['viewer', 'operator'], showsPayloads: true },
  /** A run by its id, with its steps and their results; and schedules. */
  'runs:read': { roles: ['producer', 'viewer', 'operator'], showsPayloads: true },
  'deployments:read': { roles: ['viewer', 'operator', 'deployer'] },
  'metrics:read': { roles: ['viewer', 'operator'], isGlobal: true },
  'tasks:work': { roles: ['worker'], audit: { except: 'worker' }, showsPayloads: true },
  'user-tasks:read': { roles: ['user', 'viewer', 'operator'], showsPayloads: true },
  'user-tasks:work': { roles: ['user', 'operator'], audit: 'always' },
  /** Messages, signals, starts, and the steps of runs. */
  'messages:send': { roles: ['producer', 'operator'], audit: { except: 'producer' } },
  'schedules:write': { roles: ['producer', 'operator'], audit: 'always' },
  /** Cancelling an instance and setting its variables. */
  'instances:write': { roles: ['operator'], audit: 'always' },
  /** Repairs, dead letters, buffered messages and data stores. */
  operate: { roles: ['operator'], needsAdminKey: true, audit: 'always', showsPayloads: true },
  deploy: { roles: ['deployer'], needsAdminKey: true, audit: 'always' },
  /** Principals, keys and the audit log. */
  admin: { roles: [], needsAdminKey: true, audit: 'always' },
} as const satisfies Readonly<Record<string, GrantRow>>;

export type Grant = keyof typeof rows;

export const grantRows: Readonly<Record<Grant, GrantRow>> = rows;
export const GRANTS = Object.keys(rows) as readonly Grant[];

export function needsAdminKey(grant: Grant): boolean {
  return grantRows[grant].needsAdminKey === true;
}
