/**
 * Guesses which names of a Camunda 7 file are beans. `${stock.isOpen()}` does not tell, but the rest of the file often does.
 * Only a package with a `code-channel` uses this: its worker can serve any expression, and other packages may mean a variable.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { XmlElement } from '../../data/xml/document.ts';
import type { DialectContext } from '../dialect-context.ts';

/** Matches an expression that begins with `${bean.method(`. */
export const BEAN_CALL = /^\s*[$#]\{\s*(?!execution\b)(\w+)\.\w+\(/;
const DELEGATE = /^\s*[$#]\{\s*(\w+)\s*\}/;
const NAMED_AS_BEAN = /(?:Bean|Service|Delegate|Helper|Utils?|Resolver|Repository)$/;
/** The pattern finds a name with a property or method. It also matches quoted strings, so that their content is skipped. */
const MEMBER = /'[^']*'|"[^"]*"|(?<![\w.])(\w+)\.\w+(\()?/g;

interface Names {
  readonly beans: Set<string>;
  readonly variables: Set<string>;
}

const namesOfFiles = new WeakMap<XmlElement, Names>();

export function readsBean({ codeChannel, document: { root } }: DialectContext, juel: string): boolean {
  if (codeChannel === null) return false;
  const { beans, variables } = getOrAdd(namesOfFiles, root, () =>
    namesIn(root, { beans: new Set(), variables: new Set(['task']) }),
  );
  return [...juel.matchAll(/[$#]\{[^{}]*/g)]
    .flatMap(([inside]) => [...inside.matchAll(MEMBER)])
    .some(
      ([, name = '', call]) =>
        !variables.has(name) && (beans.has(name) || (call !== undefined && NAMED_AS_BEAN.test(name))),
    );
}

function namesIn(element: XmlElement, names: Names): Names {
  const attributes = new Map(element.attributes.map(({ localName, value }) => [localName, value]));
  const isWork = /(?:Task|Listener|messageEventDefinition)$/.test(element.localName);
  // With a result, the expression may well be a method of a variable.
  const work = isWork && !attributes.has('resultVariable') ? attributes.get('expression') : undefined;
  const [, bean] =
    DELEGATE.exec(attributes.get('delegateExpression') ?? '') ?? BEAN_CALL.exec(work ?? '') ?? [];
  if (bean !== undefined) names.beans.add(bean);
  const own = element.localName.endsWith('putParameter') ? ['name'] : [];
  for (const setter of ['resultVariable', 'elementVariable', 'target', ...own]) {
    const variable = attributes.get(setter);
    if (variable !== undefined) names.variables.add(variable);
  }
  for (const child of element.children) namesIn(child, names);
  return names;
}
