/**
 * Compares the keys by which instances are found. All versions of a module share them, by name and value, and an instance keeps
 * the values that its own version has computed.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { startPointsOf, type AliasDefinition, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { normalForm } from '../../model/variables/normal-form.ts';
import { differences, type Conflict } from './conflict.ts';
import { hasChangedSource, sourcesOfKey, type KeySources } from './key-sources.ts';
import { formOfKey, formOfVariable, messageNamesOf } from './normal-forms.ts';
import { incomingChannels, receiversOf, sampleTypeOf, type Receiver, type Route } from './receivers.ts';

const BUSINESS_KEY = 'businessKey';

export function* conflictsOfKeys(before: PackageModel, after: PackageModel): Steps<readonly Conflict[]> {
  const conflicts = [ofLabels(before, after)];
  const startsOf = ({ processes }: PackageModel, process?: ProcessDefinition): readonly Receiver[] =>
    process === undefined ? [] : receiversOf(process, processes).filter(({ isStart }) => isStart);
  for (const { routes } of incomingChannels(before, after))
    for (const route of routes)
      for (const old of route.old) {
        yield;
        const hasMoved = old.isStart && route.next[0]?.isStart !== true;
        conflicts.push(
          ...ofReceiver(
            old,
            hasMoved ? startsOf(after, after.processes.get(old.process.id)) : successorsOf(old, route),
          ),
        );
        conflicts.push(...ofOtherReadings(old, route));
      }
  for (const process of before.processes.values()) {
    yield;
    const next = after.processes.get(process.id);
    const [old, successor] = [startsOf(before, process), startsOf(after, next)].map((starts) =>
      starts.find(({ source }) => source === null),
    );
    if (old !== undefined && successor !== undefined) conflicts.push(...ofReceiver(old, [successor]));
    const isRenamedTimer =
      next === undefined &&
      skipsOverlap(process) &&
      [...after.processes.values()].some((each) => !before.processes.has(each.id) && skipsOverlap(each));
    const mismatches = differences([
      isRenamedTimer && 'the process has another id, so "overlap: skip" does not see its running instance',
      next !== undefined &&
        (formOfVariable(process, BUSINESS_KEY) !== '' ||
          startsOf(before, process).some(({ aliases }) => aliases.length > 0)) &&
        formOfVariable(process, BUSINESS_KEY) !== formOfVariable(next, BUSINESS_KEY) &&
        `the business key, the variable "${BUSINESS_KEY}", is set in another way`,
    ]);
    conflicts.push({
      kind: 'key',
      name: process.id,
      processId: process.id,
      mismatches,
      place: next?.place ?? {},
    });
  }
  return conflicts.filter(({ mismatches }) => mismatches.length > 0);
}

/** Two versions with the same `channels.yaml` and the same result here have no conflict of keys or receivers. */
export function formOfReceivers({ processes }: PackageModel): string {
  return JSON.stringify(
    [...processes.values()].map((process) => [
      process.id,
      skipsOverlap(process),
      formOfVariable(process, BUSINESS_KEY),
      receiversOf(process, processes).map((each) => [
        each.isStart,
        each.source?.channel,
        sampleTypeOf(each),
        formOf(each),
        keysOf(each).map(({ sources }) => sources),
      ]),
    ]),
  );
}

/** Lists the receivers that may stand for an old one. A wait whose keys another old wait had stands for that one. */
export function successorsOf(receiver: Receiver, { old, next }: Route): readonly Receiver[] {
  const alike = next.filter(({ isStart }) => isStart === receiver.isStart);
  const own = alike.filter(({ process }) => process.id === receiver.process.id);
  const candidates = own.length > 0 ? own : alike;
  const twins = candidates.filter((each) => formOf(each) === formOf(receiver));
  const unchanged = twins.find((each) => !changesOf(receiver, each).some(Boolean)) ?? twins[0];
  if (unchanged !== undefined) return [unchanged];
  if (receiver.isStart || next.length >= old.length) return candidates;
  const known = new Set(old.map(formOf));
  return candidates.filter((each) => !known.has(formOf(each)));
}

/** Names the keys that a start or a wait computes in another way, while messages still look for them as before. */
export function oneSidedKeys(
  before: PackageModel,
  old: Receiver,
  after: PackageModel,
  next: Receiver,
): readonly string[] {
  // The wait for a start's key may be in a called flow.
  const lookupsOf = ({ processes }: PackageModel, receiver: Receiver, name: string): readonly string[] =>
    (receiver.isStart ? [...processes.values()].flatMap((each) => receiversOf(each)) : [receiver])
      .filter(({ isStart }) => !isStart)
      .flatMap(keysOf)
      .flatMap((key) => (key.name === name ? key.lookup : []));
  return keysOf(old)
    .filter((key) => keysOf(next).some((each) => each.name === key.name && hasOtherValue(key, each)))
    .map(({ name }) => name)
    .filter((name) => {
      const known = new Set(lookupsOf(before, old, name));
      return lookupsOf(after, next, name).some((lookup) => known.has(lookup));
    });
}

