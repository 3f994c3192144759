/** The inputs of the list of fields. Each writes to the schema while the author types. */
import { useId } from 'preact/hooks';
import type { Options } from '../../components/fields.tsx';
import { useTyping, type EditedText, type Write } from './edited-text.ts';

interface InputProps {
  edited: EditedText;
  label: string;
  value: string;
  write: Write;
  options?: Options;
  hasLines?: boolean;
}

export function Input({ edited, label, value, write, options, hasLines }: InputProps) {
  const id = useId();
  const { shown, problem, enter } = useTyping(edited, value, write);
  const attributes = {
    id,
    value: shown,
    'aria-invalid': problem !== '',
    'aria-describedby': problem === '' ? undefined : `${id}-problem`,
    onInput: (event: { currentTarget: { value: string } }) => enter(event.currentTarget.value),
  };
  const box = hasLines ? (
    <textarea {...attributes} spellcheck={false} />
  ) : (
    <input {...attributes} autocomplete="off" spellcheck={false} />
  );
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {options === undefined ? (
        box
      ) : (
        <select {...attributes} disabled={options.length === 1}>
          {options.map(([each, name]) => (
            <option key={each} value={each}>
              {name}
            </option>
          ))}
        </select>
      )}
      {problem !== '' && (
        <small id={`${id}-problem`} class="panel-message bad" role="alert">
          {problem}
        </small>
      )}
    </div>
  );
}

export function Checkbox(props: { label: string; isOn: boolean; onChange: (isOn: boolean) => void }) {
  return (
    <label class="schema-checkbox">
      <input
        type="checkbox"
        checked={props.isOn}
        onChange={({ currentTarget }) => props.onChange(currentTarget.checked)}
      />
      <span>{props.label}</span>
    </label>
  );
}
