/** Plays the HTTP services of a story, which accept a request, have their effect, and respond later. */
import type { Ledger } from './ledger.ts';
import { quotesIn } from './secrets.ts';
import type { View, World } from './world.ts';

export const SERVICE_VERBS = ['deliver', 'respond'];

export function serviceEvents({ unanswered }: Ledger, { requests = [] }: View): string[] {
  return [
    ...requests.map(({ channel }) => `deliver ${channel}`),
    ...unanswered.map(({ channel }) => `respond ${channel}`),
  ];
}

/** Returns false if the event does not apply now. */
export async function serve(
  world: World,
  ledger: Ledger,
  view: View,
  verb: string,
  name: string,
): Promise<boolean> {
  const request = (verb === 'deliver' ? view.requests : ledger.unanswered)?.find(
    ({ channel }) => channel === name,
  );
  if (request === undefined) return false;
  if (verb === 'deliver') {
    await world.deliver(request);
    ledger.delivered(request);
    return true;
  }
  const mark = ledger.newMark();
  const result = { ...quotesIn(request), ...ledger.resultOf(name, mark) };
  const answer = await world.respond(request, result);
  if (answer !== 'later') ledger.responded(request, mark, result, answer === 'accepted');
  return true;
}
