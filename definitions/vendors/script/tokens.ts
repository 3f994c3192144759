/** Splits a script into the words and signs that Groovy and JavaScript share. A script with any other is not translated. */
import { shown } from '../../data/xml/shown.ts';
import { JuelError } from '../../feel/camunda/juel/juel-error.ts';

export type ScriptLanguage = 'groovy' | 'javascript';

/** Text, or a variable or path that Groovy puts into a string. */
export type StringPart = string | { readonly path: string; readonly offset: number };

export interface ScriptToken {
  readonly kind: 'word' | 'number' | 'string' | 'sign' | 'end';
  readonly text: string;
  readonly offset: number;
  readonly beginsLine: boolean;
  /** Only a string token has parts. */
  readonly parts: readonly StringPart[];
}

/** This limit protects the stack, because a script's tree is walked recursively. */
const MAX_TOKENS = 3_000;

const SPACE = /\s+|\/\/.*|\/\*[^]*?\*\//y;
const PATTERNS = [
  ['word', /[\p{L}_][\p{L}\p{N}_]*/uy],
  // A leading zero makes an octal number, and a letter after it another type.
  ['number', /(?:0|[1-9]\d*)(?:\.\d+)?L?(?![\w.])/y],
  [
    'sign',
    /===|!==|==~|=~|<=>|<<|>>|->|=>|\+\+|--|\*\*|\.\.|[-+*/%=!<>]=|&&|\|\||\?[.:]|[-+*/%=!<>?:;,.()[\]{}]/y,
  ],
] as const;
const ESCAPES = new Map(
  Object.entries({ n: '\n', r: '\r', t: '\t', '\\': '\\', '"': '"', "'": "'", $: '$' }),
);
const INSERTED = /\$(?:\{\s*([A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*)\s*\}|([A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*))/y;

export function scriptLanguageOf(format: string): ScriptLanguage | null {
  const name = format.trim().toLowerCase();
  if (name === 'groovy') return name;
  return ['javascript', 'js', 'ecmascript', 'graal.js', 'nashorn'].includes(name) ? 'javascript' : null;
}

export function unsupported(what: string, offset: number): JuelError {
  return new JuelError('syntax', `${what} is beyond the simple scripts that are translated`, offset);
}

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}

/** @throws JuelError */
export function scriptTokens(text: string, language: ScriptLanguage): readonly ScriptToken[] {
  const tokens: ScriptToken[] = [];
  let beginsLine = true;
  for (let offset = 0; offset < text.length;) {
    const space = matchAt(SPACE, text, offset)?.[0];
    if (space === undefined) tokens.push({ offset, beginsLine, ...tokenAt(text, offset, language) });
    if (tokens.length > MAX_TOKENS) throw unsupported('a script of this length', offset);
    beginsLine = space !== undefined && (beginsLine || /[\r\n]/.test(space));
    offset += (space ?? tokens.at(-1)?.text ?? ' ').length;
  }
  return [...tokens, { kind: 'end', text: '', offset: text.length, beginsLine: true, parts: [] }];
}

type Lexeme = Pick<ScriptToken, 'kind' | 'text' | 'parts'>;

function tokenAt(text: string, offset: number, language: ScriptLanguage): Lexeme {
  const first = text[offset] ?? '';
  if (first === '"' || first === "'") return stringAt(text, offset, first === '"' && language === 'groovy');
  for (const [kind, pattern] of PATTERNS) {
    const found = matchAt(pattern, text, offset);
    if (found !== null) return { kind, text: found[0], parts: [] };
  }
  throw unsupported(shown(first), offset);
}

function stringAt(text: string, start: number, inserts: boolean): Lexeme {
  const parts: StringPart[] = [];
  let run = '';
  for (let at = start + 1; at < text.length && !/[\r\n]/.test(text[at] ?? ''); at += 1) {
    const sign = text[at] ?? '';
    if (sign === text[start])
      return { kind: 'string', text: text.slice(start, at + 1), parts: [...parts, run] };
    if (sign === '$' && inserts) {
      const found = matchAt(INSERTED, text, at);
      if (found === null) throw unsupported('code inside a string', at);
      parts.push(run, { path: found[1] ?? found[2] ?? '', offset: at });
      run = '';
      at += found[0].length - 1;
    } else if (sign === '\\') {
      at += 1;
      const escaped = ESCAPES.get(text[at] ?? '');
      if (escaped === undefined) throw unsupported('this escape', at);
      run += escaped;
    } else run += sign;
  }
  throw unsupported('a string that does not end on its line', start);
}
