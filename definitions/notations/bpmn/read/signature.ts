/** Reads `q:inputs` and `q:result` of a process. */
import { attributeOf, findAttribute, type XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import { compileExpression, FeelSyntaxError } from '../../../feel.ts';
import { anyType, namedTypes, type FeelType } from '../../../feel/compile/conformance.ts';
import { readType } from '../../../feel/compile/read-types.ts';
import type { ParamDefinition, ProcessDefinition } from '../../../model/model.ts';
import type { InputDeclaration } from '../../../model/variables/signature.ts';
import { REPORTED } from '../expressions.ts';
import { Q_NAMESPACE } from '../namespaces.ts';
import { placeOf, qChild, type ReadContext } from './context.ts';
import { checkUnique } from './q.ts';

const SCHEMA_PREFIX = 'urn:';

/** Returns the signature, and the declared variables with the inputs among them. */
export function readSignature(
  context: ReadContext,
  process: XmlElement,
  declared: ProcessDefinition['variables'],
): Pick<ProcessDefinition, 'inputs' | 'result' | 'variables'> {
  const list = qChild(process, 'inputs');
  const result = qChild(process, 'result');
  if (list === null) {
    const message = 'q:result needs q:inputs beside it, which may be empty';
    if (result !== null) context.report.error('SUTRA.Q.ELEMENT_MISPLACED', result, message);
    return { variables: declared };
  }
  const inputs = new Map<string, InputDeclaration>();
  const variables = new Map(declared);
  for (const element of entriesOf(context, list)) {
    const name = attributeOf(element, 'name') ?? '';
    const isOptional = attributeOf(element, 'optional') === 'true';
    inputs.set(name, {
      name,
      type: readInputType(context, element),
      isOptional,
      place: placeOf(context, element),
    });
    if (!declared.has(name)) variables.set(name, { name, type: null, isTransient: false });
  }
  return { inputs, variables, ...(result && { result: readFields(context, result) }) };
}

function entriesOf(context: ReadContext, list: XmlElement): readonly XmlElement[] {
  const entries = list.children.filter(({ namespace }) => namespace === Q_NAMESPACE);
  checkUnique(context, entries, (name) => name);
  return entries;
}

function readFields(context: ReadContext, result: XmlElement): readonly ParamDefinition[] {
  return entriesOf(context, result).map((field) => ({
    name: attributeOf(field, 'name') ?? '',
    expression: context.expressions.attribute(field, 'expression') ?? REPORTED,
  }));
}

function readInputType({ report }: ReadContext, input: XmlElement): InputDeclaration['type'] {
  const attribute = findAttribute(input, 'type');
  if (attribute === null) return anyType;
  const text = attribute.value.trim();
  if (text.startsWith(SCHEMA_PREFIX)) return { kind: 'schema', schemaName: text.slice(SCHEMA_PREFIX.length) };
  const type = namedTypes.get(text === 'any' ? 'Any' : text) ?? parseType(text);
  if (type !== null && isData(type)) return type;
  const names = [...namedTypes].filter(([, each]) => isData(each)).map(([name]) => name);
  const message = `${shown(text)} is not the type of an input; write urn:<folder of schemas/>, or a FEEL type: ${names.join(', ')}, or one like list<number>`;
  report.attributeError('SUTRA.Q.VALUE_INVALID', input, attribute, message);
  return anyType;
}

/** FEEL's grammar has types only inside expressions. */
function parseType(text: string): FeelType | null {
  try {
    const { tree } = compileExpression(`null instance of ${text}`);
    return tree.kind === 'instance-of' && tree.value.kind === 'null' ? readType(tree.type, () => null) : null;
  } catch (error) {
    if (error instanceof FeelSyntaxError) return null;
    throw error;
  }
}

/** Tells whether a variable can hold a value of the type. */
function isData(type: FeelType): boolean {
  if (type.kind === 'list') return isData(type.element);
  if (type.kind === 'context') return [...type.entries.values()].every(isData);
  return !['null', 'range', 'function'].includes(type.kind);
}
