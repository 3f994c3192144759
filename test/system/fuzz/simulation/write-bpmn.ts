/** Writes the steps of a plan as a BPMN file, in Sutra's own vocabulary or in that of Camunda 7 or 8. */
import { allSteps, itemsOf, stepRetryOf, takesMessage, type PlanStep } from './plan.ts';
import { undoIdOf } from './versions.ts';

export const ERROR_CODE = 'DECLINED';
/** A deployment refuses a race of calls that have effects, unless it has this mark. The laws must hold for the loser all the same. */
export const INTENDED = 'CALLS_RACE';
export const DURATIONS = { sleep: 'PT1M', timeout: 'PT3M', deadline: 'PT5M' };

const REQUEST = '<q:request form="asking" candidateGroups="staff" startedBy="requester"/>';
const EXCLUSION = '<q:userTask excludedUsers="=requester"/>';

const extensions = (inside: string): string => inside && `<extensionElements>${inside}</extensionElements>`;
const timer = (duration: string): string =>
  `<timerEventDefinition><timeDuration>${duration}</timeDuration></timerEventDefinition>`;
const retrying = (retry?: object): string =>
  retry === undefined
    ? ''
    : `<q:retry ${Object.entries(retry)
        .map(([key, value]) => `${key}="${value}"`)
        .join(' ')}/>`;
const cardinality = ({ runs = 2 }: PlanStep): string => `<loopCardinality>${runs}</loopCardinality>`;
const named = (id: string): string => `<messageEventDefinition messageRef="message-${id}"/>`;

const DIALECTS = {
  bpmn: {
    namespace: 'xmlns:q="urn:sutra:q:1.0"',
    declarations: extensions(
      `<q:intended finding="${INTENDED}"/><q:variables><q:variable name="businessKey"/><q:variable name="pause"/></q:variables>`,
    ),
    pause: '=pause',
    task: ({ id, hasTimeout }) => ({
      attributes: `implementation="channel:${id}"`,
      inside: hasTimeout ? `<q:timeout duration="${DURATIONS.timeout}"/>` : '',
    }),
    message: (id: string, more = '') =>
      extensions(
        `${more}<q:source channel="${id}" merge="true"/><q:alias name="${id}" expression="businessKey" ${id === 'begin' ? 'unique="true"' : 'message="payload.businessKey"'}/>`,
      ) + named(id),
    subscription: '',
    child: (id: string) => `<callActivity id="${id}" calledElement="${id}"/>`,
    loop: cardinality,
  },
  camunda7: {
    namespace: 'xmlns:camunda="http://camunda.org/schema/1.0/bpmn"',
    pause: '${pause}',
    task: ({ id, kind, hasMappings }) => ({
      attributes: kind === 'code' ? `camunda:class="${id}"` : `camunda:type="external" camunda:topic="${id}"`,
      inside: hasMappings
        ? `<camunda:inputOutput><camunda:inputParameter name="given">1</camunda:inputParameter><camunda:outputParameter name="mapped">1</camunda:outputParameter></camunda:inputOutput>`
        : '',
    }),
    message: named,
    subscription: '',
    child: (id: string) => `<callActivity id="${id}" calledElement="${id}"/>`,
    loop: cardinality,
  },
  camunda8: {
    namespace: 'xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"',
    pause: '=pause',
    task: ({ id }) => ({ attributes: '', inside: `<zeebe:taskDefinition type="${id}"/>` }),
    message: named,
    subscription: extensions('<zeebe:subscription correlationKey="=businessKey"/>'),
    child: (id: string) =>
      `<callActivity id="${id}">${extensions(`<zeebe:calledElement processId="${id}"/>`)}</callActivity>`,
    loop: (step: PlanStep) =>
      extensions(`<zeebe:loopCharacteristics inputCollection="${itemsOf(step)}" inputElement="item"/>`),
  },
};

