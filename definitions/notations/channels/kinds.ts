/** The kinds of value that several parts of `channels.yaml` share. */
import { formatDuration, parseDuration } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { Computed } from '../../model/connector.ts';
import type { ChannelExpression } from '../../model/expression-use.ts';
import { either, mapped, withSchema, type Kind } from '../yaml/kinds.ts';
import { durationText, expression, placeInExpression, text } from '../yaml/scalars.ts';
import type { YamlMapping, YamlValue } from '../yaml/value.ts';

export const INVALID = 'SUTRA.CHANNELS.VALUE_INVALID';
export const NOT_APPLICABLE = 'SUTRA.CHANNELS.KEY_NOT_APPLICABLE';
export const CONTRADICTS = 'SUTRA.CHANNELS.KEYS_CONTRADICT';

/** A header field name (RFC 9110). */
export const HEADER_NAME = /^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,100}$/;
export const VARIABLE = /\$\{([A-Za-z_]\w*)(?::-?([^{}]*))?\}/g;

/** The operator's ceilings, from the settings `sutra.external-task.max-*`. */
export interface TaskCeilings {
  readonly maxLockDurationMs: number;
  readonly maxRetries: number;
  readonly maxRetryTimeoutMs: number;
  /** The value of the setting `sutra.buffer.max-duration`. */
  readonly maxBufferMs?: number;
  /** The value of the setting `sutra.instance.max-retention`. */
  readonly maxRetentionMs?: number | undefined;
}

export interface ChannelContext {
  /** Adds the file's `defaults` to the channel's task options. */
  readonly withDefaults?: (own: YamlMapping) => YamlMapping;
  readonly ceilings: TaskCeilings | null;
  /** This collects the expressions of the channel that is being read, which are later checked against its schemas. */
  readonly expressions: Omit<ChannelExpression, 'channel'>[];
}

/** These comments mark a key's schema. `variables.ts` finds the keys by them. */
export const TAKES_VARIABLES = 'It may hold ${NAME}, for an environment variable.';
export const TAKES_SECRET = 'It may be ${NAME}, for a reference to a secret.';

export function withVariables<Value>(kind: Kind<Value>): Kind<Value> {
  return withSchema(kind, { $comment: TAKES_VARIABLES });
}

/** An address or a name. */
export const address = withVariables(text);

const SETTINGS = {
  maxLockDurationMs: 'sutra.external-task.max-lock-duration',
  maxRetries: 'sutra.external-task.max-retries',
  maxRetryTimeoutMs: 'sutra.external-task.max-retry-timeout',
  maxBufferMs: 'sutra.buffer.max-duration',
} as const;

interface DurationRules {
  readonly mayBeZero?: true;
  readonly ceiling?: keyof typeof SETTINGS;
  /** This follows the key in messages. Default: the name of the mapping. */
  readonly owner?: string;
}

/** Creates the reader of a duration in milliseconds. A value over the operator's ceiling is refused, never lowered. */
export function duration({ mayBeZero, ceiling, owner }: DurationRules = {}): Kind<number, ChannelContext> {
  return mapped(durationText, (written, value, { ceilings }: ChannelContext) => {
    const what = owner === undefined ? value.what : value.key + owner;
    const result = parseDuration(written);
    if (!result.ok) return value.invalid(`${what}: ${result.message}`);
    if (result.ms === 0 && mayBeZero === undefined)
      return value.invalid(`${what} is ${quoteText(written)}; it must be longer than PT0S`);
    const ceilingMs = (ceiling && ceilings?.[ceiling]) ?? Infinity;
    if (ceiling === undefined || result.ms <= ceilingMs) return result.ms;
    return refuseOverCeiling(
      value,
      `${what} is ${written}`,
      `${formatDuration(ceilingMs)} (${SETTINGS[ceiling]})`,
    );
  });
}

function refuseOverCeiling(value: YamlValue, statement: string, ceiling: string): null {
  return value.error('SUTRA.CHANNELS.CEILING_EXCEEDED', `${statement}; the operator's ceiling is ${ceiling}`);
}

/** Reports more attempts than the operator allows. `statement` says what the value asks for. */
export function checkAttempts(
  value: YamlValue | null,
  count: number,
  statement: string,
  { ceilings }: ChannelContext,
): void {
  if (value !== null && ceilings !== null && count > ceilings.maxRetries)
    refuseOverCeiling(value, statement, `${ceilings.maxRetries} (${SETTINGS.maxRetries})`);
}

/** Adds the expression to those of the channel. */
export function inRole(
  role: ChannelExpression['role'],
  kind = expression,
): Kind<CompiledExpression, ChannelContext> {
  return mapped(kind, (read, value, { expressions }: ChannelContext) => {
    expressions.push({ role, expression: read, placeAt: (offset) => placeInExpression(value, read, offset) });
    return read;
  });
}

export function isExpression({ scalar }: YamlValue): boolean {
  return typeof scalar === 'string' && scalar.startsWith('=');
}

/** An expression that begins with `=`. */
export const formula = withSchema(expression, { type: 'string', pattern: '^=' });

/** A scalar as it is written, so that `007` and `1.0` stay as they are. */
const writtenText: Kind<string> = {
  what: text.what,
  schema: { title: 'text', type: ['string', 'number', 'boolean'] },
  read: (value) => (value.isNothing ? null : value.source) ?? value.mustBe(text.what),
};

/** An expression after `=`, and otherwise a text. */
export const computed: Kind<Computed> = either(isExpression, formula, writtenText);
