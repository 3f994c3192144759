/**
 * Defines the parsed form of a decision model, before it is compiled.
 *
 * - Every text knows its place in the file, exact to the character.
 * - References are kept as they are written. Their targets are not guaranteed to exist.
 * Source: OMG DMN 1.5, 6.3 (requirements), 7.3 (boxed expressions), 8.3 (decision tables).
 */
import type { Place } from '../../base/engine-error.ts';

/** The source of a FEEL expression or of unary tests. It is never blank. */
export interface SourceText {
  readonly text: string;
  /** The place of the character at `index` of the text. */
  readonly placeAt: (index: number) => Place;
}

/** A type's name as written, prefix included: `number`, `tLoan`, `feel:string`, `imported.tRate`. */
export interface TypeReference {
  readonly text: string;
  /** DMN 1.1 writes types as QNames, such as `ns1:tLoan`. This is the prefix's namespace, if the file declares it. */
  readonly namespace?: string;
  readonly place: Place;
}

/** A reference to an element, written as `#id`, or as `namespace#id` for an imported model. */
export interface ElementReference {
  /** The namespace is null for an element of the same model. */
  readonly namespace: string | null;
  readonly id: string;
  readonly place: Place;
}

/** A declared name with an optional type. */
export interface Variable {
  readonly name: string;
  readonly type: TypeReference | null;
  readonly place: Place;
}

/** The dialect decides by which engine's rules a model is read. docs/reference/decisions.md lists the differences. */
export type DmnDialect = 'standard' | 'camunda7' | 'camunda8';

export interface DmnModel {
  readonly file: string;
  readonly dialect: DmnDialect;
  /** The decisions of an open model read their caller's variables, even without input data. */
  readonly isOpen?: true;
  readonly id: string | null;
  readonly name: string;
  readonly namespace: string;
  readonly imports: readonly ModelImport[];
  readonly items: readonly ItemDefinition[];
  readonly inputs: readonly InputData[];
  readonly decisions: readonly DecisionElement[];
  readonly knowledgeModels: readonly KnowledgeModel[];
  readonly services: readonly DecisionService[];
}

/** An import of another decision model. Imports of other kinds of file are not represented. */
export interface ModelImport {
  /** An import with an empty name makes its names visible without a prefix. Source: DMN 1.3, 6.3.3. */
  readonly name: string;
  readonly namespace: string;
  readonly place: Place;
}

export interface ItemDefinition {
  readonly name: string;
  readonly place: Place;
  readonly type: TypeReference | null;
  readonly isCollection: boolean;
  /** Unary tests that a value must pass. For a collection they apply to each element. */
  readonly allowedValues: SourceText | null;
  /** Unary tests that a value must pass. For a collection they apply to the whole list. Source: DMN 1.5. */
  readonly typeConstraint: SourceText | null;
  readonly components: readonly ItemDefinition[];
  /** This is set if the item is the type of a function. */
  readonly functionItem: {
    readonly parameters: readonly Variable[];
    readonly result: TypeReference | null;
  } | null;
}

interface DrgElement {
  /** An element without an id can be referred to only by its name. */
  readonly id: string | null;
  readonly name: string;
  readonly place: Place;
  /** The variable for the element's value. By default it has the element's name, or for a Camunda 8 decision its id. */
  readonly variable: Variable;
}

export type InputData = DrgElement;

export interface Requirements {
  readonly inputs: readonly ElementReference[];
  readonly decisions: readonly ElementReference[];
  readonly knowledge: readonly ElementReference[];
}

export interface DecisionElement extends DrgElement {
  readonly requires: Requirements;
  /** A decision without logic has the value null. */
  readonly logic: BoxedExpression | null;
  readonly versionTag: string | null;
}

export interface KnowledgeModel extends DrgElement {
  readonly requires: Requirements;
  readonly logic: BoxedFunction | null;
}

export interface DecisionService extends DrgElement {
  readonly outputs: readonly ElementReference[];
  readonly encapsulated: readonly ElementReference[];
  /** The service's parameters are `inputs` followed by these decisions, each in the order of the file. */
  readonly inputDecisions: readonly ElementReference[];
  readonly inputs: readonly ElementReference[];
}

interface Boxed {
  readonly place: Place;
  /** The expression itself declares this type for its result. */
  readonly type: TypeReference | null;
}

