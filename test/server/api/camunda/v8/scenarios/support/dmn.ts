/** Writes a Camunda 8 file with one decision table, which reads `x`. */
import { escaped, MADE_FOR_CAMUNDA8, tag } from './xml.ts';

const entry = (name, text, attributes = {}) => tag(name, attributes, tag('text', {}, escaped(text)));

/** A rule is its input entry, followed by its output entries. `allowed` has the output values. */
export function dmn({ id, inputType, outputs = ['out'], allowed, rules, policy, aggregation }) {
  const table = tag(
    'decisionTable',
    { id: `${id}_table`, hitPolicy: policy, aggregation },
    tag('input', { id: `${id}_input` }, entry('inputExpression', 'x', { id: `${id}_x`, typeRef: inputType })),
    outputs.map((name) =>
      tag('output', { id: `${id}_${name}`, name }, allowed && entry('outputValues', allowed)),
    ),
    rules.map(([input, ...results], index) =>
      tag(
        'rule',
        { id: `${id}_rule${index}` },
        entry('inputEntry', input),
        results.map((result) => entry('outputEntry', result)),
      ),
    ),
  );
  const attributes = {
    xmlns: 'https://www.omg.org/spec/DMN/20191111/MODEL/',
    id: 'drg',
    name: 'drg',
    namespace: 'http://camunda.org/schema/1.0/dmn',
    ...MADE_FOR_CAMUNDA8,
  };
  return {
    name: 'd.dmn',
    text: tag('definitions', attributes, tag('decision', { id, name: `The ${id}` }, table)),
  };
}
