/** Compiles the validators of a deployment before it is served, in slices, so that its first message holds up no other request. */
import { asError } from '../../base/as-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { runInSlices, type Steps } from '../../base/steps.ts';
import { repliesOf } from '../../definitions/model/channel-uses.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { secretSearchesOf } from './contract-checks.ts';
import { formValidatorOf } from './form-check.ts';
import { validatorsOf } from './validate.ts';

const prepared = new WeakMap<PackageModel, Promise<void>>();

/** Never rejects, because one package must not keep the others from being served. Its first message then tries again. */
export async function prepareChecks(model: PackageModel, onFailure: (reason: string) => void): Promise<void> {
  if (model.schemas.size + model.forms.size === 0) return;
  await getOrAdd(prepared, model, () =>
    runInSlices(checkSteps(model)).catch((error: unknown) => onFailure(asError(error).message)),
  );
}

function* checkSteps(model: PackageModel): Steps<void> {
  for (const { schemaName, task } of model.channels.values()) {
    const [own, input] = [schemaName, task?.contract?.inputSchemaName].map((name) =>
      model.schemas.get(name ?? ''),
    );
    if (own !== undefined) yield* validatorsOf(own);
    if (own !== undefined && task !== null) yield* secretSearchesOf(own);
    if (input !== undefined) yield* validatorsOf(input);
  }
  for (const { type } of [...model.processes.values()].flatMap(({ inputs }) => [
    ...(inputs?.values() ?? []),
  ])) {
    const folder = type.kind === 'schema' ? model.schemas.get(type.schemaName) : undefined;
    if (folder !== undefined) yield* validatorsOf(folder);
  }
  for (const { schemaName } of [...model.processes.values()].flatMap(repliesOf)) {
    const folder = model.schemas.get(schemaName ?? '');
    if (folder !== undefined) yield* validatorsOf(folder);
  }
  for (const { jsonSchema } of model.forms.values())
    if (jsonSchema !== null) yield* formValidatorOf(jsonSchema);
}
