/**
 * Converts a caller's values to an item type. Such values often come from JSON, which has no dates.
 *
 * - A string is parsed where the type has a date, time or duration. If it does not parse, it stays a string and fails the check.
 * - A context entry that the type has and the value lacks becomes null, as missing input data does.
 * - A value that needs no conversion is not copied.
 */
import type { Temporal, TemporalKind } from '../../data/values/value.ts';
import { payForTemporalText } from '../../feel/builtins/temporal-text-cost.ts';
import type { Evaluation } from '../../feel/compile/evaluation.ts';
import type { FeelContext, FeelValue } from '../../feel/runtime.ts';
import { dateFrom, dateTimeFrom, durationFrom, timeFrom } from '../../feel/temporal/functions.ts';
import { isFeelContext, isList, propertyOf } from '../../feel/value-kind.ts';
import { conform, type TypeMismatch } from './item-conformance.ts';
import type { ItemType } from './item-types.ts';

/** Each level of a nested value adds this much to the stack height. */
const LEVEL_HEIGHT = 1;

const readers: Readonly<Record<TemporalKind, (text: string) => Temporal | null>> = {
  date: dateFrom,
  time: timeFrom,
  'date-time': dateTimeFrom,
  'days-time-duration': durationFrom,
  'years-months-duration': durationFrom,
};

/** Converts a caller's value to the type, or returns the reason why it does not conform. @throws FeelEvaluationError, TurnBudgetError */
export function readInput(value: FeelValue, type: ItemType, run: Evaluation): FeelValue | TypeMismatch {
  return conform(withTemporals(value, type, run), type, run);
}

/** Parses the strings in a value wherever the type has a date, time or duration. It does not check the type. */
export function withTemporals(value: FeelValue, type: ItemType, run: Evaluation): FeelValue {
  run.meter.spend(1);
  const { shape } = type;
  if (typeof value === 'string') return readText(value, elementOrSelf(type), run);
  if (isList(value)) {
    // A list of one is converted even if no list is expected, because it may stand for its element.
    const isMeant = shape.kind === 'list' || value.length === 1;
    return isMeant ? readList(value, shape.kind === 'list' ? shape.element : type, run) : value;
  }
  const single = elementOrSelf(type).shape;
  return single.kind === 'context' && isFeelContext(value) ? readEntries(value, single.entries, run) : value;
}

/** A single value where a list is expected is read as an element, because it may be meant as a list of one. */
function elementOrSelf(type: ItemType): ItemType {
  return type.shape.kind === 'list' ? type.shape.element : type;
}

function readText(text: string, { feelType }: ItemType, run: Evaluation): FeelValue {
  const reader = isTemporal(feelType.kind) ? readers[feelType.kind] : null;
  if (reader === null) return text;
  payForTemporalText(text, run);
  return reader(text) ?? text;
}

function isTemporal(kind: string): kind is TemporalKind {
  return Object.hasOwn(readers, kind);
}

function readList(list: readonly FeelValue[], element: ItemType, run: Evaluation): FeelValue {
  const values = within(run, () => list.map((value) => withTemporals(value, element, run)));
  const isSame = values.every((value, index) => value === list[index]);
  return isSame ? list : values;
}

function readEntries(
  context: FeelContext,
  entries: ReadonlyMap<string, ItemType>,
  run: Evaluation,
): FeelContext {
  const changes: [string, FeelValue][] = [];
  within(run, () => {
    for (const [name, type] of entries) {
      const given = propertyOf(context, name);
      const value = withTemporals(given ?? null, type, run);
      if (value !== given) changes.push([name, value]);
    }
  });
  if (changes.length === 0) return context;
  const own = Object.entries(context);
  run.meter.spend(own.length);
  // `fromEntries` defines own properties, so a key such as `__proto__` cannot change the prototype.
  return Object.fromEntries([...own, ...changes]);
}

/** Runs the callback one nesting level deeper. Levels are counted, so that a deep value cannot overflow the stack. */
function within<Result>(run: Evaluation, read: () => Result): Result {
  run.enter(LEVEL_HEIGHT);
  const result = read();
  run.leave(LEVEL_HEIGHT);
  return result;
}
