/** Attributes of `q:source` that are accepted and do nothing. An author who wrote a dedup key on a wait relies on it in vain. */
import { messageTriggersOf, startPointsOf } from '../model/model.ts';
import { warning, type ProcessCheck } from './lint-check.ts';

export const checkIdleAttributes: ProcessCheck = (process) => {
  const startIds = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
  return [...process.nodes.values()].flatMap((node) =>
    messageTriggersOf(node).flatMap(({ source: { dataClass, dedupKey, ack, place } }) => {
      const isWait = !startIds.has(node.id);
      const reasons = [
        dataClass !== null && 'dataClass has no effect; to hide a value, declare its variable sensitive',
        isWait &&
          dedupKey !== null &&
          'dedupKey has an effect only where a process starts; write dedup-key on the channel',
        isWait &&
          ack !== null &&
          'ack has an effect only where a process starts; write ack-mode on the channel',
      ];
      return reasons.flatMap((reason) =>
        reason === false
          ? []
          : [warning('SUTRA.LINT.ATTRIBUTE_WITHOUT_EFFECT', place, `The attribute ${reason}`)],
      );
    }),
  );
};
