/**
 * A migration may take an instance to a version that has renamed or dropped a sensitive variable. The snapshot then lists the old
 * name, and all hiding treats the process as if it still declared it. Names hide what values cannot, such as a code of three digits.
 *
 * - A name is listed only while the instance has data under it or its source. The new version can take it back with `sensitive: false`.
 * - A name leaves the list when its variable gets an unrelated value, because the new version may use it for ordinary data.
 * - The list also has the names under which a tiny secret may have come back (copies.ts), each function that has taken
 *   a secret from its key or text, and each secret that a flow of another package has read (cut-secrets.ts). Those never leave it.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { SizedCache } from '../../../base/sized-cache.ts';
import { toPlainJson } from '../../../definitions/data/values/plain-json.ts';
import { isContext, type Value } from '../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { callsOf } from '../../../definitions/package/calls.ts';
import { ANYTHING, derivationsAt } from '../../../definitions/package/derivations.ts';
import {
  declaredSecretsOf,
  declaredSensitiveNames,
  namesComposedFrom,
  namesComputedFrom,
  openNamesOf,
  withSensitiveNames,
} from '../../../definitions/package/sensitive-names.ts';
import { mapLeaves } from '../messages/redactions.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { FormerName, FormerNames, Snapshot } from '../state/snapshot.ts';

/** The keys of results can become names, so a process may get any number of lists. The number is a guess. */
const MAX_CACHED_NAMES = 10_000;

const ofLists = new WeakMap<FormerNames, Map<ProcessDefinition, ProcessDefinition>>();
const extended = new WeakMap<ProcessDefinition, SizedCache<{ process: ProcessDefinition; length: number }>>();
const unguessed = new WeakMap<ProcessDefinition, ProcessDefinition>();
const composedNames = new WeakMap<ProcessDefinition, readonly string[]>();
const copiedFields = new WeakMap<ProcessDefinition, ReadonlyMap<string, string>>();

/** Returns the process with its former names, and with the names that it derives from them. It is for hiding, and never runs. */
export function withFormerNames(
  process: ProcessDefinition,
  former: FormerNames | undefined,
): ProcessDefinition {
  if (former === undefined) return process;
  return getOrAdd(
    getOrAdd(ofLists, former, () => new Map()),
    process,
    () => {
      const own = former.variables.filter(({ processId }) => processId === process.id);
      if (own.length === 0) return process;
      const [cache, key] = [
        getOrAdd(extended, process, () => new SizedCache(MAX_CACHED_NAMES)),
        JSON.stringify(own),
      ];
      const entry = cache.get(key) ?? {
        process: withNames(process, own),
        length: own.length + process.nodes.size,
      };
      cache.set(key, entry);
      return entry.process;
    },
  );
}

function withNames(process: ProcessDefinition, names: readonly FormerName[]): ProcessDefinition {
  const variables = new Map(process.variables);
  const hiddenNames = [...(process.hiddenNames ?? [])];
  const fields = new Map<string, string>();
  for (const { name, isComputed, copyOf } of names) {
    if (isComputed) hiddenNames.push(name);
    else variables.set(name, { name, type: null, isSensitive: true, isTransient: false });
    if (typeof copyOf?.field === 'string') fields.set(name, copyOf.field);
  }
  const declaring = { ...process, variables, hiddenNames };
  const derived = withSensitiveNames(new Map([[process.id, declaring]])).get(process.id);
  const hiding = {
    ...declaring,
    hiddenNames: [...new Set([...hiddenNames, ...(derived?.hiddenNames ?? [])])],
    sensitiveNames: new Set([...(process.sensitiveNames ?? []), ...(derived?.sensitiveNames ?? [])]),
  };
  copiedFields.set(hiding, fields);
  const certain = names.filter(({ copyOf }) => copyOf === undefined);
  if (certain.length === names.length) return hiding;
  unguessed.set(hiding, withFormerNames(process, { variables: certain }));
  const guessed = names.filter(({ copyOf }) => copyOf !== undefined);
  composedNames.set(hiding, [
    // Another process has computed these, and the list does not say how.
    ...guessed.flatMap(({ name, isComputed }) => (isComputed ? name : [])),
    ...namesComposedFrom(
      guessed.map(({ name }) => name),
      new Map([[process.id, declaring]]),
    ),
  ]);
  return hiding;
}

