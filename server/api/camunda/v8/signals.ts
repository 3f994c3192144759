/** `POST /v2/signals/broadcast`. The variables are the signal's payload, and its key names nothing that can be looked up. */
import { checkField, nameViolation } from '../../../../channels/pull/task-limits.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { requesterOf } from '../../http/requester.ts';
import { idempotencyHeaderOf } from '../shared/idempotency-header.ts';
import { route } from './protocol.ts';
import { requiredBody } from './request-body.ts';
import { newKey } from './short-keys.ts';
import { tenantIdOf, tenantOfRequest } from './tenants.ts';

export const signalRoute = route(
  'POST',
  'signals/broadcast',
  { grant: 'messages:send', body: requiredBody(['signalName', 'variables', 'tenantId']) },
  async ({ starts }, call) => {
    const { body, headers, scope } = call;
    const [name, tenant] = [body.text('signalName'), tenantOfRequest(body.optionalText('tenantId'))];
    checkField('signalName', nameViolation(name));
    checkField('tenantId', nameViolation(tenant));
    const key = idempotencyHeaderOf(headers);
    await starts.throwSignal(tenant, name, body.variables(), key, scope, requesterOf(call));
    return jsonAnswer(200, { tenantId: tenantIdOf(tenant), signalKey: newKey() });
  },
);
