/** Reads lists of steps: which verb each has, and the row of the vocabulary that reads it. */
import { nearestName } from '../../../../base/nearest-name.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { TASK_KEYS } from '../../channels/task-policy.ts';
import type { KeyPlace } from '../../yaml/key-places.ts';
import type { YamlMapping, YamlValue } from '../../yaml/value.ts';
import type { Start, Step, Steps } from '../flow.ts';
import { EXIT_VERBS, PendingId } from '../step-ids.ts';
import { variableFlags } from '../variable-flags.ts';
import type { StepsReader, TopSteps } from './kinds.ts';
import { verbRows } from './vocabulary.ts';
import { readStarts } from './wait-verbs.ts';

const VERBS = ['start', ...verbRows.keys()];

export const stepsReader: StepsReader = {
  topSteps: readTopSteps,
  steps: readSteps,
};

/** Returns a hint if an unknown key is a verb, because the author has probably forgotten the key `steps`. */
export function hintFor(key: string, known: readonly string[]): string | null {
  return known.includes('steps') && VERBS.includes(key) ? 'put steps into a list under steps' : null;
}

/** Returns the places outside a mapping, such as `retry of call`, to which a wrong key of it may belong. */
export function placesAround(what: string): readonly KeyPlace[] {
  const optionsOf = (verb: string): readonly string[] => verbRows.get(verb)?.optionKeys ?? [];
  const verb = what.split(' ').at(-1) ?? '';
  if (what.endsWith('the flow')) return [];
  if (verb !== what) return [[`beside ${verb}`, optionsOf(verb)]];
  return [
    ['to a try around this step', optionsOf('try')],
    ['to a for-each around this step', ['collect', 'one-by-one', 'at-once']],
    ['to a case of a choose around this step', ['when']],
    ['under task of the channel, in channels.yaml', verb === 'call' || verb === 'send' ? TASK_KEYS : []],
    [
      'under a variable in variables, at the top of the file',
      [...variableFlags.map(({ key }) => key), 'shows'],
    ],
  ];
}

/** The steps of the file: a `start` may be the first of them. */
function readTopSteps(list: YamlValue): TopSteps | null {
  const items = itemsOf(list);
  if (items === null) return null;
  const [first, ...others] = items;
  if (first === undefined) return { starts: [], steps: [] };
  if (isText(first, 'start')) return { starts: [bareStart(first)], steps: readItems(others) };
  if (!first.hasKey('start')) return { starts: [], steps: readItems(items) };
  const step = first.mapping('start');
  const value = step?.get('start') ?? null;
  const starts =
    step === null || value === null ? null : readStarts(step, value.renamed('start'), stepsReader);
  return { starts: starts ?? [], steps: readItems(others) };
}

function bareStart(value: YamlValue): Start {
  return { id: new PendingId(value.place), name: null, place: value.place, trigger: null, aliases: [] };
}

function readSteps(value: YamlValue): Steps | null {
  const items = itemsOf(value);
  return items === null ? null : readItems(items);
}

function itemsOf(value: YamlValue): readonly YamlValue[] | null {
  const items = value.items(() => 'the step');
  return items ?? value.mustBe('a list of steps: begin each with "- "');
}

/** A step with an error is left out, because the flow is refused anyway. */
function readItems(items: readonly YamlValue[]): Steps {
  return items.flatMap((item) => readStep(item) ?? []);
}

function readStep(value: YamlValue): Step | null {
  const bare = EXIT_VERBS.find((each) => isText(value, each));
  if (bare !== undefined) return bareStep(bare, value);
  const step = value.mapping('the step');
  if (step === null) return refuseStep(value);
  const verb = verbOf(step);
  if (verb === null) return null;
  const row = verbRows.get(verb);
  const read = step.renamed(verb);
  const argument = read.get(verb);
  if (row !== undefined && argument !== null) return row.read(read, argument.renamed(verb), stepsReader);
  const message = 'start stands once, as the first step of the flow; what comes later is a wait';
  return step.error('SUTRA.FLOWS.VALUE_INVALID', message);
}

function isText(value: YamlValue, text: string): boolean {
  return value.scalarKind === 'text' && value.written?.text === text;
}

function bareStep(verb: (typeof EXIT_VERBS)[number], { place }: YamlValue): Step {
  const base = { id: new PendingId(place), isIdGiven: false, name: null, place };
  return verb === 'end'
    ? { ...base, verb, isTerminating: false, message: null, reply: null }
    : { ...base, verb };
}

/** Reports a list item that is not a step, because it is neither a mapping nor a bare word such as `end`. */
function refuseStep(value: YamlValue): null {
  const text = value.written?.text ?? '';
  const isVerb = VERBS.includes(text);
  const help = isVerb ? `write - ${text}: and what it means` : `write - and a verb, as - call: a-channel`;
  return value.error('SUTRA.FLOWS.VERB_MISSING', `a step is a mapping with a verb; ${help}`);
}

/** Finds a step's verb. A key that is an option of another verb in the step, like `compensate` beside `try`, does not count. */
function verbOf(step: YamlMapping): string | null {
  const keys = step.entries.map(({ key }) => key.text);
  const found = keys.filter((key) => VERBS.includes(key));
  const verbs = found.filter(
    (key) => !found.some((other) => other !== key && verbRows.get(other)?.optionKeys.includes(key)),
  );
  const [verb, second] = verbs;
  if (verb !== undefined && second === undefined) return verb;
  if (verb !== undefined) {
    const message =
      step.get('compensate')?.isList === true && verbs.length === 2
        ? `${verbs.filter((each) => each !== 'compensate').join()} cannot have compensate; write it on a single step such as call, or on a try around this step`
        : `the step has several verbs: ${verbs.join(', ')}; begin a step for each with "- "`;
    const at = step.entries.find(({ key }) => key.text === second)?.key.place();
    return step.error('SUTRA.FLOWS.VERB_MISSING', message, at);
  }
  const misspelt = keys.flatMap((key) => {
    const near = nearestName(key, VERBS);
    return near === null ? [] : [`${quoteText(key)} is none, the nearest is ${quoteText(near)}`];
  });
  const help = misspelt[0] ?? `its verbs are ${VERBS.join(', ')}`;
  return step.error('SUTRA.FLOWS.VERB_MISSING', `the step has no verb; ${help}`);
}
