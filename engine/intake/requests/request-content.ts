/** Decides what is kept of a request. Values that nobody may be shown are not stored with it at all. */
import { parseWithValues } from '../../../definitions/data/values/value-codec.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import { REDACTED_VALUES } from '../../../definitions/model/messaging.ts';
import { declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import { SensitiveValues } from '../../core/hiding/sensitive-values.ts';
import { redactionsOf } from '../../core/messages/redactions.ts';
import { graphOf } from '../../core/state/graph.ts';
import type { StartRequestRow } from '../../store/instances/start-requests.ts';
import type { RequestStart } from './request-starts.ts';

export interface RequestContent {
  /** The form belongs to this deployment, even after a migration. */
  readonly deploymentId: string;
  readonly formId: string | null;
  /** The variable that took the fields, or null if each became a variable. */
  readonly variable: string | null;
  /** The fields as they were submitted, without sensitive and transient values. */
  readonly entered: Context;
}

export function storedContentOf({ data }: StartRequestRow): RequestContent {
  return parseWithValues(data) as RequestContent;
}

/** @param sources the names that are copied into a sensitive variable */
export function requestContentOf(
  { model, process, source, formId }: RequestStart,
  fields: Context,
  sources: ReadonlySet<string>,
  budget: TurnBudget,
): RequestContent {
  const variable = source === null || source.mergesPayload ? null : source.variable;
  const { transientVariables } = graphOf(process);
  const processes = [...model.processes.values()];
  const names = new Set([...declaredSensitiveNames(processes), ...sources, ...transientVariables]);
  const values = new SensitiveValues({ findsShort: true });
  values.collect(fields, names);
  values.collect(
    { [REDACTED_VALUES]: redactionsOf(budget, source?.rules?.redactors ?? [], fields, undefined) },
    names,
  );
  return {
    deploymentId: model.deploymentId,
    formId,
    variable,
    entered: maskedFields({ entered: fields, variable }, values, names),
  };
}

/** If the variable that took the fields is hidden, each of them is. */
export function maskedFields(
  { entered, variable }: Pick<RequestContent, 'entered' | 'variable'>,
  values: SensitiveValues,
  names: ReadonlySet<string>,
): Context {
  return Object.fromEntries(
    Object.entries(entered).map(([field, value]) => {
      const hidden = [variable ?? field, field].find((name) => names.has(name));
      return [field, hidden === undefined ? values.mask(value, names, field) : { withheld: hidden }];
    }),
  );
}
