/** Compiles references to variables, and property paths. */
import { isJavaObject } from '../../data/values/java-object.ts';
import { Temporal } from '../../data/values/value.ts';
import type { Expression, InputValue, NameReference, Path } from '../ast.ts';
import { isStrict } from '../camunda/juel-conversions.ts';
import { deserialised, unreadableObject } from '../camunda/object-values.ts';
import { FeelRange, type FeelContext, type FeelValue } from '../runtime.ts';
import { temporalProperty } from '../temporal/properties.ts';
import { isFeelContext, isList, propertyOf } from '../value-kind.ts';
import type { Code, Frame } from './evaluation.ts';
import { borrowerOf, INPUT_NAME, mayBeAbsent, readerOf, type Read, type Scope } from './scope.ts';
import { absent, describe, warn } from './warnings.ts';

/** The budget units for each element when a path reads a property from every element of a list. */
const ELEMENT_UNITS = 3;
/** The budget units for reading a property of a date, time or duration, which may have to be parsed first. */
const TEMPORAL_UNITS = 50;
/** A path descends through at most this many nested lists. Deeper lists give null. */
const MAX_LIST_DEPTH = 20;

/** Compiles a reference to a name. If no variable has that name, it falls back to the built-in function. */
export function compileName(node: NameReference, scope: Scope): Code {
  const location = scope.find(node.name);
  const read = readerOf(location);
  if (!mayBeAbsent(location)) return (frame) => read(frame) ?? null;
  return orElse(read, node, scope.program.builtins.get(node.name));
}

function orElse(read: Read, node: NameReference, otherwise: FeelValue | undefined): Code {
  return (frame) => {
    const value = read(frame);
    if (value !== undefined) return deserialised(value, frame.run.meter);
    return otherwise ?? warn(frame, node, 'NAME', `there is no variable '${node.name}'`, node);
  };
}

/** Compiles a name without copying a loop's growing `partial` list. The caller must use the list at once and not keep it. */
export function compileBorrowed(node: NameReference, scope: Scope): Code {
  const location = scope.find(node.name);
  if (location.kind !== 'slot' || !location.isGrowing) return compileName(node, scope);
  const read = borrowerOf(location);
  return (frame) => read(frame) ?? null;
}

/** Compiles the source of a filter or loop. In Camunda's FEEL a single value is null there (camunda/exact-lists.ts). */
export function compileList(node: Expression, scope: Scope): Code {
  const code = node.kind === 'name' ? compileBorrowed(node, scope) : scope.compile(node);
  if (!isStrict(scope.program.builtins)) return code;
  return (frame) => {
    const value = code(frame);
    if (value === null || isList(value) || value instanceof FeelRange) return value;
    return warn(frame, node, 'OPERAND', `${describe(value)} is no list`);
  };
}

export function compileInput(node: InputValue, scope: Scope): Code {
  const read = readerOf(scope.find(INPUT_NAME));
  return (frame) => {
    const value = read(frame);
    return value === undefined ? warn(frame, node, 'NAME', "'?' stands for nothing here") : value;
  };
}

export function compilePath(node: Path, scope: Scope): Code {
  const source = scope.compile(node.source);
  const { name } = node.property;
  const failsOnObjects = isStrict(scope.program.builtins);
  const stored = failsOnObjects ? null : storedField(node, scope);
  return (frame) => {
    const value = source(frame);
    const own = isPlainContext(value) ? propertyOf(value, name) : undefined;
    if (failsOnObjects && isJavaObject(value)) throw unreadableObject();
    if (own !== undefined) return deserialised(own, frame.run.meter);
    return stored?.(frame) ?? propertyOfAny(value, node, frame);
  };
}

/**
 * A model may read `x.value` and `x.valueInfo` of a Camunda 7 `Object` as it is stored, unless the content has a property of
 * that name.
 */
function storedField({ source, property: { name } }: Path, scope: Scope): Read | null {
  if (source.kind !== 'name' || (name !== 'value' && name !== 'valueInfo')) return null;
  const read = readerOf(scope.find(source.name));
  return (frame) => {
    const value = read(frame);
    return isJavaObject(value) ? value[name] : undefined;
  };
}

/** Nearly all contexts are plain objects, which one comparison recognises. */
function isPlainContext(value: FeelValue): value is FeelContext {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

function propertyOfAny(value: FeelValue, node: Path, frame: Frame): FeelValue {
  const { name } = node.property;
  const property = isList(value) ? project(value, node, frame, 1) : propertyOfOne(value, name, frame);
  if (property !== undefined) return property;
  // A field of an absent field is absent too, as in `reply.tool.name = "refund"`.
  if (value !== null || node.source.kind === 'name') noteLackOfFields(value, node, frame);
  return absent(frame, node.property, 'PROPERTY', noProperty(value, node));
}

/** Only a context may lack a field. */
function noteLackOfFields(value: FeelValue, node: Path, { run }: Frame): void {
  if (!isFeelContext(value))
    run.noteFailure(node, noProperty(value, node), value === null ? node.source : null);
}

function noProperty(value: FeelValue, { property }: Path): string {
  return `${describe(value)} has no property '${property.name}'`;
}

/** Lists a property of each element, with null for an element that lacks it. */
function project(list: readonly FeelValue[], node: Path, frame: Frame, depth: number): readonly FeelValue[] {
  frame.run.meter.spend(list.length * ELEMENT_UNITS);
  frame.run.meter.limitList(list.length);
  return list.map((element) => {
    if (isList(element)) return depth < MAX_LIST_DEPTH ? project(element, node, frame, depth + 1) : null;
    const property = propertyOfOne(element, node.property.name, frame);
    if (property === undefined && element !== null) noteLackOfFields(element, node, frame);
    return property ?? null;
  });
}

/** Returns undefined if the value has no property of that name. */
function propertyOfOne(value: FeelValue, name: string, frame: Frame): FeelValue | undefined {
  if (isFeelContext(value)) return propertyOf(value, name);
  if (value instanceof Temporal) {
    const { meter } = frame.run;
    meter.spend(TEMPORAL_UNITS);
    return temporalProperty(value, name, meter.nowMs);
  }
  if (!(value instanceof FeelRange) || !Object.hasOwn(rangeProperties, name)) return undefined;
  return rangeProperties[name]?.(value);
}

const rangeProperties: Readonly<Record<string, (range: FeelRange) => FeelValue>> = {
  start: ({ start }) => start,
  end: ({ end }) => end,
  'start included': ({ isStartIncluded }) => isStartIncluded,
  'end included': ({ isEndIncluded }) => isEndIncluded,
};
