/**
 * Parses simple Groovy and JavaScript into statements over JUEL's tree, so that all share the translation of paths and methods.
 * A construct that JUEL lacks or reads differently becomes a function whose name begins with `@`, such as `@+` or `@list`.
 */
import { shown } from '../../data/xml/shown.ts';
import type { JuelNode } from '../../feel/camunda/juel/tree.ts';
import { type ScriptLanguage, type ScriptToken, scriptTokens, unsupported } from './tokens.ts';

export type Statement =
  | { readonly kind: 'import'; readonly name: string }
  | { readonly kind: 'local'; readonly type: string | null; readonly name: string; readonly node: JuelNode }
  | { readonly kind: 'expression' | 'return'; readonly node: JuelNode }
  | {
      readonly kind: 'if';
      readonly node: JuelNode;
      readonly branches: readonly [readonly Statement[], readonly Statement[]];
    };

export interface Script {
  readonly statements: readonly Statement[];
  /** The start and end offsets of each call argument in the script's text. */
  readonly spans: ReadonlyMap<JuelNode, readonly [start: number, end: number]>;
}

const MAX_NESTING = 50;
const STRENGTHS = [
  ['||'],
  ['&&'],
  ['==', '!=', '===', '!=='],
  ['<', '<=', '>', '>='],
  ['+', '-'],
  ['*', '/', '%'],
];
const RESERVED: ReadonlySet<string> = new Set(
  'if else for while do switch try throw function class def var let const return typeof this undefined assert delete void'.split(
    ' ',
  ),
);

/** @throws JuelError */
export function parseScript(text: string, language: ScriptLanguage): Script {
  const parser = new ScriptParser(scriptTokens(text, language), language);
  return { statements: parser.statements(''), spans: parser.spans };
}

export function operation(name: string, offset: number, ...args: readonly JuelNode[]): JuelNode {
  return { kind: 'function', name: `@${name}`, args, offset };
}

class ScriptParser {
  readonly spans = new Map<JuelNode, readonly [number, number]>();
  readonly #tokens: readonly ScriptToken[];
  readonly #isGroovy: boolean;
  #at = 0;
  #nesting = 0;
  /** The number of open parentheses and square brackets. A line break inside them does not end a statement. */
  #bracketCount = 0;

  constructor(tokens: readonly ScriptToken[], language: ScriptLanguage) {
    this.#tokens = tokens;
    this.#isGroovy = language === 'groovy';
  }

