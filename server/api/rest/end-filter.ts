/** Finds the ends that the filter `ends` names. A text that names none is refused, because an empty list would look like an answer. */
import { EngineError } from '../../../base/engine-error.ts';
import { listedEndsOf, type ListedEnd } from '../../../definitions/package/ends.ts';
import { tagOf } from '../../../engine/deployments/version-summary.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { EndRef } from '../../../engine/store/queries/ends.ts';
import { listSearchedDeployments } from '../../../engine/store/queries/search.ts';
import type { Services } from '../services.ts';
import { deploymentsWithin } from '../views/value-search.ts';

type Deps = Pick<Services, 'database' | 'deployments'>;
type Filter = Parameters<typeof deploymentsWithin>[1] & { readonly processId: string | null };

/** The end is looked up in so many of the versions that retired last. They fit into the registry's cache of models. */
const MAX_RETIRED_VERSIONS = 20;
const MAX_SUGGESTIONS = 20;

/** @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export async function resolveEnd(
  deps: Deps,
  scope: Scope,
  filter: Filter,
  text: string,
): Promise<readonly EndRef[]> {
  const found = new Map<string, EndRef>();
  const knownWords = new Set<string>();
  for (const deploymentId of await versionsOf(deps, scope, filter)) {
    const model = await deps.deployments.model(deploymentId);
    if (model === null) continue;
    const { tenant, module } = model.identity;
    for (const [processId, process] of model.processes) {
      if ((filter.processId ?? processId) !== processId) continue;
      const ends = listedEndsOf(model, process);
      for (const { id, names } of ends) knownWords.add(simplified(names[0] ?? '') || id);
      for (const { listedId: endId } of matching(ends, text)) {
        const end = { tenant, module, processId, endId };
        found.set(JSON.stringify(end), end);
      }
    }
  }
  if (found.size === 0) throw unknownEnd(text, [...knownWords]);
  return [...found.values()];
}

/** Lists the deployments whose instances the other filters can match. */
async function versionsOf({ database, deployments }: Deps, scope: Scope, filter: Filter): Promise<string[]> {
  const { processId, deploymentId } = filter;
  const isMeant = deploymentsWithin(scope, filter);
  if (deploymentId !== null) {
    const model = await deployments.model(deploymentId);
    return model !== null && isMeant({ id: deploymentId, ...model.identity }) ? [deploymentId] : [];
  }
  const live = deployments.live().filter(({ id, model }) => isMeant({ id, ...model.identity }));
  const retired = (await listSearchedDeployments(database))
    .filter((each) => isMeant(each) && live.every(({ id }) => id !== each.id))
    .slice(0, MAX_RETIRED_VERSIONS);
  const having = live.filter(
    ({ model }) => processId === null || tagOf(model, 'process', processId) !== null,
  );
  return [...having, ...retired].map(({ id }) => id);
}

/** An id goes before a name, and an end of the process itself before that of a called one, unless the text names the process. */
function matching(ends: readonly ListedEnd[], text: string): readonly ListedEnd[] {
  const among = (some: readonly ListedEnd[], wanted: string): readonly ListedEnd[] => {
    const byId = some.filter(({ id }) => id === wanted);
    const hasName = ({ names }: ListedEnd): boolean => names.map(simplified).includes(simplified(wanted));
    return byId.length > 0 ? byId : some.filter(hasName);
  };
  const [prefix = '', ...rest] = text.split('/');
  const qualified = ends.filter(({ ownerId }) => ownerId === prefix);
  const own = ends.filter(({ id, listedId }) => id === listedId);
  const choices = [among(qualified, rest.join('/')), among(own, text), among(ends, text)];
  return choices.find((found) => found.length > 0) ?? [];
}

/** A modeler stores the line breaks of a label, which nobody types. */
function simplified(name: string): string {
  return name.trim().replaceAll(/\s+/g, ' ').toLowerCase();
}

function unknownEnd(text: string, words: readonly string[]): EngineError {
  const shown = words.slice(0, MAX_SUGGESTIONS).map((word) => JSON.stringify(word.slice(0, 100)));
  const more = words.length > shown.length ? ' and more' : '';
  const cause =
    words.length === 0
      ? 'but no deployed process that the other filters match has an end'
      : `which is no end of a process that the other filters match; use ${shown.join(', ')}${more}`;
  const message = `the parameter ends is ${JSON.stringify(text.slice(0, 100))}, ${cause}`;
  return new EngineError('SUTRA.HTTP.QUERY_INVALID', message, { attributes: { parameter: 'ends' } });
}
