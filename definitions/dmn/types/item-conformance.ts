/**
 * Checks values against item types, and applies DMN's implicit conversions.
 *
 * - A value has a type if all its parts have their types, and pass the tests of the allowed values at each level.
 * - Null has every type, but must be among the allowed values if there are any.
 * - Only a whole value is converted, never its parts, and only if its type is wrong, not if it is outside the allowed values.
 * Source: DMN 1.5, 7.3.3 (allowed values, type constraint), 10.3.2.9.4 (implicit conversions).
 */
import { Temporal } from '../../data/values/value.ts';
import { shown } from '../../data/xml/shown.ts';
import { coerced, conforms } from '../../feel/compile/conformance.ts';
import { Frame, Variables, type Evaluation } from '../../feel/compile/evaluation.ts';
import type { TestProgram } from '../../feel/compile/program.ts';
import { describe } from '../../feel/compile/warnings.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import { isFeelContext, isList, propertyOf } from '../../feel/value-kind.ts';
import type { ItemType } from './item-types.ts';

/** Explains why a value is not of a type. It names types, entries and positions, but never data. */
export class TypeMismatch {
  /** Says whether the value has the wrong type (`type`), or is not among the allowed values (`value`). */
  readonly condition: 'type' | 'value';
  /** Describes the mismatch, for example `a string at income[2].amount is no number`. */
  readonly message: string;

  constructor(condition: 'type' | 'value', message: string) {
    this.condition = condition;
    this.message = message;
  }
}

/**
 * Returns the value if it conforms to the type, or else the mismatch. If needed, it wraps the value in a list, unwraps a list of
 * one, or turns a date into its midnight.
 * @throws FeelEvaluationError, TurnBudgetError
 */
export function conform(value: FeelValue, type: ItemType, run: Evaluation): FeelValue | TypeMismatch {
  const mismatch = findMismatch(value, type, run);
  if (mismatch === null) return value;
  if (mismatch.condition === 'value') return mismatch;
  const converted = convert(value, type, run);
  if (converted === undefined) return mismatch;
  const other = findMismatch(converted, type, run);
  if (other === null) return converted;
  return other.condition === 'value' ? other : mismatch;
}

/** Applies an implicit conversion to the value, or returns undefined if none applies. */
function convert(value: FeelValue, { feelType }: ItemType, run: Evaluation): FeelValue | undefined {
  if (isList(value)) return value.length === 1 ? value[0] : undefined;
  if (feelType.kind === 'list') return [value];
  const isDate = value instanceof Temporal && value.kind === 'date';
  return isDate && feelType.kind === 'date-time' ? coerced(value, feelType, run) : undefined;
}

/** Locates a value inside the lists and contexts around it. */
interface Path {
  readonly outer: Path | null;
  readonly step: string | number;
}

interface Part {
  readonly value: FeelValue;
  readonly type: ItemType;
  readonly path: Path | null;
}

/** Explains why the value does not have the type, or returns null if it does. @throws FeelEvaluationError, TurnBudgetError */
export function findMismatch(value: FeelValue, type: ItemType, run: Evaluation): TypeMismatch | null {
  // The check uses a work list instead of recursion, because values may be deep and types recursive.
  const pending: Part[] = [{ value, type, path: null }];
  const tested: Part[] = [];
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    run.meter.spend(1);
    if (hasChecks(part.type)) tested.push(part);
    const mismatch = part.value === null ? null : outerMismatch(part, run, pending);
    if (mismatch !== null) return mismatch;
  }
  for (const part of tested) {
    if (!passesAll(part, run)) {
      return new TypeMismatch('value', `${located(part)} is none of the allowed values`);
    }
  }
  return null;
}

function hasChecks({ checks, base }: ItemType): boolean {
  return checks.length > 0 || base !== null;
}

/** Checks a part without its content. The content is added to `pending`, so that its first item is checked first. */
function outerMismatch(part: Part, run: Evaluation, pending: Part[]): TypeMismatch | null {
  const { value, type, path } = part;
  const { shape } = type;
  switch (shape.kind) {
    case 'simple':
      return conforms(value, type.feelType, run) ? null : wrongType(part);
    case 'list': {
      if (!isList(value)) return wrongType(part);
      for (let index = value.length - 1; index >= 0; index -= 1) {
        const step = { outer: path, step: index + 1 };
        pending.push({ value: value[index] ?? null, type: shape.element, path: step });
      }
      return null;
    }
    case 'context': {
      if (!isFeelContext(value)) return wrongType(part);
      for (const [name, entry] of [...shape.entries].reverse()) {
        const given = propertyOf(value, name);
        if (given === undefined) {
          return new TypeMismatch(
            'type',
            `${located(part)} has no entry ${shown(name)}, as ${type.name} has`,
          );
        }
        pending.push({ value: given, type: entry, path: { outer: path, step: name } });
      }
      return null;
    }
  }
}

function wrongType(part: Part): TypeMismatch {
  return new TypeMismatch('type', `${located(part)} is no ${part.type.name}`);
}

function passesAll({ value, type }: Part, run: Evaluation): boolean {
  for (let at: ItemType | null = type; at !== null; at = at.base) {
    if (!at.checks.every((check) => passes(value, check, run))) return false;
  }
  return true;
}

/** Whether a value passes a test of allowed values. Warnings are muted, as they would point into the type's text, not the caller's. */
function passes(value: FeelValue, check: TestProgram, run: Evaluation): boolean {
  const test = (): boolean | null => check.evaluate(value, run, nothing);
  return run.evaluateMuted(test, new Frame(run, noVariables, [])) === true;
}

function nothing(): undefined {
  return undefined;
}

const noVariables = new Variables([], nothing);

/** A message shows at most this many steps of the path to a wrong value. */
const MAX_STEPS = 8;

function located({ value, path }: Part): string {
  if (path === null) return describe(value);
  let text = '';
  let stepCount = 0;
  let at: Path | null = path;
  for (; at !== null && stepCount < MAX_STEPS; at = at.outer, stepCount += 1) {
    text = (typeof at.step === 'number' ? `[${at.step}]` : `.${at.step}`) + text;
  }
  return `${describe(value)} at ${at === null ? text.replace(/^\./, '') : `…${text}`}`;
}
