/**
 * Wraps form-js in a small interface. This folder is a separate chunk of the bundle, which loads with the first form. Here
 * `preact` is the copy that form-js brings: see tools/bundle-console.js.
 */
import {
  FeelersTemplating,
  Form,
  type FeelExpressionLanguage,
  type FormFields,
} from '@bpmn-io/form-js-viewer';
import { options } from 'preact';
import type { Draft } from '../api/drafts.ts';
import {
  fieldsOf,
  isList,
  isSame,
  mapLeaves,
  valueAt,
  type Component,
  type Data,
  type Path,
} from './data.ts';
import { DateField } from './date-field.tsx';
import { restoreEntries, saveEntries } from './draft.ts';
import { FileField, type FileRegistry } from './files.tsx';
import { NumberField, numberError } from './number-field.tsx';
import { KeyGuard } from './stray-keys.ts';
import { prepare, submissionOf, type Submission } from './submission.ts';
import { isMistake } from './typed-text.ts';
import { withYesNoFields, YES_NO, YesNoField } from './yes-no-field.tsx';
import '@bpmn-io/form-js-viewer/dist/assets/form-js.css';

export interface FormSource {
  schema: Component;
  variables: Data;
  hiddenVariables: readonly string[];
  yesOrNoFields: readonly string[];
  draft: Draft;
}

export interface OpenForm {
  /** A note about the parts of the draft that could not be restored. It is empty if all were. */
  draftNote: string;
  /** @throws Error if a field is invalid, which the form marks, or if a list has changed in the engine since the form opened */
  submission(readVariables: () => Promise<Data>): Promise<Submission>;
  setReadOnly(isReadOnly: boolean): void;
  destroy(): void;
}

/** This is a field as form-js has rendered it. A field in a list has one instance for each row. */
interface FieldInstance {
  id: string;
  valuePath: Path;
}

// Effects run at once, because a computed value reaches the data in an effect, and a quick click could send the form before it.
options.requestAnimationFrame = (runEffects) => queueMicrotask(runEffects);

/** @param onChange is called when a field gets a value, unless all fields are as they were at first */
export async function openForm(
  container: HTMLElement,
  source: FormSource,
  onChange: () => void,
): Promise<OpenForm> {
  const { variables, draft, yesOrNoFields } = source;
  const schema = yesOrNoFields.length === 0 ? source.schema : withYesNoFields(source.schema, yesOrNoFields);
  const { data: prepared, files, longNumbers } = prepare(schema, variables);
  const form = createForm(container, schema, longNumbers);
  const registry = form.get<FileRegistry>('fileRegistry');
  // form-js needs this type at the root, and a form that was written by hand may lack it.
  const importing = form.importSchema({ ...schema, type: 'default' }, prepared);
  for (const [key, stored] of files) registry.setFiles(key, stored);
  await importing;
  const initial: Data = form._getState().initialData;
  const dataNow = (): Data => form._getState().data;
  const restored = restoreEntries(draft, schema, initial);
  for (const { field, path } of fieldsOf(schema))
    noteLongNumber(longNumbers, field, valueAt(restored.data, path));
  form._setState({ data: restored.data });
  // form-js announces a field's value before it replaces its data, but has changed the old data by then.
  form.on('field.updated', () => {
    if (saveEntries(draft, schema, initial, dataNow())) onChange();
  });
  const guard = new KeyGuard(container);
  return {
    draftNote: restored.note,
    async submission(readVariables) {
      const { errors } = form.submit();
      if (Object.keys(errors).length > 0) {
        // The library marks the fields when it next renders.
        setTimeout(() =>
          container.querySelector<HTMLElement>('.fjs-has-errors :is(input, textarea)')?.focus(),
        );
        throw new Error('Correct the marked fields.');
      }
      const data = structuredClone(dataNow());
      const submission = await submissionOf({
        ...source,
        longNumbers,
        initial,
        data,
        shown: shownFields(form),
        registry,
      });
      if (submission.rows !== undefined) checkLists(source, await readVariables());
      return submission;
    },
    setReadOnly: (isReadOnly) => form.setProperty('readOnly', isReadOnly),
    destroy() {
      guard.stop();
      form.destroy();
    },
  };
}

