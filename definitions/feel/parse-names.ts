/**
 * Decides which words and symbols form one name, and normalises the spelling of names.
 *
 * W1 Words separated by white space form one name, up to a keyword or a symbol.
 * W2 A name that contains one of . / - + * ' or a keyword is a special name. It is recognised only if the caller knows it, or the
 *    expression declares it as a key, parameter or iteration variable. The longest match wins.
 * W3 White space around a symbol is ignored: `a - b` is the known name `a-b`, and gets that spelling.
 * W4 So if the caller knows no names, the text alone determines the parse.
 * W5 In Camunda's FEEL a special name needs backticks, and must be spelt exactly.
 */
import type { Identifier } from './ast.ts';
import { ParseError, reservedWords } from './check-text.ts';
import { childrenOf, type SyntaxNode } from './parse-nodes.ts';
import type { PreparedText } from './parse-text.ts';

/**
 * The names that the caller knows. A name of a context, a list of contexts or a function that returns one maps to that context's
 * property names. The structure may be recursive. The entry `?` gives the properties of the tested value.
 */
export type KnownNames = ReadonlyMap<string, KnownNames | null>;

const SIGNS = String.raw`[./\-+*'\u2019]`;
const sign = new RegExp(SIGNS);
const spacedSign = new RegExp(` ?(${SIGNS}) ?`, 'g');

/** Whether the name contains an operator or a keyword, so that the parser recognises it only if it is known (W2). */
export function isSpecialName(name: string): boolean {
  if (sign.test(name)) return true;
  const words = name.split(/\s+/);
  return words.length > 1 && words.some((word) => reservedWords.has(word));
}

/** FEEL ignores the kind and number of blanks between the words of a name. */
export function collapse(name: string): string {
  return name.trim().replace(/\s+/g, ' ');
}

/** Normalises a name's white space and apostrophes, so that all its spellings are equal (W3). */
function bareForm(name: string): string {
  return typedName(collapse(name).replace(spacedSign, '$1'));
}

/** Replaces typographic apostrophes in a name by plain ones, as in the text that the parser reads (M2 in parse-text.ts). */
export function typedName(name: string): string {
  return name.replaceAll('\u2019', "'");
}

/** White space, and all signs but `?` and `_`, separate the words of a name. */
const wordBreak = /[\s!-/:->@[-^`{-~\u2019]+/;

/** The set of an expression's words. A name with any other word cannot occur in it, so the parser need not know that name. */
export class Words {
  readonly #words: ReadonlySet<string>;

  constructor(text: string) {
    this.#words = new Set(text.split(wordBreak));
  }

  mayHave(name: string): boolean {
    return name.split(wordBreak).every((word) => word === '' || this.#words.has(word));
  }
}

/** Reads the names of one text, in the order of the text. */
export class NameReader {
  readonly #prepared: PreparedText;
  readonly #isCamunda: boolean;
  /** Maps the normalised form of a name to its declared spellings, for names that can be written in several ways. */
  readonly #spellings = new Map<string, string[]>();
  /** Whether the expression may use a known name that contains an operator or keyword, which the parser must be told of (W2). */
  readonly hasSpecialNames: boolean;

  constructor(prepared: PreparedText, words: Words, knownNames: KnownNames, isCamunda: boolean) {
    this.#isCamunda = isCamunda;
    this.#prepared = prepared;
    let hasSpecialNames = false;
    for (const name of allNames(knownNames)) {
      if (!words.mayHave(name)) continue;
      if (isSpecialName(name)) hasSpecialNames = true;
      this.#addSpelling(name);
    }
    this.hasSpecialNames = hasSpecialNames;
  }

  /** Reads and registers the declaration of a variable, parameter or unquoted key. @throws ParseError for a reserved name */
  declared(node: SyntaxNode): Identifier {
    const identifier = { name: this.#written(node), from: node.from, to: this.#endOf(node) };
    this.declare(identifier);
    return identifier;
  }

  /** Registers a declared name that has already been read, such as a quoted key. @throws ParseError for a reserved name */
  declare({ name, from }: Identifier): void {
    refuseReserved(name, from);
    this.#addSpelling(name);
  }

  /** Reads a reference to a variable. @throws ParseError for a reserved name */
  reference(node: SyntaxNode): Identifier {
    const identifier = this.chosen(node);
    refuseReserved(identifier.name, node.from);
    return identifier;
  }

  /** Reads the name of a property, argument or type, and gives it its declared spelling if one is known. */
  chosen(node: SyntaxNode): Identifier {
    const name = this.#written(node);
    if (this.#isCamunda) return this.#asCamunda(name, node);
    const spellings = this.#spellings.get(bareForm(name)) ?? [];
    const spelling = spellings.includes(name) ? name : (spellings[0] ?? name);
    return { name: spelling, from: node.from, to: this.#endOf(node) };
  }

  /** Reads a name in Camunda's FEEL. @throws ParseError if it has an arithmetic operator outside backticks (W5) */
  #asCamunda(name: string, node: SyntaxNode): Identifier {
    const to = this.#endOf(node);
    if (!/[-+*/]/.test(this.#prepared.written.slice(node.from, to).replace(/`[^`]*`/g, '')))
      return { name, from: node.from, to };
    const message = `'${name}' is a name here, and arithmetic in Camunda; put the name in backticks, or the operands in parentheses`;
    throw new ParseError(message, node.from);
  }

  #addSpelling(name: string): void {
    const bare = bareForm(name);
    // A name with only one possible spelling needs no entry.
    if (bare === name && !sign.test(name)) return;
    const spellings = this.#spellings.get(bare);
    if (spellings === undefined) this.#spellings.set(bare, [name]);
    else if (!spellings.includes(name)) spellings.push(name);
  }

  #written(node: SyntaxNode): string {
    const { written } = this.#prepared;
    let name = '';
    let end = node.from;
    for (const part of childrenOf(node)) {
      if (name !== '' && part.from > end) name += ' ';
      end = this.#endOf(part);
      const word = written.slice(part.from, end);
      // Only Camunda's syntax (camunda/mask-syntax.ts) produces a word with backticks around it or spaces in it.
      name += word.startsWith('`') ? word.slice(1, -1) : collapse(word);
    }
    return name;
  }

  /** Returns a name's end offset. It is one further if the parser was shown `list ` in place of `range`. */
  #endOf(node: SyntaxNode): number {
    const last = node.lastChild ?? node;
    return this.#prepared.isRangeAt(last.from) ? last.to + 1 : last.to;
  }
}

function* allNames(known: KnownNames): Iterable<string> {
  const seen = new Set<KnownNames>([known]);
  // The set grows during the loop, so nested names are visited too, each map only once.
  for (const names of seen) {
    for (const [name, inside] of names) {
      yield name;
      if (inside !== null) seen.add(inside);
    }
  }
}

/** Refuses any name that contains `__proto__`, so that no expression can reach a prototype. */
function refuseReserved(name: string, offset: number): void {
  if (name.includes('__proto__')) throw new ParseError("'__proto__' cannot be used as a name", offset);
}