export function bpmnFile(
  notation: string,
  processId: string,
  steps: readonly PlanStep[],
  request?: object,
): string {
  const dialect = DIALECTS[notation];
  const all = allSteps(steps).map(({ step }) => step);
  const scope = new ScopeWriter(notation);
  const isMain = processId === 'main';
  scope.write(scope.start(processId, isMain ? dialect.message('begin', request && REQUEST) : ''), steps);
  return [
    `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" ${dialect.namespace} targetNamespace="urn:simulation">`,
    `<error id="declined" errorCode="${ERROR_CODE}"/>`,
    ...all.flatMap(({ id, code }) => (code ? `<error id="error-${id}" errorCode="${code}"/>` : [])),
    ...(isMain ? ['<message id="message-begin" name="begin"/>'] : []),
    ...all
      .filter(takesMessage)
      .map(({ id }) => `<message id="message-${id}" name="${id}">${dialect.subscription}</message>`),
    ...all
      .filter(({ kind }) => kind === 'signal')
      .map(({ id }) => `<signal id="signal-${id}" name="${id}"/>`),
    `<process id="${processId}" isExecutable="true">${dialect.declarations ?? ''}${scope.text}</process></definitions>`,
  ].join('\n');
}

/** Collects the elements of one process or sub-process. A method takes the id of the last element, and returns the new last one. */
class ScopeWriter {
  readonly #notation: string;
  readonly #dialect;
  readonly #elements: string[] = [];

  constructor(notation: string) {
    this.#notation = notation;
    this.#dialect = DIALECTS[notation];
  }

  get text(): string {
    return this.#elements.join('\n');
  }

  start(ownerId: string, inside = '', attributes = ''): string {
    return this.#add([], 'startEvent', `start-${ownerId}`, inside, attributes);
  }

  /** Returns null if the steps end by throwing. */
  write(from: string | null, steps: readonly PlanStep[]): string | null {
    return steps.reduce((last, step) => last && this.#step(last, step), from);
  }

  #step(from: string, step: PlanStep): string | null {
    const { id, kind, blocks } = step;
    const catching = (inside: string) => this.#add([from], 'intermediateCatchEvent', id, inside);
    if (kind === 'call' || kind === 'code') return this.#task(from, step);
    if (kind === 'signal') return catching(`<signalEventDefinition signalRef="signal-${id}"/>`);
    if (kind === 'sleep') return catching(timer(DURATIONS.sleep));
    if (kind === 'broken') return catching(timer(this.#dialect.pause));
    if (kind === 'user') {
      const output = this.#dialect === DIALECTS.bpmn ? `<q:output variable="${id}"/>` : '';
      return this.#add(
        [from],
        'userTask',
        id,
        extensions((step.excludesRequester ? EXCLUSION : '') + output),
      );
    }
    if (kind === 'ask') return this.#reply(this.write(catching(this.#dialect.message(id)), blocks[0]), id);
    if (kind === 'tell') return this.#reply(from, id);
    if (kind === 'guard') return this.#guard(from, step);
    if (kind === 'parallel') return this.#add(this.#branches(from, step), 'parallelGateway', `join-${id}`);
    if (kind === 'child') {
      this.#elements.push(this.#dialect.child(id));
      return this.#connect([from], id);
    }
    if (kind === 'throw') {
      this.#add([from], 'endEvent', id, '<errorEventDefinition errorRef="declined"/>');
      return null;
    }
    const inner = new ScopeWriter(this.#notation);
    if (kind === 'race') {
      const ends = inner.#branches(inner.start(id), step);
      inner.#add(ends, 'endEvent', `won-${id}`, '<terminateEventDefinition/>');
      return this.#add([from], 'subProcess', id, inner.text);
    }
    inner.write(inner.start(id), blocks[0]);
    if (kind === 'block') {
      this.#undoStep(step);
      return this.#add([from], 'subProcess', id, inner.text);
    }
    const loop = `<multiInstanceLoopCharacteristics isSequential="${step.isSequential === true}">${this.#dialect.loop(step)}</multiInstanceLoopCharacteristics>`;
    return this.#add([from], 'subProcess', id, loop + inner.text);
  }

  #task(from: string, step: PlanStep): string {
    const { attributes, inside } = this.#dialect.task(step);
    this.#undoStep(step);
    return this.#add(
      [from],
      'serviceTask',
      step.id,
      extensions(inside + retrying(stepRetryOf(step))),
      attributes,
    );
  }

