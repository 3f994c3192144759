/**
 * No view can recognise a tiny secret, so a turn lists each value from outside that may quote one (quoted-values.ts).
 *
 * Q1 A program's texts can be guessed, so hiding only the true quotations would tell the secret. They are judged by their shape.
 * Q2 What a person types cannot be guessed. It is withheld only if it has the secret itself.
 * Q3 Nearly every sensitive object has a tiny field. So a field is not looked for in the input that brings it, nor in the answer
 *    to a request that lacked it.
 * Q4 An answer's bare value is listed if it looks like a secret that is sensitive by itself, or if its key names a tiny field.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import {
  declaredSensitiveNames,
  mentionsOf,
  openNamesOf,
} from '../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Snapshot } from '../state/snapshot.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { copyTextOf } from './copies.ts';
import { hidingProcessOf } from './former-names.ts';
import { byShape, byValue, ShortWords, type TinySecret } from './lookalikes.ts';
import type { OrdinaryData } from './ordinary-data.ts';
import { shownTextOf } from './quoted-values.ts';
import { searchableText } from './sensitive-values.ts';
import { MIN_CHARACTERS } from './text-search.ts';
import { changedOf, tinySecretsIn } from './tiny-secrets.ts';

export interface Turn {
  readonly stimulus: Stimulus;
  readonly before: Snapshot;
  readonly scopes: readonly LiveScope[];
  /** Holds the variables of each scope before the turn. */
  readonly earlier: ReadonlyMap<number, Context>;
  readonly ordinary: OrdinaryData;
}

export interface Quotations {
  /** These are for the snapshot's list. */
  readonly listed: readonly NamedValue[];
  /** The turn's history may have these, also if no variable has taken them. */
  readonly copies: readonly NamedValue[];
}

interface Arrival {
  readonly source: 'start' | 'program' | 'person';
  readonly value: Value;
  /** Only the texts of this value count, because a message's length or version is no copy. */
  readonly details?: Value;
  readonly requestKey?: string | null;
}

export function outsideQuotationsOf(turn: Turn): Quotations {
  const { stimulus, scopes, earlier } = turn;
  const arrival = arrivalOf(stimulus);
  const secrets = arrival === null ? [] : secretsKnownTo(arrival, turn);
  if (arrival === null || secrets.length === 0) return { listed: [], copies: [] };
  const { source, value, details = null } = arrival;
  const processes = [...new Set(scopes.map(hidingProcessOf))];
  const hidden = new Set(declaredSensitiveNames(processes));
  const words = new ShortWords(secrets, source === 'person' ? byValue : byShape);
  // A text that the instance already has was judged when it came.
  let oldTexts: ReadonlySet<string> | undefined;
  const isOld = (text: string): boolean =>
    (oldTexts ??= new Set(shownTextOf([...earlier.values()], hidden).split('\0'))).has(text);
  const quotationsAmong = (leaves: readonly Leaf[]): readonly NamedValue[] =>
    leaves.flatMap(([, leaf]) => {
      if (typeof leaf !== 'string' || isBare(leaf)) return [];
      const [secret, text] = [words.firstIn(leaf), leaf.toLowerCase()];
      return secret === undefined || (source !== 'start' && isOld(text)) ? [] : [[text, secret.name]];
    });
  const leaves = leavesOf(value, hidden);
  const quotations = quotationsAmong([...leaves, ...leavesOf(details, hidden)]);
  const copies = source === 'start' ? [] : copiesAmong(leaves, secrets, source === 'person');
  if (quotations.length + copies.length === 0) return { listed: [], copies };
  const changed = scopes.map(({ id, variables }) => changedOf(variables, earlier.get(id)));
  const written = leavesOf(changed, new Set([...hidden, ...processes.flatMap(openNamesOf)]));
  const stored = new Set(written.map(([, leaf]) => copyTextOf(leaf)));
  // A failed instance keeps an answer, and a later turn writes it.
  const isKept = turn.before.status === 'failed';
  const listed = [
    ...quotations,
    // The same turn may have cut or changed a quotation.
    ...(quotations.length === 0 ? [] : quotationsAmong(written)),
    ...copies.filter(([text]) => isKept || stored.has(text)),
  ];
  return { listed, copies };
}

