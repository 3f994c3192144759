/** JSON Schemas of the responses about principals, keys, logins and the audit log. */
import { ROLES } from '../../../../config/roles.ts';
import { GRANTS } from '../../http/grants.ts';
import {
  count,
  flag,
  instant,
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

const holder = { groups: listOf(text), grants: listOf(schemaRef('HeldGrant')) };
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
    { id: orNull(uuid), name: orNull(text), ...holder, permissions: listOf(oneOf(GRANTS)) },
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
    actor: { ...orNull(object({ id: uuid, name: text })), description: 'Null: the admin routes were open.' },
    tenant: { ...orNull(text), description: "The one tenant to which the actor's role was limited." },
    module: orNull(text),
    action: text,
    target: text,
    status: {
      ...orNull(count),
      description: 'Null: the request is still running, or its replica or the database failed.',
    },
    code: orNull(text),
    detail: { type: 'object' },
  }),
  AuditPage: page('entries', 'AuditEntry'),
};