  #undoStep(step: PlanStep): void {
    const { id, undoes } = step;
    if (undoes) {
      const undo = this.#dialect.task({ id: `undo-${id}` });
      const marks = `isForCompensation="true" ${undo.attributes}`;
      this.#add(
        [],
        'serviceTask',
        undoIdOf(step),
        extensions(undo.inside + retrying(stepRetryOf(step, true))),
        marks,
      );
      this.#add([], 'boundaryEvent', `done-${id}`, '<compensateEventDefinition/>', `attachedToRef="${id}"`);
      this.#elements.push(
        `<association id="link-${id}" sourceRef="done-${id}" targetRef="${undoIdOf(step)}"/>`,
      );
    }
  }

  #reply(from: string | null, id: string): string | null {
    if (this.#notation !== 'bpmn' || from === null) return from;
    return this.#add([from], 'task', `reply-${id}`, extensions(`<q:reply body='{from: "${id}"}'/>`));
  }

  #branches(from: string, { id, blocks }: PlanStep): (string | null)[] {
    const fork = this.#add([from], 'parallelGateway', `fork-${id}`);
    return blocks.map((block) => this.write(fork, block));
  }

  #guard(from: string, step: PlanStep): string {
    const { id, event, code, continues, isInside, blocks } = step;
    const definitions = {
      error: code ? `<errorEventDefinition errorRef="error-${id}"/>` : '<errorEventDefinition/>',
      timer: timer(DURATIONS.deadline),
      message: this.#dialect.message(id),
    };
    const inner = new ScopeWriter(this.#notation);
    inner.write(inner.start(id), blocks[0]);
    if (isInside) {
      const handler = new ScopeWriter(this.#notation);
      const interrupts = `isInterrupting="${!continues}"`;
      handler.#handle(handler.#add([], 'startEvent', `on-${id}`, definitions[event], interrupts), step);
      inner.#add([], 'subProcess', `handler-${id}`, handler.text, 'triggeredByEvent="true"');
      return this.#add([from], 'subProcess', id, inner.text);
    }
    // A timer, a message or an error of the engine stands on a lone call itself, where a failure of that call meets it.
    const [first, ...others] = blocks[0];
    const isOnCall =
      first?.kind === 'call' &&
      others.length === 0 &&
      (code !== undefined || event !== 'error') &&
      !step.undoes;
    const guarded = isOnCall ? this.#task(from, first) : this.#add([from], 'subProcess', id, inner.text);
    const attached = `attachedToRef="${guarded}" cancelActivity="${!continues}"`;
    const handled = this.#handle(
      this.#add([], 'boundaryEvent', `on-${id}`, definitions[event], attached),
      step,
    );
    return continues ? guarded : this.#add([guarded, handled], 'exclusiveGateway', `after-${id}`);
  }

  #handle(from: string, { id, event, undoes, isInside, blocks }: PlanStep): string | null {
    const reach = this.#notation === 'bpmn' && !isInside ? extensions(`<q:compensate inside="${id}"/>`) : '';
    const definition = `<compensateEventDefinition>${reach}</compensateEventDefinition>`;
    const first = undoes ? this.#add([from], 'intermediateThrowEvent', `compensate-${id}`, definition) : from;
    const last = this.write(first, blocks[1]);
    return event === 'message' ? this.#reply(last, id) : last;
  }

  #add(from: readonly (string | null)[], tag: string, id: string, inside = '', attributes = ''): string {
    this.#elements.push(`<${tag} id="${id}" ${attributes}>${inside}</${tag}>`);
    return this.#connect(from, id);
  }

  #connect(from: readonly (string | null)[], id: string): string {
    from.forEach((source, index) => {
      if (source !== null)
        this.#elements.push(`<sequenceFlow id="to-${id}-${index}" sourceRef="${source}" targetRef="${id}"/>`);
    });
    return id;
  }
}