function isBare(text: string): boolean {
  return text.length < MIN_CHARACTERS || /^(?:true|false)$/i.test(text);
}

/** A person's own number or Yes is no copy, but a reason may consist of the secret alone. */
function copiesAmong(
  leaves: readonly Leaf[],
  secrets: readonly TinySecret[],
  isTyped: boolean,
): readonly NamedValue[] {
  const wordsByKey = new Map<string, ShortWords>();
  return leaves.flatMap(([key, leaf]): readonly NamedValue[] => {
    const text = typeof leaf === 'string' || typeof leaf === 'boolean' ? String(leaf) : searchableText(leaf);
    if (!isBare(text) || (isTyped && typeof leaf !== 'string')) return [];
    const isMeant = ({ field }: TinySecret): boolean =>
      field === null || key.toLowerCase().includes(field.toLowerCase());
    const grouping = isTyped ? byValue : byShape;
    const words = getOrAdd(wordsByKey, key, () => new ShortWords(secrets.filter(isMeant), grouping));
    const secret = words.firstIn(text);
    return secret === undefined ? [] : [[copyTextOf(leaf), secret.name]];
  });
}

type Leaf = readonly [key: string, leaf: Value];

function leavesOf(value: Value, names: ReadonlySet<string>, key = ''): readonly Leaf[] {
  if (Array.isArray(value)) return (value as readonly Value[]).flatMap((item) => leavesOf(item, names, key));
  if (!isContext(value)) return [[key, value]];
  return Object.entries(value).flatMap(([name, inner]) =>
    names.has(name) ? [] : leavesOf(inner, names, name),
  );
}

function secretsKnownTo({ source, requestKey = null }: Arrival, turn: Turn): readonly TinySecret[] {
  const all = turn.ordinary.tinySecrets();
  if (source === 'start') return all.filter(({ field }) => field === null);
  if (source === 'person') return all;
  const isKnown = all.length > 0 && (requestKey === null || mayHaveHeldSecret(requestKey, turn));
  return [...(isKnown ? all : []), ...turn.ordinary.formerSecrets()];
}

function mayHaveHeldSecret(requestKey: string, { before, scopes }: Turn): boolean {
  const { elementId = '' } =
    [before, ...(before.parts ?? [])]
      .flatMap(({ waits }) => waits)
      .find((wait) => wait.kind === 'call' && wait.idempotencyKey === requestKey) ?? {};
  const calls = [...new Set(scopes.map(hidingProcessOf))].flatMap(({ nodes }) => nodes.get(elementId) ?? []);
  const reads = calls.map(readsAndWrites);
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

function arrivalOf(stimulus: Stimulus): Arrival | null {
  switch (stimulus.kind) {
    case 'start': {
      const { message, signal = null, variables } = stimulus;
      const sent = message && [message.payload, message.headers, message.event];
      return { source: 'start', value: [sent, signal, variables] };
    }
    case 'message': {
      const { payload, headers, event } = stimulus.message;
      return { source: 'program', value: payload, details: [headers, event], requestKey: stimulus.key };
    }
    case 'signal':
      return { source: 'program', value: stimulus.payload };
    case 'callError':
      return { source: 'program', value: [stimulus.variables, stimulus.message], requestKey: stimulus.key };
    case 'callFailed':
      return { source: 'program', value: stimulus.message, requestKey: stimulus.key };
    case 'setCallVariables':
    case 'callSuspended':
      return { source: 'program', value: stimulus.variables ?? null, requestKey: stimulus.key };
    case 'resolveCall':
      return { source: 'program', value: stimulus.undo?.result ?? null };
    case 'block':
    case 'cancel':
    case 'cancelCall':
      return { source: 'person', value: stimulus.reason };
    default:
      return 'variables' in stimulus ? { source: 'person', value: stimulus.variables } : null;
  }
}
