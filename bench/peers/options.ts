/** The command line of `bench:peers`. */
import { tmpdir } from 'node:os';
import {
  flag,
  listOf,
  oneOf,
  option,
  optional,
  readArguments,
  repeated,
  wholeNumber,
} from '../harness/arguments.ts';
import { peerNames, settingsOf, type Settings } from './settings.ts';

const MEASUREMENTS = ['throughput', 'oneAtATime', 'pickUp'] as const;

const OPTIONS = {
  peers: option(listOf(oneOf(peerNames)), peerNames.join(), 'the systems to compare'),
  measure: option(listOf(oneOf(MEASUREMENTS)), MEASUREMENTS.join(), 'the measurements'),
  workers: option(listOf(wholeNumber), '16,64', "numbers of workers; ratios use each peer's best"),
  seconds: option(wholeNumber, '8', 'the length of each measurement'),
  'warm-up': option(wholeNumber, '12', 'seconds of load before each measurement'),
  'pick-ups': option(wholeNumber, '200', 'the units that pickUp sends'),
  'commit-delay': optional(wholeNumber, "microseconds added to each flush of PostgreSQL's WAL"),
  'five-calls': optional(wholeNumber, 'send orders of so many bytes through five calls; not for queues'),
  'read-body': flag('each of the five calls reads every field of the order'),
  settings: option(parseSettings, '{}', 'overrides of settings.ts, such as {"pg-boss":{"batchSize":50}}'),
  'engine-env': repeated(parsePair, 'KEY=VALUE, a setting of the engine; may be repeated'),
  'data-dir': option(String, tmpdir(), "a folder on a disk, for Restate's data"),
};

export type Options = ReturnType<typeof readArguments<typeof OPTIONS>>;

export function readOptions(): Options {
  return readArguments('npm run bench:peers -- [options]', OPTIONS);
}

export function overridesFor(peer: string, options: Options): Settings {
  const fiveCallBytes = options['five-calls'];
  return {
    ...(fiveCallBytes === undefined ? {} : { fiveCallBytes }),
    ...(options['read-body'] ? { readBody: true } : {}),
    ...options.settings[peer],
  };
}

function parseSettings(text: string): Readonly<Record<string, Settings>> {
  const settings = JSON.parse(text) as Record<string, Settings>;
  for (const [peer, overrides] of Object.entries(settings)) settingsOf(peer, 1, overrides);
  return settings;
}

function parsePair(pair: string, name: string): readonly [string, string] {
  const at = pair.indexOf('=');
  if (at < 1) throw new Error(`${name} must have the form KEY=VALUE, not "${pair}"`);
  return [pair.slice(0, at), pair.slice(at + 1)];
}
