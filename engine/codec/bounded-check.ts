/**
 * Bounds the processor time of a schema check.
 *
 * A `pattern` or `format` may backtrack, and `$ref` under `oneOf` may visit a value exponentially often. Only V8's own
 * timeout interrupts these without changing what a schema accepts. It starts a thread (0.14 ms, measured), so a payload
 * that is too small to take long is checked without it.
 */
import { createContext, Script, type Context } from 'node:vm';

/** The check of a form, or the search for secrets in a worker's result, may take this long. */
const CHECK_MS = 250;

/** Up to these sizes a check runs without the timeout. */
const SMALL = { bodyBytes: 8_192, depth: 8, stringLength: 1_024 } as const;
/** One string may cause this many steps of backtracking before its check needs the timeout. */
const SAFE_STEPS = 100_000;

/** The size of a body, or a function that finds it. Only a check that may take long asks for it. */
export type BodyBytes = number | (() => number);

/** Returns null if the check took too long, or if a pattern or a reference to itself overflowed the stack. */
export type BoundedCheck = (data: unknown, bodyBytes: BodyBytes) => boolean | null;

/** @param limitMs the time that a check may take, and as much again for each MiB of the body */
export function boundedCheck(
  schema: unknown,
  check: (data: unknown) => boolean,
  limitMs = CHECK_MS,
): BoundedCheck {
  const safeLength = safeStringLength(schema);
  if (safeLength === Infinity) return check;
  return (data, size) => {
    const bodyBytes = typeof size === 'number' ? size : size();
    try {
      return bodyBytes <= SMALL.bodyBytes && isSmall(data, safeLength, SMALL.depth)
        ? check(data)
        : withinProcessorTime(limitMs * (1 + bodyBytes / 2 ** 20), () => check(data));
    } catch (error) {
      if (error instanceof RangeError) return null;
      throw error;
    }
  };
}

/** Returns the string length up to which every pattern of the schema is quick, or Infinity if the check is always linear. */
function safeStringLength(schema: unknown): number {
  if (typeof schema !== 'object' || schema === null) return Infinity;
  let length = Infinity;
  for (const [key, value] of Object.entries(schema) as [string, unknown][]) {
    const patterns =
      key === 'patternProperties' ? Object.keys(value ?? {}) : key === 'pattern' ? [value] : [];
    for (const pattern of patterns) length = Math.min(length, safeLengthOfPattern(String(pattern)));
    // The pattern of the format `url` has nested repetitions.
    if (key === 'format' && value === 'url') length = 0;
    if (key === 'format' || /^\$(?:ref|\w+Ref)$/.test(key)) length = Math.min(length, SMALL.stringLength);
    length = Math.min(length, safeStringLength(value));
  }
  return length;
}

/** A repeated group may take exponential time. Otherwise each open repetition may multiply the time by the length. */
function safeLengthOfPattern(pattern: string): number {
  if (/\)[*+{]/.test(pattern)) return 10;
  const degree = pattern.split(/[*+]|\{\d+,/).length - (pattern.startsWith('^') ? 1 : 0);
  return Math.min(SAFE_STEPS ** (1 / Math.max(degree, 1)), SMALL.stringLength);
}

function isSmall(data: unknown, maxLength: number, depth: number): boolean {
  if (typeof data === 'string') return data.length <= maxLength;
  if (typeof data !== 'object' || data === null) return true;
  const entries = data as Readonly<Record<string, unknown>>;
  for (const key in entries) {
    if (depth === 0 || key.length > maxLength || !isSmall(entries[key], maxLength, depth - 1)) return false;
  }
  return true;
}

let runner: { readonly script: Script; readonly context: Context } | undefined;

function withinProcessorTime(limitMs: number, run: () => boolean): boolean | null {
  const { script, context } = (runner ??= { script: new Script('run()'), context: createContext() });
  context['run'] = run;
  try {
    // The timeout counts elapsed time. A process that was frozen or starved meanwhile tries again with more.
    for (let timeout = Math.ceil(limitMs); ; timeout *= 2) {
      const before = process.cpuUsage();
      try {
        return script.runInContext(context, { timeout }) === true;
      } catch (error) {
        if ((error as { readonly code?: unknown }).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
        const { user, system } = process.cpuUsage(before);
        if ((user + system) / 1000 >= 0.9 * limitMs) return null;
      }
    }
  } finally {
    context['run'] = null;
  }
}