function createForm(container: HTMLElement, schema: Component, longNumbers: Set<unknown>): Form {
  const form = new Form({
    container,
    properties: { readOnly: true, textLinkTarget: '_blank' },
    additionalModules: [{ templating: ['value', templatingFor(schema)] }],
    // With a delay, a change to one field redraws the others without their latest letters.
    debounce: false,
  } as ConstructorParameters<typeof Form>[0]);
  form.get<FormFields>('formFields').register('number', NumberField);
  form.get<FormFields>('formFields').register('datetime', DateField);
  form.get<FormFields>('formFields').register('filepicker', FileField);
  form.get<FormFields>('formFields').register(YES_NO, YesNoField);

  const validator = form.get<{ validateFieldInstance(at: FieldInstance, value: unknown): string[] }>(
    'validator',
  );
  const validate = validator.validateFieldInstance.bind(validator);
  validator.validateFieldInstance = (instance, value) => {
    const field = fieldOf(form, instance);
    if (isMistake(value) && (field?.type === 'number' || field?.type === 'datetime')) return [value.problem];
    if (field?.type !== 'number') return validate(instance, value);
    // form-js validates each value that is entered before it evaluates any condition with it.
    noteLongNumber(longNumbers, field, value);
    const problem = numberError(value, field);
    return problem === null ? validate(instance, value) : [problem];
  };

  // A condition such as `amount > 100` must see a long number as a number, as it does in the engine.
  const language = form.get<FeelExpressionLanguage>('expressionLanguage');
  const test = language.evaluateUnaryTest.bind(language);
  const rounded = (leaf: unknown): unknown => (longNumbers.has(leaf) ? Number(leaf) : leaf);
  language.evaluateUnaryTest = (condition: string, data: object = {}) =>
    test(
      condition,
      (longNumbers.size > 0 && language.isExpression(condition) ? mapLeaves(data, rounded) : data) as Data,
    );
  return form;
}

function noteLongNumber(longNumbers: Set<unknown>, field: Component, value: unknown): void {
  if (field.type !== 'number' || field.serializeToString === true || typeof value !== 'string') return;
  if (numberError(value, field) === null) longNumbers.add(value);
}

function fieldOf(form: Form, { id }: FieldInstance): Component | undefined {
  return form.get<{ get(id: string): Component | undefined }>('formFieldRegistry').get(id);
}

function shownFields(form: Form): { field: Component; path: Path }[] {
  const instances =
    form.get<Record<'getAll' | 'getAllKeyed', () => FieldInstance[]>>('formFieldInstanceRegistry');
  const lists = instances.getAll().filter((instance) => isList(fieldOf(form, instance) ?? {}));
  return [...lists, ...instances.getAllKeyed()].map((instance) => ({
    field: fieldOf(form, instance) ?? {},
    path: instance.valuePath,
  }));
}

/** Throws if a list has changed in the engine. Rows are identified by position, which holds only for the list that was shown. */
function checkLists({ schema, variables }: FormSource, current: Data): void {
  for (const { field, path } of fieldsOf(schema)) {
    if (isList(field) && !isSame(valueAt(variables, path), valueAt(current, path)))
      throw new Error(
        `The list ${path.join('.')} has changed since you opened this task. Reload the page to see it.`,
      );
  }
}

/** Creates the form's templating. An unset value shows as nothing, and `{{…}}` values are escaped in Markdown text views. */
function templatingFor(schema: Component): FeelersTemplating {
  const textsOf = ({ type, text, components = [] }: Component): unknown[] =>
    type === 'text' ? [text] : components.flatMap(textsOf);
  const texts = new Set(textsOf(schema));
  const escape = (text: string): string => text.replaceAll(/[!-/:-@[-`{-~]/g, '\\$&');
  const templating = new FeelersTemplating();
  const evaluate = templating.evaluate.bind(templating);
  templating.evaluate = (template, context, given = {}) => {
    const sanitize = texts.has(template) ? escape : (given.sanitizer ?? String);
    return evaluate(template, context, {
      ...given,
      sanitizer: (text: string | null) => (text === null ? '' : String(sanitize(text))),
    });
  };
  return templating;
}
