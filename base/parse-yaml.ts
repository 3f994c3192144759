/**
 * YAML text to the library's document, with hostile input bounded before anything recurses.
 *
 * Y1 Depth is measured on the library's own token parser, which keeps its stack on the heap, and reading
 *    stops at the bound. Composing recurses: 100,000 open brackets may throw there, or end the whole
 *    process (the pattern compiler runs out of memory near the stack's end).
 * Y2 One document a file; the library's warnings (unknown tags) count as faults.
 */
import { CST, Composer, Lexer, LineCounter, Parser } from 'yaml';
import type { Document, ParsedNode, YAMLError } from 'yaml';
import { findYamlMishap } from './file-text.ts';

export interface YamlFault {
  readonly kind: 'syntax' | 'too-deep' | 'alias';
  readonly message: string;
  /** The offset counts from the beginning of the document. */
  readonly offset: number;
}

export interface YamlText {
  /** Null when there is a fault that leaves no document to read. */
  readonly root: ParsedNode | null;
  readonly faults: readonly YamlFault[];
  /** Offsets to lines and columns, both from 1. */
  readonly lines: LineCounter;
}

export interface YamlLimits {
  readonly maxDepth: number;
  /** Reads by the core schema of YAML 1.2 even under `%YAML 1.1`, where `no` is false and `010` is 8. Knows no `!!omap`. */
  readonly isCoreOnly?: boolean;
}

/** One broken line can cause thousands of faults; nobody reads more than these. */
export const MAX_FAULTS = 20;

/** Composes `text`, one document. An empty text has no root and no fault. */
export function parseYaml(text: string, limits: YamlLimits): YamlText {
  const lines = new LineCounter();
  // The library's own `parse` begins so.
  lines.addNewLine(0);
  const parser = new Parser(lines.addNewLine);
  const tokens: CST.Token[] = [];
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) tokens.push(token);
    if (depthOf(parser) > limits.maxDepth) {
      const message = `it nests deeper than ${limits.maxDepth} levels`;
      return {
        root: null,
        faults: [{ kind: 'too-deep', message, offset: parser.offset - lexeme.length }],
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
  // Ends at the second document, if there is one.
  const [document, second] = withoutStackTraces(() => {
    const [first, next] = composer.compose(tokens, true, text.length);
    return [first, next];
  });
  const documents = [document, second].filter((each) => each !== undefined);
  const faults = documents.flatMap(documentFaults);
  if (second !== undefined) {
    faults.push({ kind: 'syntax', message: 'it holds more than one document', offset: second.range[0] });
  }
  const mishap = faults[0]?.kind === 'syntax' ? findYamlMishap(text) : null;
  if (mishap !== null) faults.unshift({ kind: 'syntax', ...mishap });
  return { root: document?.contents ?? null, faults, lines };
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

/** Collections around the parser's position: its stack less the document, and less a scalar being read. */
function depthOf(parser: Parser): number {
  const top = parser.stack.at(-1);
  return parser.stack.length - (top !== undefined && CST.isCollection(top) ? 1 : 2);
}

function documentFaults(document: Document.Parsed): YamlFault[] {
  const faults: YamlFault[] = ([...document.errors, ...document.warnings] as YAMLError[]).map((error) => ({
    kind: 'syntax',
    message: messageOf(error),
    offset: error.pos[0],
  }));
  return faults.slice(0, MAX_FAULTS);
}

/** The library's sentence without the text it quotes: it may be a secret. */
function messageOf(error: YAMLError): string {
  return (error.message.split(/[:\n]/)[0] ?? error.message).slice(0, 120);
}
