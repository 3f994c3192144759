/**
 * Defines the syntax tree of FEEL expressions and unary tests, which `parse-expression.ts` builds.
 *
 * - A tree holds no computed value. A number is kept as its text, and names are not resolved. A built-in function's name, even
 *   `date and time`, is an ordinary name.
 * - Parentheses have no node. They are included in the span of the expression inside them.
 * - Nodes nest at most MAX_EXPRESSION_DEPTH deep (parse-tree.ts), so a walk may be recursive.
 * Source: OMG DMN 1.5, 10.3.1.2 (grammar rules) and 10.3.1.3.
 */

/** A range of offsets in the parsed text. `to` is exclusive. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** The name of a variable, parameter, context key or property, with its position. */
export interface Identifier extends Span {
  /** The name with single spaces between its words, as in `Monthly Salary`. A known name is spelt as declared (parse-names.ts). */
  readonly name: string;
}

export interface NumberLiteral extends Span {
  readonly kind: 'number';
  /** The text is as written, with its sign and without spaces: `-1.50`, `.5`, `1e3`. */
  readonly text: string;
}

export interface StringLiteral extends Span {
  readonly kind: 'string';
  /** The string's content, with its escape sequences decoded. */
  readonly value: string;
}

export interface BooleanLiteral extends Span {
  readonly kind: 'boolean';
  readonly value: boolean;
}

export interface NullLiteral extends Span {
  readonly kind: 'null';
}

/** A date, time or duration literal, such as `@"2026-03-01"`. */
export interface AtLiteral extends Span {
  readonly kind: 'at';
  readonly text: string;
}

export interface NameReference extends Span, Identifier {
  readonly kind: 'name';
}

/** `?`: the value that unary tests are about. */
export interface InputValue extends Span {
  readonly kind: 'input';
}

/** A property access: `source.property`. */
export interface Path extends Span {
  readonly kind: 'path';
  readonly source: Expression;
  readonly property: Identifier;
}

/** A filter or an index: `source[condition]`. Only the condition's value at run time tells which. */
export interface Filter extends Span {
  readonly kind: 'filter';
  readonly source: Expression;
  readonly condition: Expression;
}

export interface NamedArgument {
  readonly name: Identifier;
  readonly value: Expression;
}

export type Arguments =
  | { readonly kind: 'positional'; readonly values: readonly Expression[] }
  | { readonly kind: 'named'; readonly entries: readonly NamedArgument[] };

/** A function call: `callee(arguments)`. An empty argument list counts as positional. */
export interface Invocation extends Span {
  readonly kind: 'invocation';
  readonly callee: Expression;
  readonly arguments: Arguments;
}

export type ArithmeticOperator = '+' | '-' | '*' | '/' | '**';

/** A binary arithmetic operation. All operators are left-associative, even `**`. */
export interface Arithmetic extends Span {
  readonly kind: 'arithmetic';
  readonly operator: ArithmeticOperator;
  readonly left: Expression;
  readonly right: Expression;
}

/** A unary minus, which binds tighter than `**`. A minus directly before a number is part of that literal instead. */
export interface Negation extends Span {
  readonly kind: 'negation';
  readonly operand: Expression;
}

export type OrderOperator = '<' | '<=' | '>' | '>=';
export type EqualityOperator = '=' | '!=';
export type ComparisonOperator = EqualityOperator | OrderOperator;

/** A comparison. It is left-associative, so `a = b = c` compares a boolean with `c`. */
export interface Comparison extends Span {
  readonly kind: 'comparison';
  readonly operator: ComparisonOperator;
  readonly left: Expression;
  readonly right: Expression;
}

/** `value between low and high`. */
export interface Between extends Span {
  readonly kind: 'between';
  readonly value: Expression;
  readonly low: Expression;
  readonly high: Expression;
}

/** `value in test` and `value in (test, test)`. */
export interface In extends Span {
  readonly kind: 'in';
  readonly value: Expression;
  /** The tests after `in`. There is at least one. */
  readonly tests: readonly Expression[];
}

export interface Conjunction extends Span {
  readonly kind: 'conjunction';
  /** The operands of `and`, at least two. `a and b and c` is one node, and `a and (b and c)` is two. */
  readonly operands: readonly Expression[];
}

export interface Disjunction extends Span {
  readonly kind: 'disjunction';
  /** The operands of `or`, at least two. */
  readonly operands: readonly Expression[];
}

export interface If extends Span {
  readonly kind: 'if';
  readonly condition: Expression;
  readonly consequent: Expression;
  readonly alternative: Expression;
}

/** The domain `start..end` of an iteration. It counts up or down, and includes both ends. */
export interface IterationRange extends Span {
  readonly kind: 'iteration-range';
  readonly start: Expression;
  readonly end: Expression;
}

/** One clause `variable in domain`. The domain can use the variables of earlier clauses. */
export interface Iteration {
  readonly variable: Identifier;
  readonly domain: Expression | IterationRange;
}

/** `for … return …`. */
export interface For extends Span {
  readonly kind: 'for';
  /** The `variable in domain` clauses. There is at least one. */
  readonly iterations: readonly Iteration[];
  readonly body: Expression;
}

/** `some … satisfies …` and `every … satisfies …`. */
export interface Quantified extends Span {
  readonly kind: 'quantified';
  readonly quantifier: 'some' | 'every';
  /** The `variable in domain` clauses. There is at least one. */
  readonly iterations: readonly Iteration[];
  readonly condition: Expression;
}

export interface ContextEntry {
  /** The entry's key: a name, or the decoded content of a string literal. */
  readonly key: Identifier;
  readonly value: Expression;
}

