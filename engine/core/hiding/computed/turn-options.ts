/** Decides which options a turn lists in its snapshot (listed-options.ts). */
import { ownProperty, type Value } from '../../../../definitions/data/values/value.ts';
import type { Effect, WarningEffect } from '../../state/effect.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { NamedValue, Snapshot } from '../../state/snapshot.ts';
import {
  dataOfPart,
  dataOutsideParts,
  NO_NAMES,
  readingOf,
  requestsIn,
  shownTextOf,
} from '../quoted-values.ts';
import { hasTransientIn } from '../scope-names.ts';
import { runsIn } from '../short-fields.ts';
import { ANY_OPTION, dataIn, isOption, MAX_OPTIONS, type ChosenOption } from './listed-options.ts';

interface Turn {
  readonly before: Snapshot;
  readonly snapshot: Snapshot;
  readonly effects: readonly Effect[];
  readonly scopes: readonly LiveScope[];
}

export interface TurnOptions {
  /** The entries of the earlier options, and of those that the turn has added. */
  readonly known: readonly NamedValue[];
  /** The snapshot keeps these, even if no earlier call or loop is open. */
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
  // An option from a variable must not outlast that data.
  const requests = requestsIn(turn.effects);
  let text: string | undefined;
  const isNeeded = ([entry]: NamedValue): boolean => {
    const data = dataIn(entry);
    if (data === null || (requests.length > 0 && added.has(entry))) return true;
    return (text ??= readingOf([storedIn(turn.snapshot), requests], turn.effects).readable).includes(data);
  };
  const known = [...entries.values()];
  return { known, lasting: known.filter(isNeeded), warnings };
}

function storedIn(snapshot: Snapshot): Value {
  return [dataOutsideParts(snapshot), (snapshot.parts ?? []).map(dataOfPart)] as Value;
}

/** Returns a test for the options that are surely not transient. A stored table may have the digits of a transient value. */
function keepingTestOf({ snapshot, scopes }: Turn): (option: ChosenOption) => boolean {
  const transient = scopes.map(({ graph, variables }) =>
    graph.transientVariables.map((name) => ownProperty(variables, name) ?? null),
  );
  const squeezed = shownTextOf(transient, NO_NAMES)
    .split('\0')
    .map((text) => runsIn(text).join(''));
  let stored: ReadonlySet<string> | undefined;
  return ({ text, origin }) =>
    origin !== 'data' ||
    text === null ||
    ((stored ??= new Set(shownTextOf(storedIn(snapshot), NO_NAMES).split('\0'))).has(text) &&
      !(/^\d{6,}$/.test(text) && squeezed.some((each) => each.includes(text))));
}
