/** The routes that manage principals and their keys. */
import { z } from 'zod';
import { grantProblem, ROLES, type RoleGrant } from '../../../../config/roles.ts';
import { jsonAnswer } from '../../http/answer.ts';
import type { PrincipalFields } from '../../identity/principals.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { list, object, orNull, rule, text } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL, type RestRoute } from '../rest-route.ts';

export const MAX_ENTRIES = 100;

const line = text(255).refine((given) => !/\p{Cc}/u.test(given), 'must not contain a control character');

function upTo<Item>(item: z.ZodType<Item>): z.ZodType<Item[]> {
  return z.array(item).max(MAX_ENTRIES, `has more than ${MAX_ENTRIES} entries`);
}

const grant = object({
  role: z.enum(ROLES, `must be one of ${ROLES.join(', ')}`),
  tenant: orNull(line),
  module: orNull(line),
  channels: orNull(list(line, MAX_ENTRIES)),
}).check(
  rule((given: RoleGrant) => {
    const reason = grantProblem(given);
    return reason === null ? null : { reason };
  }),
);

const fields = {
  name: line
    .refine(
      (given) => !given.includes(':') && given.trim() === given,
      'must have no colon, and no space at either end',
    )
    .describe('Unique. The audit log and the assignees of user tasks use it.'),
  grants: upTo(grant),
  subject: line.nullable().describe('The `sub` claim of the OIDC tokens that stand for this principal.'),
  groups: upTo(line).describe('Matched against the candidate groups of user tasks.'),
  isDisabled: z.boolean().describe('Its keys and tokens are refused.'),
  actsForUsers: z
    .boolean()
    .describe(
      'As an operator, it completes user tasks in the name of the user that it names. Default: false.',
    ),
};

const creation = object({
  ...fields,
  subject: fields.subject.default(null),
  groups: fields.groups.default([]),
  isDisabled: fields.isDisabled.default(false),
  actsForUsers: fields.actsForUsers.exactOptional(),
});

const common = { concerns: about.principals, grant: 'admin', tag: 'principals' } as const;
const params = { id: uuidOf('a principal id') };
const ID_CODES = ['SUTRA.PRINCIPAL.NOT_FOUND'];

const collection = { ...common, path: '/admin/principals' };
const member = { ...common, path: '/admin/principals/{id}', params, codes: ID_CODES };
// The cast is safe: zod omits an absent field, although its types allow `undefined`.
const changes = object(fields).partial() as z.ZodType<Partial<PrincipalFields>>;
const keys = { ...common, path: '/admin/principals/{id}/keys', params, codes: ID_CODES };
const expiresAt = q.instant('When the key stops working. Default: never.');

export const principalRoutes: readonly RestRoute[] = [
  defineRoute({
    ...collection,
    method: 'POST',
    operationId: 'createPrincipal',
    summary: 'Creates a principal: a person or a program, with its grants.',
    body: jsonBody('CreatePrincipalRequest', creation),
    answers: { 201: jsonDoc('Created. It has no key yet.', 'Principal') },
    codes: ['SUTRA.PRINCIPAL.EXISTS', 'SUTRA.PRINCIPAL.LIMIT_REACHED'],
    auditDetail: ({ body }) => withGrantViews(body),
    handle: async ({ scope, body }, { identity }) =>
      jsonAnswer(201, view(await identity.principals.create(scope, { actsForUsers: false, ...body }))),
  }),
  defineRoute({
    ...collection,
    method: 'GET',
    operationId: 'listPrincipals',
    summary: 'Lists the principals that the caller may manage, by name.',
    query: { name: q.text('Only the one with this name.'), ...q.paging() },
    answers: { 200: jsonDoc('A page of principals.', 'PrincipalPage') },
    handle: async ({ scope, query: { name, ...page } }, { identity }) => {
      const { rows, nextCursor } = await identity.principals.list(scope, name, page);
      return jsonAnswer(200, { principals: rows.map(view), nextCursor });
    },
  }),
  defineRoute({
    ...member,
    method: 'GET',
    operationId: 'getPrincipal',
    summary: 'One principal.',
    answers: { 200: jsonDoc('The principal.', 'Principal') },
    handle: async ({ scope, params: { id } }, { identity }) =>
      jsonAnswer(200, view(await identity.principals.get(scope, id))),
  }),
  defineRoute({
    ...member,
    method: 'PATCH',
    operationId: 'updatePrincipal',
    summary: 'Replaces the given fields of a principal. Its keys stay valid.',
    body: jsonBody('UpdatePrincipalRequest', changes),
    answers: { 200: jsonDoc('The principal as it is now.', 'Principal') },
    codes: [...ID_CODES, 'SUTRA.PRINCIPAL.EXISTS'],
    auditDetail: ({ body }) => withGrantViews(body),
    handle: async ({ scope, params: { id }, body }, { identity }) =>
      jsonAnswer(200, view(await identity.principals.update(scope, id, body))),
  }),
  defineRoute({
    ...member,
    method: 'DELETE',
    operationId: 'deletePrincipal',
    summary: 'Deletes a principal and its keys. Its entries in the audit log stay.',
    answers: { 200: jsonDoc('The principal as it was.', 'Principal') },
    handle: async ({ scope, params: { id } }, { identity }) =>
      jsonAnswer(200, view(await identity.principals.remove(scope, id))),
  }),
  defineRoute({
    ...keys,
    method: 'POST',
    operationId: 'createKey',
    summary: 'Creates a key for a principal. The answer is the only place where the key is ever shown.',
    body: jsonBody('CreateKeyRequest', object({ expiresAt }), OPTIONAL),
    answers: { 201: jsonDoc('The key.', 'NewKey') },
    codes: [...ID_CODES, 'SUTRA.PRINCIPAL.LIMIT_REACHED'],
    auditDetail: ({ body }) => body,
    handle: async ({ scope, params: { id }, body }, { identity }) =>
      jsonAnswer(201, await identity.principals.createKey(scope, id, body.expiresAt)),
  }),
  defineRoute({
    ...keys,
    method: 'GET',
    operationId: 'listKeys',
    summary: "Lists a principal's keys, oldest first, without the secrets.",
    answers: { 200: jsonDoc('All its keys.', 'KeyList') },
    handle: async ({ scope, params: { id } }, { identity }) =>
      jsonAnswer(200, { keys: await identity.principals.listKeys(scope, id) }),
  }),
  defineRoute({
    ...keys,
    method: 'DELETE',
    path: `${keys.path}/{keyId}`,
    operationId: 'revokeKey',
    summary: 'Revokes a key. Every replica refuses it within 2 seconds.',
    params: { ...params, keyId: uuidOf('a key id') },
    answers: { 200: jsonDoc('Revoked.', 'RevokedKey') },
    codes: [...ID_CODES, 'SUTRA.PRINCIPAL.KEY_NOT_FOUND'],
    handle: async ({ scope, params: { id, keyId } }, { identity }) => {
      await identity.principals.revokeKey(scope, id, keyId);
      return jsonAnswer(200, { id: keyId, status: 'REVOKED' });
    },
  }),
];

/** A grant as a request would give it, so that a client can send back what it read. */
export function grantView(given: RoleGrant): object {
  return Object.fromEntries(Object.entries(given).filter(([, value]) => value !== null));
}

function view({ actsForUsers, ...principal }: PrincipalFields): object {
  return { ...withGrantViews(principal), ...(actsForUsers && { actsForUsers }) };
}

function withGrantViews<Fields extends Partial<PrincipalFields>>(principal: Fields): Omit<Fields, 'grants'> {
  return { ...principal, grants: principal.grants?.map(grantView) };
}
