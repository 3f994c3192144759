/** `sutra lint --to-edition`: reports each place of a package whose meaning may change under a later edition. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { editionPlaces, isCalled, type EditionPlaces } from '../../checks/edition-places.ts';
import { behaviours, CURRENT_EDITION, hasBehaviour, type Behaviour, type Edition } from '../../edition.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { asAdvice, isCounted } from '../../new-findings.ts';
import { stepChangesOf } from '../../notations/flows/checks/edition-changes.ts';
import { readFlow } from '../../notations/flows/read/read-flow.ts';
import { fieldsIn } from '../compile/check-flows.ts';
import { PACKAGE_FILE } from '../identity.ts';
import type { CompiledPackage } from '../package.ts';

/**
 * @param findings lint's findings under the package's own edition
 * @param moved the package and lint's findings under `edition`
 */
export function editionMoveFindings(
  model: PackageModel,
  findings: readonly Finding[],
  moved: CompiledPackage,
  edition: Edition,
): readonly Finding[] {
  const counts = ({ isAdvice }: Finding): boolean => isAdvice !== true;
  const known = new Set(findings.filter(counts).map(keyOf));
  const added = moved.findings
    .filter((finding) => counts(finding) && !known.has(keyOf(finding)))
    .map(({ severity, code, message, place }) =>
      changeAt(
        place,
        `edition ${edition} ${severity === 'error' ? 'refuses this' : 'makes lint fail here'} with ${code}: ${message}`,
      ),
    );
  const uncounted = new Set(findings.filter((finding) => !isCounted(finding)).map(keyOf));
  const strict = moved.findings
    .filter((finding) => !counts(finding) && isCounted(finding) && uncounted.has(keyOf(finding)))
    .map(({ code, message, place }) =>
      changeAt(place, `edition ${edition} makes lint --strict fail here with ${code}: ${message}`),
    );
  const all = [
    ...added,
    ...strict,
    ...flowChanges(model, edition),
    ...behaviourChanges(model, moved.model ?? model, edition),
  ];
  return [...new Map(all.map((finding) => [keyOf(finding), finding])).values()];
}

function keyOf({ code, severity, message, place }: Finding): string {
  return JSON.stringify([code, severity, message, place]);
}

function changeAt(place: Place, message: string): Finding {
  return asAdvice({ code: 'SUTRA.DIALECT.EDITION_CHANGE', severity: 'warning', message, place });
}

function flowChanges(model: PackageModel, edition: Edition): readonly Finding[] {
  if (hasBehaviour(model, 'flows-as-programs')) return [];
  const fieldsOf = fieldsIn(model);
  return [...model.processes.values()].flatMap((process) => {
    const file = model.files.find(({ path }) => path === process.place.file && /\.ya?ml$/i.test(path));
    const flow = file === undefined ? null : readFlow(file).flow;
    if (flow === null) return [];
    return stepChangesOf(flow, process, fieldsOf(process), isCalled(model, process)).map(
      ({ id, change, edit }) =>
        changeAt(
          process.nodes.get(id)?.place ?? process.place,
          `under edition ${edition}, ${change}; to keep the meaning, ${edit}`,
        ),
    );
  });
}

/** The behaviours that have the same places and the same edit share a finding. */
function behaviourChanges(model: PackageModel, moved: PackageModel, edition: Edition): readonly Finding[] {
  const rows: Partial<Record<Behaviour, EditionPlaces | null>> = editionPlaces;
  const gained = (Object.keys(behaviours) as Behaviour[]).filter(
    (name) => !hasBehaviour(model, name) && hasBehaviour({ edition }, name),
  );
  const groups = new Map<
    EditionPlaces['find'],
    { readonly edit: string | undefined; readonly names: Behaviour[] }
  >();
  for (const name of gained) {
    const row = rows[name];
    if (row) getOrAdd(groups, row.find, () => ({ edit: row.edit, names: [] })).names.push(name);
  }
  const found = [...groups].flatMap(([find, { edit, names }]) => {
    const rules = names.map((name) => behaviours[name].now).join(' ');
    const remedy =
      edit === undefined
        ? 'No edit keeps the meaning, so check that this suits the process'
        : `To keep the meaning, ${edit}`;
    return find(model, moved).map((place) =>
      changeAt(place, `edition ${edition} has other rules here. ${rules} ${remedy}`),
    );
  });
  const unplaced = gained.filter((name) => rows[name] === undefined);
  if (unplaced.length === 0) return found;
  const message = `lint does not find the places of the changes from edition ${model.edition} to ${CURRENT_EDITION}, so check them in docs/reference/edition-changes.md: ${unplaced.join(', ')}`;
  return [changeAt({ file: PACKAGE_FILE }, message), ...found];
}
