/**
 * Gives a migrated instance the aliases under which the new version looks for it.
 *
 * K1 The instance and its open waits keep their old aliases, because senders and other versions may still use them.
 * K2 An alias that is computed like an old one, wherever the instance has been, gets the values of that one.
 * K3 Any other alias is computed again if its variables are known to be unchanged. Otherwise it gets a warning.
 * K4 A new value that could take another instance's messages needs a person's consent.
 * K5 A key stays secret, and becomes so if the new version computes it from a secret.
 */
import { callsChanging } from '../../../definitions/model/constant-values.ts';
import type { AliasDefinition } from '../../../definitions/model/model.ts';
import { aliasKeyText, aliasText, registerAliases } from '../data/aliases.ts';
import { shareAlias } from '../data/correlation.ts';
import { evaluateSoFar, siteOf } from '../data/evaluate.ts';
import { lookUp } from '../data/scope-variables.ts';
import { causeOf } from '../secrets/site-marks.ts';
import { BUSINESS_KEY } from '../state/called-instance.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Step } from '../state/step.ts';
import {
  formOf,
  laterPlaces,
  messageFormsOf,
  receiverAt,
  takesMessages,
  type KeyPlace,
  type Receiver,
} from './key-places.ts';
import { passedSteps } from './notes/passed-steps.ts';
import type { Progress } from './notes/progress.ts';
import { changeSince } from './past-work.ts';
import type { ProcessPairs } from './processes.ts';
import { historyOf } from './read-history.ts';
import { keyWarning, type MigrationWarning } from './reasons.ts';

/** A null value means that the element takes the value which the instance already has. */
type Computed = { readonly value: string | null } | { readonly doubt: string };

export class KeyMigration {
  readonly #step: Step;
  readonly #next: Step;
  readonly #pairs: ProcessPairs;
  readonly #useCurrent: readonly string[];
  readonly #warnings: MigrationWarning[] = [];

  constructor(step: Step, next: Step, pairs: ProcessPairs, useCurrent: readonly string[]) {
    this.#step = step;
    this.#next = next;
    this.#pairs = pairs;
    this.#useCurrent = useCurrent;
  }

  /** Registers the new aliases, and returns the warnings. @throws NeedsHistory */
  carry(places: readonly KeyPlace[]): readonly MigrationWarning[] {
    const namesIn = (side: 'old' | 'now'): ReadonlySet<string> =>
      new Set(places.flatMap((place) => place[side].aliases.map(({ name }) => name)));
    for (const name of namesIn('now')) {
      const oldName = [name, ...namesIn('old')].find((each) =>
        places.every(({ old, now }) => formIn(old, each) === formIn(now, name)),
      );
      if (oldName === undefined) this.#computeAgain(places, name);
      else this.#copy(places, oldName, name);
      this.#checkUnique(places, name);
    }
    return this.#warnings;
  }

