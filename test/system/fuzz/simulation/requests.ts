/** A person's request starts some plans. The variable of `started-by` keeps that person's name, and some user tasks exclude them. */
import { demand } from '../fuzz-failure.ts';
import type { Random } from '../random.ts';
import { hasReplies, INPUTS, type Input, type Plan, type PlanStep } from './plan.ts';
import type { View, World } from './world.ts';

export const REQUESTER = 'ruth';
const CLERK = 'carl';

/** The form takes any field, so that it can carry one named `requester`. */
export const REQUEST_FORM = JSON.stringify({
  type: 'object',
  required: ['businessKey'],
  properties: { businessKey: { type: 'string' } },
  additionalProperties: true,
});

/** A called process has no requester of its own, so its tasks exclude nobody. */
export function withRequest(plan: Plan, random: Random): Plan {
  if (!hasReplies(plan) || plan.twin !== undefined || !random.chance(0.5)) return plan;
  const exclude = (step: PlanStep): PlanStep => ({
    ...step,
    ...(step.kind !== 'child' && { blocks: step.blocks.map((block) => block.map(exclude)) }),
    ...(step.kind === 'user' && random.chance(0.7) && { excludesRequester: true }),
  });
  const namedIn = INPUTS.filter(() => random.chance(0.7));
  return { ...plan, request: { namedIn }, steps: plan.steps.map(exclude) };
}

/** Returns the field with which this kind of input names another requester, if it does so in the plan. */
export const otherRequester = ({ request }: Plan, input: Input): object =>
  request?.namedIn.includes(input) ? { requester: CLERK } : {};

/** Call this after each event. */
export function checkRequester({ request }: Plan, { variables: { requester } }: View): void {
  if (request !== undefined)
    demand(requester === REQUESTER, 'requester: changed', `the variable has ${JSON.stringify(requester)}`);
}

/** If the task excludes the requester, that person tries first, and then a clerk. */
export async function completeTask(
  world: World,
  step: PlanStep,
  tokenId: number,
  variables: object,
): Promise<boolean> {
  if (!step.excludesRequester) return world.completeUserTask(tokenId, variables);
  const isAccepted = await world.completeUserTask(tokenId, variables, REQUESTER);
  demand(!isAccepted, 'requester: not excluded', 'the requester has completed a task that excludes them');
  return world.completeUserTask(tokenId, variables, CLERK);
}
