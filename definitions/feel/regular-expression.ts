/**
 * Runs the regular expressions of `matches`, `replace` and `split` in linear time, with re2js.
 *
 * R1 A search never backtracks. Each character is charged as it is read, so the budget also stops repeated scans of one string
 *    (with `a.*b|a`, each match reads to the end).
 * R2 A pattern is measured before it is compiled, because counted repetitions multiply (`(a{100}){100}`).
 * R3 An invalid pattern, flag or replacement gives null, as wrong arguments do everywhere in FEEL. A pattern that is too large,
 *    or has a back-reference, lookahead or lookbehind, throws an error that says so.
 *
 * Source: XPath and XQuery Functions 3.1, 5.6. Differences: `\d`, `\w`, `\s` and `\b` are ASCII only, named groups are
 * understood, classes cannot be subtracted, and `replace` accepts a pattern that matches the empty string.
 */
import { MatcherInput, RE2JS, RE2JSException, type Matcher } from 're2js';
import { readPattern } from './pattern.ts';

/** The payer is charged for the work of a search. */
export interface Payer {
  /** Charges units to the budget, and throws if fewer are left. */
  spend(units: number): void;
  spendCharacters(count: number): void;
}

/** The budget units for compiling one instruction of a regular expression. */
const COMPILE_UNITS = 20;
/** A literal pattern up to this size stays compiled between evaluations, and compiling it is not charged. */
const SMALL_SIZE = 100;
/** One evaluation caches at most this many computed or large patterns. */
const MAX_TEMPORARY_PATTERNS = 100;
const MATCH_UNITS = 14;
/** A search costs these budget units for each character that it reads, plus `INSTRUCTION_UNITS` for each instruction. */
const READ_UNITS = 0.5;
const INSTRUCTION_UNITS = 0.03;

/** Compiles and caches the regular expressions of one FEEL expression. */
export class RegularExpressions {
  readonly #literals: ReadonlySet<string>;
  readonly #kept = new Map<string, RegularExpression | null>();
  readonly #temporary = new Map<string, RegularExpression | null>();

  /** @param literals the expression's string literals. A small pattern among them stays compiled between evaluations. */
  constructor(literals: ReadonlySet<string>) {
    this.#literals = literals;
  }

