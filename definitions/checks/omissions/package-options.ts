/** Reports options whose default is kept only for older packages, where that default is likely to do harm. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { CURRENT_EDITION, NEWEST_EDITION, VENDOR_EDITION } from '../../edition.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';

export const checkDroppingBuffers: LintCheck = ({ channels }) =>
  [...channels.values()]
    .filter(({ dropsExpiredByDefault }) => dropsExpiredByDefault === true)
    .map(({ name, place }) => {
      const message = `Channel ${quoteText(name)} accepts a message into its buffer, and drops it if no instance takes it in time; add dead-letters: true to keep it, or dead-letters: false if it may be lost`;
      return warning('SUTRA.LINT.BUFFER_DROPS_MESSAGES', place, message);
    });

/** Returns the advice for a package whose `file` names no edition. Other products' packages are meant to run unchanged. */
export function missingEditionAdvice(
  { processes, isOriginalFormat }: PackageModel,
  file: string,
): readonly Finding[] {
  const foreignCount = [...processes.values()].filter(({ isForeign }) => isForeign === true).length;
  if (isOriginalFormat === true || foreignCount === processes.size) return [];
  const target = foreignCount === 0 ? NEWEST_EDITION : VENDOR_EDITION;
  const message = `The package names no edition, so it runs by the older rules of edition ${CURRENT_EDITION}, and not as the manual says; add edition: ${target} once sutra lint --to-edition ${target} has shown what that changes, or edition: ${CURRENT_EDITION} to keep those rules`;
  return [warning('SUTRA.LINT.EDITION_MISSING', { file, line: 1, column: 1 }, message)];
}