/** A context literal: `{key: value}`. The tree may have the same key twice. */
export interface ContextLiteral extends Span {
  readonly kind: 'context';
  readonly entries: readonly ContextEntry[];
}

export interface ListLiteral extends Span {
  readonly kind: 'list';
  readonly items: readonly Expression[];
}

/** A range, written as `[1..5]`, `(1..5)` or `]1..5[`, or with one end as `< 5` or `>= 5`. */
export interface RangeLiteral extends Span {
  readonly kind: 'range';
  /** The range's start, or null if none is written, as in `< 5`. The start of `[null..5]` is a null literal instead. */
  readonly start: Expression | null;
  readonly end: Expression | null;
  /** Whether the range includes its start. It is false if there is no start. */
  readonly isStartIncluded: boolean;
  readonly isEndIncluded: boolean;
}

/** A unary test for equality, such as `= 5` or `!= 5`, which has no left operand. */
export interface EqualityTest extends Span {
  readonly kind: 'equality-test';
  readonly operator: EqualityOperator;
  readonly operand: Expression;
}

export interface FormalParameter {
  readonly name: Identifier;
  readonly type: TypeExpression | null;
}

/** `function(a, b: number) body`. */
export interface FunctionDefinition extends Span {
  readonly kind: 'function';
  readonly parameters: readonly FormalParameter[];
  readonly body: Expression;
}

/** `value instance of type`. */
export interface InstanceOf extends Span {
  readonly kind: 'instance-of';
  readonly value: Expression;
  readonly type: TypeExpression;
}

export type Expression =
  | NumberLiteral
  | StringLiteral
  | BooleanLiteral
  | NullLiteral
  | AtLiteral
  | NameReference
  | InputValue
  | Path
  | Filter
  | Invocation
  | Arithmetic
  | Negation
  | Comparison
  | Between
  | In
  | Conjunction
  | Disjunction
  | If
  | For
  | Quantified
  | ContextLiteral
  | ListLiteral
  | RangeLiteral
  | EqualityTest
  | FunctionDefinition
  | InstanceOf;

/** A type given by its name, such as `number` or `tLoan.rate`. This includes `list` and `context` without type arguments. */
export interface NamedType extends Span {
  readonly kind: 'named-type';
  /** The dot-separated parts of the type's name. There is at least one. */
  readonly path: readonly string[];
}

export interface ListType extends Span {
  readonly kind: 'list-type';
  readonly element: TypeExpression;
}

export interface RangeType extends Span {
  readonly kind: 'range-type';
  readonly element: TypeExpression;
}

export interface ContextType extends Span {
  readonly kind: 'context-type';
  /** The names and types of the context's entries. There is at least one. */
  readonly entries: readonly { readonly name: Identifier; readonly type: TypeExpression }[];
}

export interface FunctionType extends Span {
  readonly kind: 'function-type';
  readonly parameters: readonly TypeExpression[];
  readonly result: TypeExpression;
}

/** A type stands after `instance of`, and after the colon of a formal parameter. */
export type TypeExpression = NamedType | ListType | RangeType | ContextType | FunctionType;

/** The unary test `-`, which every value passes. */
export interface AnyTest extends Span {
  readonly kind: 'any';
}

/** A list of unary tests: `test, test`, or negated, `not(test, test)`. */
export interface TestList extends Span {
  readonly kind: 'tests';
  readonly isNegated: boolean;
  /** The comma-separated tests. There is at least one. */
  readonly tests: readonly Expression[];
}

export type UnaryTests = AnyTest | TestList;

/** Lists a node's direct subexpressions, in source order. */
export function childExpressions(node: Expression): readonly Expression[] {
  switch (node.kind) {
    case 'number':
    case 'string':
    case 'boolean':
    case 'null':
    case 'at':
    case 'name':
    case 'input':
      return [];
    case 'path':
      return [node.source];
    case 'filter':
      return [node.source, node.condition];
    case 'invocation':
      return [node.callee, ...argumentValues(node.arguments)];
    case 'arithmetic':
    case 'comparison':
      return [node.left, node.right];
    case 'negation':
    case 'equality-test':
      return [node.operand];
    case 'between':
      return [node.value, node.low, node.high];
    case 'in':
      return [node.value, ...node.tests];
    case 'conjunction':
    case 'disjunction':
      return node.operands;
    case 'if':
      return [node.condition, node.consequent, node.alternative];
    case 'for':
      return [...domainExpressions(node.iterations), node.body];
    case 'quantified':
      return [...domainExpressions(node.iterations), node.condition];
    case 'context':
      return node.entries.map(({ value }) => value);
    case 'list':
      return node.items;
    case 'range':
      return [node.start, node.end].filter((end) => end !== null);
    case 'function':
      return [node.body];
    case 'instance-of':
      return [node.value];
  }
}

/** Lists a call's argument expressions in source order, whether they are named or positional. */
export function argumentValues(args: Arguments): readonly Expression[] {
  return args.kind === 'positional' ? args.values : args.entries.map(({ value }) => value);
}

/** Returns the path of an expression that is nothing else, such as `order.id`. */
export function pathOf(node: Expression): readonly string[] | null {
  if (node.kind === 'path') return pathOf(node.source)?.concat(node.property.name) ?? null;
  return node.kind === 'name' ? [node.name] : null;
}

function domainExpressions(iterations: readonly Iteration[]): readonly Expression[] {
  return iterations.flatMap(({ domain }) =>
    domain.kind === 'iteration-range' ? [domain.start, domain.end] : [domain],
  );
}
