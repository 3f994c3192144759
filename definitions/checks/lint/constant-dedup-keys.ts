/** Reports a dedup key that is the same for all messages, such as a path that was put in quotes. */
import { quoteText } from '../../../base/quote-text.ts';
import { constantOf } from '../../model/constant-values.ts';
import { messageTriggersOf } from '../../model/model.ts';
import { warning, type LintCheck } from './lint-check.ts';

export const checkConstantDedupKeys: LintCheck = ({ processes, channels }) => {
  const sources = [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()])
    .flatMap(messageTriggersOf)
    .map(({ source }) => source);
  return [...sources, ...channels.values()].flatMap(({ dedupKey, place }) => {
    if (dedupKey === null || (constantOf(dedupKey) ?? null) === null) return [];
    const message = `The dedup key ${quoteText(dedupKey.text)} is a constant, so each message after the first counts as a duplicate; compute the key from the message`;
    return warning('SUTRA.LINT.DEDUP_KEY_CONSTANT', place, message);
  });
};
