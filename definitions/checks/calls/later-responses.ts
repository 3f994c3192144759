/** Reports the calls whose channel has them wait for a later response that no channel can bring. */
import { quoteText } from '../../../base/quote-text.ts';
import { warning, type LintCheck } from '../lint/lint-check.ts';

export const checkLaterResponses: LintCheck = ({ processes, channels }) =>
  [...processes.values()].flatMap(({ nodes }) =>
    [...nodes.values()].flatMap((node) => {
      if (!('responseSource' in node) || node.responseSource !== null) return [];
      const { implementation, place } = node;
      if (implementation.kind !== 'channel') return [];
      const rules = [...(channels.get(implementation.channel)?.connector?.statuses ?? [])];
      const statuses = rules.flatMap(([status, { kind }]) => (kind === 'wait' ? status : []));
      if (statuses.length === 0) return [];
      return warning(
        'SUTRA.LINT.RESPONSE_CANNOT_COME',
        place,
        `After ${statuses.join(' or ')} on channel ${quoteText(implementation.channel)}, this call waits for a later response, and no channel can bring one; name an incoming channel for it (response in a flow, q:source in BPMN), or map the status to accept.`,
      );
    }),
  );
