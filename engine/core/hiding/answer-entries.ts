/** Chooses the further entries of a snapshot's list by which the answers to calls are hidden. */
import type { Value } from '../../../definitions/data/values/value.ts';
import type { Effect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Snapshot } from '../state/snapshot.ts';
import { NO_NAMES, quotedAmong, sentAmong, shownTextOf, writtenAmong } from './quoted-values.ts';
import { hasTransientIn, namesIn, namesOf, namesOfSender } from './scope-names.ts';
import type { SensitiveValues } from './sensitive-values.ts';
import { asPatterns, asWordIfShort } from './sent-secrets.ts';
import { MAX_SHORT_CHARACTERS } from './short-fields.ts';
import { withoutOpen } from './shown-values.ts';
import { changedOf } from './tiny-secrets.ts';

interface Turn {
  readonly before: Snapshot;
  readonly snapshot: Snapshot;
  readonly effects: readonly Effect[];
  readonly scopes: readonly LiveScope[];
}

interface Secrets {
  /** The turn has removed or overwritten the variables of these values. */
  readonly dropped: readonly NamedValue[];
  /** It has sent these without keeping them. */
  readonly unkept: readonly NamedValue[];
  readonly computed: readonly NamedValue[];
  readonly values: () => SensitiveValues;
}

export function listedForAnswers(
  turn: Turn,
  { dropped, unkept, computed, values }: Secrets,
): readonly NamedValue[] {
  const { before, snapshot, effects, scopes } = turn;
  const unrecognised = (texts: readonly NamedValue[]): readonly NamedValue[] =>
    withoutOpen(
      texts.filter(([text]) => values().quotedIn(text).length === 0),
      scopes,
      values,
    );
  const sent = unrecognised(sentAmong(computed, effects)).map(asWordIfShort);
  const isLooping = snapshot.tokens.some(({ loop }) => loop !== undefined);
  // A loop keeps the earlier values listed anyway.
  const gone = isLooping ? dropped : [...dropped, ...(before.quotedValues ?? [])];
  return [
    ...embeddedAmong(gone, turn, isLooping),
    ...unrecognised(embeddedAmong(computed, turn, isLooping)),
    ...asPatterns(unkept),
    ...sentUnnamed(unkept, scopes, effects),
    // A loop would list a value for each of its runs, and these have few patterns.
    ...(isLooping || hasTransientIn(scopes) ? asPatterns(sent) : sent),
  ];
}

/**
 * Returns the values that are a part of a stored sensitive text, such as a rendered request. A later turn may send that text, and
 * the answer may quote one value alone. A short value would be such a part by chance.
 * @param isLooping only the changed variables are searched, because a loop has many turns
 */
function embeddedAmong(
  values: readonly NamedValue[],
  { before, snapshot, effects, scopes }: Turn,
  isLooping: boolean,
): readonly NamedValue[] {
  const long = values.filter(([text, , field]) => field === undefined && text.length > MAX_SHORT_CHARACTERS);
  if (long.length === 0) return long;
  const secrets = snapshot.scopes.flatMap(({ id, variables }): readonly Value[] => {
    const hidden = namesIn(scopes.find((scope) => scope.id === id) ?? null);
    const earlier = isLooping ? before.scopes.find((scope) => scope.id === id)?.variables : undefined;
    return Object.entries(changedOf(variables, earlier)).flatMap(([name, value]) =>
      hidden.has(name) ? [value] : [],
    );
  });
  if (secrets.length === 0) return [];
  const whole = new Set(shownTextOf(secrets, NO_NAMES).split('\0'));
  return writtenAmong(
    long.filter(([text]) => !whole.has(text)),
    secrets,
    effects,
  );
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
