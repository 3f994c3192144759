/** Builds the error message for an unknown key in a package's YAML files. It says where the key belongs, or suggests another. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { editDistance, nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { ANY_KEY, keysOf } from './schema.ts';

/** A location, worded for a message like "it belongs under task", and the keys that are allowed there. */
export type KeyPlace = readonly [where: string, keys: readonly string[]];

export type FileKind = 'package' | 'channels' | 'flow';

/** Authors may look for these keys in the wrong file. Keys with many meanings, such as `name`, are left out. */
const PLACES_BY_FILE: Readonly<Record<FileKind, readonly KeyPlace[]>> = {
  package: [
    [
      'at the top of package.yaml',
      [
        'labels',
        'dialect',
        'environment',
        'searchable',
        'retention',
        'on-incident',
        'history-time-to-live',
        'unbound-tasks',
        'listeners',
        'code-channel',
      ],
    ],
    ['under labels, in package.yaml', ['tenant', 'module', 'version']],
  ],
  channels: [
    ['at the top of channels.yaml', ['channels', 'services']],
    ['to a channel, in channels.yaml', ['transport', 'bind', 'codec', 'ack-mode', 'auth', 'task']],
    ['under task of a channel, in channels.yaml', ['effect', 'lock-duration', 'concurrency-key']],
  ],
  flow: [
    ['at the top of a flow', ['steps', 'variables', 'audit']],
    ['beside a call, in a flow', ['compensate', 'throws', 'retry', 'timeout']],
    ['beside a try, in a flow', ['on-error']],
    ['beside a start or wait, in a flow', ['alias', 'validators', 'on-validation', 'redactors']],
  ],
};

/** A file may have thousands of wrong keys, and the places are the same for all of them. */
const placesBySchema = new WeakMap<object, Map<string, readonly KeyPlace[]>>();

/** Lists the places inside the value at `path`, such as `under task.retry`. */
export function placesUnder(path: string, schema: object): readonly KeyPlace[] {
  const byPath = getOrAdd(placesBySchema, schema, () => new Map());
  return getOrAdd(byPath, path, () => findPlaces(path, schema));
}

function findPlaces(path: string, schema: object): readonly KeyPlace[] {
  const named = (of: unknown) => keysOf(of).filter(([key]) => key !== ANY_KEY);
  const own = named(schema);
  if (own.length > 0) {
    const deeper = own.flatMap(([key, inner]) => findPlaces(`${path}.${key}`, inner));
    return [[`under ${path}`, own.map(([key]) => key)], ...deeper];
  }
  const ofEntries = keysOf(schema).flatMap(([, entry]) => named(entry));
  return ofEntries.length === 0 ? [] : [[`under an entry of ${path}`, ofEntries.map(([key]) => key)]];
}

interface KeyHelp {
  /** The kind of file that has the key. If it is given, the advice may name another file. */
  readonly fileKind?: FileKind | undefined;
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

function adviceFor(key: string, { fileKind, free, places, show = String }: KeyHelp): string | null {
  const near = nearestName(key, free);
  const homes = [...new Set(places.filter(([, keys]) => keys.includes(key)).map(([where]) => where))];
  if (homes.length > 0) return `it belongs ${homes.slice(0, 2).join(', or ')}`;
  const isTypo = near !== null && editDistance(key, near) === 1;
  const elsewhere = fileKind === undefined || isTypo ? undefined : placeInOtherFile(key, fileKind);
  if (elsewhere !== undefined) return `it belongs ${elsewhere}`;
  if (near !== null) return `the nearest is ${show(near)}`;
  for (const [where, keys] of places) {
    const meant = nearestName(key, keys);
    if (meant !== null && editDistance(key, meant) === 1)
      return `the nearest is ${show(meant)}, which belongs ${where}`;
  }
  return free.length === 0 || free.length > MAX_LISTED ? null : `its keys are ${free.join(', ')}`;
}

function placeInOtherFile(key: string, fileKind: FileKind): string | undefined {
  const places = Object.entries(PLACES_BY_FILE).flatMap(([kind, rows]) => (kind === fileKind ? [] : rows));
  return places.find(([, keys]) => keys.includes(key))?.[0];
}
