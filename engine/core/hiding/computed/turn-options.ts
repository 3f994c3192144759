/** Decides which options a turn lists in its snapshot (listed-options.ts). */
import { ownProperty } from '../../../../definitions/data/values/value.ts';
import type { WarningEffect } from '../../state/effect.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { NamedValue, Snapshot } from '../../state/snapshot.ts';
import { NO_NAMES, shownTextOf } from '../quoted-values.ts';
import { hasTransientIn, namesIn } from '../scope-names.ts';
import { runsIn } from '../short-fields.ts';
import { variablesByScope } from '../snapshot-values.ts';
import { ANY_OPTION, isOption, MAX_OPTIONS, type ChosenOption } from './listed-options.ts';

interface Turn {
  readonly before: Snapshot;
  readonly snapshot: Snapshot;
  readonly scopes: readonly LiveScope[];
}

export interface TurnOptions {
  /** The entries of the earlier options, and of those that the turn has added. */
  readonly entries: readonly NamedValue[];
  readonly warnings: readonly WarningEffect[];
}

export function optionsOfTurn(turn: Turn, added: ReadonlyMap<string, ChosenOption> = new Map()): TurnOptions {
  const entries = new Map((turn.before.quotedValues ?? []).filter(isOption).map((each) => [each[0], each]));
  const warnings: WarningEffect[] = [];
  const fresh = [...added].filter(([entry]) => !entries.has(entry));
  const mayKeep = fresh.length > 0 && hasTransientIn(turn.scopes) ? keepingTestOf(turn) : () => true;
  // Listing only some options of a choice would hide the answers to the others in another way.
  const unlisted = new Set(fresh.flatMap(([, option]) => (mayKeep(option) ? [] : option.elementId)));
  for (const [entry, { secret: variable, processId, elementId }] of fresh) {
    const key = entries.size < MAX_OPTIONS && !unlisted.has(elementId) ? entry : ANY_OPTION;
    if (entries.has(key)) continue;
    entries.set(key, [key, variable]);
    const detail = { processId, variable };
    if (key === ANY_OPTION) warnings.push({ kind: 'warning', event: 'optionsUnlisted', elementId, detail });
  }
  return { entries: [...entries.values()], warnings };
}

/** Returns a test for the options that are surely not transient. */
function keepingTestOf({ snapshot, scopes }: Turn): (option: ChosenOption) => boolean {
  const values = scopes.map(({ graph, variables }) =>
    graph.transientVariables.map((name) => ownProperty(variables, name) ?? null),
  );
  const transient = new Set(shownTextOf(values, NO_NAMES).split('\0'));
  const squeezed = [...transient].map((text) => runsIn(text).join('')).join('\0');
  const ordinary = new Set(
    shownTextOf(snapshot.scopes[0]?.variables, namesIn(scopes[0] ?? null)).split('\0'),
  );
  const stored = new Set(shownTextOf([...variablesByScope(snapshot).values()], NO_NAMES).split('\0'));
  return ({ text, origin }) => {
    if (origin === 'constant' || text === null) return true;
    // The selected row of a stored table may have the digits of a transient value.
    if (/^\d{6,}$/.test(text) && squeezed.includes(text)) return false;
    return ordinary.has(text) || (!transient.has(text) && (origin === 'calculation' || stored.has(text)));
  };
}
