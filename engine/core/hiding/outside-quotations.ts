/**
 * No view can recognise a tiny secret, so a turn lists each text from outside that may quote one (quoted-values.ts), and each key
 * under which a copy may stand (copies.ts).
 *
 * - A program's texts can be guessed, so hiding only the true quotations would tell the secret. They are judged by their shape.
 * - What a person types cannot be guessed. It is withheld only if it has the secret itself.
 * - Nearly every sensitive object has a tiny field. So a field is not looked for in the input that brings it, and a bare value
 *   counts as its copy only if its key names the field.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import { namesWrittenBy, readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import {
  declaredSecretsOf,
  declaredSensitiveNames,
  mentionsOf,
  namesChangedIn,
  namesComputedIn,
  namesRenderedIn,
  openNamesOf,
} from '../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Snapshot, Wait } from '../state/snapshot.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { arrivalOf, type Arrival } from './arrivals.ts';
import { asCopy, copiesIn, isBare, isSmallNumber, textOfScalar, type Copy } from './copies.ts';
import { hidingProcessOf, keysIn } from './former-names.ts';
import { byShape, byValue, ShortWords, THREE_LETTERS, type TinySecret } from './lookalikes.ts';
import type { OrdinaryData } from './ordinary-data.ts';
import { shownTextOf } from './quoted-values.ts';
import { listed } from './short-fields.ts';
import { changedOf, tinySecretsIn } from './tiny-secrets.ts';

export interface Turn {
  readonly stimulus: Stimulus;
  readonly before: Snapshot;
  readonly after: Snapshot;
  readonly scopes: readonly LiveScope[];
  /** Holds the variables of each scope before the turn. */
  readonly earlier: ReadonlyMap<number, Context>;
  readonly ordinary: OrdinaryData;
}

/** If a result has more keys with copies, the variable that takes it is listed instead. The number is a guess. */
const MAX_KEYS = 100;

type Leaf = readonly [key: string | null, text: string];

export class OutsideQuotations {
  readonly #turn: Turn;
  readonly #processes: readonly ProcessDefinition[];
  readonly #hidden: ReadonlySet<string>;
  readonly #knownCopies: readonly Copy[];

  constructor(turn: Turn) {
    this.#turn = turn;
    this.#processes = [...new Set(turn.scopes.map(hidingProcessOf))];
    this.#hidden = new Set(declaredSensitiveNames(this.#processes));
    this.#knownCopies = copiesIn(turn.before.quotedValues ?? []);
  }

