/**
 * This slow JSON reader finds the place where the input is invalid, or has a value that cannot be kept exactly.
 *
 * It accepts the same input as `exact-json.ts`. It is needed because the messages of `JSON.parse` quote the payload and name no
 * path.
 */
import { readDoubleLiteral, readNumberLiteral } from './number-literal.ts';

export interface JsonProblem {
  readonly code:
    | 'SUTRA.CODEC.JSON_INVALID'
    | 'SUTRA.CODEC.KEY_DUPLICATE'
    | 'SUTRA.CODEC.NUMBER_INEXACT'
    | 'SUTRA.CODEC.TEXT_INVALID'
    | 'SUTRA.CODEC.TOO_DEEP'
    | 'SUTRA.CODEC.TOO_MANY_VALUES';
  /** Describes the error, with its path and position, as a clause for the end of a sentence. */
  readonly message: string;
  /** Lines and columns start at 1, and columns count UTF-16 units. */
  readonly line: number;
  readonly column: number;
}

export interface JsonLimits {
  /** The caller makes no copy of the values, so more of them fit into the heap. */
  readonly isOnlyCopy?: boolean;
  /** The caller never changes the value, so it may be measured, and its text kept for `takeSourceText`. */
  readonly isImmutable?: boolean;
  /** Lists and objects may nest this deep. */
  readonly maxDepth: number;
  /** `doubles` refuses the numbers that a double would round, for callers that can handle only doubles. */
  readonly numbers: keyof typeof numberReaders;
}

/** Each reader returns null for a literal that it refuses. */
export const numberReaders = { all: readNumberLiteral, doubles: readDoubleLiteral } as const;

/** Returns the first error in `text`, or null. */
export function findJsonProblem(text: string, limits: JsonLimits): JsonProblem | null {
  try {
    new Reader(text, limits).readDocument();
    return null;
  } catch (error) {
    if (error instanceof Found) return error.problem;
    throw error;
  }
}

export type JsonPath = readonly (string | number)[];

/** Locates a value in JSON text. The end offset is exclusive. */
export interface JsonMember {
  readonly path: JsonPath;
  readonly start: number;
  readonly end: number;
}

/**
 * Finds the values at the paths that `isMember` selects which are valid JSON but cannot be kept exactly. Returns null if the text
 * has any other error.
 */
export function findInexactMembers(
  text: string,
  limits: JsonLimits,
  isMember: (path: JsonPath) => boolean,
): readonly JsonMember[] | null {
  const reader = new Reader(text, limits, isMember);
  try {
    reader.readDocument();
    return reader.inexact;
  } catch (error) {
    if (error instanceof Found) return null;
    throw error;
  }
}

class Found extends Error {
  readonly problem: JsonProblem;

  constructor(problem: JsonProblem) {
    super(problem.message);
    this.problem = problem;
  }
}

const WHITESPACE = /[ \t\n\r]*/y;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const LITERAL = /true|false|null/y;
const LONE_SURROGATE = /\p{Surrogate}/u;

/** Keys in an error's path are cut to this length, so that the path fits on one line. */
const SHOWN_KEY_LENGTH = 60;

