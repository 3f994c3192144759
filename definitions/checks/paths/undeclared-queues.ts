/** Reports the waits in a loop that leave open whether they take what came between two rounds (package/compile/implied-queues.ts). */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { messageTriggersOf, type ProcessDefinition } from '../../model/model.ts';
import { labelOf, warning } from '../lint/lint-check.ts';

export function checkUndeclaredQueues({ nodes }: ProcessDefinition): readonly Finding[] {
  return [...nodes.values()].flatMap((node) =>
    messageTriggersOf(node).flatMap(({ source }) => {
      if (source.isQueueImplied !== true) return [];
      const message = `${labelOf(node)} is in a loop or a series of waits on channel ${quoteText(source.channel)}, whose buffer would give a message that is sent twice to the next one; write queue="true" to take every message in order, or queue="false" to take only those that come while it waits`;
      return warning('SUTRA.LINT.QUEUE_NOT_DECLARED', source.place, message);
    }),
  );
}
