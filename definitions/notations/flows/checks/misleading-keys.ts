/** Reports keys that are accepted, but do not do what they look like. Each finding gives the form that does. */
import type { Finding } from '../../../../base/engine-error.ts';
import { asAdvice } from '../../../advice.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { PlaceSource } from '../../../data/xml/translated-document.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { stepsOf } from '../flow-parts.ts';
import type { CallStep, Flow, FlowSource, FlowTimer, Handler, Step, Trigger } from '../flow.ts';

type Processes = ReadonlyMap<string, ProcessDefinition>;
type Note = readonly [at: { readonly place: PlaceSource }, message: string, isProof?: boolean];

export function checkMisleadingKeys(flow: Flow, processes: Processes): readonly Finding[] {
  const steps = stepsOf(flow);
  const findingsAt = (elementId: string, notes: Iterable<Note>): readonly Finding[] =>
    [...notes].map(([at, message, isProof = false]) => {
      const place = { ...at.place(), elementId };
      const finding: Finding = { code: 'SUTRA.FLOWS.KEY_MISLEADING', severity: 'warning', message, place };
      return isProof ? finding : asAdvice(finding);
    });
  return [
    ...flow.starts.flatMap(({ id, trigger }) =>
      trigger?.kind === 'message' ? findingsAt(id.text, checkSource(trigger.source)) : [],
    ),
    ...(flow.handlers ?? []).flatMap((handler) => findingsAt(handler.id.text, checkHandler(handler))),
    ...steps.flatMap((step) =>
      findingsAt(step.id.text, [...checkBlankKeys(step, processes), ...checkStep(step)]),
    ),
  ];
}

function* checkBlankKeys(step: Step, processes: Processes): Generator<Note> {
  for (const key of step.blankKeys ?? []) {
    if (key.text === 'input') {
      const effect = effectOfEmptyInput(step, processes);
      // A call gives the variables to another program, although its author has asked for none.
      if (effect !== null) yield [key, `input: {} ${effect}`, step.verb === 'call'];
    } else if (key.text === 'terminate') {
      yield [
        key,
        'terminate: false changes nothing, because an end stops all branches; to end only this branch, remove the end',
      ];
    }
  }
}

function effectOfEmptyInput(step: Step, processes: Processes): string | null {
  if (step.verb === 'call') return 'sends every variable; to send none, write input: none';
  if (step.verb === 'decide' || step.verb === 'render') return 'hides no variable from this step; remove it';
  const called = step.verb === 'flow' ? processes.get(step.process.text) : undefined;
  if (called === undefined || called.inputs !== undefined) return null;
  return `passes every variable; to pass none, write inputs: {} in the flow ${shown(called.id)}`;
}

function* checkStep(step: Step): Generator<Note> {
  if (step.verb === 'call') yield* checkCall(step);
  if (step.verb === 'wait') yield* checkWait(step.trigger);
  if (step.verb === 'wait-first') for (const { trigger } of step.alternatives) yield* checkWait(trigger);
  if (step.verb === 'try') for (const handler of step.handlers) yield* checkHandler(handler);
}

function* checkCall({ response, output, retry, throws }: CallStep): Generator<Note> {
  if (response !== null) yield* checkSource(response);
  if (response?.variable && output !== null && output.text !== response.variable.text)
    yield [
      response.variable,
      `${shown(response.variable.text)} is never set, because output takes the answer; keep only one of the two`,
    ];
  if (retry !== null && 'settings' in retry && retry.settings.attempts?.text === '1' && retry.settings.delay)
    yield [
      retry,
      'attempts includes the first one, so this task is never retried; for one retry, write attempts: 2',
    ];
  for (const { code } of throws) {
    if (code.text.startsWith('='))
      yield [code, `the code ${shown(code.text)} is not evaluated; write one entry of throws for each code`];
  }
}

function* checkSource({ type }: FlowSource): Generator<Note> {
  if (type?.text.includes('*') === true)
    yield [type, `type matches only the exact text ${shown(type.text)}; for a pattern, write type-pattern`];
}

function* checkWait(trigger: Trigger): Generator<Note> {
  if (trigger.kind === 'message') yield* checkSource(trigger.source);
  if (trigger.kind === 'timer' && isRepeatedDuration(trigger.timer))
    yield [trigger.timer.value, 'this timer fires only once; to repeat, wait for a duration inside a repeat'];
}

function* checkHandler(handler: Handler): Generator<Note> {
  if (handler.kind === 'message') {
    yield* checkSource(handler.source);
  } else if (handler.kind === 'timeout') {
    if (handler.isInterrupting && isRepeatedDuration(handler.timer))
      yield [
        handler.timer.value,
        'this handler runs only once, because it cancels the try; to repeat it, add continue: true',
      ];
  } else if (handler.code !== null && /[*,|]|^(?:any|all)$/.test(handler.code.text)) {
    yield [
      handler.code,
      `this handler catches only the exact code ${shown(handler.code.text)}; leave out code to catch any, or write one handler for each code`,
    ];
  }
}

/** A cycle with a start or a cron expression is left out, because waiting once for its next time makes sense. */
function isRepeatedDuration({ value }: FlowTimer): boolean {
  return /^R(?!1\/)\d*\/P[^/]*$/.test(value.text);
}
