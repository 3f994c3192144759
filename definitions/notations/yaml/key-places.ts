/** Every YAML file of a package refuses an unknown key in these words, which say where the key belongs or what was meant. */
import { editDistance, nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';

/** A place is described as in "it belongs under task", and has the keys that may stand there. */
export type KeyPlace = readonly [where: string, keys: readonly string[]];

export interface KeyHelp {
  /** The mapping could still take these keys. */
  readonly free: readonly string[];
  /** The key may belong to one of these places, the likeliest first. */
  readonly places: readonly KeyPlace[];
  /** The reader has its own advice for this key. */
  readonly hint?: string | null;
  readonly show?: (key: string) => string;
}

/** A longer list would bury the message. */
const MAX_LISTED = 20;

export function unknownKeyMessage(key: string, what: string, help: KeyHelp): string {
  const advice = help.hint ?? adviceFor(key, help);
  return `${quoteText(key)} is not a key of ${what}${advice === null ? '' : `; ${advice}`}`;
}

function adviceFor(key: string, { free, places, show = String }: KeyHelp): string | null {
  const near = nearestName(key, free);
  const homes = places.filter(([, keys]) => keys.includes(key)).map(([where]) => where);
  if (homes.length > 0) return `it belongs ${homes.slice(0, 2).join(', or ')}`;
  if (near !== null) return `the nearest is ${show(near)}`;
  for (const [where, keys] of places) {
    const meant = nearestName(key, keys);
    if (meant !== null && editDistance(key, meant) === 1)
      return `the nearest is ${show(meant)}, which belongs ${where}`;
  }
  return free.length === 0 || free.length > MAX_LISTED ? null : `its keys are ${free.join(', ')}`;
}
