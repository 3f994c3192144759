/** Checks the variables with which a process starts against its `inputs`. A message names kinds and places, and never a value. */
import { quoteText } from '../../../base/quote-text.ts';
import { contentOf, isJavaObject, TYPE_TAG } from '../../../definitions/data/values/java-object.ts';
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { memorySize } from '../../../definitions/data/values/memory-size.ts';
import {
  isContext,
  mergeContext,
  ownProperty,
  type Context,
  type Value,
} from '../../../definitions/data/values/value.ts';
import type { FeelType } from '../../../definitions/feel/compile/conformance.ts';
import { describe, kindWords } from '../../../definitions/feel/compile/warnings.ts';
import { temporalFromText } from '../../../definitions/feel/temporal/functions.ts';
import { kindOf } from '../../../definitions/feel/value-kind.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import {
  mayBeNull,
  nameProblems,
  type InputDeclaration,
} from '../../../definitions/model/variables/signature.ts';
import { BUSINESS_KEY } from '../state/called-instance.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { ChannelDirectory } from '../state/stimulus.ts';

type Refuse = (problem: string) => never;

/** A loop may give the same large value to each of its runs. It is checked once, and all runs get the same converted value. */
const checkedValues = new LargeValueMemo<WeakMap<InputDeclaration, Value>>();

export function onlyInputs({ inputs }: ProcessDefinition, variables: Context): Context {
  return Object.fromEntries(Object.entries(variables).filter(([name]) => inputs?.has(name)));
}

/**
 * Returns the variables as the process gets them. JSON has no dates, times or durations, so those are read from strings.
 * @throws ElementFailure
 */
export function checkedInputs(
  { id, inputs }: ProcessDefinition,
  given: Context,
  channels: ChannelDirectory | undefined,
): Context {
  if (inputs === undefined) return given;
  const refuse: Refuse = (problem) => {
    throw new ElementFailure('SUTRA.CORE.SIGNATURE_MISMATCH', `the process ${id} cannot start: ${problem}`);
  };
  // An API with typed variables notes each type under a name of its own.
  const isTag = (name: string): boolean =>
    name.endsWith(TYPE_TAG) && Object.hasOwn(given, name.slice(0, -TYPE_TAG.length));
  // Every start may bring a business key, which becomes a variable.
  const isKey = (name: string): boolean => name === BUSINESS_KEY && !inputs.has(name);
  const problems = nameProblems(
    inputs,
    Object.keys(given).filter((name) => !isTag(name) && !isKey(name)),
  );
  if (problems.length > 0) refuse(problems.join('; '));
  const checked = [...inputs.values()].map(
    (input) => [input.name, checkedInput(input, given, channels, refuse)] as const,
  );
  return mergeContext(given, Object.fromEntries(checked));
}

function checkedInput(
  input: InputDeclaration,
  given: Context,
  channels: ChannelDirectory | undefined,
  refuse: Refuse,
): Value {
  const { name, type } = input;
  const stored = ownProperty(given, name) ?? null;
  const value = isJavaObject(stored) && type.kind !== 'any' ? (contentOf(stored) ?? null) : stored;
  if (value === null)
    return mayBeNull(input) ? null : refuse(`the input ${quoteText(name)} is null, and is not optional`);
  if (typeof value !== 'object') return checkedValue(input, value, channels, refuse);
  const known = checkedValues.get(value) ?? new WeakMap<InputDeclaration, Value>();
  const checked = known.get(input) ?? checkedValue(input, value, channels, refuse);
  // The memo takes only values that have been measured.
  memorySize(value);
  checkedValues.offer(value, known.set(input, checked));
  return checked;
}

function checkedValue(
  { name, type }: InputDeclaration,
  value: Value,
  channels: ChannelDirectory | undefined,
  refuse: Refuse,
): Value {
  if (type.kind !== 'schema') return asType(value, type, name, refuse);
  const violation = channels?.schemaViolation?.(type.schemaName, value) ?? null;
  return violation === null ? value : refuse(`the input ${quoteText(name)} ${violation}`);
}

/** As in FEEL, null fits any type inside a list or a context. An unchanged value is not copied, so a large one is stored only once. */
function asType(value: Value, type: FeelType, path: string, refuse: Refuse): Value {
  if (value === null || type.kind === 'any') return value;
  const read = typeof value === 'string' && type.kind !== 'string' ? temporalFromText(value) : value;
  if (kindOf(read) !== type.kind)
    refuse(`the input ${quoteText(path)} is ${describe(value)}, and must be ${kindWords[type.kind]}`);
  if (type.kind === 'list' && type.element.kind !== 'any' && Array.isArray(value)) {
    const given = value as readonly Value[];
    const items = given.map((item, index) => asType(item, type.element, `${path}[${index + 1}]`, refuse));
    return items.every((item, index) => item === given[index]) ? given : items;
  }
  if (type.kind !== 'context' || !isContext(value)) return read;
  const changed = [...type.entries].flatMap(([key, entryType]) => {
    const entry = ownProperty(value, key);
    if (entry === undefined) refuse(`the input ${quoteText(path)} lacks ${quoteText(key)}`);
    const typed = asType(entry, entryType, `${path}.${key}`, refuse);
    return typed === entry ? [] : [[key, typed] as const];
  });
  return changed.length === 0 ? value : mergeContext(value, Object.fromEntries(changed));
}
