/** Builds the error message for an unknown key in a package's YAML files. It says where the key belongs, or suggests another. */
import { editDistance, nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';

/** A location, worded for a message like "it belongs under task", and the keys that are allowed there. */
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

/** An error message lists at most this many allowed keys. */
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
