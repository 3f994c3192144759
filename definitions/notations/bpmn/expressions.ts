/** Compiles the FEEL expressions of a BPMN file, and reports their errors with their positions in the file. */
import type { Place } from '../../../base/engine-error.ts';
import type { XmlAttribute, XmlDocument, XmlElement } from '../../data/xml/document.ts';
import { attributeOf, findAttribute } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { compileExpression, type CompiledExpression, type FeelDialect, FeelSyntaxError } from '../../feel.ts';
import { ExpressionCount } from '../../feel/expression-count.ts';
import type { ExpressionRole, ModelExpression } from '../../model/expression-use.ts';
import { qElementRow } from './q-elements.ts';
import type { Report } from './report.ts';
import { RequiredVariables } from './required-variables.ts';
import { sharedExpression } from './shared-parts.ts';

const FEEL_LANGUAGE =
  /^(?:feel|(?:text|application)\/(?:x-)?feel|https?:\/\/www\.omg\.org\/spec\/(?:DMN\/\d{8}\/)?FEEL\/?)$/i;
/** The syntax of other engines. FEEL has no `$` or `#` before a brace. */
const OTHER_ENGINE = /^\s*[$#]\{/;

/** This placeholder stands for an invalid expression. It is never evaluated, because a file with an error gives no model. */
export const REPORTED: CompiledExpression = compileExpression('null');

/** BPMN itself defines these places, as an element or as an element with its attribute. A q attribute has its role in its row. */
const BPMN_ROLES: ReadonlyMap<string, ExpressionRole> = new Map([
  ['callActivity/calledElement', 'calledElement'],
  ['activationCondition', 'activationCondition'],
  ['completionCondition', 'completionCondition'],
  ['condition', 'condition'],
  ['conditionExpression', 'condition'],
  ['loopCardinality', 'cardinality'],
  ['loopCondition', 'loopCondition'],
  ['timeCycle', 'cycle'],
  ['timeDate', 'date'],
  ['timeDuration', 'duration'],
]);

/** @param attribute null if the expression is the element's text */
function roleOf(element: string, attribute: string | null): ExpressionRole {
  if (attribute === null) return BPMN_ROLES.get(element) ?? 'value';
  return (
    qElementRow(element)?.attributes?.[attribute]?.role ??
    BPMN_ROLES.get(`${element}/${attribute}`) ??
    'value'
  );
}

export class Expressions {
  readonly #count: ExpressionCount;
  /** Expressions are cached by their text, because they hold no place and models repeat them. */
  readonly #compiled = new Map<string, CompiledExpression>();
  readonly #placed: ModelExpression[] = [];
  readonly #report: Report;
  readonly #dialect: FeelDialect;
  readonly #required: RequiredVariables;
  /** This is the file's default language for BPMN's own expressions, or null if that is FEEL or not given. */
  readonly #otherLanguage: string | null;

  constructor(
    document: XmlDocument,
    report: Report,
    dialect: FeelDialect = 'standard',
    required = new RequiredVariables(),
    maxLength = Infinity,
  ) {
    this.#count = new ExpressionCount(maxLength);
    this.#required = required;
    this.#dialect = dialect;
    this.#report = report;
    const language = attributeOf(document.root, 'expressionLanguage');
    this.#otherLanguage = language === null || isFeelLanguage(language) ? null : language;
  }

  /** Whether a variable may have a name that needs backticks. */
  get hasCamundaNames(): boolean {
    return this.#dialect === 'camunda';
  }

  /** Lists the compiled expressions in the order in which they were read, without the names that only refer to data. */
  get placed(): readonly ModelExpression[] {
    return this.#placed;
  }

  /** Compiles an attribute of a q element from offset `start`. Returns null if it is absent, or after reporting an error. */
  attribute(element: XmlElement, name: string, start = 0): CompiledExpression | null {
    const attribute = findAttribute(element, name);
    // A blank attribute has already been reported by check/q.ts.
    if (attribute === null || attribute.value.trim() === '') {
      return null;
    }
    const placeAt = (index: number): Place =>
      this.#report.placeInAttribute(element, attribute, start + index);
    return this.#read(attribute.value.slice(start), roleOf(element.localName, name), placeAt);
  }

  /** Compiles the text of an element that BPMN defines as an expression. Returns null after reporting an error. */
  formal(element: XmlElement): CompiledExpression | null {
    if (!this.checkLanguage(element)) {
      return null;
    }
    return this.text(element);
  }

  /** Compiles the text of an element whose language is known to be FEEL. Returns null after reporting an error. */
  text(element: XmlElement): CompiledExpression | null {
    if (element.text.trim() === '') {
      this.#report.error(
        'SUTRA.FEEL.SYNTAX_INVALID',
        element,
        `${element.localName} is empty; write a FEEL expression`,
      );
      return null;
    }
    const placeAt = (index: number): Place => this.#report.placeInText(element, index);
    return this.#read(element.text, roleOf(element.localName, null), placeAt);
  }

  /** Compiles a variable's name as an expression. Returns null if FEEL reads the name as a keyword, such as `null` or `for`. */
  variable(name: string, element: XmlElement): CompiledExpression | null {
    const known = this.#compiled.get(name);
    if (known !== undefined && isVariable(known, name)) return known;
    if (this.#isOverLimit(name, () => this.#report.placeOf(element))) {
      return REPORTED;
    }
    const compiled = compiledName(name, 'standard');
    if (compiled === null || !isVariable(compiled, name)) {
      const quoted = this.hasCamundaNames ? compiledName(`\`${name}\``, 'camunda') : null;
      return quoted !== null && isVariable(quoted, name) ? quoted : null;
    }
    this.#compiled.set(name, compiled);
    return compiled;
  }

  /** Returns whether the element's language, or else the file's, is FEEL. Any other language is reported. */
  checkLanguage(element: XmlElement): boolean {
    const attribute: XmlAttribute | null = findAttribute(element, 'language');
    const language = attribute?.value ?? this.#otherLanguage;
    if (language === null || isFeelLanguage(language)) {
      return true;
    }
    const from = attribute === null ? 'expressionLanguage of definitions' : 'its language';
    const message = `${element.localName} is not read: ${from} is ${shown(language)}; write it in FEEL`;
    this.#report.error('SUTRA.BPMN.EXPRESSION_LANGUAGE_UNSUPPORTED', element, message);
    return false;
  }

  /** Counts an expression, and returns whether the file is over its limit. Only the first excess is reported. */
  #isOverLimit(text: string, place: () => Place): boolean {
    const message = this.#count.add(text);
    if (message !== null) this.#report.at('SUTRA.BPMN.TOO_MANY_EXPRESSIONS', place(), message);
    return this.#count.isOverLimit;
  }

  #read(text: string, role: ExpressionRole, placeAt: (index: number) => Place): CompiledExpression | null {
    const compiled = this.#compile(text, placeAt);
    if (compiled === null) return null;
    // Only white space and a leading sign come before the expression.
    const lead = text.trimEnd().length - compiled.text.length;
    const placeInside = (offset: number): Place => placeAt(lead + offset);
    const expression = this.#required.enforce(compiled, placeInside);
    this.#placed.push({ expression, role, placeAt: placeInside });
    return expression;
  }

  #compile(text: string, placeAt: (index: number) => Place): CompiledExpression | null {
    if (this.#isOverLimit(text, () => placeAt(firstVisible(text)))) {
      return null;
    }
    if (OTHER_ENGINE.test(text)) {
      const message = `${shown(text.trim())} is the syntax of another engine; write FEEL, as =amount > 100`;
      this.#report.at('SUTRA.BPMN.EXPRESSION_LANGUAGE_UNSUPPORTED', placeAt(firstVisible(text)), message);
      return null;
    }
    const known = this.#compiled.get(text);
    if (known !== undefined) {
      return known;
    }
    try {
      const compiled = sharedExpression(text, this.#dialect);
      this.#compiled.set(text, compiled);
      return compiled;
    } catch (error) {
      if (error instanceof FeelSyntaxError) {
        const index = indexOf(text, error.line, error.column);
        const message = `${shown(text.trim())} is no FEEL expression: ${error.message}`;
        this.#report.at('SUTRA.FEEL.SYNTAX_INVALID', placeAt(index), message);
        return null;
      }
      if (error instanceof RangeError) {
        // The parser of the library is recursive: thousands of brackets exhaust its stack.
        this.#report.at(
          'SUTRA.FEEL.SYNTAX_INVALID',
          placeAt(firstVisible(text)),
          'the expression is too deeply nested',
        );
        return null;
      }
      throw error;
    }
  }
}

function isVariable({ names }: CompiledExpression, name: string): boolean {
  return names.length === 1 && names[0] === name;
}

function compiledName(name: string, dialect: FeelDialect): CompiledExpression | null {
  try {
    return sharedExpression(name, dialect);
  } catch (error) {
    if (error instanceof FeelSyntaxError) {
      return null;
    }
    throw error;
  }
}

export function isFeelLanguage(language: string): boolean {
  return FEEL_LANGUAGE.test(language.trim());
}

function firstVisible(text: string): number {
  return text.length - text.trimStart().length;
}

/** Converts a line and a column, both counted from 1, to an offset in the text. */
function indexOf(text: string, line: number, column: number): number {
  let start = 0;
  for (let at = 1; at < line; at += 1) {
    start = text.indexOf('\n', start) + 1;
  }
  return Math.min(start + column - 1, text.length);
}
