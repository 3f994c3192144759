import type { Finding } from '../../../base/engine-error.ts';
/** A process's own `audit` does not reach the processes that it calls, whose variables are gone when they return. */
import { quoteText } from '../../../base/quote-text.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { calledIdsOf } from '../lint/called-processes.ts';
import { warning } from '../lint/lint-check.ts';

/** Reports the first audited call of each process that says nothing about auditing. */
export function checkUnauditedCalls({ processes }: PackageModel): readonly Finding[] {
  const undecidedIds = new Set([...processes.values()].filter(isUndecided).map(({ id }) => id));
  return [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()])
    .flatMap((node) => {
      if (node.kind !== 'callActivity' || node.isAudited !== true) return [];
      return calledIdsOf(node)
        .filter((id) => undecidedIds.delete(id))
        .map((id) => {
          const message = `This step is audited, but that does not reach the steps of ${quoteText(id)}, so the history will lack their inputs and results; add audit: true to package.yaml`;
          return warning('SUTRA.LINT.CALL_NOT_AUDITED', node.place, message);
        });
    });
}

function isUndecided({ isAudited, isUnaudited, nodes }: ProcessDefinition): boolean {
  return (
    isAudited !== true && isUnaudited !== true && [...nodes.values()].every((node) => node.isAudited !== true)
  );
}
