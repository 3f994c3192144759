/** The `decision-definition` routes: list deployed decisions and evaluate them. */
import { EngineError } from '../../../../../base/engine-error.ts';
import { Temporal, type Context, type Value } from '../../../../../definitions/data/values/value.ts';
import type { Scope } from '../../../../../engine/ports/scope.ts';
import { jsonAnswer, type Answer } from '../../../http/answer.ts';
import type { Services } from '../../../services.ts';
import { evaluateDecision } from '../../../views/evaluate-decision.ts';
import { notFound, type CamundaCall } from '../../shared/camunda-route.ts';
import { isLike, MAX_PATTERN_CHARACTERS } from '../../shared/like.ts';
import {
  decisionsOfDeployment,
  liveDecisions,
  logicOf,
  type DeployedDecision,
} from '../../shared/live-decisions.ts';
import { bodyFields, type CamundaFields } from '../camunda-request.ts';
import { decisionView, type DefinitionView } from '../definition-view.ts';
import { camundaDate, NO_TENANT, parseDefinitionId } from '../engine-ids.ts';
import { listRoutes, TENANT_PARAMETERS, tenantsOf } from '../engine-queries.ts';
import { route } from '../protocol.ts';
import { writeTyped, type CamundaVariable } from '../typed-values.ts';
import { readVariables } from '../variables.ts';

const viewOf = (found: DeployedDecision): DefinitionView =>
  decisionView(found.owner, found, found.versionNumber);

async function find(services: Services, { params, scope }: CamundaCall): Promise<DeployedDecision> {
  const { id, key = '', tenantId } = params;
  if (id !== undefined) {
    const wanted = parseDefinitionId(id);
    const all = wanted === null ? [] : await decisionsOfDeployment(services, wanted.deploymentId, scope);
    const found = all.find((each) => each.id === wanted?.processId);
    if (found !== undefined) return found;
    throw notFound(`No matching decision definition with id ${id.slice(0, 200)}`);
  }
  const latest = (await liveDecisions(services, scope)).filter((each) => each.isLatest && each.id === key);
  const [only] = tenantId === undefined && latest.length === 1 ? latest : [];
  const found = latest.find(({ owner }) => owner.identity.tenant === (tenantId ?? NO_TENANT)) ?? only;
  if (found !== undefined) return found;
  const tenant = tenantId === undefined ? 'no tenant-id' : `tenant-id: ${tenantId.slice(0, 200)}`;
  throw notFound(`No matching decision definition with key: ${key.slice(0, 200)} and ${tenant}`);
}

/** The answer has one object for each matching rule. */
async function evaluate(services: Services, call: CamundaCall<CamundaFields>): Promise<Answer> {
  const found = await find(services, call);
  const variables = readVariables(call.body.raw('variables'), 'variables');
  const { value, failure } = await evaluateDecision(services, found, variables, { form: 'resultList' });
  if (failure !== null) throw new EngineError(failure.code, failure.message);
  const logic = logicOf(found)?.[1];
  const outputs = logic?.kind === 'decision-table' ? logic.outputs : [];
  const types = new Map(outputs.map(({ name, type }) => [name, type?.text.toLowerCase()]));
  const typed = (row: Context): object =>
    Object.fromEntries(Object.entries(row).map(([name, held]) => [name, outputOf(held, types.get(name))]));
  return jsonAnswer(200, (value as readonly Context[]).map(typed));
}

/** A client in Java casts an output to the type of its column, which the value alone does not tell. */
function outputOf(value: Value, column: string | undefined): CamundaVariable {
  const typed = writeTyped(value, undefined);
  if (column === 'long' && typed.type === 'Integer') return { ...typed, type: 'Long' };
  if (column === 'double' && ['Integer', 'Long'].includes(typed.type)) return { ...typed, type: 'Double' };
  if (column !== 'date' || !(value instanceof Temporal)) return typed;
  const atMs = Date.parse(/T[\d:.]+$/.test(value.text) ? `${value.text}Z` : value.text);
  return Number.isNaN(atMs) ? typed : { ...typed, type: 'Date', value: camundaDate(new Date(atMs)) };
}

/** The field of the view that each filter compares. Those in `LIKE` take a pattern too. */
const EQUAL = { decisionDefinitionId: 'id', deploymentId: 'deploymentId' };
const LIKE = {
  key: 'key',
  name: 'name',
  category: 'category',
  resourceName: 'resource',
  versionTag: 'versionTag',
};
const FILTERS = [
  ...Object.keys({ ...EQUAL, ...LIKE }),
  ...Object.keys(LIKE).map((name) => `${name}Like`),
  'decisionDefinitionIdIn',
  'version',
  'latestVersion',
  ...TENANT_PARAMETERS,
];

async function matching(services: Services, fields: CamundaFields, scope: Scope): Promise<DefinitionView[]> {
  const [ids, tenants] = [fields.texts('decisionDefinitionIdIn'), tenantsOf(fields)];
  const [version, isLatestOnly] = [fields.anyInteger('version'), fields.flag('latestVersion') === true];
  const fits = (view: DefinitionView, [name, field]: readonly [string, string]): boolean => {
    const pattern = fields.text(`${name}Like`, MAX_PATTERN_CHARACTERS);
    const actual = String(view[field]);
    return (fields.text(name) ?? actual) === actual && (pattern === null || isLike(actual, pattern));
  };
  return (await liveDecisions(services, scope))
    .filter(
      ({ isLatest, versionNumber }) =>
        (isLatest || !isLatestOnly) && (version ?? versionNumber) === versionNumber,
    )
    .filter(({ owner }) => tenants?.includes(owner.identity.tenant) ?? true)
    .map(viewOf)
    .filter(({ id }) => ids?.includes(id) ?? true)
    .filter((view) => Object.entries({ ...EQUAL, ...LIKE }).every((filter) => fits(view, filter)));
}

const SORT_KEYS = Object.fromEntries(
  ['id', 'key', 'name', 'category', 'version', 'versionTag', 'deploymentId', 'tenantId'].map((name) => [
    name,
    (view: DefinitionView) => (view[name] ?? '') as string | number,
  ]),
);

const access = { grant: 'deployments:read', checksScope: true } as const;

export const decisionRoutes = [
  ...listRoutes('decision-definition', FILTERS, matching, SORT_KEYS, (view) => view),
  ...['{id}', 'key/{key}', 'key/{key}/tenant-id/{tenantId}'].flatMap((path) => [
    route('GET', `decision-definition/${path}`, access, async (services, call) =>
      jsonAnswer(200, viewOf(await find(services, call))),
    ),
    route(
      'POST',
      `decision-definition/${path}/evaluate`,
      { ...access, grant: 'messages:send', body: bodyFields(['variables']) },
      evaluate,
    ),
  ]),
];
