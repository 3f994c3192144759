/**
 * These types record the place of each expression in a package's files, and its purpose.
 *
 * Equal texts share one compiled expression, which therefore has no place. These records exist beside the model only while a
 * package is compiled.
 */
import type { Place } from '../../base/engine-error.ts';
import type { CompiledExpression } from '../feel.ts';
import type { Expectation } from '../feel/check/check-expression.ts';
import { openContext, type StaticType } from '../feel/check/static-type.ts';

export interface PlacedExpression {
  readonly expression: CompiledExpression;
  /** The place of the character at `offset` of the expression's text. */
  readonly placeAt: (offset: number) => Place;
}

/** One expression of a model. Its place names the flow node, sequence flow or process that it belongs to. */
export interface ModelExpression extends PlacedExpression {
  readonly role: ExpressionRole;
}

/** One expression of `channels.yaml`. */
export interface ChannelExpression extends PlacedExpression {
  readonly role: 'dedupKey' | 'priority' | 'fairnessKey' | 'concurrencyKey';
  readonly channel: string;
}

export type ExpressionRole = EnforcedRole | AdvisedRole;

type EnforcedRole =
  | 'activationCondition'
  | 'alias'
  | 'calledElement'
  | 'calledResult'
  | 'cardinality'
  | 'collection'
  | 'completionCondition'
  | 'condition'
  | 'cycle'
  | 'date'
  | 'dedupKey'
  | 'destination'
  | 'duration'
  | 'header'
  | 'loopCondition'
  | 'recordKey'
  | 'value';

/** Releases have deployed any value in these roles, so a value of the wrong type gets only advice. */
type AdvisedRole =
  | 'messageAlias'
  | 'taskNames'
  | 'taskPriority'
  | 'taskText'
  | 'taskTime'
  | 'throwCondition'
  | 'version';

const key = { kinds: ['string', 'number', 'boolean'], wanted: 'a string, a number or a boolean' } as const;
const text = { kinds: ['string'], wanted: 'a string' } as const;
const condition: Expectation = { what: 'the condition', kinds: ['boolean'], wanted: 'true or false' };
const dates = ['date', 'time', 'date-time', 'days-time-duration', 'years-months-duration'] as const;

/** Variables, messages and records hold no ranges and no functions. */
const data: Expectation = {
  what: 'the value',
  kinds: [...key.kinds, ...dates, 'list', 'context'],
  wanted: 'something that a variable can hold',
};

export const expectations: Readonly<Record<EnforcedRole | ChannelExpression['role'], Expectation>> = {
  activationCondition: condition,
  alias: { what: 'the value of the alias', ...key },
  calledElement: { what: 'the id of the called process', ...text },
  calledResult: data,
  cardinality: { what: 'the cardinality', kinds: ['number'], wanted: 'a number' },
  collection: { what: 'the collection', kinds: ['list'], wanted: 'a list' },
  completionCondition: condition,
  condition,
  cycle: { what: 'the cycle', ...text },
  date: { what: 'the date', kinds: ['date-time', 'string'], wanted: 'a date and time, or its text' },
  dedupKey: { what: 'the dedup key', ...key },
  destination: { what: 'the destination', ...text },
  duration: {
    what: 'the duration',
    kinds: ['days-time-duration', 'years-months-duration', 'string'],
    wanted: 'a duration, or its text',
  },
  header: {
    what: 'the value of the header',
    kinds: [...key.kinds, ...dates],
    wanted: 'a string, a number, a boolean, a date, a time or a duration',
  },
  loopCondition: condition,
  fairnessKey: { what: 'the fairness key', kinds: ['string', 'number'], wanted: 'a string or a number' },
  concurrencyKey: {
    what: 'the concurrency key',
    kinds: ['string', 'number'],
    wanted: 'a string or a number',
  },
  priority: { what: 'the priority', kinds: ['number'], wanted: 'a number' },
  recordKey: { what: 'the key of the record', ...key },
  value: data,
};

const advisedExpectations: Readonly<Record<AdvisedRole, Expectation>> = {
  messageAlias: expectations.alias,
  taskNames: { what: 'the value', kinds: ['string', 'number', 'list'], wanted: 'a name, or a list of names' },
  taskPriority: { what: 'the priority', kinds: ['number', 'string'], wanted: 'a number' },
  taskText: { what: 'the value', kinds: ['string', 'number'], wanted: 'a string' },
  taskTime: {
    what: 'the time',
    kinds: ['date', 'date-time', ...expectations.duration.kinds],
    wanted: 'a date and time, a duration, or the text of one',
  },
  throwCondition: condition,
  version: { what: 'the version', kinds: ['string', 'number'], wanted: 'a string or a number' },
};

function isAdvised(role: ExpressionRole): role is AdvisedRole {
  return Object.hasOwn(advisedExpectations, role);
}

export function expectationsOf(role: ExpressionRole): {
  readonly enforced: Expectation;
  readonly advised: Expectation | null;
} {
  return isAdvised(role)
    ? { enforced: data, advised: advisedExpectations[role] }
    : { enforced: expectations[role], advised: null };
}

/** Returns the names by which an expression reads a message. A sender may choose any headers and event attributes. */
export function messageNames(payload: StaticType, payloadName = 'payload'): Map<string, StaticType> {
  return new Map([
    ['payload', payload],
    [payloadName, payload],
    ['header', openContext],
    ['event', openContext],
  ]);
}
