/**
 * Finds the names under which a turn has read a secret, although the model does not follow them. An expression mentions the
 * functions that it calls, so a function's name too hides whatever is computed with it.
 */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { FormerName, NamedValue } from '../state/snapshot.ts';
import { isBare } from './arrivals.ts';
import { asCopyNames, keysIn } from './former-names.ts';
import type { OrdinaryData } from './ordinary-data.ts';

/** What a turn has computed from secrets (cut-secrets.ts). */
export interface CutSecrets {
  /** These texts show these parts of secrets. */
  readonly texts: NamedValue[];
  readonly parts: Map<string, string>;
  /** These functions have read an object with a sensitive field. */
  readonly unpackers: Set<string>;
  /** Each function has cut these sets of texts. */
  readonly cutters: Map<string, Set<ReadonlySet<string>>>;
  /** Each process has read these sensitive names of another package. */
  readonly inherited: Map<ProcessDefinition, Set<string>>;
}

interface Turn {
  readonly scopes: readonly LiveScope[];
  /** These texts are hidden by their value. */
  readonly listed: readonly (readonly NamedValue[])[];
  readonly ordinary: OrdinaryData;
}

export function namesReadAsSecrets(cuts: CutSecrets | null, turn: Turn): readonly FormerName[] {
  if (cuts === null) return [];
  const functions = [...cuts.unpackers, ...cuttersOfTinySecrets(cuts, turn)];
  return [...new Set(turn.scopes.map(({ graph }) => graph.process))].flatMap((process) =>
    [...functions, ...(cuts.inherited.get(process) ?? [])].flatMap((name) =>
      asCopyNames(name, null, [process]),
    ),
  );
}

/** A text such as "47 years" is listed whole, so no search finds the tiny secret that is cut from it. */
function cuttersOfTinySecrets(
  { cutters }: CutSecrets,
  { scopes, listed, ordinary }: Turn,
): readonly string[] {
  if (cutters.size === 0) return [];
  const secretsByText = new Map(
    listed.flat().flatMap(([text, name]) => (isBare(text) ? [] : [[text, name]])),
  );
  if (secretsByText.size === 0) return [];
  const tiny = new Set(ordinary.tinySecrets().map(({ name }) => name));
  const held = keysIn(scopes.map(({ variables }) => variables));
  const mayQuoteTiny = (text: string): boolean => {
    const name = secretsByText.get(text);
    // A secret that has gone may have been tiny.
    return name !== undefined && (tiny.has(name) || !held.has(name));
  };
  return [...cutters].flatMap(([name, inputs]) =>
    [...inputs].some((texts) => [...texts].some(mayQuoteTiny)) ? name : [],
  );
}
