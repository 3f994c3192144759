/** Writes a plan as the files of a package. */
import { stringify } from 'yaml';
import { runAtOnce } from '../../../../base/steps.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { newPackageSteps } from '../../../../definitions/package/report/proofs.ts';
import { effectOf, undoEffectOf } from './outcomes/guards.ts';
import {
  allSteps,
  hasReplies,
  hasService,
  itemsOf,
  KEY_LIFETIME_MS,
  stepRetryOf,
  takesMessage,
  type Plan,
  type PlanStep,
} from './plan.ts';
import { REQUEST_FORM } from './requests.ts';
import { withSecrets } from './secrets.ts';
import { planOfVersion, undoIdOf } from './versions.ts';
import { bpmnFile, DURATIONS, ERROR_CODE, INTENDED } from './write-bpmn.ts';

export const TENANT = 'simulation';
export const MODULE = 'core';

const ANSWER_SCHEMA = JSON.stringify({
  type: 'object',
  required: ['receipt'],
  properties: { pin: { type: 'string', 'x-secret': true } },
  additionalProperties: true,
});
const REPLY_SCHEMA = JSON.stringify({ type: 'object', required: ['from'] });
const PAUSE_INPUT = { pause: { type: 'string', optional: true } };
/** With tiny storage sizes, this is too large for a part. */
const PARCEL = { text: 'x'.repeat(600) };
const CIRCUIT = { circuit: { failures: 1, 'open-for': 'PT80S' } };
const LIMIT = { 'max-concurrent': 100 };
const JUDGE_FLOW = 'inputs: { risk: number }\nsteps: [{ set: { isRisky: =risk > 80 } }]';

/** Returns null if the compiler refuses the package. */
export const compilePlan = (plan: Plan, version = '1') => compilePackage(filesOf(plan, version)).model;

/** A deployment also refuses a package with a proven mistake. The pure core runs that too, as it does a stored one. */
export const isDeployable = (plan: Plan): boolean =>
  runAtOnce(newPackageSteps(filesOf(plan, '2'), {})).model !== null;

function filesOf(plan: Plan, version: string) {
  return Object.entries(packageOf(plan, MODULE, version)).map(([path, text]) => ({
    path,
    content: Buffer.from(text),
  }));
}

export const secretNameOf = (tenant: string): string => `TOKEN_${tenant}`;

/** With `apiUrl`, the calls of a portable plan go to that API. */
export function packageOf(
  first: Plan,
  module: string,
  version: string,
  { tenant = TENANT, apiUrl, hasNotices } = {},
): Record<string, string> {
  const plan = planOfVersion(first, version);
  const steps = allSteps(plan.steps).map(({ step }) => step);
  const processes = [
    { id: 'main', steps: plan.steps, request: plan.request },
    ...steps
      .filter(({ kind }) => kind === 'child')
      .map(({ id, blocks, hasInputs, hasParcel }) => ({ id, steps: blocks[0], hasInputs, hasParcel })),
  ];
  const settings = {
    labels: { tenant, module, version },
    ...(plan.hasNumberedKeys && { 'stable-keys': false }),
    ...(plan.isLenient && { 'strict-conditions': false }),
    ...(hasNotices && { 'on-incident': 'notices' }),
    ...(plan.notation === 'camunda7' && { 'unbound-tasks': 'external-task' }),
  };
  const models = processes.map(({ id, steps: own, ...form }) =>
    plan.notation === 'flow'
      ? [
          `flows/${id}.yaml`,
          stringify(withSecrets(plan, id, flowFile(id, own, form)), withCheckedValues, {
            aliasDuplicateObjects: false,
          }),
        ]
      : [`bpmn/${id}.bpmn`, bpmnFile(plan.notation, id, own, form.request)],
  );
  for (const step of steps.filter(({ undoneAs }) => undoneAs === 'flow'))
    models.push([
      `flows/only-${step.id}.yaml`,
      stringify({ intended: INTENDED, inputs: PAUSE_INPUT, steps: [bareCall(step)] }),
    ]);
  const services = steps
    .filter(hasService)
    .map(({ id, hasCircuit, hasLimit }) => [id, { ...(hasCircuit && CIRCUIT), ...(hasLimit && LIMIT) }]);
  return {
    'package.yaml': JSON.stringify(settings),
    'channels.yaml': JSON.stringify({
      channels: [
        ...channelsOf(plan, first, apiUrl && { tenant, apiUrl }),
        ...(hasNotices ? [{ name: 'notices', transport: 'pull' }] : []),
      ],
      ...(services.length > 0 && { services: Object.fromEntries(services) }),
    }),
    ...Object.fromEntries(models),
    ...(plan.request && { 'forms/asking.json': REQUEST_FORM }),
    ...(steps.some(({ hasSchema }) => hasSchema) && { 'schemas/answer/default.json': ANSWER_SCHEMA }),
    'schemas/reply/default.json': REPLY_SCHEMA,
    ...(steps.some(({ check }) => check === 'input') && { 'flows/judge.yaml': JUDGE_FLOW }),
  };
}