/** Returns the hidden variables that are computed from a guessed name, and are more than its copies. */
export function namesComposedFromGuesses(hiding: ProcessDefinition): readonly string[] {
  return composedNames.get(hiding) ?? [];
}

/** Takes out the names that the instance's turns have added, which are mostly guesses. */
export function withoutGuesses(hiding: ProcessDefinition): ProcessDefinition {
  return unguessed.get(hiding) ?? hiding;
}

/** Maps each name that holds a copy of a secret's field to the key of that field. */
export function copiedFieldsOf(hiding: ProcessDefinition): ReadonlyMap<string, string> | undefined {
  return copiedFields.get(hiding);
}

/** Returns the entries that make a name sensitive in all the processes. */
export function asCopyNames(
  name: string,
  field: string | null,
  processes: readonly ProcessDefinition[],
): readonly FormerName[] {
  return processes.map(({ id }) => ({ processId: id, name, isComputed: false, copyOf: { field } }));
}

/** Leaves out the names that are listed as copies already. */
export function newCopyNames(
  names: readonly FormerName[],
  former: FormerNames | undefined,
): readonly FormerName[] {
  if (names.length === 0) return names;
  const idOf = ({ processId, name }: FormerName): string => JSON.stringify([processId, name]);
  const listed = new Set(copyNamesIn(former).map(idOf));
  return names.filter((each) => !listed.has(idOf(each)));
}

export function copyNamesIn(former: FormerNames | undefined): readonly FormerName[] {
  return former?.variables.filter(({ copyOf }) => copyOf !== undefined) ?? [];
}

/** Adds the names of further copies, and those that called processes compute from them. */
export function withCopyNames(
  former: FormerNames | undefined,
  names: readonly FormerName[],
  root: ProcessDefinition,
  all: ReadonlyMap<string, ProcessDefinition> | undefined,
): FormerNames {
  const earlier = former?.variables ?? [];
  const added = withNamesInCalls([...earlier, ...names], root, all)
    .slice(earlier.length)
    .map((each) => ({ copyOf: { field: null }, ...each }));
  return { ...former, variables: [...earlier, ...added] };
}

/** Returns the process by whose names the scope's data is hidden. */
export function hidingProcessOf(scope: LiveScope): ProcessDefinition {
  let root = scope;
  while (root.parent !== null) root = root.parent;
  return withFormerNames(scope.graph.process, root.formerNames);
}

/** Lists the names that one version of a process hides, and that another would show: those among `held`, and those of copies. */
export function lostNames(
  from: ProcessDefinition,
  former: FormerNames | undefined,
  to: ProcessDefinition,
  held: ReadonlySet<string>,
): readonly FormerName[] {
  const hiding = withFormerNames(from, former);
  const settled = new Set([...declaredSensitiveNames([to]), ...openNamesOf(to)]);
  const declared = new Set(declaredSecretsOf(hiding));
  const own = copyNamesIn(former).filter(({ processId }) => processId === from.id);
  const copies = new Map(own.map(({ name, copyOf }) => [name, copyOf]));
  return [...new Set(declaredSensitiveNames([hiding]))]
    .filter((name) => (held.has(name) || copies.has(name)) && !settled.has(name))
    .map((name) => {
      const copyOf = copies.get(name);
      return { processId: to.id, name, isComputed: !declared.has(name), ...(copyOf && { copyOf }) };
    });
}

/**
 * Adds the names that the root's former names reach through calls, since `withFormerNames` sees only one process.
 * @param all the processes of the root's package. A call whose process is computed may run any of them.
 */
