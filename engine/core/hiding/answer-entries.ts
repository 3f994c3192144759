/** Chooses the further entries of a snapshot's list by which the answers to calls are hidden. */
import type { Effect } from '../state/effect.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Scope, Snapshot } from '../state/snapshot.ts';
import { quotedAmong, sentAmong, shownTextOf, writtenAmong } from './quoted-values.ts';
import { hasTransientIn, namesIn, namesOf, namesOfSender } from './scope-names.ts';
import { SensitiveValues } from './sensitive-values.ts';
import { asPatterns, asWordIfShort } from './sent-secrets.ts';
import { MAX_SHORT_CHARACTERS } from './short-fields.ts';
import { withoutOpen } from './shown-values.ts';
import { variablesByScope } from './snapshot-values.ts';
import { changedOf } from './tiny-secrets.ts';

interface Turn {
  readonly before: Snapshot;
  readonly snapshot: Snapshot;
  readonly effects: readonly Effect[];
  readonly scopes: readonly LiveScope[];
}

interface Secrets {
  /** The turn has removed or overwritten the variables of these values, or has cut them from a secret. */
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
  // Each earlier value of a growing text is a part of the next, and the secret inside them is enough.
  const isInnermost = ([text]: NamedValue): boolean =>
    !values()
      .foundIn(text)
      .some(([{ length }]) => length > MAX_SHORT_CHARACTERS && length < text.length);
  const embeddedIn = (stored: readonly Scope[]): readonly NamedValue[] => [
    ...embeddedAmong(dropped, stored, turn, isLooping).filter(isInnermost),
    ...unrecognised(embeddedAmong(computed, stored, turn, isLooping)),
  ];
  return [
    // A loop keeps the earlier values listed anyway.
    ...(isLooping ? [] : embeddedAmong(before.quotedValues ?? [], snapshot.scopes, turn, false)),
    ...embeddedIn(snapshot.scopes),
    ...asPatterns(embeddedIn((snapshot.parts ?? []).flatMap((part) => part.scopes))),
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
  stored: readonly Scope[],
  { before, effects, scopes }: Turn,
  isLooping: boolean,
): readonly NamedValue[] {
  const long = values.filter(([text, , field]) => field === undefined && text.length > MAX_SHORT_CHARACTERS);
  if (long.length === 0 || stored.length === 0) return [];
  const live = new Map(scopes.map((scope) => [scope.id, scope]));
  const earlier = isLooping ? variablesByScope(before) : undefined;
  const secrets = new SensitiveValues();
  for (const { id, variables } of stored)
    secrets.collectVariables(changedOf(variables, earlier?.get(id)), namesIn(live.get(id) ?? null));
  const texts = new Set(secrets.collected().map(([text]) => text));
  return texts.size === 0
    ? []
    : writtenAmong(
        long.filter(([text]) => !texts.has(text)),
        [...texts],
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
