/**
 * Describes why a handler has failed: the error, its causes, and the parts of an `AggregateError`.
 *
 * Texts are neither cut, indented nor escaped here, because the engine must still recognise the credentials in them.
 * Of an object only the name, code and message are read, because libraries attach whole requests to their errors.
 */
import { isError } from '../errors.ts';

export interface Cause {
  readonly value?: unknown;
  /** This is the name and the code, which unlike a message quote no data. */
  readonly kind: string;
  readonly summary: string;
  readonly stack: string | null;
}

/** `Promise.any` may give thousands of parts, and a getter may give causes without end. */
const MAX_CAUSES = 20;

/** Lists the thrown values and what caused them, each once and the nearest first. It never throws. */
export function causesOf(...thrown: readonly unknown[]): Cause[] {
  const found = new Set(thrown);
  const causes: Cause[] = [];
  for (const value of found) {
    if (causes.length === MAX_CAUSES) return [...causes, note('further errors, which are left out')];
    try {
      for (const inner of innerErrorsOf(value)) found.add(inner);
      causes.push({ ...describeValue(value), value });
    } catch {
      causes.push(note('a value that cannot be read'));
    }
  }
  return causes;
}

/** Returns the details of a failure, or null if they would only repeat its message. */
export function detailsOf(thrown: readonly unknown[], form: 'stack' | 'summary'): string | null {
  const [first] = thrown;
  const causes = causesOf(...thrown);
  const isPlain = isError(first) ? form === 'summary' : typeof first !== 'object' || first === null;
  if (isPlain && causes.length === 1) return null;
  return causes.map((cause) => cause[form] ?? cause.summary).join('\nCaused by: ');
}

function partsOf(error: Error): readonly unknown[] {
  const isAggregate = error instanceof AggregateError || error.name === 'AggregateError';
  return isAggregate && 'errors' in error && Array.isArray(error.errors)
    ? error.errors.slice(0, MAX_CAUSES)
    : [];
}

function innerErrorsOf(value: unknown): readonly unknown[] {
  return isError(value)
    ? [value.cause, ...partsOf(value)].filter((each) => each !== undefined && each !== null)
    : [];
}

function describeValue(value: unknown): Cause {
  if (Object(value) !== value) return note(String(value));
  const [name = '', code = '', message = ''] = ['name', 'code', 'message'].map((key) => {
    const field: unknown = Reflect.get(value as object, key);
    return typeof field === 'string' || typeof field === 'number' ? String(field) : '';
  });
  const kind = (name || 'Object') + (code && ` [${code}]`);
  const summary = message === '' ? kind : `${kind}: ${message}`;
  if (!isError(value) || typeof value.stack !== 'string') return { kind, summary, stack: null };
  // A stack lacks the code, and a message that was set later.
  const head = value.stack.includes(message) ? '' : `${summary}\n`;
  const tail = (head + value.stack).includes(code) ? '' : `\n    code: ${code}`;
  return { kind, summary, stack: head + value.stack + tail };
}

function note(summary: string): Cause {
  return { kind: 'unknown', summary, stack: null };
}
