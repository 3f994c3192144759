/** Runs a recorded trace of Camunda 7 on the core, and finds the first step after which a user would see something else. */
import { isDeepStrictEqual } from 'node:util';
import { asObject, contentOf, isJavaObject } from '../../../../definitions/data/values/java-object.ts';
import { toPlainJson } from '../../../../definitions/data/values/plain-json.ts';
import type { Context, Value } from '../../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import { CODE_HEADER, type CodeFacts } from '../../../../definitions/model/vendor-model.ts';
import { compileBpmn } from '../../../../definitions/package/compile/compile-bpmn.ts';
import { inheritedKeyFindings } from '../../../../definitions/package/cross-check.ts';
import type { SendEffect } from '../../../../engine/core/state/effect.ts';
import type { Wait } from '../../../../engine/core/state/snapshot.ts';
import { idOf, inbound, Instance } from '../instance.ts';

type Variables = Record<string, string | number | boolean | null>;

interface Task {
  element: string;
  assignee?: string | null;
  variables: Variables;
}

interface Observation {
  failed?: unknown;
  calls: { class: string; variables: Variables }[];
  userTasks: Task[];
  externalTasks: Task[];
  variables: Variables;
  ended: boolean;
}

interface TraceStep {
  do: 'start' | 'complete' | 'assign' | 'work' | 'error' | 'message' | 'signal' | 'set' | 'cancel';
  task?: Task;
  variables?: Variables;
  businessKey?: string;
  name?: string;
  user?: string;
  code?: string;
  message?: string;
}

export interface Trace {
  name: string;
  tags: string[];
  bpmn: string;
  steps: TraceStep[];
  observations: Observation[];
}

export interface Outcome {
  /** `worker`: the engine left a script or an expression to a worker. `stops`: an incident where Camunda went on. */
  kind: 'same' | 'refused' | 'worker' | 'stops' | 'differs';
  detail: string;
  /** What the deployment said about differences from Camunda. */
  warnings: string[];
}

/** What the Java classes did during the recording. A class returns its variables, or the code of its BPMN error. */
const CLASSES: Record<string, (seen: Variables, place: string) => Context | string> = {
  note: ({ trail }, place) => ({ trail: `${String(trail)}${place},` }),
  count: ({ n }) => ({ n: Number(n) + 1 }),
  add: ({ sum, it }) => ({ sum: Number(sum) + Number(it) }),
  flip: ({ flag }) => ({ flag: flag !== true }),
  judge: ({ it }) => ({ big: Number(it) > 10 }),
  raise: () => ({ alarm: true }),
  setWho: () => ({ who: 'ada' }),
  assignAda: () => ({ '@result': { corrections: { assignee: 'ada' } } }),
  refuse: ({ flag }) => (flag === true ? 'E1' : {}),
  throwE1: () => 'E1',
};

export function replay(trace: Trace): Outcome {
  const { processes, findings } = compileBpmn(
    { path: 'p.bpmn', content: Buffer.from(trace.bpmn) },
    { unboundTasks: 'external-task', codeChannel: 'code', scripts: 'translate' },
  );
  const byId = new Map(processes.map((each) => [each.id, each]));
  const ofCalls = processes.flatMap((each) =>
    [...each.nodes.values()].flatMap((node) => inheritedKeyFindings(each, node, byId)),
  );
  const warnings = [...findings, ...ofCalls]
    .filter(({ code }) => !code.endsWith('TASK_UNBOUND'))
    .map(({ message }) => message);
  const process = processes.find(({ id }) => id === 'p');
  if (process === undefined) return { kind: 'refused', detail: '', warnings };
  const run = new Run(trace, process, processes);
  for (const [index, step] of trace.steps.entries()) {
    const recorded = trace.observations[index];
    const seen = run.take(step);
    if (run.needsWorker) return { kind: 'worker', detail: '', warnings };
    const difference = recorded === undefined ? null : firstDifference(recorded, seen);
    if (difference === null) continue;
    const kind = seen.failed === undefined ? 'differs' : 'stops';
    return { kind, detail: `step ${index + 1} (${step.do}): ${difference}`, warnings };
  }
  return { kind: 'same', detail: '', warnings };
}