export interface BoxedLiteral extends Boxed {
  readonly kind: 'literal';
  readonly source: SourceText;
}

/** A boxed function call. `callee` is the expression that gives the function. */
export interface BoxedInvocation extends Boxed {
  readonly kind: 'invocation';
  readonly callee: BoxedExpression;
  readonly bindings: readonly { readonly parameter: Variable; readonly value: BoxedExpression | null }[];
}

export interface BoxedContext extends Boxed {
  readonly kind: 'context';
  /** The context's entries. Each can refer to the entries before it. */
  readonly entries: readonly { readonly variable: Variable; readonly value: BoxedExpression | null }[];
  /** The expression for the context's final value. If it is null, the value is the context of all entries. */
  readonly result: BoxedExpression | null;
}

export interface BoxedList extends Boxed {
  readonly kind: 'list';
  /** An empty item is null here, and evaluates to null. */
  readonly items: readonly (BoxedExpression | null)[];
}

export interface BoxedRelation extends Boxed {
  readonly kind: 'relation';
  readonly columns: readonly Variable[];
  /** Each row has one cell for each column. An empty cell is null here, and evaluates to null. */
  readonly rows: readonly (readonly (BoxedExpression | null)[])[];
}

export interface BoxedFunction extends Boxed {
  readonly kind: 'function';
  readonly parameters: readonly Variable[];
  readonly body: BoxedExpression | null;
}

export interface BoxedConditional extends Boxed {
  readonly kind: 'conditional';
  readonly condition: BoxedExpression;
  readonly consequent: BoxedExpression;
  readonly alternative: BoxedExpression;
}

export interface BoxedFilter extends Boxed {
  readonly kind: 'filter';
  readonly source: BoxedExpression;
  readonly condition: BoxedExpression;
}

/** A boxed iteration. `body` is the returned expression of `for`, or the condition of `some` and `every`. */
export interface BoxedIteration extends Boxed {
  readonly kind: 'for' | 'some' | 'every';
  readonly variable: Variable;
  readonly domain: BoxedExpression;
  readonly body: BoxedExpression;
}

export type HitPolicy = 'UNIQUE' | 'FIRST' | 'PRIORITY' | 'ANY' | 'COLLECT' | 'RULE ORDER' | 'OUTPUT ORDER';
export type Aggregation = 'SUM' | 'COUNT' | 'MIN' | 'MAX';

export interface TableInput {
  readonly place: Place;
  readonly id?: string;
  readonly label?: string;
  readonly source: SourceText;
  readonly type: TypeReference | null;
  /** Unary tests that the input must pass. */
  readonly allowedValues: SourceText | null;
  /** Camunda: the name by which the cells of the column see the input, beside `?`. */
  readonly variable?: string;
}

export interface TableOutput {
  readonly place: Place;
  readonly id?: string;
  readonly label?: string;
  /** Annotations for a table that validates messages: the code of its issues, and `warning` if they are no errors. */
  readonly code?: string;
  readonly severity?: string;
  /** The name can be null only in a table with a single output. */
  readonly name: string | null;
  readonly type: TypeReference | null;
  /** Unary tests that the output must pass. They also rank the values, highest priority first. */
  readonly allowedValues: SourceText | null;
  /** The output when no rule matches. */
  readonly defaultValue: SourceText | null;
}

export interface TableRule {
  readonly place: Place;
  readonly id: string | null;
  /** The rule has unary tests for each input. A blank cell is null, and matches anything, as `-` does. */
  readonly inputs: readonly (SourceText | null)[];
  /** The rule has an expression for each output. A blank cell is null, and evaluates to null. */
  readonly outputs: readonly (SourceText | null)[];
}

export interface DecisionTable extends Boxed {
  readonly kind: 'decision-table';
  readonly hitPolicy: HitPolicy;
  /** Only the hit policy COLLECT can have an aggregation. */
  readonly aggregation: Aggregation | null;
  readonly inputs: readonly TableInput[];
  /** The table's output columns. There is at least one. */
  readonly outputs: readonly TableOutput[];
  readonly rules: readonly TableRule[];
}

export type BoxedExpression =
  | BoxedLiteral
  | BoxedInvocation
  | BoxedContext
  | BoxedList
  | BoxedRelation
  | BoxedFunction
  | BoxedConditional
  | BoxedFilter
  | BoxedIteration
  | DecisionTable;
