/** Labelled inputs, and the filter bar of a list. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import { parseJson } from '../api/json.ts';
import { asError } from '../api/use-api.ts';
import { linkWith, navigate, query } from '../shell/location.ts';

/** The text of each named input of a form. */
export type FormValues = Readonly<Record<string, string | undefined>>;

export function valuesOf(form: HTMLFormElement): FormValues {
  return Object.fromEntries(
    [...new FormData(form)].flatMap(([name, value]) => (typeof value === 'string' ? [[name, value]] : [])),
  );
}

interface FieldProps {
  label: string;
  name?: string;
  hint?: string | undefined;
  /** The input starts with this value. Later changes are ignored, so that a refresh never overwrites the user's typing. */
  initial?: string | undefined;
  isRequired?: boolean;
  onChange?: (value: string) => void;
}

function Labelled(
  props: FieldProps & { control: (attributes: ReturnType<typeof attributesOf>) => JSX.Element },
) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{props.label}</label>
      {props.control(attributesOf(id, props))}
      {props.hint !== undefined && (
        <small id={`${id}-hint`} class="muted">
          {props.hint}
        </small>
      )}
    </div>
  );
}

function attributesOf(id: string, { name, hint, isRequired, onChange }: FieldProps) {
  return {
    id,
    name,
    required: isRequired === true,
    'aria-describedby': hint === undefined ? undefined : `${id}-hint`,
    onInput: (event: { currentTarget: { value: string } }) => onChange?.(event.currentTarget.value),
  };
}

export function Field(
  props: FieldProps & { type?: 'text' | 'password' | 'number' | 'datetime-local'; list?: string },
) {
  const [initial] = useState(props.initial);
  const type = (props.type ?? 'text') as 'text';
  return (
    <Labelled
      {...props}
      control={(all) => (
        <input {...all} type={type} list={props.list} defaultValue={initial} autocomplete="off" />
      )}
    />
  );
}

export function TextArea(props: FieldProps) {
  const [initial] = useState(props.initial);
  const rows = Math.min(14, Math.max(4, (initial ?? '').split('\n').length + 1));
  return (
    <Labelled
      {...props}
      control={(all) => <textarea {...all} rows={rows} defaultValue={initial} spellcheck={false} />}
    />
  );
}

export type Options = readonly (readonly [value: string, label: string])[];

export function Select(props: FieldProps & { options: Options; value?: string | undefined }) {
  const options = props.options.map(([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
  return (
    <Labelled
      {...props}
      control={(all) => (
        <select {...all} value={props.value}>
          {options}
        </select>
      )}
    />
  );
}

/** Parses the JSON in a form's field. @throws Error with the field's label if the JSON is invalid */
export function jsonOf(label: string, text: string | undefined): unknown {
  try {
    return parseJson(text ?? '');
  } catch (cause) {
    throw new Error(`${label} is not valid JSON. Put a string in double quotes. ${asError(cause).message}`, {
      cause,
    });
  }
}

/** This form edits the page's query parameters. Give each `Field` its parameter as its key, so that it follows the address. */
export function Filters({ children }: { children: ComponentChildren }) {
  const apply = (event: Event & { currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    navigate(linkWith(valuesOf(event.currentTarget)));
  };
  return (
    <form class="filters" onSubmit={apply}>
      {children}
      <button type="submit">Apply</button>
      {Object.keys(query()).length > 0 && (
        <a class="button quiet" href={location.pathname}>
          Clear
        </a>
      )}
    </form>
  );
}

/** Applies the filters that were typed and not yet submitted, so that a change to all matches does not ignore them. */
export function applyTypedFilters(): void {
  const form = document.querySelector<HTMLFormElement>('form.filters');
  if (form !== null) navigate(linkWith(valuesOf(form)), true);
}
