/** Converts a form that is being edited as a deployment would. */
import type { FormPreview } from '../../../base/operate/editor.ts';
import { readForm } from '../../notations/forms/read-forms.ts';
import { leftOutOf, requiredBooleansOf } from '../../notations/forms/schema-form.ts';

export function previewForm(json: string): FormPreview {
  const form = readForm({ path: 'forms/preview.json', content: Buffer.from(json) });
  if (typeof form === 'string') return { problem: form, schema: {}, yesOrNoFields: [], leftOut: [] };
  const jsonSchema = form.jsonSchema ?? {};
  return {
    problem: null,
    schema: form.schema,
    yesOrNoFields: requiredBooleansOf(jsonSchema),
    leftOut: leftOutOf(jsonSchema),
  };
}
