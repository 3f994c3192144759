import type { Vocabulary } from '../../../base/operate/editor.ts';
/** Describes the `q:` elements to modelers, from the table by which the engine reads them. */
import { capitalized } from '../../../base/quote-text.ts';
import { Q_NAMESPACE } from '../../notations/bpmn/namespaces.ts';
import { qElements } from '../../notations/bpmn/q-elements.ts';
import { choicesOf } from '../../notations/bpmn/q-values.ts';

/** bpmn-js copies only what such a descriptor describes. Every attribute is a string, so that a wrong value reaches lint. */
export function moddleDescriptor(): object {
  const attribute = (name: string): object => ({ name, isAttr: true, type: 'String' });
  const types = Object.entries(qElements).map(([name, { attributes }]) => ({
    name: capitalized(name),
    superClass: ['Element'],
    properties: [
      ...Object.keys(attributes ?? {}).map(attribute),
      { name: 'values', isMany: true, type: 'Element' },
    ],
  }));
  const dialect = {
    name: 'StatedDialect',
    isAbstract: true,
    extends: ['bpmn:Definitions'],
    properties: [attribute('dialect')],
  };
  return {
    name: 'Sutra',
    prefix: 'q',
    uri: Q_NAMESPACE,
    xml: { tagAlias: 'lowerCase' },
    types: [...types, dialect],
  };
}

export function vocabulary(): Vocabulary {
  const elements = Object.entries(qElements)
    .filter(([, { isExecuted }]) => isExecuted)
    .map(([name, { owners, parents, repeatableOn, attributes }]) => ({
      name,
      owners,
      parents,
      repeatableOn,
      attributes: Object.entries(attributes ?? {}).map(([key, row]) => ({
        name: key,
        choices: choicesOf(row.kind),
        kind: row.kind,
        isRequired: row.isRequired,
        owners: row.owners,
      })),
    }));
  return { descriptor: moddleDescriptor(), elements };
}
