/** Walks the components of a form-js schema, and collects the values of the fields that a person can edit. */
import { databaseNowMs } from '../../base/database-time.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { isContext, ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import {
  compileExpression,
  FeelSyntaxError,
  TurnBudget,
  type CompiledExpression,
} from '../../definitions/feel.ts';
import {
  isCoveredBy,
  MAX_FORM_ROWS,
  originsError,
  recogniseRows,
  rowsOf,
  valueAt,
  type RowOrigins,
} from './form-rows.ts';
import { isBlank, isShownValue, valueError, type Resolve } from './form-values.ts';

export interface FieldError {
  /** The field is named by its dotted path. */
  readonly field: string;
  readonly message: string;
}

/** Holds the variables that the user task sees. */
export interface FormData {
  /** These are the same values in the form in which a client gets them. Nothing in them is masked. */
  readonly shown: Context;
  readonly stored: Context;
}

/** Adds to the task's variables the stored position of each submitted row. */
export interface FormBase extends FormData {
  readonly origins: RowOrigins;
}

export interface CheckedForm {
  /** These values are written if there are no errors. */
  readonly variables: Context;
  readonly errors: readonly FieldError[];
}

type Path = readonly string[];

export const MAX_FIELD_ERRORS = 100;

/**
 * Conditions read the values of other fields. The first pass finds out which of the submitted ones count, so that the
 * second cannot be misled by a value that the person may not set.
 */
export function checkComponents(schema: Context, submitted: Context, data: FormBase): CheckedForm {
  const budget = new TurnBudget(databaseNowMs());
  const pass = (values: Context, base: FormBase): CheckedForm =>
    new FieldWalk({ submitted, ...base, values: { ...data.shown, ...values }, prefix: '', budget }).check(
      schema,
    );
  return pass(pass(submitted, { ...data, stored: data.shown }).variables, data);
}

interface FieldScope extends FormBase {
  readonly submitted: Context;
  /** The form's expressions see these values. */
  readonly values: Context;
  /** The paths in errors begin with this text. */
  readonly prefix: string;
  readonly budget: TurnBudget;
}

/** Checks the fields of a form, or of one row of a dynamic list. */
class FieldWalk {
  readonly #of: FieldScope;
  readonly #errors: FieldError[] = [];
  readonly #known = new Set<string>();
  #variables: Context = {};

  constructor(of: FieldScope) {
    this.#of = of;
  }

  check(container: Context): CheckedForm {
    this.#visit(container, [], false);
    this.#refuseUnknown(this.#of.submitted, []);
    return { variables: this.#variables, errors: this.#errors };
  }

  #visit({ components }: Context, around: Path, isLocked: boolean): void {
    for (const component of components as readonly Context[]) {
      const resolve: Resolve = (property) => this.#resolve(component, property);
      const { type, conditional, key = component['path'] } = component;
      if (isContext(conditional) && resolve(conditional['hide']) === true) continue;
      const isReadOnly =
        isLocked || [component['readonly'], component['disabled']].some((flag) => resolve(flag) === true);
      const path = typeof key === 'string' && key !== '' ? [...around, ...key.split('.')] : around;
      if ('components' in component && type !== 'dynamiclist') this.#visit(component, path, isReadOnly);
      else if (path !== around && type !== 'button') this.#field(component, path, isReadOnly, resolve);
    }
  }

