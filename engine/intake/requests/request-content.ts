/** Decides what is kept of a request. Values that nobody may be shown are not stored with it at all. */
import { parseWithValues } from '../../../definitions/data/values/value-codec.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { partsOfForm } from '../../../definitions/model/variables/form-reads.ts';
import { redactedMark } from '../../core/messages/redactions.ts';
import { causeAt } from '../../core/secrets/expression-marks.ts';
import { InstanceMarks, NO_MARKS } from '../../core/secrets/instance-marks.ts';
import type { Mark } from '../../core/secrets/mark-types.ts';
import { atPath, CLEAN, fieldOf, hidden, joinAll } from '../../core/secrets/mark.ts';
import { masked } from '../../core/secrets/masking.ts';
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

/** Returns the mark of the fields that the redactors of the start name. */
export function markOfRedacted({ source }: RequestStart, fields: Context, budget: TurnBudget): Mark {
  return redactedMark(budget, source?.rules?.redactors ?? [], fields);
}

/** Returns the mark of the fields that the form has computed. One may read another, so a secret in any marks them all. */
export function markOfComputed(
  { model, process, formId }: RequestStart,
  fields: Context,
  redacted: Mark,
): Mark {
  const form = formId === null ? undefined : model.forms.get(formId);
  if (form === undefined || process.secrets === undefined) return CLEAN;
  const computed = partsOfForm(form.schema).filter(({ kind }) => kind === 'expression');
  const marks = new InstanceMarks({ ...NO_MARKS, names: process.secrets.names });
  marks.addAll(process, fields, redacted);
  const causes = computed.flatMap(({ reads }) => reads.map((path) => causeAt(marks, process, path, fields)));
  const mark = hidden(causes.find((cause) => cause !== null));
  return joinAll(computed.map(({ path }) => atPath(path, mark)));
}

/** @param mark that of the fields that a redactor names or that the form has computed */
export function requestContentOf(
  { model, process, source, formId }: RequestStart,
  fields: Context,
  mark: Mark,
): RequestContent {
  const variable = source === null || source.mergesPayload ? null : source.variable;
  const names = [...(process.secrets?.names ?? []), ...graphOf(process).transientVariables];
  return {
    deploymentId: model.deploymentId,
    formId,
    variable,
    entered: maskedFields({ entered: fields, variable }, process, names, mark),
  };
}

/** Masks each field as the variable that takes it is masked at the start. */
export function maskedFields(
  { entered, variable }: Pick<RequestContent, 'entered' | 'variable'>,
  process: ProcessDefinition,
  names: readonly string[],
  mark: Mark = CLEAN,
): Context {
  const marks = new InstanceMarks({ ...NO_MARKS, names });
  if (variable === null) marks.addAll(process, entered, mark);
  else marks.add(process, variable, mark);
  const markOf = (field: string): Mark =>
    variable === null ? marks.of(process, field) : fieldOf(marks.of(process, variable), field, marks.names);
  return Object.fromEntries(
    Object.entries(entered).map(([field, value]) => [field, masked(value, markOf(field), marks.names)]),
  );
}