/** Both versions declare the effects of the first, because a migration cannot change them. */
function channelsOf(plan: Plan, first: Plan, api): object[] {
  const firstSteps = new Map(allSteps(first.steps).map((placed) => [placed.step.id, placed]));
  const pull = (name: string, task, effect?: string) => ({
    name,
    transport: 'pull',
    ...((task ?? effect) && { task: { ...task, effect } }),
  });
  const http = (name: string, waits: boolean) => ({
    name,
    transport: 'http',
    'ack-mode': waits ? 'on-complete' : 'on-persist',
  });
  return [
    http('begin', false),
    ...plan.jobs.map(({ id, options }) => pull(id, options, options?.effect)),
    ...allSteps(plan.steps).flatMap((placed) => {
      const { step } = placed;
      if (takesMessage(step)) return [http(step.id, hasReplies(plan) && !step.isUnawaited)];
      if (step.kind === 'block') return step.undoes ? [pull(`undo-${step.id}`)] : [];
      if (step.kind !== 'call' && step.kind !== 'code') return [];
      const [effect, undoEffect] = [
        effectOf(first, firstSteps.get(step.id) ?? placed),
        undoEffectOf(plan, placed),
      ];
      if (plan.isPortable) {
        const undo = portableChannel(
          { id: `undo-${step.id}`, isConnector: step.isConnector },
          undoEffect,
          api,
        );
        return [portableChannel(step, effect, api), ...(step.undoes ? [undo] : [])];
      }
      const remote = { name: step.id, transport: 'http', bind: 'https://bank.example/', effect };
      const own = {
        ...(step.isRemote ? remote : pull(step.id, step.options, effect)),
        ...(step.hasSchema && { codec: 'urn:answer' }),
      };
      return [own, ...(step.undoes ? [pull(`undo-${step.id}`, undefined, undoEffect)] : [])];
    }),
  ];
}

/** The timeout is the longest, because it runs by the real clock. */
function portableChannel(step: Partial<PlanStep>, effect: string, api): object {
  const { id: name, isConnector, hasShortKeys } = step;
  const shared = { effect, ...(hasService(step) && { service: name }) };
  if (api === undefined) return { name, transport: 'pull', task: shared };
  return {
    name,
    transport: 'http',
    bind: `${api.apiUrl}/${api.tenant}/${name}`,
    auth: { kind: 'bearer', reference: `env:${secretNameOf(api.tenant)}` },
    timeout: 'PT10M',
    ...shared,
    ...(hasShortKeys && { 'key-lifetime': `PT${KEY_LIFETIME_MS / 1000}S` }),
    ...(isConnector && { response: { statuses: { 402: { error: ERROR_CODE } } } }),
  };
}

function flowFile(id: string, steps: readonly PlanStep[], { hasInputs, hasParcel, request }): object {
  if (hasInputs) {
    const answers = steps.filter(({ kind }) => kind === 'call').map((step) => [step.id, `=${step.id}`]);
    const result = { from: `="${id}"`, ...Object.fromEntries(answers) };
    return {
      intended: INTENDED,
      inputs: { ...PAUSE_INPUT, ...(hasParcel && { parcel: 'context' }) },
      result,
      steps: flowSteps(steps),
    };
  }
  const alias = { key: { expression: '=order.businessKey', unique: true } };
  const asking = request && { form: 'asking', 'candidate-groups': 'staff', 'started-by': 'requester' };
  const start = id === 'main' ? [{ start: 'begin', variable: 'order', alias, ...asking }] : [];
  return { intended: INTENDED, variables: { pause: {} }, steps: [...start, ...flowSteps(steps)] };
}

function flowSteps(steps: readonly PlanStep[]): object[] {
  return steps.flatMap((step) => FLOW_STEPS[step.kind](step, step.blocks.map(flowSteps)));
}

/** Gives a flow values that the engine stops at, converts or checks. */
function withCheckedValues(key: string, value) {
  // Such a condition is false without a risk, so only the rule for failed expressions stops it.
  if (key === 'when' && /[13579]\.risk\) > 80$/.test(value)) return `=(${value.slice(1)}) = true`;
  if (key === 'reply') return { body: value, schema: 'urn:reply' };
  if (key === 'input' && value.step !== undefined)
    return { ...value, due: '=@"2030-03-05T17:00:00@Europe/Berlin"' };
  if (value?.['user-task'] === undefined) return value;
  return { 'candidate-groups': '=if pause = null then "clerks" else "leads"', ...value };
}