  #field(field: Context, path: Path, isReadOnly: boolean, resolve: Resolve): void {
    const { submitted, shown, values } = this.#of;
    this.#known.add(JSON.stringify(path));
    const value = valueAt(submitted, path);
    if (field['type'] === 'expression') return this.#write(path, resolve(field['expression']));
    if (isReadOnly) {
      if (!isShownValue(value ?? null, valueAt(shown, path) ?? field['defaultValue'] ?? null))
        this.#refuse(path, 'is read-only');
      return;
    }
    if (field['type'] === 'dynamiclist') return this.#rows(field, path, value);
    const { valuesKey, valuesExpression } = field;
    const offered =
      typeof valuesKey === 'string'
        ? valueAt(values, valuesKey.split('.'))
        : resolve(valuesExpression ?? field['values']);
    const options = (Array.isArray(offered) ? (offered as readonly Value[]) : []).map((option) =>
      isContext(option) ? (option['value'] ?? null) : option,
    );
    const error = valueError(field, value ?? null, options, resolve);
    if (error !== null) this.#refuse(path, error);
    if (value !== undefined) this.#write(path, value);
  }

  /** A row keeps the properties that the form does not show. */
  #rows(list: Context, path: Path, given: Value | undefined): void {
    const { values, prefix, budget, origins } = this.#of;
    if (isBlank(given ?? null)) return;
    const rows = Array.isArray(given) ? (given as readonly Value[]) : [null];
    if (!rows.every(isContext) || rows.length > MAX_FORM_ROWS)
      return this.#refuse(path, `must be a list of at most ${MAX_FORM_ROWS} objects`);
    const [shownRows = [], storedRows = [], valueRows = []] = [this.#of.shown, this.#of.stored, values].map(
      (each) => rowsOf(valueAt(each, path)),
    );
    const name = `${prefix}${path.join('.')}`;
    const named = Object.hasOwn(origins, name) ? origins[name] : undefined;
    const error = named === undefined ? null : originsError(named, shownRows.length);
    if (error !== null) return this.#refuse(path, error);
    const from = named ?? recogniseRows(list, rows, shownRows);
    if (from === null && !storedRows.every((stored, index) => isCoveredBy(stored, rows[index] ?? rows[0])))
      return this.#refuse(path, 'has rows that were both moved and changed; say in "rows" which is which');
    const written = rows.map((submitted, index) => {
      const origin = from === null ? index : (from[index] ?? -1);
      const [shown = {}, stored = {}, row = {}] = [shownRows[origin], storedRows[origin], valueRows[index]];
      const inRow = { ...values, ...row, this: row, parent: values, i: [index + 1] };
      const walk = new FieldWalk({
        submitted,
        shown,
        stored,
        values: inRow,
        prefix: `${name}.${index}.`,
        origins,
        budget,
      });
      const { variables, errors } = walk.check({ components: list['components'] ?? [] });
      this.#errors.push(...errors);
      return { ...stored, ...variables };
    });
    this.#write(path, written);
  }

  #write([name = '', ...rest]: Path, value: Value): void {
    const before = ownProperty(this.#variables, name) ?? ownProperty(this.#of.stored, name);
    this.#variables = { ...this.#variables, [name]: withValueAt(before, rest, value) };
  }

  #refuseUnknown(submitted: Context, around: Path): void {
    for (const [name, value] of Object.entries(submitted)) {
      const path = [...around, name];
      if (this.#known.has(JSON.stringify(path))) continue;
      if (isContext(value) && Object.keys(value).length > 0) this.#refuseUnknown(value, path);
      else this.#refuse(path, 'is no field of the form');
    }
  }

  #refuse(path: Path, message: string): void {
    if (this.#errors.length < MAX_FIELD_ERRORS)
      this.#errors.push({ field: `${this.#of.prefix}${path.join('.')}`.slice(0, 300), message });
  }

  /** An expression that cannot be read is null, as in the browser. */
  #resolve(component: Context, property: Value | undefined): Value {
    if (typeof property !== 'string' || !property.startsWith('=')) return property ?? null;
    try {
      const known = getOrAdd(expressions, component, () => new Map<string, CompiledExpression>());
      const expression = getOrAdd(known, property, () => compileExpression(property, 'camunda'));
      return expression.evaluate((name) => ownProperty(this.#of.values, name), this.#of.budget);
    } catch (error) {
      // Running out of budget must not switch a rule off.
      if (!(error instanceof FeelSyntaxError)) this.#refuse([], 'is too costly to check');
      return null;
    }
  }
}

const expressions = new WeakMap<Context, Map<string, CompiledExpression>>();

function withValueAt(before: Value | undefined, [name, ...rest]: Path, value: Value): Value {
  if (name === undefined) return value;
  const context = isContext(before) ? before : {};
  return { ...context, [name]: withValueAt(ownProperty(context, name), rest, value) };
}