const CAUSES: readonly (readonly [found: RegExp, cause: string])[] = [
  [/^\/[/*]/, 'JSON has no comments'],
  [/^(?:NaN|-?Infinity)\b/, 'JSON has neither NaN nor Infinity'],
  [/^```/, 'remove the Markdown fence around the JSON'],
  [/^'/, 'JSON has strings only in double quotes'],
];

/** Names a common mistake at that offset, without quoting the text. */
function likelyCause(text: string, at: number): string | null {
  const found = text.slice(at);
  if (/^[\]}]/.test(found) && text.slice(0, at).trimEnd().endsWith(','))
    return 'JSON has no comma after the last entry';
  return CAUSES.find(([pattern]) => pattern.test(found))?.[1] ?? null;
}

class Reader {
  readonly inexact: JsonMember[] = [];
  readonly #isMember: ((path: JsonPath) => boolean) | undefined;
  #member: { isExact: boolean } | null = null;
  readonly #text: string;
  readonly #limits: JsonLimits;
  readonly #path: (string | number)[] = [];
  #at = 0;

  constructor(text: string, limits: JsonLimits, isMember?: (path: JsonPath) => boolean) {
    this.#isMember = isMember;
    this.#text = text;
    this.#limits = limits;
  }

  readDocument(): void {
    this.#readValue();
    this.#skipWhitespace();
    if (this.#at < this.#text.length) throw this.#unexpected('the end');
  }

  #readValue(): void {
    this.#skipWhitespace();
    if (this.#member === null && this.#isMember?.(this.#path) === true) return this.#readMember();
    const char = this.#text[this.#at];
    if (char === '{') this.#readObject();
    else if (char === '[') this.#readList();
    else if (char === '"') this.#readString('value');
    else if (!this.#take(LITERAL)) this.#readNumber();
  }

  #readMember(): void {
    const start = this.#at;
    const member = { isExact: true };
    this.#member = member;
    this.#readValue();
    this.#member = null;
    if (!member.isExact) this.inexact.push({ path: [...this.#path], start, end: this.#at });
  }

  /** Says whether an inexact value refuses the whole text. Inside a member it only marks that member. */
  #isRefused(): boolean {
    if (this.#member !== null) this.#member.isExact = false;
    return this.#member === null;
  }

  #readObject(): void {
    this.#open();
    const keys = new Set<string>();
    for (let isFirst = true; !this.#close('}', isFirst); isFirst = false) {
      if (this.#text[this.#at] !== '"') throw this.#unexpected('a key in double quotes');
      const keyAt = this.#at;
      const key = this.#readString('key');
      this.#path.push(key);
      if (keys.has(key) && this.#isRefused())
        throw this.#problem('SUTRA.CODEC.KEY_DUPLICATE', `the key ${this.#shownPath()} occurs twice`, keyAt);
      keys.add(key);
      this.#skipWhitespace();
      if (this.#text[this.#at] !== ':') throw this.#unexpected('":"');
      this.#at += 1;
      this.#readValue();
      this.#path.pop();
    }
  }

  #readList(): void {
    this.#open();
    for (let index = 0; !this.#close(']', index === 0); index += 1) {
      this.#path.push(index);
      this.#readValue();
      this.#path.pop();
    }
  }

  #open(): void {
    const { maxDepth } = this.#limits;
    if (this.#path.length >= maxDepth) {
      throw this.#problem('SUTRA.CODEC.TOO_DEEP', `it is nested deeper than ${maxDepth} levels`, this.#at);
    }
    this.#at += 1;
  }

  /** Takes the closing bracket, or the comma before the next entry. */
  #close(bracket: string, isFirst: boolean): boolean {
    this.#skipWhitespace();
    const char = this.#text[this.#at];
    if (char === bracket) {
      this.#at += 1;
      return true;
    }
    if (isFirst) return false;
    if (char !== ',') throw this.#unexpected(`"," or "${bracket}"`);
    this.#at += 1;
    this.#skipWhitespace();
    return false;
  }

  #readString(role: 'key' | 'value'): string {
    const start = this.#at;
    const value = this.#takeString();
    if (value === null) {
      throw this.#problem(
        'SUTRA.CODEC.JSON_INVALID',
        `${this.#described(role)} is not closed or holds a wrong character`,
        start,
      );
    }
    if (value.includes('\u0000') && this.#isRefused()) {
      throw this.#problem(
        'SUTRA.CODEC.TEXT_INVALID',
        `${this.#described(role)} holds a NUL character`,
        start,
      );
    }
    if (LONE_SURROGATE.test(value) && this.#isRefused()) {
      throw this.#problem(
        'SUTRA.CODEC.TEXT_INVALID',
        `${this.#described(role)} holds half of a surrogate pair`,
        start,
      );
    }
    return value;
  }

  /** Describes the current place only when there is an error, because a path for each of a million strings would cost seconds. */
  #described(role: 'key' | 'value'): string {
    return role === 'key' ? `a key of ${this.#shownPath()}` : `the text at ${this.#shownPath()}`;
  }

  /** The string is scanned in a loop, because a pattern over a long text would exhaust the matcher's stack. */
  #takeString(): string | null {
    let end = this.#at + 1;
    while (end < this.#text.length && this.#text[end] !== '"') end += this.#text[end] === '\\' ? 2 : 1;
    if (end >= this.#text.length) return null;
    try {
      const value = JSON.parse(this.#text.slice(this.#at, end + 1)) as string;
      this.#at = end + 1;
      return value;
    } catch {
      return null;
    }
  }

  #readNumber(): void {
    const start = this.#at;
    const literal = this.#take(NUMBER);
    if (literal === null) throw this.#unexpected('a value');
    if (numberReaders[this.#limits.numbers](literal) === null && this.#isRefused()) {
      const message = `the number at ${this.#shownPath()} cannot be kept exactly; send it as a string`;
      throw this.#problem('SUTRA.CODEC.NUMBER_INEXACT', message, start);
    }
  }

  #take(pattern: RegExp): string | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match === null) return null;
    this.#at += match[0].length;
    return match[0];
  }

  #skipWhitespace(): void {
    this.#take(WHITESPACE);
  }

  #unexpected(expected: string): Found {
    const found = this.#at < this.#text.length ? 'something else' : 'the end';
    const message =
      this.#text.trim() === '' ? 'it is empty' : `${expected} was expected and ${found} was found`;
    const { problem } = this.#problem('SUTRA.CODEC.JSON_INVALID', message, this.#at);
    const cause = likelyCause(this.#text, this.#at);
    return new Found(cause === null ? problem : { ...problem, message: `${problem.message}; ${cause}` });
  }

  #shownPath(): string {
    return this.#path.reduce<string>((shown, step) => {
      if (typeof step === 'number') return `${shown}[${step}]`;
      if (/^[A-Za-z_][A-Za-z0-9_]{0,59}$/.test(step)) return `${shown}.${step}`;
      const cut = step.length > SHOWN_KEY_LENGTH ? `${step.slice(0, SHOWN_KEY_LENGTH)}…` : step;
      return `${shown}[${JSON.stringify(cut)}]`;
    }, '$');
  }

  #problem(code: JsonProblem['code'], message: string, at: number): Found {
    const before = this.#text.slice(0, at);
    let line = 1;
    for (let end = before.indexOf('\n'); end >= 0; end = before.indexOf('\n', end + 1)) line += 1;
    const column = at - before.lastIndexOf('\n');
    return new Found({ code, message: `${message} (line ${line}, column ${column})`, line, column });
  }
}