const call = (id: string) => ({ call: id, id, input: { step: `="${id}"` } });

function undoCall(step: PlanStep): object {
  const { id, passesResult, readsMore, hasParcel } = step;
  const of = hasParcel ? `=if parcel.text = null then null else ${id}.${id}` : `=${id}.${id}`;
  const input = { of, ...(readsMore && { receipt: `=${id}.receipt` }) };
  return {
    ...call(`undo-${id}`),
    id: undoIdOf(step),
    ...(passesResult && { input }),
    retry: stepRetryOf(step, true),
  };
}

/** An operator's repair sets `pause`, after which an answer may lack the field. */
const riskOf = (id: string): string => `(if pause != null and ${id}.risk = null then 0 else ${id}.risk)`;

function bareCall({ id, hasTimeout, check, attempts, maxAttempts, options }: PlanStep): object {
  const retry = stepRetryOf({ options });
  return {
    ...call(id),
    output: id,
    ...(hasTimeout && { timeout: DURATIONS.timeout }),
    ...(maxAttempts && { retry: { 'max-attempts': maxAttempts } }),
    ...(attempts && { retry: { attempts } }),
    ...(retry && { retry }),
    ...(check === 'throws' && { throws: [{ code: ERROR_CODE, when: `=${riskOf(id)} > 80` }] }),
  };
}

function callSteps(step: PlanStep): object[] {
  const { id, undoes, undoneAs = 'call', check, attempts } = step;
  const risk = riskOf(id);
  const forms = {
    call: bareCall(step),
    try: { try: [bareCall(step)], id: `${id}-whole` },
    flow: { flow: `only-${id}`, id: `${id}-whole`, input: { pause: '=pause' }, output: { [id]: `=${id}` } },
  };
  const own = { ...forms[undoneAs], ...(undoes && { compensate: [undoCall(step)] }) };
  const handler = { code: 'SUTRA.EXTERNAL_TASK.TERMINAL', steps: [{ fail: ERROR_CODE, id: `throw-${id}` }] };
  const judges = {
    choice: {
      choose: [{ when: `=${risk} > 80`, steps: [{ set: { [`risky_${id}`]: true }, id: `flag-${id}` }] }],
    },
    input: { flow: 'judge', input: { risk: `=${risk}` } },
  };
  return [
    attempts ? { try: [own], id: `attempts-${id}`, 'on-error': handler } : own,
    ...(check in judges ? [{ ...judges[check], id: `judge-${id}` }] : []),
  ];
}

const FLOW_STEPS = {
  call: callSteps,
  signal: ({ id }) => ({ wait: { signal: id }, id, variable: id }),
  user: ({ id, isForNobody, excludesRequester }) => ({
    'user-task': id,
    id,
    output: id,
    ...(excludesRequester && { 'excluded-users': '=requester' }),
    ...(isForNobody && { 'candidate-groups': '=if pause = null then [] else ["leads"]' }),
  }),
  sleep: ({ id }) => ({ wait: { timer: DURATIONS.sleep }, id }),
  broken: ({ id }) => ({ wait: { timer: { after: '=pause' } }, id }),
  throw: ({ id }) => ({ fail: ERROR_CODE, id }),
  break: ({ id }) => ({ break: id, id }),
  next: ({ id }) => ({ next: id, id }),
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
  block: (step, [steps]) => ({
    try: steps,
    id: step.id,
    // A `try` must have a handler or undo steps.
    ...(step.undoes ? { compensate: [undoCall(step)] } : { 'on-error': { code: 'NEVER', steps: [] } }),
  }),
  parallel: ({ id }, branches) => ({ parallel: branches, id }),
  race: ({ id }, branches) => ({ parallel: { any: branches }, id }),
  each: ({ id, isSequential = false, runs }, [steps]) => ({
    'for-each': `item_${id}`,
    in: itemsOf({ runs }),
    id,
    'one-by-one': isSequential,
    steps,
  }),
  child: ({ id, hasInputs, hasParcel }) => ({
    flow: id,
    id,
    ...(hasInputs && { output: id }),
    input: { pause: '=pause', ...(hasParcel && { parcel: `=${JSON.stringify(PARCEL)}` }) },
  }),
  guard: ({ id, event, code, continues, undoes }, [body, handler]) => {
    const steps = [...(undoes ? [{ compensate: 'all', id: `compensate-${id}` }] : []), ...handler];
    const timer = { after: DURATIONS.deadline, continue: continues === true, steps };
    return {
      try: body,
      id,
      ...(event === 'error' ? { 'on-error': { code, steps } } : { 'on-timeout': timer }),
    };
  },
};