  /** A stored alias stays as unique as it was at the element that first registered it. */
  #checkUnique(places: readonly KeyPlace[], name: string): void {
    const [first] = places.flatMap(({ old }) => aliasIn(old, name) ?? []);
    const place = places.find(
      ({ old, now }) => aliasIn(now, name)?.isUnique && !aliasIn(old, name)?.isUnique,
    );
    if (
      place !== undefined &&
      first?.isUnique === false &&
      this.#step.aliases.some((each) => each.name === name)
    )
      this.#warn(
        place,
        name,
        'was not unique when the instance got it, so a second instance with its value may start',
      );
  }

  #copy(places: readonly KeyPlace[], oldName: string, name: string): void {
    const hasLaterValues = places.some(
      ({ now, isStart }) => !isStart && hasOwnValue(now, aliasIn(now, name)),
    );
    for (const place of places) {
      const alias = aliasIn(place.now, name);
      if (alias === undefined) continue;
      const held = (place.wait ?? this.#step).aliases.filter((each) => each.name === oldName);
      for (const { value, isSecret } of place.isStart && hasLaterValues ? held.slice(0, 1) : held)
        this.#register(place, alias, value, isSecret);
    }
  }

  #computeAgain(places: readonly KeyPlace[], name: string): void {
    const users = this.#pairs.all.flatMap(laterPlaces).filter(({ now }) => aliasIn(now, name));
    const earlier = this.#step.aliases.filter((each) => each.name === name).map(({ value }) => value);
    const passed = places.filter(({ wait }) => wait === undefined);
    const isPastAlike = passed.every(({ old, now }) => formIn(old, name) === formIn(now, name));
    let latest = isPastAlike ? earlier.at(-1) : undefined;
    for (const place of places) {
      const alias = aliasIn(place.now, name);
      if (alias === undefined || (isPastAlike && formIn(place.old, name) === formIn(place.now, name)))
        continue;
      if (place.wait === undefined && !place.isStart && !leavesValue(place.now, alias, users)) continue;
      const computed = this.#compute(place, alias);
      const value = 'doubt' in computed ? undefined : (computed.value ?? latest);
      const doubt = 'doubt' in computed ? computed.doubt : this.#riskOf(place, alias, value, users);
      if (doubt !== null) {
        const effect = alias.isUnique ? ', and a second instance may start' : '';
        this.#warn(
          place,
          name,
          `cannot be computed again, so messages may not find the instance${effect}: ${doubt}`,
        );
      }
      latest = doubt === null ? value : undefined;
      if (latest !== undefined) this.#register(place, alias, latest);
    }
    const [first, old] = [places.find(({ now }) => aliasIn(now, name)), earlier.at(-1)];
    if (isPastAlike || first === undefined || latest === undefined || (old ?? latest) === latest) return;
    this.#makeLatest(name, latest);
    this.#warn(
      first,
      name,
      'has another value in the new version; open waits take both values, and later waits only the new one',
    );
  }

  /** Says why a value needs consent (K4), or returns null. */
  #riskOf(
    place: KeyPlace,
    { name }: AliasDefinition,
    value: string | undefined,
    users: readonly KeyPlace[],
  ): string | null {
    if (value === undefined || this.#useCurrent.includes(name)) return null;
    const consent = `accept the new value with --use-current ${name}`;
    const oldNames = (place.wait ? [place] : users).flatMap((user) => namesReadAlike(user, name));
    const quoted = (place.wait ?? this.#step).aliases.filter((each) => oldNames.includes(each.name));
    if (quoted.length > 0 && quoted.every((each) => each.value !== value))
      return `it would get another value, but messages are read as before, so senders may still quote the old one; if they do not, ${consent}`;
    return null;
  }

  /** A wait without a value of its own takes the last one of its name. */
  #makeLatest(name: string, value: string): void {
    const { aliases } = this.#next;
    const index = aliases.findIndex((each) => each.name === name && each.value === value);
    aliases.push(...aliases.splice(index, 1));
  }

  #compute(place: KeyPlace, { expression }: AliasDefinition): Computed {
    const { wait, now, pair } = place;
    const scope = this.#scopeOf(place);
    if (callsChanging(expression.tree)) return { doubt: 'its expression gives another value each time' };
    for (const name of expression.names) {
      if (scope.graph !== pair.to || (lookUp(scope, name) ?? null) === null) {
        if (wait === undefined) return { doubt: `the instance has not kept ${name}` };
      } else if (!this.#useCurrent.includes(name) && !this.#isUnchanged(place, name))
        return {
          doubt: `${name} may have changed since; check it, and accept it with --use-current ${name}`,
        };
    }
    try {
      const key = aliasText(evaluateSoFar(this.#next, siteOf(scope, now.id), expression));
      if (key.kind === 'text') return { value: key.text };
      if (key.kind === 'invalid') return { doubt: `its value ${key.reason}` };
      return place.isStart ? { doubt: 'its value is null' } : { value: null };
    } catch (error) {
      if (!(error instanceof ElementFailure)) throw error;
      return { doubt: `its expression fails with ${error.code}` };
    }
  }

  #isUnchanged({ pair: { from }, old, wait, isStart }: KeyPlace, name: string): boolean {
    const step = this.#step;
    const id = wait === undefined ? old.id : step.holderOf(wait).elementId;
    const history = historyOf(step);
    const trails = history?.trails.get(from === step.root.graph ? null : from.process.id);
    // The history has no entry for a gateway, which began after the start at any rate.
    const [started = 0] = history?.firstCompleted.values() ?? [];
    const since = isStart ? undefined : (trails?.get(id)?.get('entered')?.[0] ?? started);
    return changeSince(step, from, id, name, from.process.id, since) === 'unchanged';
  }

  #scopeOf({ wait }: KeyPlace): LiveScope {
    return wait === undefined ? this.#next.root : this.#next.scopeOf(wait);
  }

  #register(place: KeyPlace, alias: AliasDefinition, value: string, wasSecret = false): void {
    const [step, next] = [this.#step, this.#next];
    const { name } = alias;
    const isSecret =
      wasSecret ||
      next.aliases.some((each) => each.name === name && each.value === value && each.isSecret) ||
      causeOf(siteOf(this.#scopeOf(place), place.now.id), alias.expression) !== null;
    const key = { name, value, ...(isSecret && { isSecret }) };
    const isTaken = alias.isUnique && next.context.takenAliases?.has(aliasKeyText(key)) === true;
    if (isTaken)
      this.#warn(
        place,
        name,
        'is unique, and another instance has its value, so messages may find both; if one is a duplicate, cancel it',
      );
    if (place.isStart && alias === place.now.aliases[0] && hasOtherBusinessKey(step, place.old, value))
      this.#warn(
        place,
        name,
        'is the business key of new instances, but lists still find this one by its old business key',
      );
    registerAliases(
      next,
      next.root,
      place.now.id,
      [isTaken ? { ...alias, isUnique: false } : alias],
      [key],
      false,
    );
    const wait = place.wait && next.waits.get(place.wait.id);
    if (wait !== undefined && takesMessages(wait) && !shareAlias(wait.aliases, [key]))
      next.replaceWait({ ...wait, aliases: [...wait.aliases, key] });
  }

  #warn({ pair, now }: KeyPlace, name: string, fact: string): void {
    this.#warnings.push(keyWarning(pair.to, now.id, `the correlation key ${name} of ${now.id} ${fact}`));
  }
}

