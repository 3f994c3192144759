/** Advises a retention for the processes that hold personal data or secrets, because an ended instance is otherwise kept for ever. */
import { quoteText } from '../../../base/quote-text.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import { declaredSecretsOf } from '../../model/variables/declarations.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';

export const checkMissingRetentions: LintCheck = (
  { processes, retention, isOriginalFormat },
  { operator },
) => {
  if (operator?.hasRetention === true || isOriginalFormat === true) return [];
  return [...processes.values()].flatMap((process) => {
    const name = personalNameOf(process);
    if (name === undefined || retention?.has(process.id) === true) return [];
    const line = `retention: { ${process.id}: P365D }`;
    const message = `The instances of ${quoteText(process.id)} hold ${quoteText(name)}, and are kept for ever; say how long, as with ${line} in package.yaml`;
    return [warning('SUTRA.LINT.RETENTION_MISSING', process.place, message)];
  });
};

function personalNameOf(process: ProcessDefinition): string | undefined {
  const subjectKeys = [...process.variables.values()].filter(({ isSubjectKey }) => isSubjectKey === true);
  const names = [...subjectKeys.map(({ name }) => name), ...declaredSecretsOf(process)];
  return names.find((name) => process.variables.get(name)?.isTransient !== true);
}
