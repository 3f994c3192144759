/**
 * Derives the ids of steps that the author gave none.
 *
 * D1 A derived id depends only on its step, and a handler's also on its `try`, so inserting a step changes no other id. The
 *    exception is a bare `end`, `break`, `next` or `rethrow`, which is numbered, because no token ever waits there.
 * D2 If two steps derive the same id, the later one is refused. The exception is a `set` without undo steps, at which no token
 *    waits either.
 */
import type { Place } from '../../../base/engine-error.ts';
import type { Written } from '../../data/xml/source-text.ts';
import type { PlaceSource } from '../../data/xml/translated-document.ts';
import type { Handler, SetStep, Start, Step, Trigger, WaitFirstStep } from './flow.ts';

/** An id that is known once the whole flow was read. */
export class PendingId implements Written {
  text = '';
  readonly place: PlaceSource;

  constructor(place: PlaceSource) {
    this.place = place;
  }

  inside = (): Place => this.place();
}

/** Longest part of an id that is derived from an expression or a name. */
const MAX_SLUG_LENGTH = 40;

/** Converts text to lower-case letters and digits, with `-` in the place of other characters. */
export function slug(text: string): string {
  const whole = text
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{M}\p{N}]+/gu, '-')
    .replaceAll(/^-|-$/g, '');
  return Array.from(whole).slice(0, MAX_SLUG_LENGTH).join('').replace(/-$/, '');
}

/** Returns the id of a step that was given none. A bare `end` may get a number as well. */
export function derivedId(step: Step): string {
  const own = ownParts(step);
  // An end's own parts already include its name.
  return isExit(step) ? joinedId(own) : namedOr(step.name, own);
}

/** Returns the id of a `set` whose variable another step sets too. */
export function derivedUpdateId({ assignments: [first] }: SetStep): string {
  return joinedId(['set', first?.name.text, first?.value.text]);
}

/** This matches the ids that bare `end` steps are given. */
export const BARE_END = /^end(?:-\d+)?$/;

/** These steps may be written as a bare word. Their value is a name. */
export const EXIT_VERBS = ['end', 'break', 'next', 'rethrow'] as const;

export function isExit({ verb }: Step): boolean {
  return EXIT_VERBS.some((each) => each === verb);
}

/** Yields the ids for bare ends (`end`, `end-2`, …), and skips those that are taken. */
export function* bareEndIds(taken: { has(id: string): boolean }, verb = 'end'): Generator<string, never> {
  for (let number = 1; ; number += 1) {
    const id = number === 1 ? verb : `${verb}-${number}`;
    if (!taken.has(id)) yield id;
  }
}

export function derivedAlternativeId({ name, trigger }: WaitFirstStep['alternatives'][number]): string {
  return namedOr(name, ['wait', ...triggerParts(trigger)]);
}

/** @param isOnly the flow has no other start */
export function derivedStartId({ name, trigger }: Start, isOnly: boolean): string {
  return namedOr(name, ['start', ...(isOnly || trigger === null ? [] : triggerParts(trigger))]);
}

/** @param tryId null for a handler of the whole flow */
export function derivedHandlerId(tryId: string | null, handler: Handler): string {
  const prefix = tryId === null ? '' : `${tryId}-`;
  const own = joinedId([`${prefix}on-${handler.kind}`, ...handlerParts(handler)]);
  const fromName = slug(handler.name?.text ?? '');
  return /^[\p{L}_]/u.test(fromName) ? fromName : own;
}

function handlerParts(handler: Handler): readonly (string | undefined)[] {
  if (handler.kind === 'message') return [handler.source.channel.text, handler.source.type?.text];
  return handler.kind === 'timeout' ? [] : [handler.code?.text];
}

function namedOr(name: Written | null, own: Parts): string {
  const fromName = slug(name?.text ?? '');
  if (fromName === '') return joinedId(own);
  return /^[\p{L}_]/u.test(fromName) ? fromName : `${own[0]}-${fromName}`;
}

type Parts = readonly [verb: string, ...texts: (string | undefined)[]];

function joinedId([verb, ...texts]: Parts): string {
  return [verb, ...texts.map((text) => slug(text ?? ''))].filter((text) => text !== '').join('-');
}

function ownParts(step: Step): Parts {
  switch (step.verb) {
    case 'call':
      return ['call', step.target.text];
    case 'send':
      return ['send', (step.message.channel ?? step.message.destination)?.text];
    case 'wait':
      return ['wait', ...triggerParts(step.trigger)];
    case 'wait-first':
      return ['wait-first', ...step.alternatives.slice(0, 1).flatMap(({ trigger }) => triggerParts(trigger))];
    case 'choose':
      return ['choose', step.cases[0]?.when.text];
    case 'for-each':
      return ['for-each', step.item.text];
    case 'decide':
      return ['decide', step.decision.text];
    case 'render':
      return ['render', step.template.text.split('.')[0]];
    case 'set':
      return ['set', step.assignments[0]?.name.text];
    case 'flow':
      return ['flow', step.process.text];
    case 'signal':
      return ['signal', step.signal.text];
    case 'escalate':
    case 'fail':
      return [step.verb, step.code.text];
    case 'compensate':
      return ['compensate', step.target?.text ?? 'all'];
    case 'end':
    case 'break':
    case 'next':
    case 'rethrow':
      return [step.verb, step.name?.text];
    case 'parallel':
    case 'repeat':
    case 'try':
    case 'reply':
    case 'user-task':
      return [step.verb];
  }
}

function triggerParts(trigger: Trigger): readonly string[] {
  switch (trigger.kind) {
    case 'message':
      return [trigger.source.channel.text];
    case 'timer':
      return [trigger.timer.value.text];
    case 'signal':
      return ['signal', trigger.signal.text];
    case 'condition':
      return ['condition', trigger.condition.text];
  }
}
