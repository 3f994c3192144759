/** Tells a step that moves money from its name. By their paths alone, a payment and an entry in a log look the same. */
import type { FlowNode } from '../../model/model.ts';

const PAYS = [
  /^(?:pay|charge|refund|reimburse|disburse)\b/,
  /^(?:(?:make|send|issue|execute) (?:the )?)?(?:payment|payout|refund|transfer)s?$/,
  /^transfer (?:the )?(?:money|funds|amount)\b/,
  /(?:\b(?:be|aus|zur(?:ü|ue)ck)?zahlen|(?:ü|ue)berweisen|(?<!(?:bericht|anzeige|meldung) )erstatten)$/,
];
/** A fee is due whatever was decided, and the other words name a step that only prepares or reports a payment. */
const OTHER_SENSE =
  /\b(?:fees?|status|check|quote|estimate|preview|notice|notification|e?mail|log)\b|geb(?:ü|ue)hr/;

export function isPayment(node: FlowNode): boolean {
  const implementation = 'implementation' in node ? node.implementation : undefined;
  const names = [
    node.name ?? '',
    node.id,
    implementation?.kind === 'channel' ? implementation.channel : '',
  ].map(wordsOf);
  return (
    names.some((name) => PAYS.some((words) => words.test(name))) &&
    !names.some((name) => OTHER_SENSE.test(name))
  );
}

function wordsOf(name: string): string {
  return name.replaceAll(/(?<=[a-z])(?=[A-Z])|[-_.\s]+/g, ' ').toLowerCase();
}
