/** Checks that the package has every name that a scenario uses, and that each channel can be used in that way. */
import type { Place } from '../../../base/engine-error.ts';
import { nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { ANY_JOB_TYPE } from '../../model/vendor-model.ts';
import { transportKindOf } from '../../notations/channels/transports.ts';
import type { ScenarioCode } from './codes.ts';
import type { Answer, Expected, InstanceExpectations, Scenario, ScenarioStep } from './scenario.ts';

type Refuse = (code: ScenarioCode, message: string, place: Place) => void;

/** This prefix marks the tasks that a function of the embedding program performs. */
export const REGISTERED = 'registered:';

/** The failure of an instance in which nothing catches a BPMN error. */
const UNCAUGHT = 'SUTRA.BPMN_ERROR.UNCAUGHT';

export function checkNames(scenario: Scenario, model: PackageModel, refuse: Refuse): void {
  const names = new Names(model, refuse);
  for (const step of scenario.steps) checkStep(step, names);
  for (const [channel, { answers, place }] of scenario.answers) {
    names.answered(channel, place);
    for (const answer of answers) checkAnswer(answer, kindOf(channel, model), refuse);
  }
  for (const step of scenario.steps.filter((each) => each.kind === 'answer')) {
    const answerer = kindOf(step.channel, model);
    const message = `an answer step ends a task, and ${quoteText(step.channel)} has none; answer its requests under workers`;
    if (answerer === 'an HTTP service') refuse('SUTRA.SCENARIO.KEY_CONFLICT', message, step.place);
    else checkAnswer(step, answerer, refuse);
  }
  checkBpmnErrors(scenario, names);
  const { expect } = scenario;
  checkInstance(expect, expect.process, names);
  for (const other of expect.others) checkInstance(other, other.process, names);
  for (const { channel, place } of expect.sent) names.sentOn(channel, place);
  for (const { value, place } of expect.notSent) names.sentOn(value, place);
}

type Answerer = 'an HTTP service' | 'a worker' | 'a function';

function kindOf(channel: string, model: PackageModel): Answerer {
  if (channel.startsWith(REGISTERED)) return 'a function';
  return transportKindOf(model.channels.get(channel))?.isRemote ? 'an HTTP service' : 'a worker';
}

function checkAnswer({ outcome, place }: Answer, answerer: Answerer, refuse: Refuse): void {
  const only = (key: string, value: unknown, ...those: readonly Answerer[]): void => {
    if (value === null || those.includes(answerer)) return;
    const code: ScenarioCode = 'SUTRA.SCENARIO.KEY_CONFLICT';
    refuse(
      code,
      `${key} means nothing here: ${answerer} answers, and it is for ${those.join(' or ')}`,
      place,
    );
  };
  if (outcome.kind === 'result') only('status', outcome.status, 'an HTTP service');
  if (outcome.kind === 'result') only('headers', outcome.headers ?? null, 'an HTTP service');
  if (outcome.kind === 'bpmn-error') only('bpmn-error', outcome.code, 'a worker', 'a function');
  if (outcome.kind === 'lost-lock') only('lost-lock', true, 'a worker');
  if (outcome.kind !== 'failure') return;
  only('outcome', outcome.outcome ?? null, 'a worker');
  only('code', outcome.code, 'a function');
  only('retries', outcome.retries, 'a worker', 'a function');
  only('retry-after', outcome.retryAfterMs, 'a worker', 'a function');
}

/** Reports an error code that no event catches as a typo, unless the scenario expects an instance to fail because of it. */
function checkBpmnErrors({ answers, steps, expect }: Scenario, names: Names): void {
  if ([expect, ...expect.others].some(({ failure }) => failure?.value === UNCAUGHT)) return;
  const listed = [...answers.values()].flatMap((ofChannel) => ofChannel.answers);
  for (const { outcome } of [...listed, ...steps.filter((step) => step.kind === 'answer')]) {
    if (outcome.kind === 'bpmn-error') names.caughtError(outcome.code, outcome.codePlace);
  }
}

function checkStep(step: ScenarioStep, names: Names): void {
  switch (step.kind) {
    case 'send':
      names.channel(step.channel, step.place);
      return;
    case 'start':
      names.process(step.process, step.place);
      return;
    case 'complete':
      names.element(step.element, step.place);
      return;
    case 'answer':
      names.answered(step.channel, step.place);
      return;
    case 'signal':
    case 'after':
      return;
  }
}

function checkInstance(
  { path, notPassed, waitingAt }: InstanceExpectations,
  process: Expected<string> | null,
  names: Names,
): void {
  if (process !== null) names.process(process.value, process.place);
  for (const { value, place } of [...(path ?? []), ...notPassed, ...(waitingAt ?? [])]) {
    names.element(value, place);
  }
}

class Names {
  readonly #model: PackageModel;
  readonly #refuse: Refuse;
  readonly #registered: readonly string[];

  constructor(model: PackageModel, refuse: Refuse) {
    this.#model = model;
    this.#refuse = refuse;
    this.#registered = registeredNamesOf(model).map((name) => `${REGISTERED}${name}`);
  }

  channel(name: string, place: Place): void {
    this.#known('channel', name, [...this.#model.channels.keys()], place);
  }

  sentOn(name: string, place: Place): void {
    if (this.#model.channels.has(ANY_JOB_TYPE)) return;
    this.#known('channel', name, [...this.#model.channels.keys(), ...this.#registered], place);
  }

  /** Checks that a worker or a remote service can answer on the channel. */
  answered(name: string, place: Place): void {
    if (this.#model.channels.has(ANY_JOB_TYPE) && !this.#model.channels.has(name)) return;
    const channels = [...this.#model.channels.values()].filter((channel) => {
      const kind = transportKindOf(channel);
      return kind?.hasWorkers || (kind?.isRemote && channel.direction !== 'inbound');
    });
    const answerable = [...channels.map((channel) => channel.name), ...this.#registered];
    this.#known('pull channel or outbound HTTP channel', name, answerable, place);
  }

  process(id: string, place: Place): void {
    this.#known('process', id, [...this.#model.processes.keys()], place);
  }

  /** The element may be in any process, because the instance may call others. */
  element(id: string, place: Place): void {
    const ids = [...this.#model.processes.values()].flatMap(({ nodes }) => [...nodes.keys()]);
    this.#known('element', id, ids, place);
  }

  /** An event that catches every error catches one of any code. */
  caughtError(code: string, place: Place): void {
    const codes = caughtCodesOf(this.#model);
    if (codes.includes(null)) return;
    const known = codes.filter((caught) => caught !== null);
    const what = 'event that catches the BPMN error';
    this.#known(what, code, known, place, `; expect failure: ${UNCAUGHT} if nothing shall catch it`);
  }

  #known(what: string, name: string, known: readonly string[], place: Place, remedy = ''): void {
    if (name === '' || known.includes(name)) return;
    const near = nearestName(name, known);
    const hint = near === null ? '' : `; the nearest is ${quoteText(near)}`;
    const code: ScenarioCode = 'SUTRA.SCENARIO.NAME_UNKNOWN';
    this.#refuse(code, `the package has no ${what} ${quoteText(name)}${hint}${remedy}`, place);
  }
}

/** The functions of the embedding program that the package's processes call. */
export function registeredNamesOf(model: PackageModel): readonly string[] {
  return [...new Set([...model.processes.values()].flatMap(registeredIn))];
}

/** Lists the codes of the BPMN errors that the package's events catch. Null stands for an event that catches all. */
function caughtCodesOf(model: PackageModel): readonly (string | null)[] {
  return [...model.processes.values()].flatMap(({ nodes }) =>
    [...nodes.values()].flatMap((node) =>
      'triggers' in node
        ? node.triggers.flatMap((trigger) => (trigger.kind === 'error' ? [trigger.errorCode] : []))
        : [],
    ),
  );
}

function registeredIn({ nodes }: ProcessDefinition): readonly string[] {
  return [...nodes.values()].flatMap((node) => {
    if (node.kind !== 'serviceTask' && node.kind !== 'businessRuleTask') return [];
    return node.implementation.kind === 'registered' ? [node.implementation.name] : [];
  });
}
