/** The routes that tell a caller how to log in, and who it is. */
import { holds } from '../../http/access.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { GRANTS } from '../../http/grants.ts';
import * as about from '../concerns.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';
import { grantView } from './principals.ts';

export const loginRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/sutra/login',
    concerns: about.nothing,
    grant: 'public',
    operationId: 'getLogin',
    tag: 'principals',
    summary: 'Whether a credential is needed, and where a browser gets a token.',
    answers: { 200: jsonDoc('`oidc` is null unless `sutra.auth.oidc.client-id` is set.', 'Login') },
    codes: ['SUTRA.AUTH.PROVIDER_UNAVAILABLE'],
    handle: async (_, { identity }) => jsonAnswer(200, await identity.login()),
  }),
  defineRoute({
    method: 'GET',
    path: '/sutra/me',
    concerns: about.nothing,
    grant: 'authenticated',
    operationId: 'getMe',
    tag: 'principals',
    summary: 'Who the caller is, and what it may do.',
    answers: { 200: jsonDoc('The caller.', 'Me') },
    handle: ({ caller }, { heldSince }) => {
      const { id = null, name = null, groups = [], grants = [], actsForUsers } = caller.principal ?? {};
      const permissions = GRANTS.filter((grant) => holds(caller, grant));
      return Promise.resolve(
        jsonAnswer(200, {
          id,
          name,
          groups,
          grants: grants.map(grantView),
          ...(actsForUsers && { actsForUsers }),
          permissions,
          ...(heldSince && { isHeld: true }),
        }),
      );
    },
  }),
];
