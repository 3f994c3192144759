/** `POST /v2/decision-definitions/evaluation`. As in Camunda, a decision without a result is a 200 with a `failureMessage`. */
import { quoteText } from '../../../../base/quote-text.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { DecisionStep } from '../../../../definitions/dmn/decision-run.ts';
import type { BoxedExpression } from '../../../../definitions/dmn/model.ts';
import type { FeelValue } from '../../../../definitions/feel/runtime.ts';
import { isFeelContext } from '../../../../definitions/feel/value-kind.ts';
import { decisionsIn } from '../../../../definitions/package/calls.ts';
import { recordedValue } from '../../../../engine/core/data/decision-record.ts';
import type { Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { evaluateDecision } from '../../views/evaluate-decision.ts';
import { notFound, type CamundaCall } from '../shared/camunda-route.ts';
import {
  decisionsOfDeployment,
  liveDecisions,
  logicOf,
  type DeployedDecision,
} from '../shared/live-decisions.ts';
import { answerOf, versionFor } from './answers.ts';
import { resourcesOf, type KeyedResource } from './definitions.ts';
import { definitionPlaceOf } from './keys.ts';
import { route } from './protocol.ts';
import { requiredBody, type RequestBody } from './request-body.ts';
import { longKeyOf, newKey } from './short-keys.ts';
import { tenantIdOf, tenantOfRequest } from './tenants.ts';

const body = requiredBody(['decisionDefinitionId', 'decisionDefinitionKey', 'variables', 'tenantId']);

export const decisionRoute = route(
  'POST',
  'decision-definitions/evaluation',
  { grant: 'messages:send', body },
  evaluate,
);

async function evaluate(services: Services, call: CamundaCall<RequestBody>): Promise<Answer> {
  const found = await find(services, call);
  const { owner, model } = found;
  const { value, steps, failure } = await evaluateDecision(services, found, call.body.variables());
  const decisions = decisionsIn(owner).map((each, index) => ({ ...found, ...each, index }));
  const logics = new Map(decisions.map((each) => [logicOf(each)?.[0], each]));
  const { deploymentId } = owner;
  const resources = resourcesOf(owner, found.versionNumber).filter(({ kind }) => kind !== 'process');
  const [key, is88] = [newKey(), versionFor(services, call) === '8.8'];
  const evaluatedDecisions = steps.flatMap((step, place) => {
    const stepLogic = logics.get(step.key);
    if (stepLogic === undefined) return [];
    // The description of 8.8 has a plain key for each step, and that of 8.9 a numbered one.
    const decisionEvaluationInstanceKey = is88 ? newKey() : `${key}-${place + 1}`;
    return [
      {
        ...definitionOf(stepLogic, resources),
        ...stepView(step, logicOf(stepLogic)?.[1]),
        decisionEvaluationInstanceKey,
      },
    ];
  });
  const none = is88 ? '' : undefined;
  return answerOf(
    services,
    call,
    { deploymentId, rootId: null },
    {
      ...definitionOf(found, resources),
      decisionRequirementsId: model.id ?? model.name,
      decisionRequirementsKey: resources[decisions.length + owner.decisions.models.indexOf(model)]?.key,
      output: toPlainJson(value),
      failedDecisionDefinitionId: failure === null ? none : found.id,
      failureMessage: failure?.message ?? none,
      decisionEvaluationKey: key,
      decisionInstanceKey: key,
      evaluatedDecisions,
    },
  );
}

async function find(
  services: Services,
  { body, scope }: CamundaCall<RequestBody>,
): Promise<DeployedDecision> {
  const key = body.optionalText('decisionDefinitionKey');
  if (key !== null) {
    if (body.has('decisionDefinitionId'))
      throw body.refusal('decisionDefinitionId', 'and decisionDefinitionKey exclude each other');
    const place = definitionPlaceOf(await longKeyOf(services.database, key));
    const all = place === null ? [] : await decisionsOfDeployment(services, place.deploymentId, scope);
    // In a deployment, the keys of decisions follow those of the processes.
    const found = all.find(({ owner, index }) => owner.processes.size + index + 1 === place?.index);
    if (found !== undefined) return found;
    throw notFound(`Expected to find a decision with key ${key.slice(0, 50)}, but none was found.`);
  }
  const [id, tenant] = [body.text('decisionDefinitionId'), tenantOfRequest(body.optionalText('tenantId'))];
  const found = (await liveDecisions(services, scope)).find(
    (each) => each.isLatest && each.id === id && each.owner.identity.tenant === tenant,
  );
  if (found !== undefined) return found;
  throw notFound(`Expected to find a decision with id ${quoteText(id)}, but none was found.`);
}

/** @param resources those of the decision's package, from its first decision on */
function definitionOf(found: DeployedDecision, resources: readonly KeyedResource[]): object {
  return {
    decisionDefinitionId: found.id,
    decisionDefinitionName: found.decision.name,
    decisionDefinitionVersion: resources[found.index]?.version,
    decisionDefinitionKey: resources[found.index]?.key,
    tenantId: tenantIdOf(found.owner.identity.tenant),
  };
}

function stepView({ inputs, hits, value }: DecisionStep, logic: BoxedExpression | undefined): object {
  const json = (held: FeelValue | undefined): string => toPlainJson(recordedValue(held ?? null));
  if (logic?.kind !== 'decision-table') {
    const decisionDefinitionType = logic?.kind === 'literal' ? 'LITERAL_EXPRESSION' : 'UNKNOWN';
    return { decisionDefinitionType, output: json(value), evaluatedInputs: [], matchedRules: [] };
  }
  return {
    decisionDefinitionType: 'DECISION_TABLE',
    output: json(value),
    evaluatedInputs: logic.inputs.map(({ id = '', label, source }, index) => ({
      inputId: id,
      inputName: label ?? source.text.trim(),
      inputValue: json(inputs[index]),
    })),
    matchedRules: hits.map(({ ruleNumber, value: row }) => ({
      ruleId: logic.rules[ruleNumber - 1]?.id ?? '',
      ruleIndex: ruleNumber,
      evaluatedOutputs: logic.outputs.map(({ id = '', label, name }) => ({
        outputId: id,
        ruleId: undefined,
        ruleIndex: undefined,
        outputName: label ?? name ?? '',
        outputValue: json(logic.outputs.length > 1 && isFeelContext(row) ? row[name ?? ''] : row),
      })),
    })),
  };
}