export function withNamesInCalls(
  variables: readonly FormerName[],
  root: ProcessDefinition,
  all: ReadonlyMap<string, ProcessDefinition> = new Map(),
): readonly FormerName[] {
  const sources = variables.filter(({ processId }) => processId === root.id).map(({ name }) => name);
  if (sources.length === 0) return variables;
  const processes = new Map([[root.id, root]]);
  // A map's iterator also visits the processes that are added meanwhile.
  for (const process of processes.values()) {
    for (const { kind, id } of callsOf(process)) {
      if (kind !== 'process') continue;
      for (const called of id === null ? all.values() : [all.get(id)])
        if (called) processes.set(called.id, called);
    }
  }
  if (processes.size === 1) return variables;
  // A name with a colon stands for a channel or a store.
  const reached = [...namesComputedFrom(sources, processes)].filter(
    (name) => name !== ANYTHING && !name.includes(':'),
  );
  const added = [...processes.values()].flatMap((process) => {
    const settled = [
      ...declaredSensitiveNames([withFormerNames(process, { variables })]),
      ...openNamesOf(process),
    ];
    return reached
      .filter((name) => !settled.includes(name))
      .map((name) => ({ processId: process.id, name, isComputed: true }));
  });
  return [...variables, ...added];
}

/** Collects the keys that have a value, at any depth. A whole snapshot is passed, so that no place for data is forgotten. */
export function keysIn(
  data: unknown,
  skipped?: ReadonlySet<string>,
  keys = new Set<string>(),
): ReadonlySet<string> {
  if (Array.isArray(data)) {
    for (const item of data) keysIn(item, skipped, keys);
  } else if (isContext(data as Value)) {
    for (const [key, inner] of Object.entries(data as object))
      if (inner !== null && skipped?.has(key) !== true) keysIn(inner, skipped, keys.add(key));
  }
  return keys;
}

/** Returns the former names that the instance still needs after a turn. */
export function formerNamesAfter(
  before: Snapshot,
  after: Snapshot,
  root: ProcessDefinition,
): FormerNames | undefined {
  const { formerNames } = before;
  // A part that is not loaded may need any of them.
  if (formerNames === undefined || after.tokens.some(({ loop }) => loop?.isParted === true))
    return formerNames;
  const { requests } = formerNames;
  const calls = [...after.waits.filter(({ kind }) => kind === 'call'), ...(after.interruptedCalls ?? [])];
  const variables = withoutReplaced(formerNames, before, after, root);
  if (requests && calls.some(({ id }) => id < requests.beforeId)) return { variables, requests };
  return variables.length === 0 ? undefined : { variables };
}

function withoutReplaced(
  former: FormerNames,
  before: Snapshot,
  after: Snapshot,
  root: ProcessDefinition,
): readonly FormerName[] {
  const hiding = withFormerNames(root, former);
  const [old = {}, now = {}] = [before.scopes[0]?.variables, after.scopes[0]?.variables];
  const replaced = former.variables
    .filter(
      ({ processId, name, copyOf }) =>
        processId === root.id && copyOf === undefined && isUnrelated(old[name] ?? null, now[name] ?? null),
    )
    .map(({ name }) => name)
    .filter((name) => !isComputedFrom(root, name, declaredSensitiveNames([hiding])));
  if (replaced.length === 0) return former.variables;
  const kept = Object.fromEntries(Object.entries(now).filter(([name]) => !replaced.includes(name)));
  const held = keysIn({ ...after, scopes: [kept, after.scopes.slice(1)] });
  return [
    ...former.variables.filter(({ processId }) => processId !== root.id),
    ...lostNames(root, former, root, held),
  ];
}

function isComputedFrom({ nodes }: ProcessDefinition, name: string, sources: readonly string[]): boolean {
  return [...nodes.values()]
    .flatMap(derivationsAt)
    .some(
      ({ names, reads, isOutward }) =>
        isOutward !== true && names.includes(name) && reads.some((read) => sources.includes(read)),
    );
}

/** Whether a variable has a new value that shares no scalar with its old one. */
function isUnrelated(old: Value, now: Value): boolean {
  if (now === old || now === null) return false;
  const earlier = new Set(scalarsIn(old));
  return !scalarsIn(now).some((scalar) => earlier.has(scalar));
}

function scalarsIn(value: Value): readonly string[] {
  const scalars: string[] = [];
  mapLeaves(value, '', (_, leaf) => {
    if (leaf !== null) scalars.push(toPlainJson(leaf));
    return leaf;
  });
  return scalars;
}
