/** Reports a buffer that drops expired messages although its author has not chosen that. */
import { quoteText } from '../../../base/quote-text.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';

export const checkDroppingBuffers: LintCheck = ({ channels }) =>
  [...channels.values()]
    .filter(({ dropsExpiredByDefault }) => dropsExpiredByDefault === true)
    .map(({ name, place }) => {
      const message = `Channel ${quoteText(name)} accepts a message into its buffer, and drops it if no instance takes it in time; add dead-letters: true to keep it, or dead-letters: false if it may be lost`;
      return warning('SUTRA.LINT.BUFFER_DROPS_MESSAGES', place, message);
    });
