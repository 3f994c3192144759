/** The plans of stories that are played twice. */
import type { Random } from '../../random.ts';
import { hasReplies, portableRetry, type Plan, type PlanStep } from '../plan.ts';
import { widePlan } from '../random-plans.ts';

/** Half of the stories go by HTTP and to a worker. The others run with a neighbour and alone, some of them by HTTP. */
export function twinPlan(random: Random): Plan {
  const twin = random.pick(['transport', 'tenant']);
  return {
    ...(twin === 'transport' || random.chance(0.3) ? portablePlan(random, twin) : widePlan(random)),
    twin,
  };
}

function portablePlan(random: Random, twin: string): Plan {
  const plan = widePlan(random);
  if (!hasReplies(plan) || !JSON.stringify(plan).includes('"call"')) return portablePlan(random, twin);
  const convert = (step: PlanStep): PlanStep =>
    step.kind === 'call'
      ? portableCall(random, step, twin === 'tenant')
      : { ...step, blocks: step.blocks.map((block) => block.map(convert)) };
  return { ...plan, isPortable: true, steps: plan.steps.map(convert), jobs: [] };
}

/** @param isOnlyByHttp the call may have what no task has */
function portableCall(
  random: Random,
  { hasSchema: _, maxAttempts: __, ...step }: PlanStep,
  isOnlyByHttp: boolean,
): PlanStep {
  const retry = portableRetry(step.attempts ?? random.between(2, 3));
  const effect = random.pick(['once', 'idempotent', 'idempotent', 'harmless']);
  return {
    ...step,
    options: { retry, effect },
    ...(isOnlyByHttp && effect === 'idempotent' && random.chance(0.5) && { hasShortKeys: true }),
    ...(random.chance(0.5) && { isConnector: true }),
    ...(random.chance(0.25) && { hasCircuit: true }),
    ...(random.chance(0.4) && { hasLimit: true }),
  };
}
