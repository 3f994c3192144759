/**
 * Parses FEEL into a syntax tree (ast.ts), with the grammar of `lezer-feel`.
 *
 * - The tree depends only on the text and on `knownNames` (W4 in parse-names.ts).
 * - Bad input always throws a ParseError with an offset. Length, brackets and words are checked before parsing (check-text.ts),
 *   and depth before the tree is walked. The library recurses up to a thousand levels, and a stack overflow there also becomes a
 *   ParseError (`withinStack`).
 * - Where the library differs from the standard, the standard wins: in white space and range types (parse-text.ts), and in
 *   precedence (parse-infix.ts).
 */
import { parser } from 'lezer-feel';
import { childExpressions, type Expression, type UnaryTests } from './ast.ts';
import { maskCamundaSyntax } from './camunda/mask-syntax.ts';
import { checkText, ParseError } from './check-text.ts';
import type { FeelDialect } from './dialect.ts';
import { refuseErrors } from './parse-errors.ts';
import { parseToFirstError } from './parse-first-error.ts';
import { isSpecialName, NameReader, Words, type KnownNames } from './parse-names.ts';
import { childAt, type SyntaxNode, type SyntaxTree } from './parse-nodes.ts';
import { createNameTracker, plainTracker } from './parse-scope.ts';
import { prepareText } from './parse-text.ts';
import { MAX_EXPRESSION_DEPTH, tooDeep, TreeReader } from './parse-tree.ts';

export type { KnownNames } from './parse-names.ts';
export { MAX_EXPRESSION_DEPTH } from './parse-tree.ts';

export interface ParseOptions {
  /**
   * The names that may contain `- + * / .` or keywords, in addition to those that the expression declares. Default: none. An
   * unneeded name costs little, but can change the parse: if `a-b` is a known name, it is no longer a subtraction.
   */
  readonly knownNames?: Iterable<string> | KnownNames;
  /** The FEEL dialect whose syntax is accepted. Default: `standard`. */
  readonly dialect?: FeelDialect;
}

type Top = 'Expression' | 'UnaryTests';

/** Reads an expression. A leading `=` is not part of one. @throws ParseError */
export function parseExpression(text: string, options: ParseOptions = {}): Expression {
  return withinStack(() => {
    const { root, reader } = parse(text, 'Expression', options);
    return withinDepth(reader.expression(childAt(root, 0)));
  });
}

/** Reads unary tests: an input entry of a decision table, or allowed values. @throws ParseError */
export function parseUnaryTests(text: string, options: ParseOptions = {}): UnaryTests {
  return withinStack(() => {
    const { root, reader } = parse(text, 'UnaryTests', options);
    const tests = reader.unaryTests(root);
    if (tests.kind === 'tests') tests.tests.forEach(withinDepth);
    return tests;
  });
}

/** Runs the parser, and turns a stack overflow into a ParseError. */
function withinStack<Tree>(read: () => Tree): Tree {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError && /call stack/.test(error.message))
      throw new ParseError('the expression is nested too deep to be read', 0);
    throw error;
  }
}

interface Parsed {
  readonly root: SyntaxNode;
  readonly reader: TreeReader;
}

function parse(text: string, top: Top, { knownNames = [], dialect }: ParseOptions): Parsed {
  if (text.trim() === '') throw new ParseError('the expression is empty', 0);
  checkText(text, dialect === 'camunda');
  const masked = dialect === 'camunda' ? maskCamundaSyntax(text) : text;
  // The size is checked again, because a quotation mark between backticks hides the rest of the text from the first check.
  if (masked !== text) checkText(masked, true);
  const prepared = prepareText(text, masked);
  const known = namesOf(knownNames);
  const words = new Words(prepared.text);
  const names = new NameReader(prepared, words, known, dialect === 'camunda');
  const parseWithNames = (): SyntaxTree => {
    // Tracking names takes time that grows with the square of the tokens.
    if (dialect === 'camunda') checkText(masked, true, false);
    const contextTracker = createNameTracker(words, known);
    return parseToFirstError(parser.configure({ top, contextTracker }), prepared.text);
  };
  let tree = names.hasSpecialNames ? parseWithNames() : parseToFirstError(plainParsers[top], prepared.text);
  if (!names.hasSpecialNames && declaresSpecialNames(prepared.text, tree)) tree = parseWithNames();
  refuseErrors(text, tree);
  return { root: tree.topNode, reader: new TreeReader(prepared, names) };
}

const plainParsers = {
  Expression: parser.configure({ top: 'Expression', contextTracker: plainTracker }),
  UnaryTests: parser.configure({ top: 'UnaryTests', contextTracker: plainTracker }),
} satisfies Record<Top, typeof parser>;

function namesOf(knownNames: Iterable<string> | KnownNames): KnownNames {
  return isKnownNames(knownNames) ? knownNames : new Map([...knownNames].map((name) => [name, null]));
}

function isKnownNames(names: Iterable<string> | KnownNames): names is KnownNames {
  return names instanceof Map;
}

/** Whether the expression declares a name with an operator or keyword in it, and so needs a second parse (W2 in parse-names.ts). */
function declaresSpecialNames(text: string, tree: SyntaxTree): boolean {
  let isFound = false;
  tree.iterate({
    enter({ name, from, to, node }) {
      if (name === 'Name') isFound ||= isSpecialName(text.slice(from, to));
      if (name === 'StringLiteral' && node.parent?.name === 'Key')
        isFound ||= isSpecialName(text.slice(from + 1, to - 1));
      return !isFound;
    },
  });
  return isFound;
}

/** @throws ParseError for the first node that is too deep */
function withinDepth(root: Expression): Expression {
  const pending: (readonly [Expression, number])[] = [[root, 1]];
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const [node, depth] = next;
    if (depth > MAX_EXPRESSION_DEPTH) throw tooDeep(node.from);
    for (const child of childExpressions(node)) pending.push([child, depth + 1]);
  }
  return root;
}
