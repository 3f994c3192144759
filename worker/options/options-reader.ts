/** Reads options one by one. One error names all wrong options, and no value is lowered or guessed. */
import { minutesHint, parseDuration } from '../duration.ts';
import { WorkerOptionsError } from '../errors.ts';
import { isObject } from '../task.ts';

export const MAX_NAME_LENGTH = 255;

type Values = Readonly<Record<string, unknown>>;

/** An option that is undefined counts as not given. Each method returns null for an option that is absent or wrong. */
export class OptionsReader {
  readonly #values: Values;
  readonly #problems: string[];
  readonly #prefix: string;

  private constructor(values: Values, problems: string[], prefix: string) {
    this.#values = values;
    this.#problems = problems;
    this.#prefix = prefix;
  }

  /** @throws WorkerOptionsError unless the options are an object */
  static of(owner: 'worker' | 'client', options: unknown): OptionsReader {
    if (!isObject(options) || options instanceof URL)
      throw new WorkerOptionsError(`a ${owner} takes an object of options, such as { baseUrl }`);
    return new OptionsReader(options, [], '');
  }

  /** Returns a reader for an object inside these options. Its problems are reported with theirs. */
  nested(name: string, values: Values): OptionsReader {
    return new OptionsReader(values, this.#problems, `${this.#prefix}${name}.`);
  }

  value(key: string): unknown {
    return this.#values[key];
  }

  has(key: string): boolean {
    return this.#values[key] !== undefined;
  }

  refuseUnknown(known: readonly string[]): void {
    for (const key of Object.keys(this.#values)) {
      if (this.has(key) && !known.includes(key))
        this.refuse(key, `is no option; there are ${known.join(', ')}`);
    }
  }

  name(key: string): string | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    if (typeof value === 'string' && isName(value)) return value;
    this.refuse(key, `must be a text of 1 to ${MAX_NAME_LENGTH} characters, without white space around it`);
    return null;
  }

  oneOf<Value extends string>(key: string, values: readonly Value[]): Value | null {
    if (!this.has(key)) return null;
    const found = values.find((value) => value === this.#values[key]);
    if (found === undefined) this.refuse(key, `must be ${values.map((value) => `'${value}'`).join(' or ')}`);
    return found ?? null;
  }

  flag(key: string): boolean | null {
    const value = this.#values[key];
    if (typeof value === 'boolean') return value;
    if (value !== undefined) this.refuse(key, 'must be true or false');
    return null;
  }

  count(key: string, max: number, min = 1): number | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
    this.refuse(key, `must be a whole number from ${min} to ${max}`);
    return null;
  }

  duration(key: string, minMs: number): number | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    const ms = typeof value === 'string' ? parseDuration(value) : null;
    if (ms !== null && ms >= minMs) return ms;
    this.refuse(
      key,
      `must be an ISO-8601 duration of at least ${minMs} ms, such as PT30S${minutesHint(value)}`,
    );
    return null;
  }

  callable<Callable>(key: string): Callable | null {
    const value = this.#values[key];
    if (value === undefined) return null;
    if (typeof value !== 'function') this.refuse(key, 'must be a function');
    return value as Callable;
  }

  refuse(key: string, what: string): void {
    this.#problems.push(`${this.#prefix}${key} ${what}`);
  }

  /** @throws WorkerOptionsError */
  finish(): void {
    if (this.#problems.length > 0) throw new WorkerOptionsError(this.#problems.join('; '));
  }
}

export function isName(text: string): boolean {
  return text !== '' && text.length <= MAX_NAME_LENGTH && text === text.trim();
}
