/**
 * A flow as the YAML text that a person would write.
 *
 * Y1 Reading the text gives the flow that was written, ids included.
 * Y2 Nothing is written that goes without saying: an id that is derived anyhow, an option with its default.
 */
import { stringify } from 'yaml';
import type { Written } from '../../../data/xml/source-text.ts';
import { timerKindOf } from '../../../model/time/timer-text.ts';
import { stepsOf } from '../flow-parts.ts';
import { TIMER_KEYS, type FlowInput } from '../flow.ts';
import type {
  EndStep,
  Flow,
  FlowAlias,
  FlowMessage,
  FlowReply,
  FlowRetry,
  FlowSource,
  FlowTimer,
  FlowTaskRetry,
  FlowVariable,
  Handler,
  Pair,
  Start,
  Step,
  StepBase,
  Steps,
  Trigger,
  Verb,
} from '../flow.ts';
import { REQUEST_KEYS, USER_TASK_KEYS } from '../flow.ts';
import { isExit } from '../step-ids.ts';
import { variableFlags } from '../variable-flags.ts';
import { WrittenIds } from './write-ids.ts';

type Yaml = string | number | boolean | null | readonly Yaml[] | ReadonlyMap<string, Yaml>;
/** An entry whose value is undefined is left out. */
type Entry = readonly [string, Yaml | undefined];

type StepOf<V extends Verb> = Extract<Step, { readonly verb: V }>;

/** Long lines are not folded, so that an expression keeps the line breaks that its author chose. */
const STYLE = { lineWidth: 0, nullStr: '', blockQuote: 'literal', indentSeq: true } as const;

export function writeYaml(flow: Flow): string {
  return stringify(new FlowWriter(new WrittenIds(flow)).flow(flow), STYLE);
}

/**
 * Writes each start, step, alternative and handler on its own, without the steps inside it. The keys are their ids. The flow's own
 * id has its inputs and its result.
 */
export function writeOutlines(flow: Flow): ReadonlyMap<string, string> {
  const writer = new FlowWriter(new WrittenIds(flow), { isOutline: true });
  const outlines = new Map<string, string>();
  const add = (id: Written, entries: readonly Entry[]): void => {
    const yaml = mapping(...entries);
    if (yaml.size > 0) outlines.set(id.text, stringify(yaml, STYLE).trimEnd());
  };
  add(flow.id, signatureEntries(flow));
  for (const start of flow.starts) add(start.id, [...startEntries(start), ...signatureEntries(flow)]);
  for (const handler of flow.handlers ?? []) add(handler.id, handlerEntries(handler));
  for (const step of stepsOf(flow)) {
    outlines.set(step.id.text, stringify(writer.step(step, step.verb), STYLE).trimEnd());
    if (step.verb === 'wait-first')
      for (const { id, trigger } of step.alternatives) add(id, triggerEntries(trigger));
    if (step.verb === 'try') for (const each of step.handlers) add(each.id, handlerEntries(each));
  }
  return outlines;
}

const OMITTED = '…';

class FlowWriter {
  readonly #ids: WrittenIds;
  readonly #isOutline: boolean;

  constructor(ids: WrittenIds, { isOutline = false } = {}) {
    this.#ids = ids;
    this.#isOutline = isOutline;
  }

