/** The grants that routes ask for. `docs/security.md` lists the roles that hold each. */

/**
 * What a grant needs while authentication is off: nothing, or the admin key.
 * With `sutra.auth.mode: required`, every grant but `public` needs a principal.
 */
const WHEN_OFF = {
  /** The health probes, and what a browser needs to log in. */
  public: 'open',
  /** Any principal: facts about the caller or the software, and no tenant's data. */
  authenticated: 'open',
  /** Instances, tasks, incidents, deliveries and history. */
  read: 'open',
  /** Deployments and their models. */
  'deployments:read': 'open',
  /** Figures about the whole installation. A role with a scope does not hold it. */
  'metrics:read': 'open',
  'tasks:work': 'open',
  'user-tasks:work': 'open',
  /** Messages, signals and starts. */
  'messages:send': 'open',
  /** Cancelling an instance and setting its variables. */
  'instances:write': 'open',
  /** Repairs, dead letters, buffered messages and data stores. */
  operate: 'admin-key',
  deploy: 'admin-key',
  /** Principals, keys and the audit log. */
  admin: 'admin-key',
} as const;

export type Grant = keyof typeof WHEN_OFF;

export function needsAdminKey(grant: Grant): boolean {
  return WHEN_OFF[grant] === 'admin-key';
}
