/** Finds the names that the input columns of a decision's table read. */
import { attributeOf } from '../../../data/xml/document.ts';
import type { DmnModel } from '../../../dmn/model.ts';
import { ParseError } from '../../../feel/check-text.ts';
import { freeNamesOf } from '../../../feel/compile/free-names.ts';
import { parseExpression } from '../../../feel/parse-expression.ts';
import { childrenNamed, type WrittenElement } from '../written-xml.ts';

export interface ColumnName {
  /** This is the type of a column that tests the name as it is, or null if there is none. */
  readonly type: string | null;
  /** Whether a column reads a field of it, as `order.amount` does of `order`. */
  readonly hasFields: boolean;
}

/** Reads the XML, because the model lacks the whole table while one of its columns is unfinished. */
export function columnNames(model: DmnModel, decision: WrittenElement): ReadonlyMap<string, ColumnName> {
  const found = new Map<string, ColumnName>();
  const expressions = childrenNamed(decision, 'decisionTable')
    .flatMap((table) => childrenNamed(table, 'input'))
    .flatMap((input) => childrenNamed(input, 'inputExpression'));
  for (const expression of expressions) {
    const text = childrenNamed(expression, 'text')[0]?.element.text ?? '';
    for (const name of namesIn(text, model)) {
      const known = found.get(name);
      found.set(name, {
        type: known?.type ?? (text.trim() === name ? attributeOf(expression.element, 'typeRef') : null),
        hasFields: known?.hasFields === true || text.includes(`${name}.`),
      });
    }
  }
  return found;
}

/** An expression with a syntax error has no names. Lint reports it. */
function namesIn(text: string, { inputs, decisions }: DmnModel): readonly string[] {
  try {
    const knownNames = new Map([...inputs, ...decisions].map(({ name }) => [name, null]));
    return freeNamesOf(parseExpression(text, { knownNames }))
      .filter(({ isCalled, mayBeProperty }) => !isCalled && !mayBeProperty)
      .map(({ name }) => name);
  } catch (error) {
    if (error instanceof ParseError) return [];
    throw error;
  }
}
