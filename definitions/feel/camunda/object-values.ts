/** Lets expressions read values of Camunda 7's type `Object` (values/java-object.ts). */
import { classOf, contentOf, isJavaObject, type JavaObject } from '../../data/values/java-object.ts';
import type { Value } from '../../data/values/value.ts';
import type { Meter } from '../budget.ts';
import { FeelEvaluationError } from '../errors.ts';

/** The content of an `Object` that is serialised as JSON. Any other value is returned as it is. */
export function deserialised<Given>(value: Given, meter: Meter): Given | Value {
  return isJavaObject(value) ? contentInTurn(value, meter) : value;
}

/** The Java class of each list or map read from a Camunda 7 `Object`. It is empty for a nested value, whose class is unknown. */
export const javaClasses = new WeakMap<object, string>();

/** A turn parses an object once, however many runs of a loop read it. A character costs about one unit. */
function contentInTurn(object: JavaObject, meter: Meter): Value {
  const known = meter.objectContents.get(object);
  if (known !== undefined) return known;
  const { value } = object;
  meter.spend(typeof value === 'string' ? value.length : 0);
  const content = contentOf(object);
  const result = content === undefined ? object : content;
  if (typeof content === 'object' && content !== null) javaClasses.set(content, classOf(object));
  meter.objectContents.set(object, result);
  return result;
}

export function unreadableObject(): FeelEvaluationError {
  return new FeelEvaluationError(
    'an Object variable is not serialised as JSON, so its content cannot be read; send it with the serializationDataFormat application/json',
  );
}