/** Only lint can see this change, because an engine compares the versions of one module. */
function ofLabels({ identity: old }: PackageModel, { identity: next }: PackageModel): Conflict {
  const mismatches = differences(
    (['tenant', 'module'] as const).map(
      (label) => old[label] !== next[label] && `the label "${label}" is now ${quoteText(next[label])}`,
    ),
  );
  return { kind: 'module', name: old.module, processId: null, isOfSenders: true, mismatches, place: {} };
}

function ofReceiver(old: Receiver, successors: readonly Receiver[]): readonly Conflict[] {
  const conflicts = successors.map((next) => conflictAt(old, next, changesOf(old, next)));
  return conflicts.toSorted((one, other) => one.mismatches.length - other.mismatches.length).slice(0, 1);
}

/** The expressions of all waits are tried on each message, so a further one for the same key may find another old instance. */
function ofOtherReadings(old: Receiver, route: Route): readonly Conflict[] {
  if (old.isStart || !route.next.some((each) => formOf(each) === formOf(old))) return [];
  const known = new Set(route.old.flatMap(keysOf).map(({ lookup }) => lookup));
  return route.next.flatMap((next) =>
    keysOf(next)
      .filter(
        ({ name, lookup }) =>
          !next.isStart && !known.has(lookup) && old.aliases.some((each) => each.name === name),
      )
      .map(({ name }) =>
        conflictAt(old, next, [`a further wait reads the correlation key ${quoteText(name)} in another way`]),
      ),
  );
}

function conflictAt(
  { process, node, isStart, aliases }: Receiver,
  next: Receiver,
  changes: readonly (string | false)[],
): Conflict {
  const isHeldToEnd = isStart || aliases.some(({ isUnique }) => isUnique);
  return {
    kind: 'key',
    name: process.id,
    processId: process.id,
    nodeId: isHeldToEnd ? undefined : node.id,
    mismatches: differences(changes),
    place: next.aliases[0]?.place ?? next.node.place,
  };
}

function changesOf(old: Receiver, next: Receiver): readonly (string | false)[] {
  const [keys, newKeys] = [keysOf(old), keysOf(next)];
  const added = newKeys.filter(({ name }) => !keys.some((key) => key.name === name));
  const changes = keys.flatMap((key) => {
    const kept = newKeys.find(({ name }) => name === key.name);
    const twin = added.find(({ value }) => value === key.value) ?? added[0];
    const hint = twin === undefined ? '' : ` (there is ${quoteText(twin.name)} instead)`;
    const change = kept === undefined ? `is gone${hint}` : changeOf(key, kept);
    return change === null ? [] : `the correlation key ${quoteText(key.name)} ${change}`;
  });
  if (changes.length > 0 || !old.isStart) return changes;
  const [[first], [newFirst]] = [keys, newKeys];
  return [
    ...added.map(
      ({ name, isUnique }) =>
        isUnique && `the unique correlation key ${quoteText(name)} is new, and no old instance holds it`,
    ),
    first !== undefined &&
      newFirst !== undefined &&
      first.value !== newFirst.value &&
      formOfVariable(old.process, BUSINESS_KEY) === '' &&
      `the business key, which is the first correlation key, was ${quoteText(first.name)} and is now ${quoteText(newFirst.name)}`,
  ];
}

function changeOf(old: Key, next: Key): string | null {
  if (hasOtherValue(old, next) || old.lookup !== next.lookup) {
    const [was = '', is = ''] = [old, next].map(({ expression, messageExpression }) =>
      quoteText((old.lookup === next.lookup ? expression : (messageExpression ?? expression)).text),
    );
    return was === is ? 'reads a variable that is set in another way' : `was ${was}, and is now ${is}`;
  }
  if (old.isUnique !== next.isUnique)
    return old.isUnique ? 'is no longer unique' : 'is now unique, but only among new instances';
  if (old.isMulti && !next.isMulti) return 'is no longer "multi"';
  return old.isUnique && old.onConflict !== next.onConflict
    ? `now has "on-conflict: ${next.onConflict}"`
    : null;
}

function hasOtherValue(old: Key, next: Key): boolean {
  return old.value !== next.value || hasChangedSource(old.sources, next.sources);
}

interface Key extends AliasDefinition {
  /** The normal form of the instance's value. */
  readonly value: string;
  readonly sources: KeySources;
  /** The normal form of the name and value by which a message looks for the instance. */
  readonly lookup: string;
}

const knownKeys = new WeakMap<Receiver, readonly Key[]>();
const knownForms = new WeakMap<Receiver, string>();

function keysOf(receiver: Receiver): readonly Key[] {
  return getOrAdd(knownKeys, receiver, () =>
    receiver.aliases.map((alias) => ({
      ...alias,
      value: formOfKey(receiver, alias.expression),
      sources: sourcesOfKey(receiver, alias.expression),
      lookup: normalForm(
        [alias.name, alias.messageExpression ?? alias.expression],
        messageNamesOf(receiver, alias),
      ),
    })),
  );
}

function formOf(receiver: Receiver): string {
  return getOrAdd(knownForms, receiver, () =>
    JSON.stringify(
      keysOf(receiver).map((key) => [key.value, key.lookup, key.isUnique, key.isMulti, key.onConflict]),
    ),
  );
}

function skipsOverlap(process: ProcessDefinition): boolean {
  return startPointsOf(process).some(({ event }) => event.kind === 'timer' && event.skipsOverlap === true);
}
