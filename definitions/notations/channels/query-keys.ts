/** Reads the keys `handshake` and `query`, by which an incoming HTTP channel uses the query of a request. */
import type { Handshake } from '../../../base/http/channel-query.ts';
import { form, optional, required, withoutNulls } from '../yaml/forms.ts';
import { checked, listOf, mapped } from '../yaml/kinds.ts';
import { choice, matching } from '../yaml/scalars.ts';
import { reference } from './auth.ts';

const MAX_QUERY_PARAMETERS = 100;

const parameter = matching(
  /^[^\s\p{Cc}\p{Surrogate}&=?#]{1,100}$/u,
  'the name of a query parameter has 1 to 100 characters, and no space, &, =, ? or #',
);

const token = form({
  parameter: required(parameter, 'The query parameter that has the token.'),
  reference: required(reference, 'The token, as `env:NAME` or `secret:NAME`.'),
});

export const handshake = checked(
  mapped(
    form({
      method: required(choice(['GET', 'POST']), "The method of the sender's request."),
      echo: required(parameter, 'The query parameter whose value is the answer.'),
      token: optional(token, 'A secret that the request must have.'),
    }),
    ({ method, echo, token }): Handshake => ({ method, echo, ...withoutNulls({ token }) }),
  ),
  ({ echo, token }) =>
    echo === token?.parameter ? 'echo of handshake must not be the parameter of its token' : null,
);

export const query = listOf(parameter, (number) => `parameter ${number} of query`, {
  maxItems: MAX_QUERY_PARAMETERS,
  tooMany: (count) => `query has ${count} parameters; the limit is ${MAX_QUERY_PARAMETERS}`,
});
