/** Decides which options a turn lists in its snapshot (listed-options.ts). */
import { ownProperty, type Value } from '../../../../definitions/data/values/value.ts';
import type { WarningEffect } from '../../state/effect.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { NamedValue, Snapshot } from '../../state/snapshot.ts';
import { dataOfPart, dataOutsideParts, NO_NAMES, shownTextOf } from '../quoted-values.ts';
import { hasTransientIn } from '../scope-names.ts';
import { runsIn } from '../short-fields.ts';
import { ANY_OPTION, dataIn, isOption, MAX_OPTIONS, type ChosenOption } from './listed-options.ts';

interface Turn {
  readonly before: Snapshot;
  readonly snapshot: Snapshot;
  readonly scopes: readonly LiveScope[];
}

export interface TurnOptions {
  /** The entries of the earlier options, and of those that the turn has added. */
  readonly known: readonly NamedValue[];
  /** The snapshot keeps these. */
  readonly lasting: readonly NamedValue[];
  readonly warnings: readonly WarningEffect[];
}

export function optionsOfTurn(turn: Turn, added: ReadonlyMap<string, ChosenOption> = new Map()): TurnOptions {
  const entries = new Map((turn.before.quotedValues ?? []).filter(isOption).map((each) => [each[0], each]));
  const warnings: WarningEffect[] = [];
  const mayKeep = added.size > 0 && hasTransientIn(turn.scopes) ? keepingTestOf(turn) : () => true;
  for (const [entry, option] of added) {
    const key = entries.has(entry) || (entries.size < MAX_OPTIONS && mayKeep(option)) ? entry : ANY_OPTION;
    if (entries.has(key)) continue;
    const { secret: variable, processId, elementId } = option;
    entries.set(key, [key, variable]);
    if (key === ANY_OPTION)
      warnings.push({
        kind: 'warning',
        event: 'optionsUnlisted',
        elementId,
        detail: { processId, variable },
      });
  }
  const known = [...entries.values()];
  if (known.length === 0 || turn.snapshot.tokens.length > 0) return { known, lasting: known, warnings };
  // No answer comes to an instance that has ended, so it keeps no data that it has cleared.
  const stored = storedTextOf(turn.snapshot);
  return { known, lasting: known.filter(([entry]) => stored.includes(dataIn(entry) ?? '')), warnings };
}

function storedTextOf(snapshot: Snapshot): string {
  return shownTextOf([dataOutsideParts(snapshot), (snapshot.parts ?? []).map(dataOfPart)] as Value, NO_NAMES);
}

/** Returns a test for the options that are surely not transient. A stored table may have the digits of a transient value. */
function keepingTestOf({ snapshot, scopes }: Turn): (option: ChosenOption) => boolean {
  const values = scopes.map(({ graph, variables }) =>
    graph.transientVariables.map((name) => ownProperty(variables, name) ?? null),
  );
  const transient = new Set(shownTextOf(values, NO_NAMES).split('\0'));
  const squeezed = [...transient].map((text) => runsIn(text).join('')).join('\0');
  let stored: ReadonlySet<string> | undefined;
  return ({ text, origin }) => {
    if (origin === 'constant' || text === null) return true;
    if (transient.has(text) || (/^\d{6,}$/.test(text) && squeezed.includes(text))) return false;
    return origin === 'calculation' || (stored ??= new Set(storedTextOf(snapshot).split('\0'))).has(text);
  };
}
