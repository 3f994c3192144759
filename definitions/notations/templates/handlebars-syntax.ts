/** The tree of a Handlebars template (library: @handlebars/parser, whose own types do not resolve as ES modules). */
import type { parse } from '@handlebars/parser';
import { onFirstUse } from '../../../base/load-package.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { TemplateSyntaxError } from './template.ts';

const parser = onFirstUse<{ readonly parse: typeof parse }>('@handlebars/parser');

export interface Located {
  readonly loc: { readonly start: { readonly line: number; readonly column: number } };
}

export interface Program {
  readonly body: readonly Statement[];
  readonly blockParams?: readonly string[];
}

export interface Call extends Located {
  readonly path: Expression;
  readonly params: readonly Expression[];
  readonly hash?: object;
}

export type Mustache = Call & { readonly type: 'MustacheStatement'; readonly escaped: boolean };
export type Block = Call & {
  readonly type: 'BlockStatement';
  readonly program?: Program;
  readonly inverse?: Program;
};

export type Statement =
  | Mustache
  | Block
  | (Located & { readonly type: 'ContentStatement'; readonly value: string })
  | (Located & {
      readonly type:
        | 'CommentStatement'
        | 'PartialStatement'
        | 'PartialBlockStatement'
        | 'Decorator'
        | 'DecoratorBlock';
    });

export interface Path extends Located {
  readonly type: 'PathExpression';
  /** Whether the path begins with `@`, as `@index` does. */
  readonly data: boolean;
  /** The number of `../` segments at the start of the path. */
  readonly depth: number;
  readonly parts: readonly (string | object)[];
  readonly original: string;
}

export type Expression =
  | Path
  | (Call & { readonly type: 'SubExpression' })
  | (Located & { readonly type: 'ArrayLiteral' | 'HashLiteral' })
  | (Located & {
      readonly type: `${'String' | 'Number' | 'Boolean' | 'Null' | 'Undefined'}Literal`;
      readonly value?: string | number | boolean | null;
    });

/** A tag directly before a brace, as in `{"a": {{a}}}`. The library would read three braces as one token. */
const TAG_BEFORE_BRACE = /(?<!\{)\{\{(?![{!])(?:[^{}"']|"[^"]*"|'[^']*'){1,500}\}\}(?=\})/g;

/** @throws TemplateSyntaxError */
export function parseHandlebars(file: string, text: string): Program {
  const { parse: parseText } = parser();
  try {
    return parseText(text.replaceAll(TAG_BEFORE_BRACE, '$&{{!}}')) as Program;
  } catch (error) {
    if (error instanceof RangeError)
      throw new TemplateSyntaxError('its blocks are nested too deep', { file });
    const { message, lineNumber } = error as Error & { readonly lineNumber?: number };
    const line = lineNumber ?? Number(/on line (\d+)/.exec(message)?.[1] ?? 1);
    const [first = '', shown] = message.split('\n');
    const reason = shown === undefined ? first : `a tag is malformed or not closed near ${quoteText(shown)}`;
    throw new TemplateSyntaxError(reason, { file, line, column: 1 });
  }
}
