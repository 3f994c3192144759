/** Finds the label of a step without a name in its content. The stored history does not have labels. */
import type { StepOf } from '../../notations/flows/build/site.ts';
import {
  AT_MOST,
  type ChooseStep,
  type FlowMessage,
  type FlowTimer,
  type Handler,
  type Pair,
  type RepeatStep,
  type Step,
  type Trigger,
  type Verb,
} from '../../notations/flows/flow.ts';
import { slug } from '../../notations/flows/step-ids.ts';
import { brief, conditionWords, timerWords, times } from './words.ts';

const labels: { readonly [V in Verb]: (step: StepOf<V>) => string } = {
  call: (step) => withId(step, step.target.text.replace(/^registered:|@.*$/g, '')),
  decide: (step) => withId(step, `decide ${brief(step.decision.text)}`),
  render: (step) => {
    const template = step.template.text.replace(/\..*/, '');
    if (step.reply !== null) return withId(step, `reply with ${template}`);
    return withId(step, `${step.message === null ? 'render' : 'send'} ${template}`);
  },
  set: (step) => withId(step, namesLabel('set', step.assignments)),
  flow: (step) => withId(step, step.process.text),
  'user-task': (step) => brief(step.settings['title']?.text ?? (idWords(step) || 'user task')),
  send: (step) => withId(step, sendWords(step.message)),
  reply: () => 'reply',
  signal: ({ signal }) => `signal ${brief(signal.text)}`,
  escalate: ({ code }) => `escalate ${brief(code.text)}`,
  compensate: ({ target }) => `undo ${brief(target?.text ?? 'all')}`,
  wait: ({ trigger }) => waitLabel(trigger),
  'wait-first': () => 'whichever comes first',
  choose: (step) => questionOf(step) ?? idWords(step),
  parallel: ({ until }) => (until === 'any' ? 'whichever finishes first' : ''),
  'for-each': ({ item, until }) =>
    `for each ${brief(item.text)}${until === null ? '' : `, until ${conditionWords(until.text)}`}`,
  repeat: repeatLabel,
  try: (step) => idWords(step) || 'try',
  end: (step) => {
    if (step.message !== null) return sendWords(step.message);
    return step.reply === null ? idWords(step) || 'end' : 'reply';
  },
  break: () => 'leave the loop',
  next: () => 'next iteration',
  fail: ({ code }) => brief(code.text),
  rethrow: () => 'pass on\nthe error',
};

export function stepLabel<V extends Verb>(verb: V, step: StepOf<V>): string {
  return labels[verb](step);
}

/** Gives the words that a picture adds to a step's name, because the step's symbol looks like that of another verb. */
export function nameSuffix(step: Step): string {
  if (step.name === null) return '';
  if (step.verb === 'parallel' && step.until === 'any') return ` (${stepLabel(step.verb, step)})`;
  return step.verb === 'next' || step.verb === 'break' ? `\n(${stepLabel(step.verb, step)})` : '';
}

/** Labels the cases, and then the way that is taken if none holds. */
export function caseLabels(step: ChooseStep): readonly string[] {
  if (questionOf(step) !== null) return ['yes', 'no'];
  const isYes = step.cases.every(({ name }) => name?.text === 'yes');
  return [...step.cases.map(({ when }) => conditionWords(when.text)), isYes ? 'no' : 'otherwise'];
}

/** A single condition is asked at the gateway, unless "no" would then be a double negative. */
function questionOf({ name, cases: [only, other] }: ChooseStep): string | null {
  if (only === undefined || other !== undefined || name !== null || only.name !== null) return null;
  const words = conditionWords(only.when.text);
  return /^not\b/.test(words) ? null : `${words}?`;
}

/** Lists a flow's inputs or results after a verb. */
export function namesLabel(verb: string, named: readonly Pick<Pair, 'name'>[] = []): string {
  return named.length === 0 ? '' : brief(`${verb} ${named.map(({ name }) => name.text).join(', ')}`);
}

export function triggerLabel(trigger: Trigger): string {
  switch (trigger.kind) {
    case 'message':
      return brief(trigger.source.type?.text ?? trigger.source.channel.text);
    case 'timer':
      return timeLabel(trigger.timer);
    case 'signal':
      return brief(trigger.signal.text);
    case 'condition':
      return conditionWords(trigger.condition.text);
  }
}

function timeLabel({ kind, value, calendar }: FlowTimer): string {
  const words = timerWords(kind, value.text);
  return calendar === undefined ? words : `${words} (${brief(calendar.text)})`;
}

export function waitLabel(trigger: Trigger): string {
  const words = triggerLabel(trigger);
  if (trigger.kind === 'timer') return trigger.timer.kind === 'at' ? `until ${words}` : words;
  return trigger.kind === 'condition' ? `until ${words}` : `wait for ${words}`;
}

const OWN_ERRORS: ReadonlyMap<string, string> = new Map([
  [AT_MOST, 'too many iterations'],
  ['SUTRA.CALL.TIMEOUT', 'call timed out'],
  ['SUTRA.CALL.OUTCOME_UNKNOWN', 'outcome unknown'],
]);

export function handlerLabel(handler: Handler): string {
  if (handler.kind === 'message') return triggerLabel(handler);
  if (handler.kind === 'timeout') {
    const { kind } = handler.timer;
    const words = timeLabel(handler.timer);
    return kind === 'every' ? words : `${kind} ${words}`;
  }
  const { kind, code } = handler;
  return code === null ? `any ${kind}` : (OWN_ERRORS.get(code.text) ?? brief(code.text));
}

function repeatLabel(step: RepeatStep): string {
  const { condition, atMost } = step;
  if (condition === null) return `repeat ${times(atMost?.text ?? '1')}`;
  const words = `repeat ${condition.kind} ${conditionWords(condition.expression.text)}`;
  const loop = words === 'repeat while true' ? withId(step, 'repeat').replace('\n', ' ') : words;
  return atMost === null ? loop : `${loop}, at most ${times(atMost.text)}`;
}

function sendWords({ channel, destination }: FlowMessage): string {
  return `send to ${brief((channel ?? destination)?.text ?? '')}`;
}

function idWords({ id, isIdGiven }: Step): string {
  return isIdGiven ? brief(id.text.replaceAll(/[-_]+/g, ' ')) : '';
}

/** An id that the author chose tells two calls of one channel apart, and often says what a step is for. */
function withId(step: Step, content: string): string {
  const [id, words] = [idWords(step), brief(content)];
  return slug(words).includes(slug(id)) ? words : `${id}\n(${words})`;
}
