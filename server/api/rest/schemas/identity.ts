/** JSON Schemas of the responses about principals, keys, logins and the audit log. */
import { ROLES } from '../../../../config/roles.ts';
import { VIOLATION_KINDS } from '../../../../engine/store/audit/verify.ts';
import { GRANTS } from '../../http/grants.ts';
import {
  count,
  flag,
  instant,
  largeCount,
  listOf,
  object,
  oneOf,
  orNull,
  page,
  schemaRef,
  text,
  uuid,
  type Schema,
} from './parts.ts';

const holder = {
  groups: listOf(text),
  grants: listOf(schemaRef('HeldGrant')),
  'actsForUsers?': {
    ...flag,
    description: 'It completes user tasks in the name of other people. Absent if it does not.',
  },
};
const key = { id: uuid, createdAt: instant, expiresAt: orNull(instant) };

export const identitySchemas: Readonly<Record<string, Schema>> = {
  HeldGrant: object(
    { role: oneOf(ROLES), 'tenant?': text, 'module?': text, 'channels?': listOf(text) },
    'A role and where it applies. An absent field means any.',
  ),
  Principal: object({
    id: uuid,
    name: text,
    subject: orNull(text),
    ...holder,
    isDisabled: flag,
    createdAt: instant,
    updatedAt: instant,
  }),
  PrincipalPage: page('principals', 'Principal'),
  Key: object(key),
  KeyList: object({ keys: listOf(schemaRef('Key')) }),
  NewKey: object({
    ...key,
    key: { ...text, description: 'The secret. It is not stored, and never shown again.' },
  }),
  RevokedKey: object({ id: uuid, status: { const: 'REVOKED' } }),
  Me: object(
    {
      id: orNull(uuid),
      name: orNull(text),
      ...holder,
      permissions: listOf(oneOf(GRANTS)),
      'isHeld?': { ...flag, description: 'The engine was started with `--hold`.' },
    },
    '`id` and `name` are null while authentication is off. `permissions` are those held in at least one tenant.',
  ),
  Login: object({
    isAuthRequired: flag,
    oidc: orNull(
      object({
        issuer: text,
        clientId: text,
        scope: text,
        audience: text,
        authorizationEndpoint: text,
        tokenEndpoint: text,
        endSessionEndpoint: orNull(text),
      }),
    ),
  }),
  AuditEntry: object({
    id: uuid,
    at: instant,
    actor: {
      ...orNull(object({ id: uuid, name: text })),
      description: 'Null: the request had no principal.',
    },
    tenant: { ...orNull(text), description: 'The tenant whose data the request concerned.' },
    module: orNull(text),
    tenants: {
      ...orNull({ type: 'array', items: text }),
      description: 'Instead of `tenant`, if there are several.',
    },
    action: text,
    target: text,
    status: {
      ...orNull(count),
      description: 'Null: the request is still running, or its replica or the database failed.',
    },
    code: orNull(text),
    detail: { type: 'object' },
  }),
  AuditVerification: object({
    faults: {
      type: 'array',
      items: object({
        kind: { type: 'string', enum: VIOLATION_KINDS },
        entryId: orNull(uuid),
        at: orNull(instant),
      }),
    },
    entryCount: largeCount,
    unchainedCount: {
      ...count,
      description: 'Entries from before the upgrade that are not in the chain yet.',
    },
    purgedUpTo: { ...orNull(instant), description: 'Retention has deleted the entries up to this time.' },
    anchor: {
      ...orNull(text),
      description: 'Keep that of the last part outside the database, if no part had a fault.',
    },
    nextCursor: { ...orNull(text), description: 'Null: the check is complete.' },
  }),
  AuditPage: page('entries', 'AuditEntry'),
};
