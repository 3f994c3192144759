/** What form-js gives to a field of our own, and the classes by which its styles know the field's state. */

export interface FieldProps<Settings, Value> {
  field: Settings & { description?: string; validate?: { required?: boolean } };
  value?: Value;
  domId: string;
  errors: string[];
  disabled: boolean;
  readonly: boolean;
  onChange: (update: { value: Value }) => void;
  onBlur: () => void;
  onFocus: () => void;
}

type State = Pick<FieldProps<unknown, unknown>, 'errors' | 'disabled' | 'readonly'>;

export function stateClass({ disabled, readonly }: State): string {
  return `${disabled ? ' fjs-disabled' : ''}${readonly ? ' fjs-readonly' : ''}`;
}

export function frameClass(type: string, state: State): string {
  return `fjs-form-field fjs-form-field-${type}${stateClass(state)}${state.errors.length > 0 ? ' fjs-has-errors' : ''}`;
}
