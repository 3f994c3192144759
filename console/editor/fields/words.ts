/**
 * Gives `q:` elements and attributes the manual's words, and says which are usual. The order is that of the panel.
 * A name that is missing here still gets its field, under "More", with a label made from the name.
 */
import { capitalized } from '../../../base/quote-text.ts';
import type { FieldWords } from './section.ts';

export interface ElementWords {
  readonly label: string;
  readonly hint?: string;
  /** The element comes first on the BPMN elements whose names match. */
  readonly usualOn?: RegExp;
  /** An event can use the element only with this definition. */
  readonly needs?: 'message' | 'signal' | 'timer';
  /** The label of a switch, for an element that means something even if it is empty. */
  readonly switch?: string;
  /** These attributes are usual, unless they say otherwise. */
  readonly attributes?: Readonly<Record<string, FieldWords>>;
}

const ANYWHERE = /./;
const WAITS = /Event|receiveTask/;
const value = { label: 'Value' };

export const WORDS: Readonly<Record<string, ElementWords>> = {
  source: {
    label: 'Message',
    usualOn: WAITS,
    needs: 'message',
    attributes: {
      channel: { label: 'Channel', offers: 'incoming' },
      name: { label: 'Variable', hint: 'It gets the message. Default: payload.' },
      dedupKey: { label: 'Idempotency key', sees: 'after', isRare: true },
      queue: {
        label: 'Queue',
        hint: 'Whether it takes the messages that came while it was closed.',
        isRare: true,
      },
    },
  },
  alias: {
    label: 'Correlation key',
    hint: 'A message finds its instance by such a value.',
    usualOn: WAITS,
    needs: 'message',
    attributes: {
      expression: { label: 'Value', sees: 'after' },
      message: { label: 'Value in the message', hint: 'Default: the same expression.', sees: 'after' },
    },
  },
  send: {
    label: 'Send',
    usualOn: /Event|sendTask/,
    needs: 'message',
    attributes: {
      channel: { label: 'Channel', offers: 'outgoing' },
      body: { label: 'Body', hint: 'Default: all variables.' },
    },
  },
  userTask: {
    label: 'User task',
    usualOn: ANYWHERE,
    attributes: {
      form: { label: 'Form', offers: 'forms' },
      assignee: { label: 'Assignee', hint: 'A name, or = and an expression.' },
      candidateGroups: { label: 'Candidate groups' },
      due: { label: 'Due', hint: 'A date, or a duration such as P2D.' },
    },
  },
  request: {
    label: 'Started by a person',
    usualOn: ANYWHERE,
    attributes: {
      form: { label: 'Form', offers: 'forms' },
      candidateGroups: {
        label: 'Candidate groups',
        hint: 'Who may ask. Without a group, only operators may.',
      },
      startedBy: { label: 'Started by', hint: "The variable that takes the person's name." },
    },
  },
  loop: {
    label: 'For each',
    usualOn: ANYWHERE,
    attributes: {
      collection: { label: 'List' },
      item: { label: 'Item variable' },
      outputItem: { label: 'Collect', hint: 'A variable that each run sets.' },
      output: { label: 'Into the list' },
    },
  },
  param: {
    label: 'Input',
    hint: 'Without any, the step gets all variables.',
    usualOn: ANYWHERE,
    attributes: { expression: value },
  },
  output: {
    label: 'Output',
    hint: 'Default: each field of the result becomes a variable.',
    usualOn: ANYWHERE,
    needs: 'signal',
    attributes: { expression: { label: 'Value', sees: 'called' } },
  },
  retry: {
    label: 'Retry',
    usualOn: /serviceTask/,
    attributes: {
      attempts: { label: 'Attempts', hint: "Including the first. Default: the channel's." },
      delay: { label: 'Delay', kind: 'duration' },
      preset: { label: 'Preset', hint: 'standard, aggressive or relaxed.', isRare: true },
      maxAttempts: {
        label: 'Max attempts',
        hint: 'It repeats the whole call, with a new idempotency key.',
        isRare: true,
      },
    },
  },
  intended: { label: 'Intended', attributes: { finding: { label: 'Error of lint that you mean' } } },
  timeout: { label: 'Timeout', usualOn: /serviceTask/ },
  signal: { label: 'Signal payload', usualOn: ANYWHERE, needs: 'signal' },
  store: { label: 'Record', usualOn: ANYWHERE },
  variables: { label: 'Variables', usualOn: ANYWHERE },
  variable: { label: 'Variable', attributes: { sensitive: { label: 'Sensitive' } } },
  inputs: { label: 'Inputs', usualOn: ANYWHERE, switch: 'Check what callers pass' },
  result: { label: 'Result', usualOn: ANYWHERE },
  field: { label: 'Field', attributes: { expression: value } },
  reply: {
    label: 'Reply',
    switch: 'Answer the waiting request',
    attributes: { body: { label: 'Body', sees: 'after' } },
  },
  caught: {
    label: 'Caught error',
    attributes: { code: { label: 'Variable for the code' }, message: { label: 'Variable for the message' } },
  },
  throw: { label: 'Error from the result', attributes: { when: { label: 'When', sees: 'after' } } },
  exclusive: { label: 'One at a time', switch: 'Hold other messages and timers while it runs' },
  noInput: { label: 'No input', switch: 'Send no variables' },
  noOutput: { label: 'No output', switch: 'Drop the result' },
  local: { label: 'Local result', switch: 'Keep the result inside the step' },
  call: { label: 'Version and data' },
  dispatch: {
    label: 'Choice of process',
    attributes: { default: { label: 'Default', offers: 'processes' } },
  },
  case: { label: 'Case', attributes: { calledElement: { label: 'Process', offers: 'processes' } } },
  compensate: { label: 'Undo options' },
  schedule: { label: 'Schedule', needs: 'timer' },
  calendar: { label: 'Calendar' },
  validators: { label: 'Validators', needs: 'message' },
  redactors: { label: 'Redactors', needs: 'message' },
  onValidation: { label: 'Invalid messages', needs: 'message' },
};

export function wordsOf(name: string): ElementWords {
  return (Object.hasOwn(WORDS, name) ? WORDS[name] : undefined) ?? { label: labelOf(name) };
}

/** `maxDelay` gives "Max delay". */
export function labelOf(name: string): string {
  return capitalized(name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`));
}
