/** Writes a plan as the files of a package. */
import { stringify } from 'yaml';
import { compilePackage } from '../../../definitions/package/package.ts';
import { allSteps, hasReplies, itemsOf, takesMessage, type Plan, type PlanStep } from './plan.ts';
import { withSecrets } from './secrets.ts';
import { planOfVersion, undoIdOf } from './versions.ts';
import { bpmnFile, DURATIONS, ERROR_CODE } from './write-bpmn.ts';

export const TENANT = 'simulation';
export const MODULE = 'core';

/** Returns null if the compiler refuses the package. */
export function compilePlan(plan: Plan, version = '1') {
  const files = Object.entries(packageOf(plan, MODULE, version));
  return compilePackage(files.map(([path, text]) => ({ path, content: Buffer.from(text) }))).model;
}

export function packageOf(first: Plan, module: string, version: string): Record<string, string> {
  const plan = planOfVersion(first, version);
  const steps = allSteps(plan.steps).map(({ step }) => step);
  const processes = [
    { id: 'main', steps: plan.steps },
    ...steps
      .filter(({ kind }) => kind === 'child')
      .map(({ id, blocks, hasInputs }) => ({ id, steps: blocks[0], hasInputs })),
  ];
  const settings = {
    labels: { tenant: TENANT, module, version },
    ...(plan.edition !== null && { edition: plan.edition }),
    ...(plan.notation === 'camunda7' && { 'unbound-tasks': 'external-task' }),
  };
  const models = processes.map(({ id, steps: own, hasInputs }) =>
    plan.notation === 'flow'
      ? [
          `flows/${id}.yaml`,
          stringify(withSecrets(plan, id, flowFile(id, own, hasInputs)), { aliasDuplicateObjects: false }),
        ]
      : [`bpmn/${id}.bpmn`, bpmnFile(plan.notation, id, own)],
  );
  return {
    'package.yaml': JSON.stringify(settings),
    'channels.yaml': JSON.stringify({ channels: channelsOf(plan, steps) }),
    ...Object.fromEntries(models),
  };
}

function channelsOf(plan: Plan, steps: readonly PlanStep[]): object[] {
  const pull = (name: string, task) => ({ name, transport: 'pull', ...(task && { task }) });
  const http = (name: string, waits: boolean) => ({
    name,
    transport: 'http',
    'ack-mode': waits ? 'on-complete' : 'on-persist',
  });
  return [
    http('begin', false),
    ...plan.jobs.map(({ id, options }) => pull(id, options)),
    ...steps.flatMap((step) => {
      if (takesMessage(step)) return [http(step.id, hasReplies(plan) && !step.isUnawaited)];
      if (step.kind !== 'call' && step.kind !== 'code') return [];
      return [pull(step.id, step.options), ...(step.undoes ? [pull(`undo-${step.id}`)] : [])];
    }),
  ];
}

function flowFile(id: string, steps: readonly PlanStep[], hasInputs = false): object {
  if (hasInputs) return { inputs: { pause: { type: 'string', optional: true } }, steps: flowSteps(steps) };
  const alias = { key: { expression: '=order.businessKey', unique: true } };
  const start = id === 'main' ? [{ start: 'begin', variable: 'order', alias }] : [];
  return { variables: { pause: {} }, steps: [...start, ...flowSteps(steps)] };
}

function flowSteps(steps: readonly PlanStep[]): object[] {
  return steps.flatMap((step) => FLOW_STEPS[step.kind](step, step.blocks.map(flowSteps)));
}

const call = (id: string) => ({ call: id, id, input: { step: `="${id}"` } });

function undoCall(step: PlanStep): object {
  const { id, passesResult, readsMore } = step;
  const input = { of: `=${id}.${id}`, ...(readsMore && { receipt: `=${id}.receipt` }) };
  return { ...call(`undo-${id}`), id: undoIdOf(step), ...(passesResult && { input }) };
}

const FLOW_STEPS = {
  call: ({ id, undoes, hasTimeout, ...more }) => ({
    ...call(id),
    output: id,
    ...(hasTimeout && { timeout: DURATIONS.timeout }),
    ...(undoes && { compensate: [undoCall({ id, ...more })] }),
  }),
  signal: ({ id }) => ({ wait: { signal: id }, id, variable: id }),
  user: ({ id }) => ({ 'user-task': id, id }),
  sleep: ({ id }) => ({ wait: { timer: DURATIONS.sleep }, id }),
  broken: ({ id }) => ({ wait: { timer: { after: '=pause' } }, id }),
  throw: ({ id }) => ({ fail: ERROR_CODE, id }),
  ask: ({ id }, [body]) => [
    {
      wait: id,
      id,
      variable: id,
      alias: { [id]: { expression: '=order.businessKey', message: `=${id}.businessKey` } },
    },
    ...body,
    { reply: `={from: "${id}"}`, id: `reply-${id}` },
  ],
  tell: ({ id }) => ({ reply: `={from: "${id}"}`, id: `reply-${id}` }),
  parallel: ({ id }, branches) => ({ parallel: branches, id }),
  race: ({ id }, branches) => ({ parallel: { any: branches }, id }),
  each: ({ id, isSequential = false, runs }, [steps]) => ({
    'for-each': `item_${id}`,
    in: itemsOf({ runs }),
    id,
    'one-by-one': isSequential,
    steps,
  }),
  child: ({ id }) => ({ flow: id, id, input: { pause: '=pause' } }),
  guard: ({ id, event, continues, undoes }, [body, handler]) => {
    const steps = [...(undoes ? [{ compensate: 'all', id: `compensate-${id}` }] : []), ...handler];
    const timer = { after: DURATIONS.deadline, continue: continues === true, steps };
    return { try: body, id, ...(event === 'error' ? { 'on-error': { steps } } : { 'on-timeout': timer }) };
  },
};