function firstDifference(recorded: Observation, seen: Observation): string | null {
  if (recorded.failed !== undefined) return seen.failed === undefined ? 'only Camunda fails' : null;
  if (seen.failed !== undefined) return JSON.stringify(seen.failed);
  const [theirs, ours] = [linesOf(recorded), linesOf(seen)];
  const index = theirs.findIndex((line, at) => line !== ours[at]);
  return index < 0 ? null : `\n  Camunda: ${theirs[index] ?? ''}\n  Sutra:   ${ours[index] ?? ''}`;
}

function linesOf({ calls, userTasks, externalTasks, variables, ended }: Observation): string[] {
  const listed = (values: Variables): string =>
    Object.entries(compared(values))
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .sort()
      .join(' ');
  const tasks = [...userTasks, ...externalTasks];
  return [
    `calls ${calls.map((call) => call.class).join(' ')}`,
    ...calls.map((call) => `${call.class} sees ${listed(call.variables)}`),
    `tasks ${String(tasks.map(({ element }) => element).sort())}`,
    `${ended ? 'ended' : 'running'} with ${listed(variables)}`,
    ...tasks
      .map((task) => `${task.element} ${JSON.stringify(task.assignee)} sees ${listed(task.variables)}`)
      .sort(),
  ];
}

class Run {
  needsWorker = false;
  readonly #trace: Trace;
  readonly #instance: Instance;
  readonly #served = new Set<SendEffect>();

  constructor(trace: Trace, process: ProcessDefinition, callable: readonly ProcessDefinition[]) {
    this.#trace = trace;
    this.#instance = new Instance(process, { callable });
  }