  /** Parses statements up to the token `close`. An empty string stands for the end of the script. */
  statements(close: string): readonly Statement[] {
    const statements: Statement[] = [];
    while (!this.#takes(close)) if (!this.#takes(';')) statements.push(this.#statement());
    return statements;
  }

  #statement(): Statement {
    if (this.#takes('if')) {
      this.#expect('(');
      const node = this.#inBrackets(')', () => this.#expression());
      return { kind: 'if', node, branches: [this.#block(), this.#takes('else') ? this.#block() : []] };
    }
    const statement = this.#simpleStatement();
    const { beginsLine, text } = this.#token();
    if (!this.#takes(';') && !beginsLine && text !== '}' && text !== 'else') throw this.#unexpected();
    return statement;
  }

  #block(): readonly Statement[] {
    return this.#nested(() => (this.#takes('{') ? this.statements('}') : [this.#statement()]));
  }

  #simpleStatement(): Statement {
    if (this.#takes('import')) return { kind: 'import', name: this.#dottedName() };
    if (this.#takes('return')) {
      if (this.#token().beginsLine) throw this.#unexpected();
      return { kind: 'return', node: this.#expression() };
    }
    const second = this.#token(1);
    const isDeclared = this.#token().kind === 'word' && second.kind === 'word' && !second.beginsLine;
    if (this.#token(isDeclared ? 2 : 1).text !== '=') return { kind: 'expression', node: this.#expression() };
    const type = isDeclared ? this.#word() : null;
    const name = this.#word();
    this.#expect('=');
    return { kind: 'local', type, name, node: this.#expression() };
  }

  #dottedName(): string {
    let name = this.#word();
    while (this.#takes('.')) name += `.${this.#takes('*') ? '*' : this.#word()}`;
    return name;
  }

  #expression(): JuelNode {
    return this.#nested(() => {
      const condition = this.#binary(0);
      const { offset } = this.#token();
      if (this.#takes('?:')) return operation('?', offset, condition, condition, this.#expression());
      if (!this.#takes('?')) return condition;
      const consequent = this.#expression();
      this.#expect(':');
      return operation('?', offset, condition, consequent, this.#expression());
    });
  }

  #binary(strength: number): JuelNode {
    const signs = STRENGTHS[strength];
    if (signs === undefined) return this.#unary();
    let left = this.#binary(strength + 1);
    for (let sign = this.#token(); signs.includes(sign.text); sign = this.#token()) {
      if (this.#isGroovy && '+-'.includes(sign.text)) this.#refuseLineBreak();
      this.#at += 1;
      left = operation(sign.text, sign.offset, left, this.#binary(strength + 1));
    }
    return left;
  }

  #unary(): JuelNode {
    const { text, offset } = this.#token();
    if (!this.#takes('!') && !this.#takes('-')) return this.#value();
    const operand = this.#nested(() => this.#unary());
    return operation(text === '!' ? '!' : 'minus', offset, operand);
  }

  #value(): JuelNode {
    let node = this.#primary();
    while (true) {
      const { text, offset } = this.#token();
      if (text === '[') {
        this.#refuseLineBreak();
        this.#at += 1;
        node = { kind: 'index', base: node, index: this.#inBrackets(']', () => this.#expression()), offset };
      } else if (this.#takes('.') || this.#takes('?.')) {
        const base = text === '.' ? node : operation('?.', offset, node);
        const place = { base, offset: this.#token().offset };
        const name = this.#word();
        const args = this.#args();
        node =
          args === null
            ? { kind: 'property', name, ...place }
            : { kind: 'method', method: name, args, ...place };
      } else return node;
    }
  }

  #primary(): JuelNode {
    const token = this.#token();
    const { kind, text, offset } = token;
    if (this.#takes('(')) return this.#inBrackets(')', () => this.#expression());
    if (this.#takes('[')) return this.#collection(']', offset);
    if (!this.#isGroovy && this.#takes('{')) return this.#collection('}', offset);
    if (kind === 'sign' || kind === 'end' || RESERVED.has(text)) throw this.#unexpected();
    this.#at += 1;
    if (kind === 'string') return stringOf(token);
    if (kind === 'number') return { kind, text: text.replace('L', ''), offset };
    if (text === 'true' || text === 'false') return { kind: 'boolean', value: text === 'true', offset };
    if (text === 'null') return { kind: 'null', offset };
    if (text === 'new')
      return operation(
        'new',
        offset,
        { kind: 'string', value: this.#dottedName(), offset },
        ...(this.#args() ?? []),
      );
    const args = this.#args();
    return args === null
      ? { kind: 'name', name: text, offset }
      : { kind: 'function', name: text, args, offset };
  }

  /** Parses a list or map literal. The arguments of `@map` alternate between keys and values. */
  #collection(close: string, offset: number): JuelNode {
    const isEmptyMap = this.#isGroovy && this.#takes(':');
    const isMap = close === '}' || isEmptyMap || (this.#isGroovy && this.#token(1).text === ':');
    const items = this.#list(close, (): readonly JuelNode[] => {
      if (!isMap) return [this.#expression()];
      const token = this.#token();
      const key: JuelNode =
        token.kind === 'string'
          ? this.#primary()
          : { kind: 'string', value: this.#word(), offset: token.offset };
      this.#expect(':');
      return [key, this.#expression()];
    });
    return operation(isMap ? 'map' : 'list', offset, ...items.flat());
  }

  /** Reads the arguments of a call, or returns null if no parenthesis follows. */
  #args(): readonly JuelNode[] | null {
    if (this.#token().text !== '(') return null;
    this.#refuseLineBreak();
    this.#at += 1;
    return this.#list(')', () => {
      const { offset } = this.#token();
      const node = this.#expression();
      const last = this.#token(-1);
      this.spans.set(node, [offset, last.offset + last.text.length]);
      return node;
    });
  }

  #list<Item>(close: string, read: () => Item): readonly Item[] {
    return this.#inBrackets(close, () => {
      const items: Item[] = [];
      while (this.#token().text !== close) {
        items.push(read());
        if (!this.#takes(',')) break;
      }
      return items;
    });
  }

  #inBrackets<Inner>(close: string, read: () => Inner): Inner {
    this.#bracketCount += 1;
    const inner = read();
    this.#bracketCount -= 1;
    this.#expect(close);
    return inner;
  }

  #nested<Inner>(read: () => Inner): Inner {
    this.#nesting += 1;
    if (this.#nesting > MAX_NESTING) throw unsupported('nesting of this depth', this.#token().offset);
    const inner = read();
    this.#nesting -= 1;
    return inner;
  }

  /** Refuses a line break before the next token, because Groovy begins a new statement there and JavaScript does not. */
  #refuseLineBreak(): void {
    if (this.#token().beginsLine && this.#bracketCount === 0) throw this.#unexpected();
  }

  #token(ahead = 0): ScriptToken {
    const token = this.#tokens[Math.min(this.#at + ahead, this.#tokens.length - 1)];
    if (token === undefined) throw new TypeError('a script has at least its end');
    return token;
  }

  #word(): string {
    const { kind, text } = this.#token();
    if (kind !== 'word') throw this.#unexpected();
    this.#at += 1;
    return text;
  }

  #takes(text: string): boolean {
    if (this.#token().text !== text) return false;
    this.#at += 1;
    return true;
  }

  #expect(text: string): void {
    if (!this.#takes(text)) throw this.#unexpected();
  }

  #unexpected(): Error {
    const { kind, text, offset } = this.#token();
    return unsupported(kind === 'end' ? 'an incomplete statement' : `${shown(text)} at this place`, offset);
  }
}

/** A string with variables in it is the sum of its parts, of which the first is text. */
function stringOf({ parts, offset }: ScriptToken): JuelNode {
  const nodes = parts.map((part): JuelNode => {
    if (typeof part === 'string') return { kind: 'string', value: part, offset };
    const [first = '', ...names] = part.path.split('.');
    const root: JuelNode = { kind: 'name', name: first, offset: part.offset };
    return names.reduce<JuelNode>((base, name) => ({ kind: 'property', base, name, offset }), root);
  });
  return nodes.reduce((left, right) => operation('+', offset, left, right));
}
