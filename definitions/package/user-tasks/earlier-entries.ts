/**
 * Finds the fields of a task's form that a request or an earlier task may have filled in, and tells answers from data to revise.
 *
 * An instance does not record who wrote a variable, so this follows the model. There are three signs that a choice is an answer: it is a
 * required yes or no, a condition reads it, and the task excludes users. In a form with only choices and one other field, one sign is
 * enough, or that the choice is required. A larger form holds data too, so there it takes two. The text beside an answer is its reason.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  CHOICE_TYPES,
  editableFieldsOf,
  hasValueAt,
  type FormField,
} from '../../../base/operate/form-fields.ts';
import { formOf } from '../../checks/types/form-types.ts';
import { passesAll } from '../../checks/types/variable-types.ts';
import type { Context } from '../../data/values/value.ts';
import {
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
  type UserTask,
} from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import type { Form } from '../../model/user-task.ts';
import { writeGraphOf } from '../../model/variables/write-graph.ts';
import { requiredBooleansOf } from '../../notations/forms/schema-form.ts';

export interface TaskPlace {
  readonly model: PackageModel;
  readonly process: ProcessDefinition;
  readonly node: UserTask;
}

/** Both lists have the dotted paths of fields. */
export interface EarlierEntries {
  readonly answers: readonly string[];
  readonly data: readonly string[];
}

export function earlierEntriesOf(place: TaskPlace, form: Form | null, variables: Context): EarlierEntries {
  const { process, node } = place;
  const fields = editableFieldsOf(form?.schema ?? {});
  const entered = fields.filter(
    ({ path }) => hasValueAt(variables, path.split('.')) && mayBeEntered(place, path),
  );
  const yesOrNo = requiredBooleansOf(form?.jsonSchema ?? {});
  const excludesUsers = node.details?.settings.some(([name]) => name === 'excludedUsers') === true;
  const tested = new Set(
    [...process.flows.values()].flatMap(({ condition }) => condition?.text.match(/[\p{L}\d_.]+/gu) ?? []),
  );
  const isSmall = fields.filter(({ type }) => !CHOICE_TYPES.includes(type)).length <= 1;
  const questions = entered.filter(({ type, path, isRequired }) => {
    const signCount = [yesOrNo.includes(path), tested.has(path), excludesUsers].filter(Boolean).length;
    return CHOICE_TYPES.includes(type) && (isSmall ? isRequired || signCount >= 1 : signCount >= 2);
  });
  const isReason = (field: FormField): boolean =>
    field.type.startsWith('text') &&
    questions.some((each) => isSmall || fields[fields.indexOf(each) + 1] === field);
  const answers = [...questions, ...entered.filter(isReason)].map(({ path }) => path);
  return { answers, data: entered.map(({ path }) => path).filter((path) => !answers.includes(path)) };
}

const writtenFields = new WeakMap<FlowNode, ReadonlyMap<string, FormField>>();

/** Returns the fields of the form of a user task or a start, by the paths of the variables that they write. */
export function fieldsWrittenBy(node: FlowNode, { forms }: PackageModel): ReadonlyMap<string, FormField> {
  return getOrAdd(writtenFields, node, () => {
    const fields =
      node.kind === 'userTask'
        ? editableFieldsOf(formOf(node, forms)?.schema ?? {}, node.details?.output)
        : requestFieldsOf(node, forms);
    return new Map(fields.map((field) => [field.path, field]));
  });
}

function requestFieldsOf(node: FlowNode, forms: PackageModel['forms']): readonly FormField[] {
  const form = node.kind === 'startEvent' ? forms.get(node.request?.formId ?? '') : undefined;
  if (form === undefined) return [];
  const source = messageTriggersOf(node)[0]?.source;
  return editableFieldsOf(form.schema, source?.mergesPayload === false ? source.variable : '');
}

/** Walks backwards from the task. A step that sets the value ends the walk, because the author wants the form to show it. */
function mayBeEntered({ model, process, node }: TaskPlace, path: string): boolean {
  // A form whose key is computed, or that was uploaded alone, may have any field.
  const enters = (other: FlowNode): boolean =>
    other.kind === 'userTask' && formOf(other, model.forms) === null
      ? other.details?.output === undefined &&
        other.details?.settings.some(([name]) => name === 'formKey') === true
      : fieldsWrittenBy(other, model).has(path);
  const graph = writeGraphOf(process);
  const reached = new Set([graph.at(node.id).begun]);
  for (const { write, previous } of reached) {
    const isSet =
      write !== null &&
      write.path.join('.') === path &&
      (write.node.kind !== 'userTask' || write.stage === 'input');
    if (!isSet) for (const point of previous) reached.add(point);
  }
  const nodes = [...process.nodes.values()];
  const earlier = nodes.filter(({ id }) => reached.has(graph.at(id).worked));
  if (earlier.some(enters)) return true;
  if (!reached.has(graph.at(process.id).begun)) return false;
  if (graph.hasParallelPaths && nodes.some((other) => other !== node && enters(other))) return true;
  // A call can bring a value from any task of the package. A named input is data that the caller has chosen to pass.
  const all = [...model.processes.values()].flatMap((each) => [...each.nodes.values()]);
  const getsAll = all.some(
    (call) =>
      call.kind === 'callActivity' &&
      passesAll(call) &&
      call.called.kind === 'process' &&
      call.called.processId === process.id,
  );
  if (getsAll) return all.some(enters);
  return (
    earlier.some(({ kind }) => kind === 'callActivity') &&
    all.some((other) => process.nodes.get(other.id) !== other && enters(other))
  );
}
