/** This file reads the triggers of starts and waits: a message, a time, a signal or a condition. */
import { parseDuration } from '../../../../base/iso8601.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import { parseTimerText, timerKindOf } from '../../../model/time/timer-text.ts';
import { form, optional, type FieldValues } from '../../yaml/forms.ts';
import { mapped, named } from '../../yaml/kinds.ts';
import { flag } from '../../yaml/scalars.ts';
import type { YamlMapping } from '../../yaml/value.ts';
import { TIMER_KEYS, type FlowTimer, type Trigger } from '../flow.ts';
import { channel, checkExpression, expression, name, readString, type Kind } from './kinds.ts';
import { shortOr } from './lists.ts';
import { aliases, sourceFields, sourceOf, sourceRules } from './messages.ts';

/** A duration, a date or a cycle, told apart by its form. */
const writtenTimer: Kind<FlowTimer> = {
  what: 'a time, as PT5M, R/PT1H or 2030-01-31T09:00:00Z',
  schema: { type: 'string', pattern: '^(R\\d*/|P|\\d{4}-|@|(CRON_)?TZ=|[\\d*]\\S*\\s)' },
  read: (value) => {
    const text = readString(value, writtenTimer.what, true);
    if (text === null) return null;
    const kind = timerKindOf(text.text);
    const time = parseTimerText(kind, text.text);
    if (typeof time !== 'string') return { kind: TIMER_KEYS[kind], value: text };
    if (kind === 'cycle' && !text.text.startsWith('R')) return value.invalid(`${value.what}: ${time}`);
    return value.invalid(
      `${value.what} is ${shown(text.text)}: ${time}; write ${writtenTimer.what}, or FEEL as { after: =expression }, { at: … } or { every: … }`,
    );
  },
};

/** Reads a literal time or FEEL. Only FEEL that begins with `=` is checked here, and the BPMN reader checks the rest. */
const timeOrFeel: Kind<Written> = {
  what: 'a time or a FEEL expression',
  schema: { type: 'string', minLength: 1 },
  read: (value) => {
    const text = readString(value, timeOrFeel.what, true);
    if (text === null) return null;
    return !text.text.trimStart().startsWith('=') || checkExpression(value, text) ? text : null;
  },
};

export const timeFields = {
  after: optional(timeOrFeel, 'A duration, as PT5M or P1M, or FEEL.'),
  at: optional(timeOrFeel, 'A date and time with an offset or a zone, or FEEL.'),
  every: optional(
    timeOrFeel,
    'A repeating interval as R3/PT10M, a cron expression as 0 2 * * * Europe/Berlin, or FEEL.',
  ),
  calendar: optional(
    name,
    'A calendar of `package.yaml`. The timer counts, and fires on, only its open days.',
  ),
} as const;

const ZONE_HINT =
  'write the zone in the time itself, as every: 0 2 * * * Europe/Berlin or at: 2030-01-31T09:00:00[Europe/Berlin]';

export const timeRules = {
  oneOf: ['after', 'at', 'every'],
  hints: { cron: 'write the cron expression under every', zone: ZONE_HINT, timezone: ZONE_HINT },
} as const;

export function timerOf(values: FieldValues<typeof timeFields>): FlowTimer | null {
  for (const kind of ['after', 'at', 'every'] as const) {
    const value = values[kind];
    if (value !== null) return { kind, value, ...(values.calendar && { calendar: values.calendar }) };
  }
  return null;
}

const timer: Kind<FlowTimer> = named(
  'timer',
  shortOr<FlowTimer>(writtenTimer, mapped(form(timeFields, timeRules), timerOf)),
);

/** Reads the channel of a wait. A name that looks like a duration is refused, because the author probably meant a timer. */
const waitedChannel: Kind<Written> = {
  ...mapped(channel, (text, value) =>
    parseDuration(text.text).ok
      ? value.invalid(
          `${value.what} names the channel ${shown(text.text)}; a time is { timer: ${text.text} }`,
        )
      : text,
  ),
  what: 'the name of a channel',
};

/** The fields of a trigger: exactly one of `channel`, `timer`, `signal` and `condition`, plus its options. */
export const triggerFields = {
  channel: optional(waitedChannel, 'The channel on which a message comes.'),
  timer: optional(timer, 'A duration, a date or a cycle.'),
  signal: optional(name, 'The name of a signal.'),
  condition: optional(expression, 'A condition on the variables, as in `=paid >= total`.'),
  ...sourceFields,
  alias: optional(
    aliases,
    'The correlation keys by which a message finds this instance, as in `{ orderId: =order.id }`.',
  ),
} as const;

/** The fields of a trigger for which a running instance waits. */
export const waitFields = {
  ...triggerFields,
  queue: optional(
    flag,
    'With `true`, the wait takes every message that came while it was closed, in order. With `false`, it takes none of those. Default: it takes one that came before the instance first waited for it.',
  ),
} as const;

export const triggerRules = {
  oneOf: ['channel', 'timer', 'signal', 'condition'],
  hints: { calendar: 'write it inside the timer, as in timer: { after: P3D, calendar: office }' },
  exclusive: sourceRules,
} as const;

type TriggerValues = FieldValues<typeof triggerFields> & { readonly queue?: boolean | null };

/** These keys apply only to a message trigger. */
const MESSAGE_KEYS = ['merge', 'type', 'type-pattern', 'alias', 'dedup-key', 'queue'];
/** These keys need a message too, but they get only a warning, because release 0.3.0 accepted them on any trigger. */
const TOLERATED_KEYS = ['validators', 'on-validation', 'redactors'];

/** Builds a trigger from the values of `mapping`. Returns null after reporting an error. */
export function triggerOf(
  values: TriggerValues,
  mapping: YamlMapping,
  dedupKey: Written | null = null,
): Trigger | null {
  const { channel: from, timer: time, signal, condition, queue = null } = values;
  if (from !== null) {
    const source = { ...sourceOf(from, values, dedupKey), ...(queue !== null && { queue }) };
    return { kind: 'message', source, aliases: values.alias ?? [] };
  }
  const foreignKeys = signal === null ? [...MESSAGE_KEYS, 'variable'] : MESSAGE_KEYS;
  const foreign = mapping.entries.filter(({ key }) => foreignKeys.includes(key.text));
  for (const { key } of foreign) {
    const message = `${shown(key.text)} of ${mapping.what} is of messages${key.text === 'variable' ? ' and signals' : ''} alone; remove it`;
    mapping.error('SUTRA.FLOWS.KEY_UNKNOWN', message, key.place());
  }
  for (const { key } of mapping.entries.filter((entry) => TOLERATED_KEYS.includes(entry.key.text))) {
    const message = `${shown(key.text)} of ${mapping.what} has no effect, because it applies only to a message on a channel; remove it`;
    mapping.file.note('warning', 'SUTRA.FLOWS.KEY_IGNORED', message, key.place());
  }
  if (foreign.length > 0) return null;
  if (signal !== null) return { kind: 'signal', signal, variable: values.variable };
  if (time !== null) return { kind: 'timer', timer: time };
  return condition === null ? null : { kind: 'condition', condition };
}
