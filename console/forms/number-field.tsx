/**
 * This number field keeps every digit. The field of form-js rounds to about 15, and keeps a copy of its value that can overwrite
 * later typing. The form's data has a string if JavaScript would round the number, or if the input is incomplete.
 */
import {
  Description,
  Errors,
  Label,
  Numberfield,
  useSingleLineTemplateEvaluation,
} from '@bpmn-io/form-js-viewer';
import { Decimal } from 'decimal.js';
import { useState } from 'preact/hooks';

/** The engine keeps this many digits of a number. */
const MAX_DIGITS = 34;
const NUMBER = /^-?(?:\d+\.?\d*|\.\d+)$/;
const Exact = Decimal.clone({ precision: 100 });

interface NumberSettings {
  label?: string;
  description?: string;
  decimalDigits?: number;
  increment?: string;
  serializeToString?: boolean;
  appearance?: { prefixAdorner?: string; suffixAdorner?: string };
  validate?: { required?: boolean };
}

type NumberValue = number | string | null;

interface NumberProps {
  field: NumberSettings;
  value?: NumberValue;
  domId: string;
  errors: string[];
  disabled: boolean;
  readonly: boolean;
  onChange: (update: { value: NumberValue }) => void;
  onBlur: () => void;
  onFocus: () => void;
}

export function plainDigits(number: number | string): string {
  return new Exact(number).toFixed();
}

function valueOf(text: string, { serializeToString }: NumberSettings): NumberValue {
  if (!NUMBER.test(text)) return text === '' ? null : text;
  // Trailing zeros stay: in a string, 1.50 is not 1.5.
  if (serializeToString === true) return new Exact(text).toFixed(text.split('.')[1]?.length ?? 0);
  return new Exact(text).equals(Number(text)) ? Number(text) : plainDigits(text);
}

/** Returns the error to show, or null if the value is empty or a number that the engine can store. */
export function numberError(value: unknown, { serializeToString }: NumberSettings): string | null {
  if (typeof value !== 'string') return null;
  if (!NUMBER.test(value)) return 'Enter a number, such as 1234.5, without separators for thousands.';
  const isKept = serializeToString === true || new Exact(value).precision() <= MAX_DIGITS;
  return isKept ? null : `A number can have at most ${MAX_DIGITS} significant digits.`;
}

export function NumberField({ field, value = null, domId, errors, disabled, readonly, ...on }: NumberProps) {
  const [typed, setTyped] = useState('');
  // The typed text, such as `1.0`, stays for as long as it spells the value.
  const text =
    valueOf(typed, field) === value ? typed : typeof value === 'number' ? plainDigits(value) : (value ?? '');
  const enter = (entered: string): void => {
    const next = entered.replaceAll(',', '.').trim();
    setTyped(next);
    on.onChange({ value: valueOf(next, field) });
  };
  const step = (event: KeyboardEvent): void => {
    if (readonly || !['ArrowUp', 'ArrowDown'].includes(event.key) || !NUMBER.test(text || '0')) return;
    event.preventDefault();
    const size = new Exact(field.increment || `1e-${field.decimalDigits ?? 0}`);
    const [sign, rounding] = event.key === 'ArrowUp' ? [1, Exact.ROUND_FLOOR] : [-1, Exact.ROUND_CEIL];
    enter(new Exact(text || '0').toNearest(size, rounding).plus(size.times(sign)).toFixed());
  };
  const states = `${disabled ? ' fjs-disabled' : ''}${readonly ? ' fjs-readonly' : ''}`;
  const isRequired = field.validate?.required === true;
  return (
    <div class={`fjs-form-field fjs-form-field-number${states}${errors.length > 0 ? ' fjs-has-errors' : ''}`}>
      <Label htmlFor={domId} label={field.label} required={isRequired} />
      <div class={`fjs-input-group${states}`}>
        <Adornment template={field.appearance?.prefixAdorner} borders="border-right border-radius-left" />
        <input
          id={domId}
          class="fjs-input"
          type="text"
          autoComplete="off"
          value={text}
          disabled={disabled}
          readOnly={readonly}
          required={isRequired}
          aria-invalid={errors.length > 0}
          aria-describedby={`${domId}-description ${domId}-error-message`}
          onInput={(event) => enter(event.currentTarget.value)}
          onKeyDown={step}
          onBlur={on.onBlur}
          onFocus={on.onFocus}
        />
        <Adornment template={field.appearance?.suffixAdorner} borders="border-left border-radius-right" />
      </div>
      <Description id={`${domId}-description`} description={field.description} />
      <Errors id={`${domId}-error-message`} errors={errors} />
    </div>
  );
}

NumberField.config = {
  ...Numberfield.config,
  sanitizeValue({ value, formField }: { value: unknown; formField: NumberSettings }): NumberValue {
    const text = typeof value === 'number' ? plainDigits(value) : value;
    return typeof text === 'string' && NUMBER.test(text) ? valueOf(text, formField) : null;
  },
};

function Adornment({ template = '', borders }: { template: string | undefined; borders: string }) {
  const text: unknown = useSingleLineTemplateEvaluation(template, { debug: true });
  if (typeof text !== 'string' || text === '') return null;
  return (
    <span class={`fjs-input-adornment ${borders}`}>
      <span class="fjs-input-adornment-text">{text}</span>
    </span>
  );
}
