/** Evaluates a deployed decision outside any instance, by the rules and ceilings of a business rule task. Nothing is stored. */
import { randomUUID } from 'node:crypto';
import { ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { DecisionStep } from '../../../definitions/dmn/decision-run.ts';
import type { Decision } from '../../../definitions/dmn/decisions.ts';
import { TurnBudget, type CostLimits } from '../../../definitions/feel.ts';
import type { ResultForm } from '../../../definitions/feel/camunda/names.ts';
import { Failures } from '../../../definitions/feel/failures.ts';
import { withOffsets } from '../../../definitions/feel/temporal/offsets.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { rulesOfDecision, stopsAtFailures } from '../../../definitions/model/rules.ts';
import { decisionResult } from '../../../engine/core/data/decide.ts';
import { ElementFailure } from '../../../engine/core/state/element-failure.ts';
import type { SensitiveDeps } from '../../../engine/intake/instance-secrets.ts';
import { isInScope, type Scope } from '../../../engine/ports/scope.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { READ_TURN_TIME } from '../../../engine/store/instances/inbox.ts';
import { listNumberedDeployments } from '../../../engine/store/queries/deployments.ts';

export interface Evaluation {
  /** The value is null if the decision has failed. */
  readonly value: Value;
  readonly steps: readonly DecisionStep[];
  /** The reason why the decision has no result. The message names a place in the model, and no data. */
  readonly failure: { readonly code: string; readonly message: string } | null;
}

interface EvaluationOptions {
  readonly form?: ResultForm;
  /** The evaluation fails where a step would. The Camunda APIs leave this off, because Camunda gives null there. */
  readonly failsAsStep?: boolean;
}

export async function evaluateDecision(
  { database, settings }: { readonly database: Database; readonly settings: { readonly feel: CostLimits } },
  { decision }: { readonly decision: Decision },
  variables: Context,
  { form, failsAsStep = false }: EvaluationOptions = {},
): Promise<Evaluation> {
  const [{ nowMs } = { nowMs: 0 }] = await database.run<{ nowMs: number }>(READ_TURN_TIME, []);
  const budget = new TurnBudget(nowMs, settings.feel, { nextSeed: randomUUID });
  const steps: DecisionStep[] = [];
  const rules = rulesOfDecision(decision);
  try {
    const value = decisionResult(
      budget,
      decision,
      form ?? null,
      (name) => ownProperty(variables, name),
      steps,
      failsAsStep && rules.checksResultTypes,
      new Failures(failsAsStep && stopsAtFailures(rules)),
    );
    const isOwn = decision.sources.every(({ dialect }) => dialect === 'standard');
    const sent = isOwn ? withOffsets(value) : value;
    return { value: sent, steps, failure: null };
  } catch (error) {
    if (error instanceof ElementFailure) return { value: null, steps, failure: error };
    throw error;
  }
}

export interface DeployedModel {
  readonly model: PackageModel;
  readonly versionNumber: number;
  readonly isActive: boolean;
}

/** The live deployments that have decisions, the newest first. The database is asked, so every replica sees a new one at once. */
export async function modelsWithDecisions(
  { database, deployments }: SensitiveDeps,
  scope: Scope,
): Promise<readonly DeployedModel[]> {
  const found: DeployedModel[] = [];
  for (const row of await listNumberedDeployments(database)) {
    const model = isInScope(scope, row) ? await deployments.model(row.id) : null;
    if (model !== null && model.decisions.models.length > 0)
      found.push({ model, versionNumber: row.versionNumber, isActive: row.state === 'active' });
  }
  return found;
}
