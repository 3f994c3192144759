/** Advises a retention for the processes that hold personal data or secrets, because an ended instance is otherwise kept for ever. */
import { quoteText } from '../../../base/quote-text.ts';
import { startPointsOf, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { declaredSecretsOf } from '../../model/variables/declarations.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';

/** A called process has the retention of its caller, so the advice goes to the processes that begin an instance. */
export const checkMissingRetentions: LintCheck = (model, { operator }) => {
  if (operator?.hasRetention === true || model.isOriginalFormat === true) return [];
  const processes = [...model.processes.values()];
  const calledIds = new Set(
    processes.flatMap((process) => idsCalledBy(process).filter((id) => id !== process.id)),
  );
  return processes.flatMap((process) => {
    const isOnlyCalled = calledIds.has(process.id) && startPointsOf(process).length === 0;
    if (isOnlyCalled || model.retention?.has(process.id) === true) return [];
    const [name] = withCalled(model, process).flatMap(personalNamesOf);
    if (name === undefined) return [];
    const line = `retention: { ${process.id}: P365D }`;
    const message = `The instances of ${quoteText(process.id)} hold ${quoteText(name)}, and are kept for ever; say how long, as with ${line} in package.yaml`;
    return [warning('SUTRA.LINT.RETENTION_MISSING', process.place, message)];
  });
};

function idsCalledBy({ nodes }: ProcessDefinition): readonly string[] {
  return [...nodes.values()].flatMap((node) => (node.kind === 'callActivity' ? calledIdsOf(node) : []));
}

function withCalled({ processes }: PackageModel, root: ProcessDefinition): readonly ProcessDefinition[] {
  const found = new Set([root]);
  for (const process of found)
    for (const called of idsCalledBy(process).flatMap((id) => processes.get(id) ?? [])) found.add(called);
  return [...found];
}

function personalNamesOf(process: ProcessDefinition): readonly string[] {
  const subjectKeys = [...process.variables.values()].filter(({ isSubjectKey }) => isSubjectKey === true);
  const names = [...subjectKeys.map(({ name }) => name), ...declaredSecretsOf(process)];
  return names.filter((name) => process.variables.get(name)?.isTransient !== true);
}
