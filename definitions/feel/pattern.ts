/**
 * Converts FEEL's regular expressions to the syntax of re2js, and estimates their compiled size.
 *
 * It does not validate them, since re2js does. It only finds the parts that must be rewritten, counted or refused.
 */
import { FeelEvaluationError } from './errors.ts';

export interface Pattern {
  /** The pattern in the syntax of re2js. */
  readonly source: string;
  /** The approximate number of compiled instructions: the pattern's characters, multiplied by their repetition counts. */
  readonly size: number;
}

/** The most characters in a regular expression. */
export const MAX_PATTERN_LENGTH = 2_000;
/** The largest estimated size of a compiled pattern. Compiling such a pattern takes some milliseconds. */
const MAX_PATTERN_SIZE = 2_000;
/** The highest count in a repetition such as `a{1000}` that re2js accepts. */
const MAX_REPETITIONS = 1_000;
/** The approximate number of character ranges in a Unicode property class, such as `\p{L}`. */
const PROPERTY_SIZE = 20;

/**
 * Converts a FEEL pattern for re2js. `flags` may contain `s`, `m`, `i` and `x`.
 * @throws FeelEvaluationError if the pattern is too large, or cannot be matched in linear time
 */
export function readPattern(pattern: string, flags: string): Pattern {
  if (pattern.length > MAX_PATTERN_LENGTH) throw tooLarge();
  const reader = new PatternReader(flags.includes('x') ? withoutSpace(pattern) : pattern, flags);
  while (reader.readNext());
  return { source: reader.source, size: reader.size };
}

/** Matches a character class, which keeps its white space, a backslash up to the next visible character, or white space. */
const SPACED = /\[\^?\]?(?:\\[^]|[^\\\]])*\]|\\[ \t\n\r]*[^ \t\n\r]|[ \t\n\r]+/g;

/** Removes the white space that the flag `x` ignores. Source: XPath and XQuery Functions 3.1, 5.6.2. */
function withoutSpace(pattern: string): string {
  return pattern.replace(SPACED, (part) => (part.startsWith('[') ? part : part.replaceAll(/[ \t\n\r]/g, '')));
}

function tooLarge(): FeelEvaluationError {
  return new FeelEvaluationError(
    `a pattern is longer than ${MAX_PATTERN_LENGTH} characters, or repeats more than ${MAX_PATTERN_SIZE} in all`,
  );
}

function unsupported(what: string): FeelEvaluationError {
  return new FeelEvaluationError(`a pattern has ${what}, which is not supported`);
}

/** Holds the size of a group between brackets, and that of its last item, which a quantifier repeats. */
interface Group {
  size: number;
  lastSize: number;
}

class PatternReader {
  readonly #pattern: string;
  readonly #dot: string;
  readonly #outer: Group[] = [];
  #group: Group = { size: 0, lastSize: 0 };
  #at = 0;
  source = '';

  constructor(pattern: string, flags: string) {
    this.#pattern = pattern;
    // In re2js `.` excludes only the line feed, but in FEEL it excludes the carriage return too.
    this.#dot = flags.includes('s') ? '.' : '[^\\n\\r]';
  }

  get size(): number {
    return this.#outer.reduce((sum, { size }) => sum + size, this.#group.size);
  }

  /** Converts the next element of the pattern. Returns false at the end. */
  readNext(): boolean {
    const sign = this.#pattern[this.#at];
    switch (sign) {
      case undefined:
        return false;
      case '\\':
        this.#readEscape();
        break;
      case '[':
        this.#readClass();
        break;
      case '(':
        this.#openGroup();
        break;
      case ')':
        this.#closeGroup();
        break;
      case '{':
        this.#readRepetition();
        break;
      case '.':
        this.#take(1, 1, this.#dot);
        break;
      default:
        this.#take(1, 1);
    }
    return true;
  }

  /** Consumes `length` characters of the pattern, outputs `text`, and adds `size` to the estimate. */
  #take(length: number, size: number, text = this.#pattern.slice(this.#at, this.#at + length)): void {
    this.source += text;
    this.#at += length;
    this.#add(size);
  }

  #add(size: number): void {
    this.#group.size += size;
    this.#group.lastSize = size;
    if (this.#group.size > MAX_PATTERN_SIZE) throw tooLarge();
  }

  #readEscape(): void {
    const next = this.#pattern[this.#at + 1] ?? '';
    if (/\d/.test(next)) throw unsupported('a back-reference');
    if (/[icICQ]/.test(next)) throw unsupported(`the escape \\${next}`);
    const property = /^\\[pP]\{[^}]*\}/.exec(this.#pattern.slice(this.#at, this.#at + 40))?.[0];
    if (property === undefined) this.#take(2, 1);
    else this.#take(property.length, PROPERTY_SIZE);
  }

  /** Reads a whole character class `[…]`. A `[` inside it is taken literally, which is what most authors mean. */
  #readClass(): void {
    const start = this.#at;
    let text = '[';
    let size = 1;
    this.#at += 1;
    for (;;) {
      const sign = this.#pattern[this.#at];
      const isFirst = text === '[' || text === '[^';
      if (sign === undefined) break;
      if (sign === '[') {
        if (text.endsWith('-')) throw unsupported('a subtraction of classes');
        text += '\\[';
        this.#at += 1;
      } else if (sign === '\\') {
        const length = /^\\[pP]\{[^}]*\}/.exec(this.#pattern.slice(this.#at, this.#at + 40))?.[0].length ?? 2;
        const escaped = this.#pattern[this.#at + 1] ?? '';
        if (/[icIC]/.test(escaped)) throw unsupported('the escape \\i or \\c');
        if (/\d/.test(escaped)) throw unsupported('a digit after a backslash');
        size += length > 2 ? PROPERTY_SIZE : 1;
        text += this.#pattern.slice(this.#at, this.#at + length);
        this.#at += length;
      } else {
        text += sign;
        this.#at += 1;
        if (sign === ']' && !isFirst) break;
        size += 0.5;
      }
    }
    const length = this.#at - start;
    this.#at = start;
    this.#take(length, size, text);
  }

  #openGroup(): void {
    const opening = /^\((?:\?<?[=!])?/.exec(this.#pattern.slice(this.#at, this.#at + 4))?.[0] ?? '(';
    if (opening.length > 1) throw unsupported('a group that looks ahead or behind');
    this.#take(1, 1);
    this.#outer.push(this.#group);
    this.#group = { size: 0, lastSize: 0 };
  }

  #closeGroup(): void {
    const { size } = this.#group;
    const outer = this.#outer.pop();
    if (outer !== undefined) this.#group = outer;
    this.#take(1, size + 1);
  }

  #readRepetition(): void {
    const match = /^\{(\d+)(,(\d*))?\}/.exec(this.#pattern.slice(this.#at, this.#at + 40));
    if (match === null) {
      this.#take(1, 1);
      return;
    }
    const [text, least = '', , most = ''] = match;
    const count = Math.max(Number(least), Number(most), 1);
    if (count > MAX_REPETITIONS) throw tooLarge();
    const { lastSize } = this.#group;
    this.#take(text.length, lastSize * (count - 1));
    // A following quantifier would repeat this whole repetition.
    this.#group.lastSize = lastSize * count;
  }
}
