/**
 * Parses YAML into the library's document, and limits hostile input before anything recurses.
 *
 * Depth is measured on the library's token parser, which keeps its stack on the heap, and reading stops at the limit. Composing
 * recurses: 100,000 open brackets may throw there, or end the process, because the regular expression compiler runs out of memory
 * near the end of the stack.
 * A file holds one document. The library's warnings, such as for unknown tags, count as errors.
 */
import { CST, Composer, Lexer, LineCounter, Parser } from 'yaml';
import type { Document, ParsedNode, YAMLError } from 'yaml';
import { findYamlTypo } from './file-text.ts';

export interface YamlProblem {
  readonly kind: 'syntax' | 'too-deep' | 'alias';
  readonly message: string;
  /** The offset counts from the beginning of the document. */
  readonly offset: number;
}

export interface YamlText {
  /** The root is null if the file is empty, or if an error leaves no document to read. */
  readonly root: ParsedNode | null;
  readonly problems: readonly YamlProblem[];
  /** Converts offsets to lines and columns, which both start at 1. */
  readonly lines: LineCounter;
}

export interface YamlLimits {
  readonly maxDepth: number;
  /** Reads by the core schema of YAML 1.2 even under `%YAML 1.1`, where `no` is false and `010` is 8. Knows no `!!omap`. */
  readonly isCoreOnly?: boolean;
}

/** One broken line can cause thousands of errors, so only this many are reported. */
export const MAX_PROBLEMS = 20;

/** Parses one YAML document. An empty string has no root and no error. */
export function parseYaml(text: string, limits: YamlLimits): YamlText {
  const lines = new LineCounter();
  // The first line must be registered by hand, as the library's own `parse` does.
  lines.addNewLine(0);
  const parser = new Parser(lines.addNewLine);
  const tokens: CST.Token[] = [];
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) tokens.push(token);
    if (depthOf(parser) > limits.maxDepth) {
      const message = `it nests deeper than ${limits.maxDepth} levels`;
      return {
        root: null,
        problems: [{ kind: 'too-deep', message, offset: parser.offset - lexeme.length }],
        lines,
      };
    }
  }
  for (const token of parser.end()) tokens.push(token);
  // The library's own check for duplicate keys compares every pair of keys.
  const composer = new Composer({
    ...(limits.isCoreOnly === true ? { schema: 'core', resolveKnownTags: false } : {}),
    uniqueKeys: false,
    merge: false,
    prettyErrors: false,
    logLevel: 'silent',
  });
  // Composing stops at the second document, if there is one.
  const [document, second] = withoutStackTraces(() => {
    const [first, next] = composer.compose(tokens, true, text.length);
    return [first, next];
  });
  const documents = [document, second].filter((each) => each !== undefined);
  const problems = documents.flatMap(documentErrors);
  if (second !== undefined) {
    problems.push({ kind: 'syntax', message: 'it holds more than one document', offset: second.range[0] });
  }
  const typo = problems[0]?.kind === 'syntax' ? findYamlTypo(text) : null;
  if (typo !== null) problems.unshift({ kind: 'syntax', ...typo });
  return { root: document?.contents ?? null, problems, lines };
}

/** The library makes an Error for every wrong token. With stack traces, 256 KiB of commas took 6 s. */
function withoutStackTraces<Result>(work: () => Result): Result {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return work();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Counts the collections around the parser's position: its stack, without the document and any scalar being read. */
function depthOf(parser: Parser): number {
  const top = parser.stack.at(-1);
  return parser.stack.length - (top !== undefined && CST.isCollection(top) ? 1 : 2);
}

function documentErrors(document: Document.Parsed): YamlProblem[] {
  const problems: YamlProblem[] = ([...document.errors, ...document.warnings] as YAMLError[]).map(
    (error) => ({
      kind: 'syntax',
      message: messageOf(error),
      offset: error.pos[0],
    }),
  );
  return problems.slice(0, MAX_PROBLEMS);
}

/** Returns the library's message without the quoted source, which may hold a secret. */
function messageOf(error: YAMLError): string {
  return (error.message.split(/[:\n]/)[0] ?? error.message).slice(0, 120);
}
