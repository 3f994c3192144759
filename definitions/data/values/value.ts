/**
 * Defines the values that process variables hold and FEEL computes with.
 *
 * - A value is immutable data: `null`, boolean, number, string, `Temporal`, list or context.
 * - A value survives `parseWithValues(encodeValue(v))` unchanged, types included.
 * - No operation here reads or writes a prototype: `__proto__` is a key like any other.
 * - Numbers are canonical (number.ts): a `Decimal` is used only where a JS number may not be.
 */
import { isFeelNumber, type FeelNumber } from './number.ts';

export type TemporalKind = 'date' | 'time' | 'date-time' | 'days-time-duration' | 'years-months-duration';

/**
 * A FEEL date, time or duration as its ISO-8601 text (`2026-03-01`, `10:00:00Z`, `PT5M`).
 *
 * Kept as text because a library's date object is neither plain data nor safe to freeze; `feel.ts`
 * converts at the moment of evaluation.
 */
export class Temporal {
  readonly kind: TemporalKind;
  readonly text: string;

  constructor(kind: TemporalKind, text: string) {
    this.kind = kind;
    this.text = text;
    Object.freeze(this);
  }

  /** JSON shows only the ISO text. Snapshots use `encodeValue`, which keeps the kind. */
  toJSON(): string {
    return this.text;
  }
}

export type Value = null | boolean | FeelNumber | string | Temporal | readonly Value[] | Context;

/** A FEEL context maps string keys to values. Its entries are always own, enumerable properties. */
export interface Context {
  readonly [key: string]: Value;
}

export function isContext(value: Value | undefined): value is Context {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof Temporal) &&
    !isFeelNumber(value)
  );
}

/** Returns the own property `key` or `undefined`, and never a member of the prototype. */
export function ownProperty(context: Context, key: string): Value | undefined {
  return Object.hasOwn(context, key) ? context[key] : undefined;
}

/** Sets an own property of any name, even `__proto__`. Use it only on a context that is still being built. */
export function setProperty<Item>(context: Readonly<Record<string, Item>>, key: string, value: Item): void {
  // A plain assignment fails for inherited names: `__proto__` sets the prototype, and a frozen prototype throws.
  if (key in Object.prototype)
    Object.defineProperty(context, key, { value, writable: true, enumerable: true, configurable: true });
  else (context as Record<string, Item>)[key] = value;
}

/** Returns a copy of `base` with the properties of `patch` on top. `__proto__` stays an ordinary key. */
export function mergeContext(base: Context, patch: Context): Context {
  // A literal that begins with a spread would give each copy its own hidden class. See contributing/hot-path.md.
  return { __proto__: Object.prototype as Context, ...base, ...patch };
}

/** Values nest at most this deep; readers and results stay far below, so only a bug or a loop gets here. */
export const MAX_VALUE_DEPTH = 1_000;

/** Collects the keys that have a value, at any depth. */
export function keysIn(value: Value, keys = new Set<string>()): ReadonlySet<string> {
  if (Array.isArray(value)) for (const item of value as readonly Value[]) keysIn(item, keys);
  else if (isContext(value))
    for (const [key, inner] of Object.entries(value)) if (inner !== null) keysIn(inner, keys.add(key));
  return keys;
}