  /** Drops the patterns that the previous evaluation paid for, so that every evaluation costs the same. */
  beginEvaluation(): void {
    if (this.#temporary.size > 0) this.#temporary.clear();
  }

  /** Returns null for an invalid pattern or flag (R3). @throws FeelEvaluationError, and whatever `payer` throws */
  get(pattern: string, flags: string, payer: Payer): RegularExpression | null {
    if (!/^[smix]*$/.test(flags)) return null;
    const key = `${flags} ${pattern}`;
    for (const patterns of [this.#kept, this.#temporary]) {
      const known = patterns.get(key);
      if (known !== undefined) return known;
    }
    const { source, size } = readPattern(pattern, flags);
    const isKept = size <= SMALL_SIZE && this.#literals.has(pattern);
    if (!isKept) payer.spend(size * COMPILE_UNITS);
    const compiled = compile(source, flags);
    const patterns = isKept ? this.#kept : this.#temporary;
    if (this.#temporary.size >= MAX_TEMPORARY_PATTERNS) this.#temporary.clear();
    patterns.set(key, compiled);
    return compiled;
  }
}

function compile(source: string, flags: string): RegularExpression | null {
  const isFolded = flags.includes('i') ? RE2JS.CASE_INSENSITIVE : 0;
  const hasLines = flags.includes('m') ? RE2JS.MULTILINE : 0;
  const dotIsAll = flags.includes('s') ? RE2JS.DOTALL : 0;
  try {
    return new RegularExpression(RE2JS.compile(source, isFolded | hasLines | dotIsAll));
  } catch (error) {
    if (error instanceof RE2JSException) return null;
    throw error;
  }
}

export class RegularExpression {
  readonly #compiled: RE2JS;

  constructor(compiled: RE2JS) {
    this.#compiled = compiled;
  }

  /** Whether the pattern matches anywhere in the text. */
  isIn(text: string, payer: Payer): boolean {
    return this.#matcher(text, payer).find();
  }

  /** The text of every match. */
  findAll(text: string, payer: Payer): readonly string[] {
    const matcher = this.#matcher(text, payer);
    const found: string[] = [];
    while (matcher.find()) {
      payer.spend(MATCH_UNITS);
      found.push(text.slice(matcher.start(), matcher.end()));
    }
    return found;
  }

  /** Replaces every match in `text`. Returns null if the replacement string is invalid (R3). */
  replaceIn(text: string, replacement: string, payer: Payer): string | null {
    const template = readReplacement(replacement, this.#compiled.groupCount());
    if (template === null) return null;
    const matcher = this.#matcher(text, payer);
    let result = '';
    let end = 0;
    while (matcher.find()) {
      const before = result.length;
      result += text.slice(end, matcher.start());
      for (const part of template) result += typeof part === 'string' ? part : (matcher.group(part) ?? '');
      end = matcher.end();
      payer.spend(MATCH_UNITS);
      payer.spendCharacters(result.length - before);
    }
    return result + text.slice(end);
  }

  /** Returns the texts between the matches. An empty match splits between two characters. */
  split(text: string, payer: Payer): readonly string[] {
    if (text === '' && this.isIn(text, payer)) return [];
    const matcher = this.#matcher(text, payer);
    const parts: string[] = [];
    let end = 0;
    while (matcher.find()) {
      payer.spend(MATCH_UNITS);
      const [from, to] = [matcher.start(), matcher.end()];
      if (to === end || from === text.length) continue;
      parts.push(text.slice(end, from));
      end = to;
    }
    parts.push(text.slice(end));
    return parts;
  }

  #matcher(text: string, payer: Payer): Matcher {
    const unitsPerRead = READ_UNITS + this.#compiled.programSize() * INSTRUCTION_UNITS;
    return this.#compiled.matcher(MatcherInput.utf16(new PaidText(text, payer, unitsPerRead)));
  }
}

/** A string that charges the budget for each character that re2js reads from it (R1). */
class PaidText extends String {
  readonly #text: string;
  readonly #payer: Payer;
  readonly #unitsPerRead: number;
  /** The fraction of a unit that is not yet charged. Only whole units are, so that rounding cannot depend on earlier charges. */
  #unpaid = 0;

  constructor(text: string, payer: Payer, unitsPerRead: number) {
    super(text);
    this.#text = text;
    this.#payer = payer;
    this.#unitsPerRead = unitsPerRead;
  }

  override charCodeAt(index: number): number {
    this.#unpaid += this.#unitsPerRead;
    if (this.#unpaid >= 1) {
      const units = Math.floor(this.#unpaid);
      this.#unpaid -= units;
      this.#payer.spend(units);
    }
    return this.#text.charCodeAt(index);
  }

  override indexOf(searched: string, from = 0): number {
    const found = this.#text.indexOf(searched, from);
    this.#payer.spendCharacters((found < 0 ? this.#text.length : found) - from);
    return found;
  }
}

// A subclass of String makes V8 keep `String.prototype` as a dictionary, and then no method of any string in the whole
// process is inlined. Enumerating a String object undoes that (test/arch/fast-prototypes.test.ts).
for (const _name in Object(''));

/**
 * Parses a replacement into strings and group numbers, or returns null if it is invalid. `$1` is a group, `$0` the whole match,
 * `\$` a dollar and `\\` a backslash. It reads as many digits as form the number of an existing group.
 */
function readReplacement(replacement: string, groupCount: number): readonly (string | number)[] | null {
  const parts: (string | number)[] = [];
  let at = 0;
  for (const match of replacement.matchAll(/\\(.?)|\$(\d*)/gs)) {
    const [whole, escaped, digits] = match;
    parts.push(replacement.slice(at, match.index));
    at = match.index + whole.length;
    if (escaped !== undefined) {
      if (escaped !== '\\' && escaped !== '$') return null;
      parts.push(escaped);
    } else {
      if (digits === undefined || digits === '') return null;
      let length = digits.length;
      while (length > 1 && Number(digits.slice(0, length)) > groupCount) length -= 1;
      const number = Number(digits.slice(0, length));
      if (number <= groupCount) parts.push(number);
      parts.push(digits.slice(length));
    }
  }
  parts.push(replacement.slice(at));
  return parts.filter((part) => part !== '');
}
