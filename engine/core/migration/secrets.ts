/** Keeps an instance's sensitive values hidden where the new model would show them (hiding/former-names.ts). */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { computedKeysOf, withSecretMarks } from '../hiding/computed-keys.ts';
import { copyNamesIn, keysIn, lostNames, withFormerNames, withNamesInCalls } from '../hiding/former-names.ts';
import { withinLimit } from '../hiding/quoted-values.ts';
import { MAX_SEARCHED, SensitiveValues } from '../hiding/sensitive-values.ts';
import { namesByProcessIn, ordinaryDataIn } from '../hiding/turn-hiding.ts';
import type { FormerName, NamedValue, Snapshot } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { endedFlowsOf, type ProcessPairs } from './processes.ts';

export function withFormerSecrets(
  step: Step,
  pairs: ProcessPairs,
  root: ProcessDefinition,
  migrated: Snapshot,
): Snapshot {
  const { formerNames: earlier, ...snapshot } = migrated;
  const used = new Set([
    ...[...step.scopes.values()].flatMap((scope) => pairs.of(scope) ?? []),
    ...endedFlowsOf(step.before).flatMap((flow) => pairs.ofEnded(flow) ?? []),
  ]);
  const versions = [...used].map(({ from, to }) => ({
    from: withFormerNames(from.process, earlier),
    to: to.process,
  }));
  if (earlier === undefined && versions.every(({ from }) => from.sensitiveNames === undefined))
    return migrated;
  const held = keysIn(snapshot);
  const lost = [...used].flatMap(({ from, to }) => lostNames(from.process, earlier, to.process, held));
  const processes = step.context.calls?.packageOf?.(pairs.deploymentId)?.processes;
  // The instance may yet enter these processes, even in this turn. Only its own package's computed names are worked out anew.
  const unused = copyNamesIn(earlier).filter(
    ({ processId, isComputed }) =>
      !(isComputed && processes?.has(processId)) && !versions.some(({ from }) => from.id === processId),
  );
  const variables = withNamesInCalls([...lost, ...unused], root, processes);
  const names = new Set([
    ...(earlier?.requests?.names ?? []),
    ...versions.flatMap(({ from, to }) =>
      [...(from.sensitiveNames ?? [])].filter((name) => to.sensitiveNames?.has(name) !== true),
    ),
  ]);
  // The instance keeps its keys, which the new version may no longer compute.
  const hidden = namesByProcessIn(step.scopes.values());
  const keys = computedKeysOf(snapshot.aliases, hidden);
  const aliases = withSecretMarks(snapshot.aliases, hidden);
  if (variables.length === 0 && names.size === 0 && keys.length === 0) return { ...snapshot, aliases };
  const requests = { names: [...names], beforeId: snapshot.nextSequence };
  // The former names and the marks hide what does not fit.
  const quotedValues = withinLimit([
    ...(snapshot.quotedValues ?? []),
    ...keys,
    ...valuesUnder(variables, step),
  ]);
  return { ...snapshot, aliases, formerNames: { variables, requests }, quotedValues };
}

/** Lists the values that stand under the former names. Every turn parses the list, so they are few. */
function valuesUnder(variables: readonly FormerName[], step: Step): readonly NamedValue[] {
  const scopes = [...step.scopes.values()];
  const values = new SensitiveValues();
  for (const scope of scopes) {
    const own = variables.filter(({ processId }) => processId === scope.graph.process.id);
    values.collectVariables(scope.variables, new Set(own.map(({ name }) => name)));
  }
  return ordinaryDataIn(scopes, step.before).secretsAmong(values.collected().slice(0, MAX_SEARCHED));
}
