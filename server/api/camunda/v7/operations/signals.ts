/** The `signal` route. The variables are the signal's payload. */
import { requesterOf } from '../../../http/requester.ts';
import { idempotencyHeaderOf } from '../../shared/idempotency-header.ts';
import { requiredFields } from '../camunda-request.ts';
import { NO_TENANT } from '../engine-ids.ts';
import { command } from '../protocol.ts';
import { requiredText } from '../task-request.ts';
import { readVariables } from '../variables.ts';

export const signalRoute = command(
  'POST',
  'signal',
  { grant: 'messages:send', body: requiredFields(['name', 'variables', 'tenantId', 'withoutTenantId']) },
  ({ starts }, call) => {
    const { body, headers, scope } = call;
    const [tenant, isWithoutTenant] = [body.text('tenantId'), body.flag('withoutTenantId') === true];
    if (tenant !== null && isWithoutTenant)
      throw body.refuse('withoutTenantId', 'cannot be given together with tenantId');
    return starts.throwSignal(
      isWithoutTenant ? NO_TENANT : tenant,
      requiredText(body, 'name'),
      readVariables(body.raw('variables'), 'variables'),
      idempotencyHeaderOf(headers),
      scope,
      requesterOf(call),
    );
  },
);
