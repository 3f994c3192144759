/** Chooses the further entries of a snapshot's list by which the answers to calls are hidden. */
import type { Effect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { Holders } from './computed/holders.ts';
import { embeddedInStored, unrecognised, type Secrets, type Turn } from './embedded-values.ts';
import type { TinySecret } from './lookalikes.ts';
import { isLooping, NO_NAMES, quotedAmong, requestsIn, sentAmong, shownTextOf } from './quoted-values.ts';
import { hasTransientIn, namesOf, namesOfSender } from './scope-names.ts';
import { asPatterns, asWordIfShort } from './sent-secrets.ts';
import { asFormer, withFewFields } from './tiny-secrets.ts';

/**
 * @param unkept the turn has sent these values without keeping them
 * @param tiny it has computed these for its requests
 */
export function listedForAnswers(
  turn: Turn,
  found: Omit<Secrets, 'requests'>,
  unkept: readonly NamedValue[],
  tiny: readonly TinySecret[],
): readonly NamedValue[] {
  const { snapshot, effects, scopes } = turn;
  const { dropped, computed, sources } = found;
  const texts = sources.size === 0 ? [] : shownTextOf(requestsIn(effects), NO_NAMES).split('\0');
  const requests = new Holders(texts, sources, effects).computed();
  const secrets = { ...found, requests };
  const sent = unrecognised(sentAmong(computed, effects), turn, secrets).map(asWordIfShort);
  // A request may have joined a short value to other characters, or escaped a value too often for a search.
  const likely = [
    ...requests.holding(dropped).likely,
    ...unrecognised(requests.holding(computed).likely, turn, secrets),
  ];
  return [
    ...embeddedInStored(turn, secrets),
    ...withFewFields([...tiny, ...requests.tinyResults()]).map((each) => asFormer(each)),
    ...asPatterns(unkept),
    ...asPatterns(likely, 'request'),
    ...sentUnnamed(unkept, scopes, effects),
    // A loop would list a value for each of its runs, and these have few patterns.
    ...(isLooping(snapshot) || hasTransientIn(scopes) ? asPatterns(sent) : sent),
  ];
}

/** Returns the values that an ordinary variable has brought into a request. No name hides them there or in the call's errors. */
function sentUnnamed(
  values: readonly NamedValue[],
  scopes: readonly LiveScope[],
  effects: readonly Effect[],
): readonly NamedValue[] {
  if (values.length === 0) return values;
  const bodies = effects.flatMap((effect) =>
    effect.kind === 'send' && effect.expectsAnswer
      ? shownTextOf(effect.body, namesOfSender(effect, scopes))
      : [],
  );
  const unnamed = quotedAmong(values, bodies.join('\0'));
  if (unnamed.length === 0) return [];
  // A channel's `request` may have renamed a field that is hidden by its input's name.
  const ordinary = scopes.map(({ variables, graph }) => shownTextOf(variables, namesOf(graph.process)));
  return quotedAmong(unnamed, ordinary.join('\0'));
}
