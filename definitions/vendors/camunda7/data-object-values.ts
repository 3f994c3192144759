/** Activiti and Flowable: a `dataObject` with a `value` is a variable of its process or sub-process with that value. */
import { attributeOf, type XmlElement } from '../../data/xml/document.ts';
import { shown } from '../../data/xml/shown.ts';
import { joined, stringLiteral, trimmed, type Written, writtenText } from '../../data/xml/source-text.ts';
import { builtinsOf } from '../../feel/dialect.ts';
import { bpmnChildren } from '../../notations/bpmn/read/context.ts';
import { type DialectContext, labelOf, textAt, refuse } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { addInputs, addOutputs, type VariableMapping } from '../task-drafts.ts';
import { camundaElements } from '../vendor-settings.ts';

const WHOLE_NUMBER = /^-?\d+$/;

/** Each type in `itemSubjectRef` has a pattern for its values. A value that matches is valid FEEL as it stands. */
const LITERALS: ReadonlyMap<string, RegExp> = new Map([
  ['int', WHOLE_NUMBER],
  ['long', WHOLE_NUMBER],
  ['double', /^-?\d+(?:\.\d+)?$/],
  ['boolean', /^(?:true|false)$/],
]);

/** Translates the initial values of data objects. A sub-process gets them as inputs, and a process from its start events. */
export function mapDataObjects(context: DialectContext, draft: ElementDraft): void {
  const values = initialValues(context, draft.base);
  if (values.length === 0) return;
  const isProcess = draft.localName === 'process';
  const canBeSet = isProcess
    ? draft.bpmn('startEvent').length > 0
    : attributeOf(draft.base, 'triggeredByEvent') !== 'true';
  const faults = values.filter(({ source }) => !canBeSet || source.text === '');
  for (const { element, source } of faults) {
    const why = canBeSet
      ? `it is no string, int, long, double or boolean of the type ${shown(typeOf(element))}`
      : `${labelOf(draft.base)} has no start at which to set it`;
    const message = `the value of ${labelOf(element)} is not executed: ${why}; set the variable in a task`;
    refuse(context, 'SUTRA.DIALECT.EXTENSION_REFUSED', source, message);
  }
  if (!isProcess && faults.length === 0) addInputs(context, draft, values);
}

/** Lets a start event set the process's data objects. A variable that the instance is started with wins over the initial value. */
export function setInitialValues(context: DialectContext, draft: ElementDraft, process: XmlElement): void {
  const values = initialValues(context, process).filter(({ source }) => source.text !== '');
  for (const { target } of values) {
    if (builtinsOf.camunda.has(target.text)) context.required.add(target.inside(0), 'null');
  }
  addOutputs(
    context,
    draft,
    values.map(({ source, target, element }) => ({
      source: joined(source, ['if ', target, ' = null then ', source, ' else ', target]),
      target,
      element,
    })),
  );
}

/** A value that cannot be read has an empty source. */
function initialValues(context: DialectContext, scope: XmlElement): readonly VariableMapping[] {
  return bpmnChildren(scope, 'dataObject').flatMap((element) => {
    const [value] = camundaElements(element, 'value');
    if (value === undefined || value.text.trim() === '') return [];
    const target = textAt(context, element, attributeOf(element, 'name') ?? attributeOf(element, 'id') ?? '');
    return [
      { source: literalOf(typeOf(element), trimmed(writtenText(context.document, value))), target, element },
    ];
  });
}

function literalOf(type: string, value: Written): Written {
  if (type === 'string') return stringLiteral(value);
  return LITERALS.get(type)?.test(value.text) === true ? value : { ...value, text: '' };
}

function typeOf(dataObject: XmlElement): string {
  return (attributeOf(dataObject, 'itemSubjectRef') ?? 'string').replace(/^[^:]*:/, '');
}
