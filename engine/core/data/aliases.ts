/** Evaluates and registers aliases (`q:alias`), the correlation keys by which a message finds its instance. */
import { numberLiteral } from '../../../definitions/data/values/number-literal.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import { ownProperty, type Value } from '../../../definitions/data/values/value.ts';
import { MAX_ALIAS_LENGTH } from '../../../definitions/model/messaging.ts';
import type { AliasDefinition } from '../../../definitions/model/model.ts';
import { recordsWaits } from '../mailbox/process-receivers.ts';
import { causeIn, markOfVariable } from '../secrets/scope-marks.ts';
import { causeOf } from '../secrets/site-marks.ts';
import { BUSINESS_KEY } from '../state/called-instance.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { AliasValue } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { evaluateSoFar, kindOf, type Site } from './evaluate.ts';

export { MAX_ALIAS_LENGTH };

/** An instance that a timer with `overlap: skip` has started holds this unique alias, whose value is the id of its process. */
export const TIMER_ALIAS = 'startedOn:timer';

/** Returns the string that identifies an alias in `AdvanceContext.takenAliases`. */
export function aliasKeyText({ name, value }: AliasValue): string {
  return JSON.stringify([name, value]);
}

/** With the `u` flag this matches surrogates that are not half of a pair. */
const LONE_SURROGATE = /\p{Surrogate}/u;

export type AliasText =
  | { readonly kind: 'text'; readonly text: string }
  /** The value is null, so there is no key. */
  | { readonly kind: 'none' }
  | { readonly kind: 'invalid'; readonly reason: string };

/**
 * Converts an alias value to the string under which it is registered and looked up. Numbers and booleans are written as in JSON.
 * Code that evaluates aliases over a message must use this function too.
 */
export function aliasText(value: Value): AliasText {
  if (value === null) return { kind: 'none' };
  const text = keyText(value);
  if (text === null) return { kind: 'invalid', reason: `is a ${kindOf(value)}` };
  if (text.length > MAX_ALIAS_LENGTH) {
    return { kind: 'invalid', reason: `has ${text.length} characters, more than ${MAX_ALIAS_LENGTH}` };
  }
  if (text.includes('\0')) return { kind: 'invalid', reason: 'holds a NUL character' };
  if (LONE_SURROGATE.test(text)) return { kind: 'invalid', reason: 'holds half of a surrogate pair' };
  return { kind: 'text', text };
}

/** Returns a string unchanged, a number or boolean as JSON writes it, and null for any other value. */
export function keyText(value: Value): string | null {
  if (typeof value === 'string') return value;
  if (typeof value === 'boolean') return String(value);
  return isFeelNumber(value) ? numberLiteral(value) : null;
}

/**
 * Evaluates the aliases of a node. An alias that yields null takes the value that the instance last registered under its name, so
 * a wait need not repeat how its key was computed.
 * @param isRequired makes null a failure instead, under the rule `requiresCorrelationKeys`
 * @throws ElementFailure for a value that cannot be a key
 */
export function evaluateAliases(
  step: Step,
  site: Site,
  definitions: readonly AliasDefinition[],
  isRequired = false,
): readonly AliasValue[] {
  const values: AliasValue[] = [];
  for (const { name, expression } of definitions) {
    const value = evaluateSoFar(step, site, expression);
    const result =
      isRequired && site.scope.graph.rules.checksResultTypes ? strictKey(value) : aliasText(value);
    if (result.kind === 'invalid') {
      throw new ElementFailure(
        'SUTRA.CORE.ALIAS_VALUE_INVALID',
        `the value of the alias ${name} ${result.reason}`,
      );
    }
    if (result.kind === 'none' && isRequired) {
      throw new ElementFailure(
        'SUTRA.CORE.ALIAS_VALUE_INVALID',
        `the correlation key of the message ${name} is null`,
      );
    }
    const secrecy = causeOf(site, expression) === null ? null : ({ isSecret: true } as const);
    const known =
      result.kind === 'text' ? { name, value: result.text, ...secrecy } : registeredLast(step, name);
    if (known !== undefined) values.push(known);
  }
  return values;
}

function strictKey(value: Value): AliasText {
  if (typeof value === 'boolean') return { kind: 'invalid', reason: 'is a boolean' };
  return aliasText(typeof value === 'number' ? Math.trunc(value) : value);
}

function registeredLast(step: Step, name: string): AliasValue | undefined {
  const held = step.aliases.findLast((alias) => alias.name === name);
  if (held?.awaitedOn === undefined) return held;
  const { awaitedOn: _, ...alias } = held;
  return alias;
}

/** Records that a wait for these keys has opened on the channel. A second entry stands for all later waits. */
export function noteAwaited({ aliases }: Step, channel: string, keys: readonly AliasValue[]): void {
  for (const { name, value } of keys) {
    const index = aliases.findLastIndex((held) => held.name === name && held.value === value);
    const held = aliases[index];
    if (held?.awaitedOn === undefined || held.awaitedOn.filter((each) => each === channel).length > 1)
      continue;
    aliases[index] = { ...held, awaitedOn: [...held.awaitedOn, channel] };
  }
}

/**
 * Registers evaluated aliases for the scope's deployment. An instance registers each pair of name and value only once.
 * @param isNew false for a key that a migration derives, because the instance may have waited for its messages under another
 * @throws ElementFailure if the alias is unique and another instance is known to have its value
 */
export function registerAliases(
  step: Step,
  scope: LiveScope,
  elementId: string,
  definitions: readonly Pick<AliasDefinition, 'name' | 'isUnique' | 'onConflict'>[],
  values: readonly AliasValue[],
  isNew = true,
): void {
  const { deploymentId } = scope;
  for (const alias of values) {
    const { name, value } = alias;
    if (step.aliases.some((other) => other.name === name && other.value === value)) continue;
    const definition = definitions.find((candidate) => candidate.name === name);
    if (definition === undefined) continue;
    const { isUnique, onConflict } = definition;
    if (isUnique && step.context.takenAliases?.has(aliasKeyText(alias)) === true) {
      throw new ElementFailure(
        'SUTRA.CORE.ALIAS_TAKEN',
        `the alias ${name} is unique and another instance has its value`,
      );
    }
    step.aliases.push(
      isNew && recordsWaits(scope.graph, step.root.graph) ? { ...alias, awaitedOn: [] } : alias,
    );
    step.effects.push({ kind: 'aliasSet', deploymentId, ...alias, isUnique, onConflict, elementId });
  }
}

export function isBusinessKeyHidden(scope: LiveScope): boolean {
  return causeIn(scope, markOfVariable(scope, BUSINESS_KEY)) !== null;
}

/** Registers the business key as an alias, for an instance that skips the start event which would otherwise do so. */
export function registerBusinessKey(step: Step): void {
  const key = aliasText(ownProperty(step.root.variables, BUSINESS_KEY) ?? null);
  if (key.kind !== 'text') return;
  const definition = { name: BUSINESS_KEY, isUnique: false, onConflict: 'reject' } as const;
  registerAliases(
    step,
    step.root,
    step.root.elementId,
    [definition],
    [{ name: BUSINESS_KEY, value: key.text, ...(isBusinessKeyHidden(step.root) && { isSecret: true }) }],
  );
}
