/**
 * Reports channels of channels.yaml that no model uses.
 *
 * If a model computes the channel of a send, every channel that can send counts as used.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { channelUsesOf } from '../../model/channel-uses.ts';
import { warning, type LintCheck } from './lint-check.ts';

export const checkUnusedChannels: LintCheck = (model) => {
  const { sentTo, called, receivedFrom, isOpen } = channelUsesOf(model);
  return [...model.channels.values()]
    .filter(({ name, direction, task }) => {
      // Jobs need no model, and the options of their channel apply to them.
      if (task !== null && (task.hasOnlyDefaults !== true || model.processes.size === 0)) return false;
      if (task !== null && name.startsWith('registered:')) return false;
      if (sentTo.has(name) || called.has(name) || receivedFrom.has(name)) return false;
      return direction === 'inbound' || !isOpen;
    })
    .map(({ name, place }) =>
      warning(
        'SUTRA.LINT.CHANNEL_UNUSED',
        place,
        `No model uses channel ${quoteText(name)}; let a process receive from it, send to it or call it, or remove it`,
      ),
    );
};
