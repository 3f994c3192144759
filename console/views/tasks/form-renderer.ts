/** form-js behind a small interface. This file is a chunk of its own, which loads with the first form. */
import { FeelersTemplating, Form } from '@bpmn-io/form-js-viewer';
import type { Variables } from '../../api/responses.ts';
import '@bpmn-io/form-js-viewer/dist/assets/form-js.css';

export interface OpenForm {
  /** @throws Error if a field is invalid; the form marks it */
  values(): unknown;
  setReadOnly(isReadOnly: boolean): void;
  destroy(): void;
}

interface Component {
  type?: string;
  text?: string;
  components?: readonly Component[];
}

export async function openForm(
  container: HTMLElement,
  schema: Component,
  variables: Variables,
): Promise<OpenForm> {
  const form = new Form({
    container,
    properties: { readOnly: true, textLinkTarget: '_blank' },
    additionalModules: [{ templating: ['value', templatingFor(schema)] }],
  });
  await form.importSchema(schema, withNumbersAsText(variables) as Record<string, unknown>);
  return {
    values() {
      const { data, errors } = form.submit();
      if (Object.keys(errors).length > 0) throw new Error('Correct the marked fields.');
      return withExactNumbers(data, variables);
    },
    setReadOnly: (isReadOnly) => form.setProperty('readOnly', isReadOnly),
    destroy: () => form.destroy(),
  };
}

/** A text view is Markdown. Values that it puts in with `{{…}}` are escaped, so that they stay text. */
function templatingFor(schema: Component): FeelersTemplating {
  const textsOf = ({ type, text, components = [] }: Component): unknown[] =>
    type === 'text' ? [text] : components.flatMap(textsOf);
  const texts = new Set(textsOf(schema));
  const sanitizer = (value: unknown): string => String(value).replaceAll(/[!-/:-@[-`{-~]/g, '\\$&');
  const templating = new FeelersTemplating();
  const evaluate = templating.evaluate.bind(templating);
  templating.evaluate = (template, context, options) =>
    evaluate(template, context, texts.has(template) ? { ...options, sanitizer } : options);
  return templating;
}

/** The text of a number that `parseJson` has kept because JavaScript would round it. */
function exactTextOf(value: unknown): string | null {
  const isRaw = typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === null;
  return isRaw && 'rawJSON' in value ? String(value.rawJSON) : null;
}

function mapParts(value: unknown, change: (part: unknown, key: string) => unknown): unknown {
  if (Array.isArray(value)) return value.map((part, index) => change(part, String(index)));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, change(part, key)]));
}

function withNumbersAsText(value: unknown): unknown {
  return exactTextOf(value) ?? mapParts(value, withNumbersAsText);
}

/** form-js rounds a long number. Where the user has not changed one, the original is sent. */
function withExactNumbers(value: unknown, original: unknown): unknown {
  const text = exactTextOf(original);
  if (text !== null && (value === text || value === Number(text))) return original;
  return mapParts(value, (part, key) =>
    withExactNumbers(part, (original as Variables | null | undefined)?.[key]),
  );
}