  /** Returns what the turn must add to the snapshot's list. */
  find(): readonly NamedValue[] {
    const arrival = arrivalOf(this.#turn.stimulus);
    const secrets = arrival === null ? [] : this.#secretsKnownTo(arrival);
    const isRelevant = arrival !== null && secrets.length > 0;
    const texts = isRelevant ? this.#textsOf(arrival, secrets) : [];
    const arrived = isRelevant && arrival.source !== 'start' ? this.#copiesOf(arrival, secrets) : [];
    // The turn may have entered a called process, which computes further variables.
    const copies = [...arrived, ...this.#computedFrom([...this.#knownCopies, ...arrived])];
    const known = new Set(this.#turn.before.quotedValues?.map(([text]) => text));
    return [
      ...texts,
      ...this.#codeOf(arrival),
      ...copies.map(asCopy).filter(([text]) => !known.has(text)),
      ...this.#titlesWith([...this.#knownCopies, ...copies]),
    ];
  }

  #secretsKnownTo({ source, requestKey = null }: Arrival): readonly TinySecret[] {
    const { ordinary } = this.#turn;
    const held = ordinary.tinySecrets();
    if (source === 'person') return held;
    if (source === 'start') {
      const declared = this.#processes.flatMap(declaredSecretsOf);
      return held.filter(({ name, field }) => field === null && declared.includes(name));
    }
    const isKnown = held.length > 0 && (requestKey === null || this.#mayHaveHeldSecret(requestKey));
    return [...(isKnown ? held : []), ...ordinary.formerSecrets(), ...this.#knownCopies.map(({ of }) => of)];
  }

  #mayHaveHeldSecret(requestKey: string): boolean {
    const { before, scopes } = this.#turn;
    const reads = this.#callsOf(requestKey).map(readsAndWrites);
    // A request from before a migration was built by another model.
    if (reads.length === 0 || reads.some(({ readsAll }) => readsAll) || before.formerNames?.requests)
      return true;
    const read = reads.flatMap(({ expressions }) => expressions.flatMap((each) => [...mentionsOf(each)]));
    return scopes.some((scope) => {
      const process = hidingProcessOf(scope);
      const isSecret = (name: string): boolean =>
        process.sensitiveNames?.has(name) === true ||
        tinySecretsIn(ownProperty(scope.variables, name) ?? null, process).length > 0;
      return read.some(isSecret);
    });
  }

  #callsOf(requestKey: string | null | undefined): readonly FlowNode[] {
    const call = waitsOf(this.#turn.before).find(
      (wait) => wait.kind === 'call' && wait.idempotencyKey === requestKey,
    );
    return call === undefined ? [] : this.#nodesOf(call);
  }

  #nodesOf({ elementId }: Wait): readonly FlowNode[] {
    return this.#processes.flatMap(({ nodes }) => nodes.get(elementId) ?? []);
  }

  #textsOf(
    { source, value, details = null }: Arrival,
    secrets: readonly TinySecret[],
  ): readonly NamedValue[] {
    const words = new ShortWords(secrets, source === 'person' ? byValue : byShape);
    const judged = new Set<string>();
    const quotationsIn = (data: Value): readonly NamedValue[] =>
      leavesOf(data, this.#hidden).flatMap(([, text]): readonly NamedValue[] => {
        const secret = isBare(text) || judged.has(text) ? undefined : words.firstIn(text);
        judged.add(text);
        return secret === undefined ? [] : [[text.toLowerCase(), secret.name]];
      });
    const arrived = quotationsIn([value, details]);
    if (arrived.length === 0) return arrived;
    // The same turn may have cut or changed such a text.
    const all = [...arrived, ...quotationsIn(this.#written())];
    if (source === 'start') return all;
    // A text that the instance already has was judged when it came.
    const old = new Set(shownTextOf([...this.#turn.earlier.values()], this.#hidden).split('\0'));
    return all.filter(([text]) => !old.has(text));
  }

  /** A handler may put the code into a variable. One that is only a small number counts as a copy instead. */
  #codeOf(arrival: Arrival | null): readonly NamedValue[] {
    const [code = '', [name = '']] = [arrival?.secretCode?.toLowerCase(), this.#hidden];
    if (/^(?:\p{Nd}{0,2}|\p{L}{1,2}|true|false)$/u.test(code)) return [];
    return [listed(code, name)];
  }

  #written(): readonly Context[] {
    return this.#turn.scopes.map(({ id, variables }) => changedOf(variables, this.#turn.earlier.get(id)));
  }

  #copiesOf({ source, value, requestKey }: Arrival, secrets: readonly TinySecret[]): readonly Copy[] {
    const grouping = source === 'person' ? byValue : byShape;
    const byField = new Map<string, TinySecret[]>();
    for (const secret of secrets) {
      // Three letters are found by their value, under any key.
      const field = secret.field === null || THREE_LETTERS.test(secret.text) ? '' : wordsOfKey(secret.field);
      getOrAdd(byField, field, () => []).push(secret);
    }
    const wordsByField = [...byField].map(([field, own]) => [field, new ShortWords(own, grouping)] as const);
    // A person's own number or Yes is no copy, but a reason may consist of the secret alone.
    const leaves = leavesOf(value, this.#hidden, source === 'person').filter(([, text]) => isBare(text));
    const found = new Map<string | null, TinySecret>();
    for (const [key, text] of leaves) {
      const named = wordsOfKey(key ?? '');
      for (const [field, words] of found.has(key) ? [] : wordsByField) {
        const secret = named.includes(field) ? words.firstIn(text) : undefined;
        if (secret !== undefined) found.set(key, secret);
      }
    }
    if (found.size === 0) return [];
    const receivers = this.#receiversOf(requestKey, found);
    const open = this.#processes.flatMap(openNamesOf);
    if (receivers.length > 0 && receivers.every((name) => open.includes(name))) return [];
    const isCrowded = found.size > MAX_KEYS && receivers.length > 0;
    const keyed = [...found].flatMap(([key, of]) => (key === null || isCrowded ? [] : { key, of }));
    const shapes = [...new Set(found.values())];
    const whole = found.has(null) || isCrowded ? receivers : [];
    // What is made from a whole result, as by a template, may have lost the key. The result's other fields have no copy.
    const others = new Set([...keysIn(value)].filter((key) => !found.has(key) && !receivers.includes(key)));
    const rendered = namesRenderedIn(this.#processes, receivers, others);
    return [
      ...keyed.map((copy): Copy => ({ ...copy, kind: 'arrived' })),
      ...shapes.flatMap((of) => whole.map((key): Copy => ({ key, of, kind: 'arrived' }))),
      ...shapes.flatMap((of) => rendered.map((key): Copy => ({ key, of, kind: 'rendered' }))),
    ];
  }

  /** Names the variables that take the value. A failed instance keeps an answer for a later turn, so the model is asked too. */
  #receiversOf(
    requestKey: string | null | undefined,
    found: ReadonlyMap<string | null, TinySecret>,
  ): readonly string[] {
    const words = new ShortWords([...found.values()], byShape);
    const hasCopy = (value: Value): boolean =>
      leavesOf(value, this.#hidden).some(
        ([key, text]) => found.has(key) && (key !== null || words.firstIn(text) !== undefined),
      );
    const written = this.#written().flatMap((each) => Object.entries(each));
    const named = this.#callsOf(requestKey).flatMap((node) => namesWrittenBy(node).after);
    return [...new Set([...named, ...written.flatMap(([name, value]) => (hasCopy(value) ? name : []))])];
  }

  #computedFrom(copies: readonly Copy[]): readonly Copy[] {
    const groups = new Map<string, { readonly of: TinySecret; readonly keys: string[] }>();
    for (const { key, kind, of } of copies)
      if (kind !== 'rendered') getOrAdd(groups, JSON.stringify(of), () => ({ of, keys: [] })).keys.push(key);
    return [...groups.values()].flatMap(({ of, keys }) =>
      namesComputedIn(this.#processes, keys).map((key): Copy => ({ key, of, kind: 'computed' })),
    );
  }

  #titlesWith(copies: readonly Copy[]): readonly NamedValue[] {
    if (copies.length === 0) return [];
    const { before, after } = this.#turn;
    const words = new ShortWords(
      copies.map(({ of }) => of),
      byShape,
    );
    const secretIn = (text: string, source: CompiledExpression): TinySecret | undefined => {
      const read = copies.filter(({ key }) => mentionsOf(source).has(key));
      if (read.length === 0) return undefined;
      const changed = namesChangedIn(source);
      return (
        read.find(({ key, kind }) => kind === 'computed' || changed.includes(key))?.of ??
        words.firstJoinedIn(text)
      );
    };
    return waitsOf(after).flatMap((wait) => {
      if (wait.kind !== 'user-task' || wait.id < before.nextSequence) return [];
      const settings = this.#nodesOf(wait).flatMap(
        (node) => (node.kind === 'userTask' && node.details?.settings) || [],
      );
      return settings.flatMap(([setting, source]) => {
        const text = setting === 'title' || setting === 'description' ? wait.task?.[setting] : null;
        const secret = text && typeof source !== 'string' ? secretIn(text, source) : undefined;
        return text && secret ? [listed(text.toLowerCase(), secret.name)] : [];
      });
    });
  }
}

/** Turns `exp_month` or `expMonth` into " exp month ", in which " month " is found. */
function wordsOfKey(key: string): string {
  return ` ${key.replace(/(?<=\p{Ll})(?=\p{Lu})|[-_ ]+/gu, ' ').toLowerCase()} `;
}

function waitsOf(snapshot: Snapshot): readonly Wait[] {
  return [snapshot, ...(snapshot.parts ?? [])].flatMap(({ waits }) => waits);
}

/** Lists the scalars outside the hidden names, each with its key. A key that is a sentence or a small number counts too. */
function leavesOf(value: Value, hidden: ReadonlySet<string>, onlyStrings = false): readonly Leaf[] {
  const leaves: Leaf[] = [];
  const visit = (node: Value, key: string | null): void => {
    if (Array.isArray(node)) for (const item of node as readonly Value[]) visit(item, key);
    else if (isContext(node))
      for (const [name, inner] of Object.entries(node)) {
        if (name.includes(' ') || isSmallNumber(name)) leaves.push([key, name]);
        if (!hidden.has(name)) visit(inner, name);
      }
    else {
      const text = onlyStrings && typeof node !== 'string' ? null : textOfScalar(node);
      if (text !== null) leaves.push([key, text]);
    }
  };
  visit(value, null);
  return leaves;
}
