/**
 * A request as its owner sees it. Apart from the entered values, every text comes from the model, so no title, key or error
 * message can show them a variable.
 */
import { answersIn } from '../../../base/operate/form-fields.ts';
import { positionsIn } from '../../../base/operate/positions.ts';
import { isFeelNumber } from '../../../definitions/data/values/number.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import type { Form } from '../../../definitions/model/user-task.ts';
import { stepWordsOf } from '../../../definitions/package/diagram/step-words.ts';
import { listedEndsOf } from '../../../definitions/package/ends.ts';
import { UNKNOWN } from '../../../engine/core/secrets/mark.ts';
import { withheld } from '../../../engine/core/secrets/masking.ts';
import { marksOf, type ProcessOf } from '../../../engine/core/secrets/snapshot-marks.ts';
import { deploymentsIn } from '../../../engine/core/state/called-instance.ts';
import type { Snapshot } from '../../../engine/core/state/snapshot.ts';
import { processesOf, withParts } from '../../../engine/intake/instance-secrets.ts';
import {
  maskedFields,
  storedContentOf,
  type RequestContent,
} from '../../../engine/intake/requests/request-content.ts';
import type { StartRequestRow } from '../../../engine/store/instances/start-requests.ts';
import type { InstanceRow, InstanceSummary } from '../../../engine/store/queries/instances.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';
import type { Services } from '../services.ts';
import { formView } from './request-form.ts';

export interface RequestView {
  readonly listed: object;
  readonly entered: Context;
  readonly form: object | null;
}

/** A list has this many short values of each request, which are enough to tell requests apart. */
const SUMMARY_VALUES = 4;
const MAX_SUMMARY_LENGTH = 80;

/** Returns null if the instance has just been deleted. */
export async function readRequestView(
  services: Services,
  request: StartRequestRow,
  instance: InstanceRow,
): Promise<RequestView | null> {
  const { id, createdAt } = request;
  const content = storedContentOf(request);
  const { tenant, module, processId, status, endedAt } = instance;
  const model = await services.deployments.model(instance.deploymentId);
  const first = await services.deployments.model(content.deploymentId);
  const found = await wholeInstance(services.database, instance);
  if (found === null) return null;
  const snapshot = await withParts(services, found.snapshot);
  const models = await Promise.all(deploymentsIn(snapshot).map((each) => services.deployments.model(each)));
  const entered = shownFields(content, snapshot, await processesOf(services, snapshot));
  const form = first?.forms.get(content.formId ?? '') ?? null;
  const listed = {
    id,
    instanceId: instance.id,
    tenant,
    module,
    processId,
    name: model?.processes.get(processId)?.name ?? processId,
    summary: summaryOf(form, entered),
    status,
    steps: endedAt === null ? stepLabels(snapshot, models) : [],
    ends: endNames(model, instance),
    createdAt,
    endedAt,
  };
  return { listed, entered, form: formView(form) };
}

/** The values have the words of their form, as in the summary of a user task. */
function summaryOf(form: Form | null, entered: Context): readonly object[] {
  return answersIn(form?.schema ?? {}, entered)
    .filter(({ value }) => isShort(value as Value))
    .slice(0, SUMMARY_VALUES)
    .map(({ path, label, value, choice }) => ({
      name: path.split('.').at(-1),
      ...(label !== undefined && { label }),
      value,
      ...(choice !== undefined && { choice }),
    }));
}

function isShort(value: Value): boolean {
  return (
    isFeelNumber(value) || (typeof value === 'string' && value !== '' && value.length <= MAX_SUMMARY_LENGTH)
  );
}

/** A call or a migration may have made a name sensitive since it was entered. In an instance of an earlier release, any may be. */
function shownFields(content: RequestContent, snapshot: Snapshot, processOf: ProcessOf): Context {
  const marks = marksOf(snapshot, processOf);
  if (marks === null) return content.entered;
  const process = processOf(snapshot.deploymentId, snapshot.processId);
  if (process !== null && !marks.isAll) return maskedFields(content, process, [...marks.names]);
  return Object.fromEntries(Object.keys(content.entered).map((field) => [field, withheld(UNKNOWN)]));
}

/** Labels the innermost steps at which the instance waits, also those of called processes. Work comes before events. */
function stepLabels(snapshot: Snapshot, models: readonly (PackageModel | null)[]): readonly string[] {
  const scopes = [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.scopes);
  const tokens = [snapshot, ...(snapshot.parts ?? [])].flatMap((each) => each.tokens);
  const outerIds = new Set(scopes.map(({ ownerTokenId }) => ownerTokenId));
  const positionOf = positionsIn({ ...snapshot, scopes });
  const steps = tokens.filter(({ id }) => !outerIds.has(id)).flatMap((token) => positionOf(token).slice(-1));
  const work = new Set<string>();
  const waits = new Set<string>();
  for (const { deploymentId, processId, elementId } of steps) {
    const model = models.find((each) => each?.deploymentId === deploymentId);
    const process = model?.processes.get(processId);
    const node = process?.nodes.get(elementId);
    if (!model || process === undefined || node === undefined) continue;
    const { label, isStep } = stepWordsOf(process, model.files, node);
    if (isStep) (node.kind === 'intermediateCatchEvent' ? waits : work).add(label);
  }
  return [...work, ...waits];
}

function endNames(model: PackageModel | null, { processId, ends }: InstanceSummary): readonly string[] {
  const process = model?.processes.get(processId);
  if (model === null || process === undefined || ends === null) return [];
  const reached = listedEndsOf(model, process).filter(({ listedId }) => ends.includes(listedId));
  return [...new Set(reached.flatMap(({ names }) => names.slice(0, 1)))];
}
