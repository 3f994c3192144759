/** Checks the constant attributes of the CloudEvents that channels send. Computed ones are checked in the turn. */
import type { Finding } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import { attributeProblem } from '../data/formats/event-attributes.ts';
import type { PackageModel } from '../model/package-model.ts';

export function checkEventConstants(channels: PackageModel['channels']): readonly Finding[] {
  return [...channels.values()].flatMap(({ name, cloudEvent, place }) =>
    [...(cloudEvent?.attributes ?? [])].flatMap(([attribute, value]): Finding[] => {
      const problem = typeof value === 'string' ? attributeProblem(attribute, value) : null;
      if (problem === null) return [];
      const message = `The channel ${quoteText(name)} sends invalid CloudEvents: ${problem}.`;
      return [{ code: 'SUTRA.CHANNELS.VALUE_INVALID', severity: 'error', message, place }];
    }),
  );
}