  flow(flow: Flow): ReadonlyMap<string, Yaml> {
    const start = this.#starts(flow.starts);
    return mapping(
      ['id', flow.id.text],
      ['name', text(flow.name)],
      ...commonEntries(flow),
      ...signatureEntries(flow),
      ['variables', flow.variables.length === 0 ? undefined : new Map(flow.variables.map(variable))],
      ['steps', [...(start === null ? [] : [start]), ...this.#steps(flow.steps)]],
      this.#handlers(null, flow.handlers ?? [], 'message'),
    );
  }

  /** Returns null for a flow that is started by its id, which needs no `start`. */
  #starts(starts: readonly Start[]): Yaml | null {
    const [first, second] = starts;
    if (first === undefined) return null;
    const beside = (start: Start): readonly Entry[] => [
      ['id', this.#ids.ofStart(start) ?? undefined],
      ['name', text(start.name)],
      ...commonEntries(start),
    ];
    if (second !== undefined) {
      return mapping(['start', starts.map((start) => named(startEntries(start), beside(start)))]);
    }
    const { main, options } = triggerLayout(startEntries(first));
    const others = [...beside(first), ...options];
    const isSilent = main === null && others.every(([, value]) => value === undefined);
    return isSilent ? null : mapping(['start', main], ...others);
  }

  #steps(steps: Steps): readonly Yaml[] {
    if (this.#isOutline && steps.length > 0) return [OMITTED];
    return steps.map((step) => this.step(step, step.verb));
  }

  step<V extends Verb>(step: StepOf<V>, verb: V): Yaml {
    const [first, ...options] = this.#writers[verb](step);
    if (first === undefined) return verb;
    const id = this.#ids.ofStep(step) ?? undefined;
    const name = isExit(step) || step.verb === 'user-task' ? undefined : text(step.name);
    const base: readonly Entry[] = [['id', id], ['name', name], ...commonEntries(step)];
    // If the verb's value is a list, the id and name go first, where a reader will see them.
    const entries = hasList(first[1])
      ? mapping(...base, first, ...options)
      : mapping(first, ...base, ...options);
    return isExit(step) && entries.size === 1 && first[1] === null ? verb : entries;
  }

  /** For each verb, a function that returns the step's YAML entries: the verb with its value, and then the options. */
  readonly #writers: { readonly [V in Verb]: (step: StepOf<V>) => readonly Entry[] } = {
    call: (step) => [
      ['call', step.target.text],
      ['input', step.hasNoInput ? 'none' : pairs(step.input)],
      ['output', text(step.output)],
      ['merge', step.isMerged],
      ['headers', pairs(step.headers)],
      ['timeout', text(step.timeout)],
      [
        'retry',
        step.retry === null
          ? undefined
          : 'settings' in step.retry
            ? taskRetry(step.retry)
            : retry(step.retry),
      ],
      ['alias', aliases(step.aliases)],
      ['response', step.response === null ? undefined : shortIfOne('channel', sourceEntries(step.response))],
      ['throws', step.throws.length === 0 ? undefined : step.throws.map(thrown)],
    ],
    send: ({ message }) => {
      const [channel, destination, ...options] = messageEntries(message);
      const main = message.channel === null ? mapping(destination) : channel[1];
      return [['send', main ?? null], ...options];
    },
    reply: ({ reply }) => {
      const [body, ...options] = replyEntries(reply);
      return [['reply', body[1] ?? null], ...options];
    },
    signal: (step) => [
      ['signal', step.signal.text],
      ['body', feel(step.body)],
    ],
    escalate: (step) => [['escalate', step.code.text]],
    compensate: (step) => [['compensate', step.target?.text ?? 'all']],
    wait: (step) => {
      const { main, options } = triggerLayout(triggerEntries(step.trigger));
      return [['wait', main], ...options];
    },
    'wait-first': (step) => [
      [
        'wait',
        step.alternatives.map((alternative) =>
          named(
            [...triggerEntries(alternative.trigger), ['steps', this.#stepsIfAny(alternative.steps)]],
            [
              ['id', this.#ids.ofAlternative(alternative) ?? undefined],
              ['name', text(alternative.name)],
              ...commonEntries(alternative),
            ],
          ),
        ),
      ],
    ],
    choose: (step) => [
      [
        'choose',
        [
          ...step.cases.map(({ when, name, steps }) =>
            mapping(['when', feel(when)], ['name', text(name)], ['steps', this.#steps(steps)]),
          ),
          ...(step.otherwise === null ? [] : [mapping(['else', this.#steps(step.otherwise)])]),
        ],
      ],
    ],
    parallel: (step) => {
      const branches = step.branches.map(({ name, steps }) =>
        name === null ? this.#steps(steps) : mapping(['name', name.text], ['steps', this.#steps(steps)]),
      );
      return [['parallel', step.until === 'any' ? mapping(['any', branches]) : branches]];
    },
    'for-each': (step) => [
      ['for-each', step.item.text],
      ['in', feel(step.collection)],
      ['one-by-one', step.isParallel ? undefined : true],
      ['at-once', number(step.atOnce ?? null)],
      ['until', feel(step.until)],
      [
        'collect',
        step.collect.length === 0
          ? undefined
          : new Map(step.collect.map(({ list, value }) => [list.text, value.text])),
      ],
      ['steps', this.#steps(step.steps)],
    ],
    repeat: (step) => [
      [
        'repeat',
        mapping(
          [step.condition?.kind ?? 'until', feel(step.condition?.expression ?? null)],
          ['at-most', number(step.atMost)],
        ),
      ],
      ['steps', this.#steps(step.steps)],
    ],
    decide: (step) => [
      ['decide', step.decision.text],
      ['input', pairs(step.input)],
      ['output', text(step.output)],
      ['merge', step.isMerged],
    ],
    render: ({ template, input, output, reply, message }) => {
      const answer = reply === null ? undefined : mapping(...replyEntries(reply));
      return [
        ['render', template.text],
        ['input', pairs(input)],
        ['output', text(output)],
        ['reply', answer?.size === 0 ? true : answer],
        ['send', message === null ? undefined : shortIfOne('channel', messageEntries(message))],
      ];
    },
    'user-task': ({ name, settings, output }) => [
      ['user-task', text(name) ?? null],
      ...Object.entries(USER_TASK_KEYS).map(([attribute, key]): Entry => {
        const setting = settings[attribute] ?? null;
        return [
          key,
          key === 'priority' && /^-?\d+$/.test(setting?.text ?? '') ? number(setting) : text(setting),
        ];
      }),
      ['output', text(output)],
    ],
    set: (step) => [['set', pairs(step.assignments) ?? mapping()]],
    try: (step) => [
      ['try', this.#steps(step.steps)],
      ...(['error', 'message', 'timeout', 'escalation'] as const).map((kind) =>
        this.#handlers(step.id.text, step.handlers, kind),
      ),
      ['compensate', step.compensation === null ? undefined : this.#steps(step.compensation.steps)],
    ],
    flow: (step) => [
      ['flow', step.process.text],
      ['input', pairs(step.input)],
      ['output', step.resultVariable?.text ?? pairs(step.output)],
      ['merge', step.isMerged],
    ],
    end: (step) => [['end', text(step.name) ?? null], ...endEntries(step)],
    break: (step) => [['break', text(step.name) ?? null]],
    next: (step) => [['next', text(step.name) ?? null]],
    rethrow: (step) => [['rethrow', text(step.name) ?? null]],
    fail: (step) => [['fail', step.code.text]],
  };

  #stepsIfAny(steps: Steps): Yaml | undefined {
    return steps.length === 0 ? undefined : this.#steps(steps);
  }

  /** A single handler needs no list. */
  #handlers(tryId: string | null, handlers: readonly Handler[], kind: Handler['kind']): Entry {
    const written = handlers
      .filter((handler) => handler.kind === kind)
      .map((handler) =>
        mapping(
          ['id', this.#ids.ofHandler(tryId, handler) ?? undefined],
          ['name', text(handler.name)],
          ...commonEntries(handler),
          ...handlerEntries(handler),
          ['steps', this.#stepsIfAny(handler.steps)],
        ),
      );
    const [first, second] = written;
    return [`on-${kind}`, second === undefined ? first : written];
  }
}

function declaredInput({ name, type, isOptional }: FlowInput): readonly [string, Yaml] {
  return [name.text, isOptional ? mapping(['type', type.text], ['optional', true]) : type.text];
}

function signatureEntries(flow: Flow): readonly Entry[] {
  return [
    ['inputs', flow.inputs && new Map(flow.inputs.map(declaredInput))],
    ['result', flow.result && (pairs(flow.result) ?? mapping())],
  ];
}

function handlerEntries(handler: Handler): readonly Entry[] {
  const goesOn: Entry = ['continue', handler.kind !== 'error' && !handler.isInterrupting ? true : undefined];
  if (handler.kind === 'message') return [...triggerEntries(handler), goesOn];
  if (handler.kind === 'timeout')
    return [
      [handler.timer.kind, handler.timer.value.text],
      ['calendar', handler.timer.calendar?.text],
      goesOn,
    ];
  return [
    ['code', text(handler.code)],
    goesOn,
    ['code-variable', text(handler.codeVariable)],
    ['message-variable', handler.kind === 'error' ? text(handler.messageVariable) : undefined],
  ];
}

function endEntries({ message, reply, isTerminating }: EndStep): readonly Entry[] {
  return [
    ['reply', reply === null ? undefined : shortIfOne('body', replyEntries(reply))],
    ['send', message === null ? undefined : shortIfOne('channel', messageEntries(message))],
    ['terminate', isTerminating ? true : undefined],
  ];
}

/** Lays out a trigger. A channel is the verb's value, with its options beside it. Other triggers are nested under the verb. */
function triggerLayout([first, ...others]: readonly Entry[]): {
  readonly main: Yaml;
  readonly options: readonly Entry[];
} {
  if (first === undefined) return { main: null, options: [] };
  return first[0] === 'channel'
    ? { main: first[1] ?? null, options: others }
    : first[0] === 'alias'
      ? { main: null, options: [first, ...others] }
      : { main: mapping(first, ...others), options: [] };
}

function commonEntries({ audit, intended = [] }: Pick<StepBase, 'audit' | 'intended'>): readonly Entry[] {
  const marks = intended.map((mark) => mark.text);
  return [
    ['audit', audit === undefined ? undefined : audit.text === 'true'],
    ['intended', marks.length > 1 ? marks : marks[0]],
  ];
}

function named([first, ...others]: readonly Entry[], base: readonly Entry[]): Yaml {
  return mapping(...(first === undefined ? [] : [first]), ...base, ...others);
}

function startEntries({ trigger, aliases: own, request }: Start): readonly Entry[] {
  const settings = Object.entries(REQUEST_KEYS).map(([attribute, key]): Entry => [
    key,
    text(request?.[attribute] ?? null),
  ]);
  return trigger === null
    ? [['alias', aliases(own)], ...settings]
    : [...triggerEntries(trigger), ...settings];
}

function triggerEntries(trigger: Trigger): readonly Entry[] {
  switch (trigger.kind) {
    case 'message':
      return [...sourceEntries(trigger.source), ['alias', aliases(trigger.aliases)]];
    case 'timer':
      return [
        ['timer', timer(trigger.timer)],
        ['overlap', trigger.overlap?.text],
      ];
    case 'signal':
      return [
        ['signal', trigger.signal.text],
        ['variable', text(trigger.variable)],
      ];
    case 'condition':
      return [['condition', feel(trigger.condition)]];
  }
}

/** A literal time shows its kind by its form, so it needs no key. */
function timer({ kind, value, calendar }: FlowTimer): Yaml {
  const written = value.text.trim();
  if (calendar !== undefined) return mapping([kind, written], ['calendar', calendar.text]);
  const shown = TIMER_KEYS[timerKindOf(written)];
  return kind === shown && !written.startsWith('=') ? written : mapping([kind, written]);
}

function sourceEntries(source: FlowSource): readonly Entry[] {
  const { mode, errorCode = null } = source.onValidation ?? {};
  return [
    ['channel', source.channel.text],
    ['variable', text(source.variable)],
    ['merge', source.isMerged ? true : undefined],
    ['type', text(source.type)],
    ['type-pattern', text(source.typePattern)],
    ['dedup-key', feel(source.dedupKey)],
    ['queue', source.queue],
    ['validators', source.validators?.map((each) => each.text)],
    [
      'on-validation',
      errorCode !== null && mode?.text === 'error' ? mapping(['error', errorCode.text]) : mode?.text,
    ],
    ['redactors', source.redactors?.map((each) => each.text)],
  ];
}

function messageEntries(message: FlowMessage): readonly [Entry, Entry, ...Entry[]] {
  return [
    ['channel', text(message.channel)],
    ['destination', feel(message.destination)],
    ['body', feel(message.body)],
    ['headers', pairs(message.headers)],
    ['content-type', text(message.contentType)],
  ];
}

function replyEntries(reply: FlowReply): readonly [Entry, ...Entry[]] {
  return [
    ['body', feel(reply.body)],
    ['headers', pairs(reply.headers)],
    ['content-type', text(reply.contentType)],
    ['schema', text(reply.schema ?? null)],
    ['continue', reply.isContinued ?? undefined],
  ];
}

function aliases(all: readonly FlowAlias[]): Yaml | undefined {
  if (all.length === 0) return undefined;
  return new Map(
    all.map((alias) => [
      alias.name.text,
      shortIfOne('expression', [
        ['expression', feel(alias.expression)],
        ['message', feel(alias.message)],
        ['unique', alias.isUnique ? true : undefined],
        ['on-conflict', text(alias.onConflict)],
        ['multi', alias.isMulti ? true : undefined],
      ]),
    ]),
  );
}

function taskRetry({ settings }: FlowTaskRetry): Yaml {
  return shortIfOne(settings.preset === null ? 'attempts' : 'preset', [
    ['preset', text(settings.preset)],
    ['attempts', number(settings.attempts)],
    ['delay', text(settings.delay)],
    ['multiplier', number(settings.multiplier)],
    ['max-delay', text(settings['max-delay'])],
    ['jitter', number(settings.jitter)],
  ]);
}

function retry({
  maxAttempts,
  initialDelay,
  backoffCoefficient,
  maxDelay,
  nonRetryableCodes,
}: FlowRetry): Yaml {
  return mapping(
    ['max-attempts', number(maxAttempts)],
    ['initial-delay', text(initialDelay)],
    ['backoff-coefficient', number(backoffCoefficient)],
    ['max-delay', text(maxDelay)],
    ['non-retryable-codes', nonRetryableCodes?.text.trim().split(/\s+/)],
  );
}

function thrown({ code, when }: { readonly code: Written; readonly when: Written }): Yaml {
  return mapping(['code', code.text], ['when', feel(when)]);
}

function variable({ name, type, shows, ...flags }: FlowVariable): readonly [string, Yaml] {
  const settings = shortIfOne('type', [
    ['type', text(type)],
    ...variableFlags.map(({ key, field }) => [key, flags[field]] as const),
    ['shows', shows?.text.trim().split(/\s+/)],
  ]);
  return [name.text, settings];
}

function pairs(all: readonly Pair[]): ReadonlyMap<string, Yaml> | undefined {
  return all.length === 0
    ? undefined
    : new Map(all.map(({ name, value }) => [name.text, feel(value) ?? null]));
}

function text(written: Written | null): string | undefined {
  return written?.text;
}

function hasList(value: Yaml | undefined): boolean {
  return Array.isArray(value) || (value instanceof Map && [...value.values()].some(hasList));
}

/** Writes an expression with the leading `=` that marks it as FEEL. */
function feel(written: Written | null): string | undefined {
  return written === null ? undefined : `=${written.text.trim().replace(/^=\s*/, '')}`;
}

function number(written: Written | null): number | undefined {
  return written === null ? undefined : Number(written.text);
}

function mapping(...entries: readonly Entry[]): ReadonlyMap<string, Yaml> {
  return new Map(entries.flatMap(([key, value]) => (value === undefined ? [] : [[key, value] as const])));
}

/** Returns only the value if `key` is the mapping's only entry, and otherwise the whole mapping. */
function shortIfOne(key: string, entries: readonly Entry[]): Yaml {
  const whole = mapping(...entries);
  const value = whole.get(key);
  return whole.size === 1 && value !== undefined ? value : whole;
}
