/**
 * Finds the names under which a turn has read a secret, although the model does not follow them. An expression mentions the
 * functions that it calls, so a function's name too hides whatever is computed with it.
 */
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { FormerName, NamedValue } from '../state/snapshot.ts';
import type { AdvanceContext } from '../state/stimulus.ts';
import { isBare } from './arrivals.ts';
import type { ChosenOption } from './computed/listed-options.ts';
import { asCopyNames, keysIn, withNamesInCalls } from './former-names.ts';
import type { TinySecret } from './lookalikes.ts';
import type { OrdinaryData } from './ordinary-data.ts';
import type { SensitiveValues } from './sensitive-values.ts';

/** A computation has read these texts of one variable, all in lower case. */
export interface ReadTexts {
  /** These stood under a hidden name. */
  readonly fields: NamedValue[];
  readonly others: Set<string>;
  /** It may have written these keys of its objects into its result. */
  readonly keys?: Set<string>;
  /** It has computed these tiny secrets on the way, and its result has them (tiny-results.ts). */
  readonly tiny?: readonly TinySecret[];
}

/** What a turn has computed from secrets (cut-secrets.ts). */
export interface CutSecrets {
  /** The results that show a part of a secret. */
  readonly texts: NamedValue[];
  /** The results in which a short secret is joined to other characters. */
  readonly joins: NamedValue[];
  /** Maps each result that is computed from a named secret to that name. Their own names hide them, but not their echoes. */
  readonly computed: Map<string, string>;
  /** Maps each text that is computed from a secret to what the computation has read. */
  readonly sources: Map<string, Set<ReadTexts>>;
  /** The requests of calls hold these tiny results, which no variable has. */
  readonly tinyInRequests: TinySecret[];
  /** Maps the entry of each value that a secret may have chosen to that option (listed-options.ts). */
  readonly options: Map<string, ChosenOption>;
  /** An expression has computed a key, which may be a transient value (secret-keys.ts). */
  hasMadeKeys: boolean;
  /** Finds the rendered texts in which a secret is escaped. The rest of the turn takes them for secrets themselves. */
  readonly escaped: SensitiveValues[];
  /** Maps each part that they show to the name of its secret. */
  readonly parts: Map<string, string>;
  /** The functions that have unpacked an object with a sensitive field. */
  readonly unpackers: Set<string>;
  /** Maps the name of each cutting function to the texts of the inputs that it has read. */
  readonly cutters: Map<string, Set<ReadonlySet<string>>>;
  /** Maps a process to the sensitive names that it has got from a flow of another package. */
  readonly foreignNames: Map<ProcessDefinition, Set<string>>;
}

interface Turn {
  readonly context: AdvanceContext;
  readonly scopes: readonly LiveScope[];
  /** These texts are hidden by their value. */
  readonly listed: readonly (readonly NamedValue[])[];
  readonly ordinary: OrdinaryData;
}

export function namesReadAsSecrets(cuts: CutSecrets | null, turn: Turn): readonly FormerName[] {
  if (cuts === null) return [];
  const functions = [...cuts.unpackers, ...cuttersOfTinySecrets(cuts, turn)];
  const deployments = new Map(turn.scopes.map(({ graph, deploymentId }) => [graph.process, deploymentId]));
  return [...deployments].flatMap(([process, deploymentId]) => {
    const names = [...functions, ...(cuts.foreignNames.get(process) ?? [])];
    if (names.length === 0) return [];
    const own = names.flatMap((name) => asCopyNames(name, null, [process]));
    return withNamesInCalls(own, process, turn.context.calls?.packageOf?.(deploymentId)?.processes);
  });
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
  const cuts = [...cutters].flatMap(([cutter, inputs]) =>
    [...inputs]
      .flatMap((texts) => [...texts].flatMap((text) => secretsByText.get(text) ?? []))
      .map((secret) => ({ cutter, secret })),
  );
  if (cuts.length === 0) return [];
  const tiny = new Set(ordinary.tinySecrets().map(({ name }) => name));
  const held = keysIn(scopes.map(({ variables }) => variables));
  // A secret that has gone may have been tiny.
  const ofTiny = cuts.filter(({ secret }) => tiny.has(secret) || !held.has(secret));
  return [...new Set(ofTiny.map(({ cutter }) => cutter))];
}
