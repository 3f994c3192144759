/** The form of a start, as a client renders it and as the engine checks it. */
import type { Context } from '../../../definitions/data/values/value.ts';
import type { Form } from '../../../definitions/model/user-task.ts';
import { requiredBooleansOf } from '../../../definitions/notations/forms/schema-form.ts';
import type { RequestStart } from '../../../engine/intake/requests/request-starts.ts';
import { checked } from '../user-tasks/submission.ts';

function formOf({ model, formId }: RequestStart): Form | null {
  return formId === null ? null : (model.forms.get(formId) ?? null);
}

/** @throws EngineError SUTRA.USER_TASK.FORM_INVALID */
export function checkedFields(start: RequestStart, submitted: Context): Context {
  return checked({ form: formOf(start), stored: {} }, submitted, {});
}

export function formView(form: Form | null): object | null {
  return (
    form && { id: form.id, source: form.jsonSchema === null ? 'form' : 'json-schema', schema: form.schema }
  );
}

export function requestFormView(start: RequestStart): object {
  const { model, process, node, candidateGroups } = start;
  const form = formOf(start);
  return {
    tenant: model.identity.tenant,
    module: model.identity.module,
    processId: process.id,
    startEventId: node.id,
    name: process.name ?? process.id,
    startName: node.name,
    candidateGroups,
    form: formView(form),
    yesOrNoFields: requiredBooleansOf(form?.jsonSchema ?? {}),
  };
}
