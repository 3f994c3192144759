/** Reports channels with a `buffer` that nothing takes from. A start takes its message at once, and a wait with `queue: false` none that came early. */
import { quoteText } from '../../../base/quote-text.ts';
import { messageWaitsOf } from '../../model/channel-uses.ts';
import { messageTriggersOf } from '../../model/model.ts';
import { warning, type LintCheck } from './lint-check.ts';

export const checkUnusedBuffers: LintCheck = ({ channels, processes }) => {
  const waitedOn = new Set<string>();
  for (const process of processes.values()) {
    const starts = new Set(messageWaitsOf(process).flatMap(({ node, isStart }) => (isStart ? [node] : [])));
    for (const node of process.nodes.values()) {
      for (const { source } of starts.has(node) ? [] : messageTriggersOf(node))
        if (source.queue !== false) waitedOn.add(source.channel);
      // A call that has an alias can be answered early, on its own channel.
      const isCall = node.kind === 'serviceTask' || node.kind === 'businessRuleTask';
      if (isCall && node.implementation.kind === 'channel') waitedOn.add(node.implementation.channel);
    }
  }
  return [...channels.values()]
    .filter(({ name, bufferMs }) => bufferMs !== undefined && !waitedOn.has(name))
    .map(({ name, place }) =>
      warning(
        'SUTRA.LINT.BUFFER_UNUSED',
        place,
        `No wait takes an early message on channel ${quoteText(name)}, so its buffer is never used; remove it`,
      ),
    );
};