/** Warns of the aliases that the instance lacks because only a new step, which it has passed, computes them. @throws NeedsHistory */
export function skippedKeys(next: Step, processes: readonly Progress[]): readonly MigrationWarning[] {
  return processes.flatMap((progress) =>
    passedSteps(progress).flatMap((node) =>
      receiverAt(node)
        .aliases.filter(({ name }) => !next.aliases.some((held) => held.name === name))
        .map(
          ({ name }) =>
            `the instance lacks the correlation key ${name}, because it has passed the new step ${node.id}`,
        )
        .map((message) => keyWarning(progress.graph, node.id, message)),
    ),
  );
}

function aliasIn({ aliases }: Receiver, name: string): AliasDefinition | undefined {
  return aliases.find((alias) => alias.name === name);
}

function formIn(receiver: Receiver, name: string): string | undefined {
  const alias = aliasIn(receiver, name);
  return alias && formOf(alias.expression, receiver.source?.variable);
}

/** Whether a wait that has ended has computed a value of its own, which still matters. */
function leavesValue(wait: Receiver, alias: AliasDefinition, users: readonly KeyPlace[]): boolean {
  return hasOwnValue(wait, alias) && (alias.isUnique || users.some(({ now }) => now.id !== wait.id));
}

function hasOwnValue({ source }: Receiver, alias: AliasDefinition | undefined): boolean {
  const ofMessage = [source?.variable, 'payload', 'header', 'event'];
  return alias?.expression.names.some((name) => !ofMessage.includes(name)) === true;
}

/** Lists the old aliases that are read from the same part of a message as a new one. */
function namesReadAlike({ old, now }: KeyPlace, name: string): readonly string[] {
  const form = messageFormsOf(now)[now.aliases.findIndex((alias) => alias.name === name)];
  const oldForms = messageFormsOf(old);
  return old.aliases.flatMap((alias, index) => (oldForms[index] === form ? alias.name : []));
}

/** The first alias is stored as the business key, which never changes (commit/write/search-columns.ts). */
function hasOtherBusinessKey({ root, aliases }: Step, start: Receiver, value: string): boolean {
  if (typeof lookUp(root, BUSINESS_KEY) === 'string') return false;
  return (aliases.find(({ name }) => name === start.aliases[0]?.name)?.value ?? value) !== value;
}