  take(step: TraceStep): Observation {
    const instance = this.#instance;
    const isTaken = this.#apply(step);
    const calls = this.#runCode();
    const ended = instance.status === 'completed' || instance.status === 'terminated';
    // Camunda's history mixes local variables with those of the process, so the recording leaves their names out.
    const isLocal = (name: string): boolean =>
      ['inputParameter name', 'elementVariable'].some((key) => this.#trace.bpmn.includes(`${key}="${name}"`));
    return {
      failed: isTaken ? instance.snapshot.failure?.message : 'nothing waits for this step',
      calls,
      userTasks: instance.allWaits.flatMap((wait) => this.#userTask(wait) ?? []),
      externalTasks: instance.allWaits.flatMap((wait) => this.#externalTask(wait) ?? []),
      variables: this.#shown(instance.variables, (name) => !ended || !isLocal(name)),
      ended,
    };
  }

  #apply(step: TraceStep): boolean {
    const instance = this.#instance;
    const { businessKey, name = '' } = step;
    const variables = mapValues(step.variables ?? {}, (value) => asObject(value));
    if (step.do === 'start') {
      instance.start({
        at: null,
        variables: { ...variables, ...(businessKey !== undefined && { businessKey }) },
      });
    } else if (step.do === 'set') instance.set(variables);
    else if (step.do === 'cancel')
      instance.apply({ kind: 'cancel', reason: '', lastWork: { listeners: true, outputs: true } });
    else if (step.do === 'signal') instance.apply({ kind: 'signal', name, payload: variables });
    else if (step.do === 'message') {
      const wait = instance.allWaits.find((each) => each.kind === 'message' && each.channel === name);
      if (wait === undefined) return false;
      instance.deliver(wait.elementId, variables);
    } else return this.#applyToTask(step);
    return true;
  }

  #applyToTask({ do: action, task, variables = {}, user, code, message }: TraceStep): boolean {
    const wait = this.#instance.allWaits.find((each) => {
      const open = this.#userTask(each) ?? this.#externalTask(each);
      return (
        open?.element === task?.element && isDeepStrictEqual(open?.variables, compared(task?.variables ?? {}))
      );
    });
    if (wait === undefined) return false;
    const tokenId = idOf(wait.tokenId);
    if (wait.kind === 'call') this.#answer(wait, variables, code, message);
    else if (action === 'assign')
      this.#instance.apply({ kind: 'assignUserTask', tokenId, assignee: user ?? null });
    else this.#instance.mustAdvance({ kind: 'completeUserTask', tokenId, variables });
    return true;
  }

  #answer(
    call: Pick<SendEffect, 'channel' | 'idempotencyKey'>,
    variables: Context,
    code?: string,
    text?: string,
  ): void {
    const { channel, idempotencyKey: key } = call;
    this.#instance.apply(
      code === undefined
        ? { kind: 'message', channel, key, aliases: [], message: inbound(variables, { isNamed: true }) }
        : { kind: 'callError', key, code, message: text ?? null, variables },
    );
  }

  /** Acts as the one worker for all code: it takes the oldest task until none is left. */
  #runCode(): Observation['calls'] {
    const instance = this.#instance;
    const calls: Observation['calls'] = [];
    const isOpen = ({ expectsAnswer, idempotencyKey }: SendEffect): boolean =>
      !expectsAnswer ||
      instance.allWaits.some((wait) => wait.kind === 'call' && wait.idempotencyKey === idempotencyKey);
    while (calls.length < 200) {
      const task = instance.sends.find(
        (send) => send.channel === 'code' && !this.#served.has(send) && isOpen(send),
      );
      if (task === undefined) break;
      this.#served.add(task);
      const { class: name } = JSON.parse(task.headers[CODE_HEADER] ?? '') as CodeFacts;
      this.needsWorker = name === undefined;
      if (name === undefined) break;
      const variables = this.#shown(task.body);
      const [stub = '', ...place] = name.slice('x.'.length).split('_');
      const result = CLASSES[stub]?.(variables, place.join('_')) ?? {};
      calls.push({ class: name, variables });
      if (typeof result === 'string') this.#answer(task, {}, result);
      else this.#answer(task, result);
    }
    return calls;
  }

  #userTask(wait: Wait): Task | null {
    if (wait.kind !== 'user-task') return null;
    const token = this.#instance.allTokens.find(({ id }) => id === wait.tokenId);
    const variables = this.#shown(this.#visibleIn(token?.scopeId ?? null));
    return { element: wait.elementId, assignee: wait.task?.assignee ?? null, variables };
  }

  #visibleIn(scopeId: number | null): Context {
    const scope = this.#instance.allScopes.find(({ id }) => id === scopeId);
    if (scope === undefined || scope.kind === 'called') return scope?.variables ?? {};
    return { ...this.#visibleIn(scope.parentId), ...scope.variables };
  }

  /** A worker's variables date from the creation of its task, so the recording has only the loop's item and the input. */
  #externalTask(wait: Wait): Task | null {
    if (wait.kind !== 'call' || wait.channel !== 'work') return null;
    const task = this.#instance.sends.find(({ idempotencyKey }) => idempotencyKey === wait.idempotencyKey);
    return {
      element: wait.elementId,
      variables: this.#shown(task?.body, (name) => /^(?:it|arg)$/.test(name)),
    };
  }

  #shown(variables: unknown, isKept: (name: string) => boolean = () => true): Variables {
    const contents = mapValues(variables as Context, (value) =>
      isJavaObject(value) ? (contentOf(value) ?? null) : value,
    );
    return compared(JSON.parse(toPlainJson(contents)) as Variables, isKept);
  }
}

/** The routes add the counters of loops and hide the business key, and their own tests check that. */
function compared(variables: Variables, isKept: (name: string) => boolean = () => true): Variables {
  return Object.fromEntries(
    Object.entries(variables).filter(
      ([name]) => !/^(?:nrOf\w+|loopCounter|businessKey)$/.test(name) && isKept(name),
    ),
  );
}

function mapValues(variables: Context, change: (value: Value) => Value): Context {
  return Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, change(value)]));
}
