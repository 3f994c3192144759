/**
 * Suspends and activates process instances. A suspension is our pause, but it also refuses the reports of Camunda's workers.
 * As in Camunda, an instance that is already in the wanted state is left as it is.
 */
import { EngineError } from '../../../../../base/engine-error.ts';
import type { CommandStimulus } from '../../../../../engine/intake/instance-commands.ts';
import { instanceTable, type Condition } from '../../../../../engine/store/camunda/search.ts';
import { calledInstanceRefusal } from '../../../errors/called-instance-refusal.ts';
import type { Services } from '../../../services.ts';
import { tooWide, type CamundaCall } from '../../shared/camunda-route.ts';
import { exists, isIn } from '../../shared/lists/listing.ts';
import { requestInvalid, requiredFields, type CamundaFields } from '../camunda-request.ts';
import { requireLive } from '../engine-instances.ts';
import { MAX_RESULTS } from '../engine-queries.ts';
import { command } from '../protocol.ts';
import { byDefinition, is, TENANT_FILTERS } from './search.ts';

const QUERIES = ['processInstanceQuery', 'historicProcessInstanceQuery'];
const SELECTORS = ['processDefinitionId', 'processDefinitionKey', 'processInstanceIds'];
const TENANT_FIELDS = ['processDefinitionTenantId', 'processDefinitionWithoutTenantId'];

/** So many instances share a commit. It is the default of an operation. */
const AT_ONCE = 50;

/** These refusals mean that nothing is left to do. */
const SETTLED: ReadonlySet<string> = new Set([
  'SUTRA.CORE.ALREADY_PAUSED',
  'SUTRA.CORE.NOT_PAUSED',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.INSTANCE.NOT_FOUND',
]);

export const suspensionRoutes = [
  command(
    'PUT',
    'process-instance/{id}/suspended',
    { grant: 'operate', body: requiredFields(['suspended']) },
    async (services, call) => {
      const { summary, ref } = await requireLive(services, call.params['id'] ?? '');
      if (ref.callId !== 0) throw calledInstanceRefusal(summary.id, ref.instanceId);
      await change(services, call, ref.instanceId);
    },
  ),
  command(
    'PUT',
    'process-instance/suspended',
    { grant: 'operate', body: requiredFields(['suspended', ...SELECTORS, ...TENANT_FIELDS, ...QUERIES]) },
    changeGroup,
  ),
];

/** Each instance has a commit of its own. If one is refused, those before it stay changed, and the request can be repeated. */
async function changeGroup(services: Services, call: CamundaCall<CamundaFields>): Promise<void> {
  const { body, scope } = call;
  const conditions = [...selectionOf(body), exists('endedAt', false), isIn('isPaused', !isSuspending(body))];
  const found = await instanceTable.find(
    services.database,
    { scope, conditions, orders: [] },
    0,
    MAX_RESULTS + 1,
  );
  if (found.length > MAX_RESULTS)
    throw tooWide(
      `more than ${MAX_RESULTS} instances match; use sutra instance pause or resume with a filter`,
    );
  const ids = new Set(found.filter(({ callId }) => callId === 0).map(({ id }) => id));
  const called = found.find(({ rootId }) => !ids.has(rootId));
  if (called !== undefined) throw calledInstanceRefusal(called.id, called.rootId);
  const all = [...ids];
  for (let from = 0; from < all.length; from += AT_ONCE)
    await Promise.all(all.slice(from, from + AT_ONCE).map((id) => change(services, call, id)));
}

function selectionOf(fields: CamundaFields): readonly Condition[] {
  const query = QUERIES.find((name) => fields.has(name));
  if (query !== undefined)
    throw fields.refuse(query, 'is not supported here: name the instances in processInstanceIds');
  const [name, other] = SELECTORS.filter((each) => fields.has(each));
  if (name === undefined) throw requestInvalid(SELECTORS.join(' or '), 'is required');
  if (other !== undefined) throw fields.refuse(other, `cannot be given together with ${name}`);
  if (name === 'processInstanceIds') return is('instanceId')(fields, name);
  if (name === 'processDefinitionId') return byDefinition(fields, name);
  const tenant = fields.has('processDefinitionTenantId')
    ? TENANT_FILTERS.tenantIdIn(fields, 'processDefinitionTenantId')
    : TENANT_FILTERS.withoutTenantId(fields, 'processDefinitionWithoutTenantId');
  return [...is('processId')(fields, name), ...tenant];
}

/** As in Camunda, a request without the field activates. */
function isSuspending(fields: CamundaFields): boolean {
  return fields.flag('suspended') === true;
}

async function change(
  { instances }: Services,
  { body, caller }: CamundaCall<CamundaFields>,
  instanceId: string,
): Promise<void> {
  const reason = `${isSuspending(body) ? 'suspended' : 'activated'} by a client of Camunda 7`;
  const stimulus: CommandStimulus = isSuspending(body)
    ? { kind: 'pause', reason, isSuspension: true }
    : { kind: 'resume' };
  try {
    await instances.by(caller.principal).run(instanceId, stimulus, reason);
  } catch (error) {
    if (!(error instanceof EngineError) || !SETTLED.has(error.code)) throw error;
  }
}
