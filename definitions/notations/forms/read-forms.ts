/** `forms/`: files of the Camunda Modeler (`.form`, a form-js schema), and JSON Schemas (`.json`) that forms are made from. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { runAtOnce, type Steps } from '../../../base/steps.ts';
import { schemaError } from '../../data/formats/compile-schema.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { isContext } from '../../data/values/value.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { isSettingExpression, type Form, type Forms } from '../../model/user-task.ts';
import { checkRequesterFields } from './check-requests.ts';
import { parseForm, parseObject } from './parse-form.ts';
import { formOfSchema } from './schema-form.ts';

export interface FormsReading {
  readonly forms: Forms;
  readonly problems: readonly Omit<Finding, 'severity'>[];
}

export function* readForms(files: readonly PackageFile[]): Steps<FormsReading> {
  const forms = new Map<string, Form>();
  const problems: Omit<Finding, 'severity'>[] = [];
  for (const file of files) {
    yield;
    const form = readForm(file);
    const twin = typeof form === 'string' ? undefined : forms.get(form.id);
    if (typeof form !== 'string' && twin === undefined) {
      forms.set(form.id, form);
      continue;
    }
    const problem =
      typeof form === 'string' ? form : `its id ${quoteText(form.id)} is that of ${twin?.path ?? ''}`;
    problems.push({
      code: 'SUTRA.PACKAGE.FORM_INVALID',
      message: `The form is left out: ${problem}.`,
      place: { file: file.path },
    });
  }
  return { forms, problems };
}

/** Release 0.1.0 deployed any files in this folder, so a faulty one is an error only if a task lacks its form. */
export function checkForms(
  forms: Forms,
  problems: FormsReading['problems'],
  processes: ReadonlyMap<string, ProcessDefinition>,
): readonly Finding[] {
  const missing = checkFormIds(processes.values(), forms);
  const severity = missing.length === 0 ? 'warning' : 'error';
  const lost = [...processes.values()].flatMap((process) => [...checkRequesterFields(process, forms)]);
  return [...problems.map((problem): Finding => ({ ...problem, severity })), ...missing, ...lost];
}

/** Reads a form's file. Returns an error message if it is invalid. */
export function readForm({ path, content }: PackageFile): Form | string {
  const fileName = path.replace(/^.*\/|\.\w+$/g, '');
  if (path.endsWith('.form')) {
    const schema = parseForm(content);
    if (typeof schema === 'string') return schema;
    return { id: typeof schema['id'] === 'string' ? schema['id'] : fileName, path, schema, jsonSchema: null };
  }
  const jsonSchema = parseObject(content);
  if (typeof jsonSchema === 'string') return jsonSchema;
  if (!isContext(jsonSchema['properties'])) return 'the JSON Schema has no "properties"';
  return (
    runAtOnce(schemaError(jsonSchema)) ?? {
      id: fileName,
      path,
      schema: formOfSchema(fileName, jsonSchema),
      jsonSchema,
    }
  );
}

/** Without its form a task could not take its values, so a wrong id is an error. */
function checkFormIds(processes: Iterable<ProcessDefinition>, forms: Forms): readonly Finding[] {
  return [...processes].flatMap(({ nodes, marks }) =>
    [...nodes.values()].flatMap((node): Finding[] => {
      const linkedId = marks?.userTasks.get(node.id)?.formId ?? null;
      if (linkedId !== null && !isSettingExpression(linkedId) && !forms.has(linkedId)) {
        const isLatest = node.kind === 'userTask' && node.details?.takesLatestForm === true;
        const unless = isLatest ? ', unless that form is uploaded alone' : '';
        const message = `${quoteText(node.id)} is created without its form ${quoteText(linkedId)}, which was not uploaded with it${unless}; Camunda 8 takes the latest form of that id, or raises the incident FORM_NOT_FOUND`;
        return [{ code: 'SUTRA.DIALECT.BEHAVIOUR_DIFFERS', severity: 'warning', message, place: node.place }];
      }
      const request = node.kind === 'startEvent' ? node.request : undefined;
      const id = (node.kind === 'userTask' ? node.details : request)?.formId ?? null;
      if (id === null || forms.has(id)) return [];
      const known =
        forms.size === 0
          ? 'forms/ has none'
          : `forms/ has ${[...forms.keys()]
              .slice(0, 10)
              .map((each) => quoteText(each))
              .join(', ')}`;
      const message = `The package has no form with the id ${quoteText(id)}; ${known}.`;
      return [{ code: 'SUTRA.PACKAGE.FORM_UNKNOWN', severity: 'error', message, place: node.place }];
    }),
  );
}
