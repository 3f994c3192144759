/** Roles, and the text form of a grant of one: `worker:acme/orders/charge+refund`. Settings and the CLI use that form. */
import { quoteText } from '../base/quote-text.ts';

export const ROLES = [
  'admin',
  'deployer',
  'operator',
  'revealer',
  'viewer',
  'producer',
  'worker',
  'user',
] as const;
export type Role = (typeof ROLES)[number];

/** A role and where it applies. Null in a field means any. */
export interface RoleGrant {
  readonly role: Role;
  readonly tenant: string | null;
  readonly module: string | null;
  readonly channels: readonly string[] | null;
}

/** The spelling of a tenant or a module in a package's labels. */
const LABEL = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
/** These roles cannot be limited to channels, because they act on deployments, principals, whole instances and user tasks. */
const WITHOUT_CHANNELS: ReadonlySet<Role> = new Set(['admin', 'deployer', 'revealer', 'user']);

/** Says why a grant could never apply to anything, or returns null. The reason follows the grant's name in a message. */
export function grantProblem({ role, tenant, module, channels }: RoleGrant): string | null {
  const label = [tenant, module].find((given) => given !== null && !LABEL.test(given));
  if (typeof label === 'string') return `has ${quoteText(label)}, which no tenant or module can be called`;
  if (channels === null) return null;
  if (WITHOUT_CHANNELS.has(role)) return `has channels, but the role ${role} cannot be limited to channels`;
  return channels.some((name) => name === '' || name.includes('*'))
    ? 'has a channel name that is empty or a pattern; name each channel, or none for all'
    : null;
}

/** Reads `role[:tenant[/module[/channel+channel…]]]`, where `*` is any. Returns a string with the reason if it cannot. */
export function parseGrant(text: string): RoleGrant | string {
  const [, name, tenant = '*', module = '*', channels = '*'] =
    /^([^:]*)(?::([^/]*)(?:\/([^/]*)(?:\/(.*))?)?)?$/s.exec(text) ?? [];
  const role = ROLES.find((known) => known === name);
  if (role === undefined) return `${quoteText(text)} does not begin with a role: ${ROLES.join(', ')}`;
  const grant = {
    role,
    tenant: tenant === '*' ? null : tenant,
    module: module === '*' ? null : module,
    channels: channels === '*' ? null : channels.split('+'),
  };
  const problem = grantProblem(grant);
  return problem === null ? grant : `${quoteText(text)} ${problem}`;
}

export function formatGrant({ role, tenant, module, channels }: RoleGrant): string {
  const place = [tenant, module, channels?.join('+') ?? null];
  const parts = place.slice(0, place.findLastIndex((part) => part !== null) + 1);
  return parts.length === 0 ? role : `${role}:${parts.map((part) => part ?? '*').join('/')}`;
}

export interface GroupGrant {
  readonly group: string;
  readonly grant: RoleGrant;
}

/** Reads `group=grant`, and returns null for anything else. */
export function parseGroupGrant(text: string): GroupGrant | null {
  const split = text.lastIndexOf('=');
  const grant = parseGrant(text.slice(split + 1).trim());
  return split < 1 || typeof grant === 'string' ? null : { group: text.slice(0, split).trim(), grant };
}
