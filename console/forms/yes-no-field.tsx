/** Asks yes or no, and starts with neither. A checkbox cannot tell "no" from a question that nobody has answered. */
import { Checkbox, Description, Errors } from '@bpmn-io/form-js-viewer';
import type { Component } from './data.ts';
import { frameClass, type FieldProps } from './field-props.ts';

export const YES_NO = 'yesno';

/** `stray-keys.ts` handles the keys, and sends `reset` to take an answer back. */
const ANSWERS = [
  { label: 'Yes', key: 'y', answer: true },
  { label: 'No', key: 'n', answer: false },
] as const;

/** Replaces the checkboxes at these dotted paths, which leave out the positions of rows. */
export function withYesNoFields(container: Component, paths: readonly string[], prefix = ''): Component {
  const components = (container.components ?? []).map((field) => {
    const path = `${prefix}${field.key ?? field.path ?? ''}`;
    if (field.components !== undefined) return withYesNoFields(field, paths, `${path}.`);
    return paths.includes(path) ? { ...field, type: YES_NO, validate: { required: true } } : field;
  });
  return { ...container, components };
}

export function YesNoField(props: FieldProps<{ label?: string }, boolean | null>) {
  const { field, value, domId, errors, disabled, readonly } = props;
  return (
    <div
      class={frameClass(YES_NO, props)}
      role="radiogroup"
      aria-labelledby={`${domId}-label`}
      aria-describedby={`${domId}-description ${domId}-error-message`}
      onReset={() => props.onChange({ value: null })}
      aria-required
      aria-invalid={errors.length > 0}
    >
      <span id={`${domId}-label`} class="fjs-form-field-label">
        {field.label}
        <span class="fjs-asterix" aria-hidden>
          *
        </span>
      </span>
      <div class="row">
        {ANSWERS.map(({ label, key, answer }) => (
          <label key={key} class="answer">
            <input
              id={`${domId}-${key}`}
              type="radio"
              name={domId}
              checked={value === answer}
              disabled={disabled || readonly}
              aria-keyshortcuts={key}
              onInput={() => props.onChange({ value: answer })}
            />
            {label}
          </label>
        ))}
      </div>
      <Description id={`${domId}-description`} description={field.description} />
      <Errors id={`${domId}-error-message`} errors={errors} />
    </div>
  );
}

YesNoField.config = {
  ...Checkbox.config,
  type: YES_NO,
  emptyValue: null,
  sanitizeValue: ({ value }: { value: unknown }): boolean | null =>
    typeof value === 'boolean' ? value : null,
};
