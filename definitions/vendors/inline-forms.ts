/** Reads the forms that are written in the model: Zeebe's `userTaskForm`, and the form fields of Camunda 7. */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import type { Written } from '../data/xml/source-text.ts';
import { parseForm } from '../notations/forms/parse-form.ts';
import { type DialectContext, labelOf, textAt, warnOfDifference } from './dialect-context.ts';
import { isJuel } from './juel/written.ts';
import { camundaElements, ownChildren, zeebeElements } from './vendor-settings.ts';

const EMBEDDED = 'camunda-forms:bpmn:';

const FIELD_TYPES: ReadonlyMap<string | null, object> = new Map([
  ['long', { type: 'number', decimalDigits: 0 }],
  ['boolean', { type: 'checkbox' }],
  ['enum', { type: 'select' }],
]);

const BOUNDS = { minlength: 'minLength', maxlength: 'maxLength', min: 'min', max: 'max' } as const;

/** Returns the form that the file holds for a task as a form-js schema in JSON, or null if it holds none. */
export function inlineFormOf(
  context: DialectContext,
  task: XmlElement,
  formKey: Written | null,
): Written | null {
  if (formKey !== null)
    return formKey.text.startsWith(EMBEDDED) ? embeddedForm(context, task, formKey) : null;
  const fields = camundaElements(task, 'formData').flatMap((form) => ownChildren(form, 'formField'));
  const components = fields.map((field) => componentOf(context, field));
  return fields.length === 0 ? null : textAt(context, task, JSON.stringify({ type: 'default', components }));
}

function embeddedForm(context: DialectContext, task: XmlElement, key: Written): Written | null {
  const forms = context.process === null ? [] : zeebeElements(context.process, 'userTaskForm');
  const form = forms.find((each) => attributeOf(each, 'id') === key.text.slice(EMBEDDED.length));
  const read =
    form === undefined ? 'the process has no such form' : parseForm(new TextEncoder().encode(form.text));
  if (typeof read !== 'string') return textAt(context, task, form?.text ?? '');
  warnOfDifference(context, key, `${labelOf(task)} is created without the form ${shown(key.text)}: ${read}`);
  return null;
}

/** Converts a form field to a form-js component. A date becomes a text field, as in Camunda's own rendering. */
function componentOf(context: DialectContext, field: XmlElement): object {
  const [key, type] = [attributeOf(field, 'id') ?? '', attributeOf(field, 'type')];
  const constraints = new Map(
    ownChildren(field, 'validation')
      .flatMap(({ children }) => children)
      .map((constraint) => [attributeOf(constraint, 'name'), attributeOf(constraint, 'config') ?? '']),
  );
  if (constraints.has('validator'))
    warnOfDifference(
      context,
      textAt(context, field, ''),
      `the validator of ${labelOf(field)} is Java code and is not run`,
    );
  const bounds = Object.entries(BOUNDS).flatMap(([theirs, ours]) => {
    const config = constraints.get(theirs) ?? '';
    return /^-?\d{1,15}$/.test(config) ? [[ours, Number(config)] as const] : [];
  });
  const values = ownChildren(field, 'value').map((option) => ({
    value: attributeOf(option, 'id'),
    label: attributeOf(option, 'name') ?? attributeOf(option, 'id'),
  }));
  const label = attributeOf(field, 'label');
  return {
    key,
    label: label === null || isJuel(label) ? key : label,
    ...(FIELD_TYPES.get(type) ?? { type: 'textfield' }),
    ...(type === 'enum' ? { values } : {}),
    readonly: constraints.has('readonly'),
    // To form-js a required checkbox is one that must be ticked.
    validate: { required: constraints.has('required') && type !== 'boolean', ...Object.fromEntries(bounds) },
  };
}
