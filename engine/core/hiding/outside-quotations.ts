/**
 * No view can recognise a tiny secret, so a turn lists each text from outside that may quote one (quoted-values.ts), and each name
 * under which a copy may stand (copies.ts).
 *
 * - A program's texts can be guessed, so hiding only the true quotations would tell the secret. They are judged by their shape.
 * - What a person types cannot be guessed. It is withheld only if it has the secret itself.
 * - Nearly every sensitive object has a tiny field. So a field is not looked for in the input that brings it, and a bare value
 *   counts as its copy only if its key names the field.
 */
import { ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { FlowNode, ProcessDefinition } from '../../../definitions/model/model.ts';
import { readsIn } from '../../../definitions/model/variables/accesses.ts';
import { namesWrittenBy, readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import {
  declaredSecretsOf,
  declaredSensitiveNames,
  mentionsOf,
  openNamesOf,
} from '../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { NamedValue, Snapshot } from '../state/snapshot.ts';
import type { Stimulus } from '../state/stimulus.ts';
import { arrivalOf, isBare, leavesOf, type Arrival } from './arrivals.ts';
import type { Options } from './computed/listed-options.ts';
import { copiesOf, NO_COPIES, wordsOfKey, type Copies } from './copies.ts';
import { copyNamesIn, hidingProcessOf, keysIn, withFormerNames } from './former-names.ts';
import { byShape, byValue, ShortWords, type TinySecret } from './lookalikes.ts';
import { propertyOf, type OrdinaryData } from './ordinary-data.ts';
import { NO_NAMES, shownTextOf } from './quoted-values.ts';
import { listed } from './short-fields.ts';
import { changedOf, tinySecretsIn, withFewFields } from './tiny-secrets.ts';

export interface Turn {
  readonly stimulus: Stimulus;
  readonly before: Snapshot;
  readonly scopes: readonly LiveScope[];
  /** Holds the variables of each scope before the turn. */
  readonly earlier: ReadonlyMap<number, Context>;
  readonly ordinary: OrdinaryData;
}

export interface Quotations {
  /** The turn must add these to the snapshot's list. */
  readonly texts: readonly NamedValue[];
  /** It must add these too, even if some open variable has them by chance. */
  readonly echoes: readonly NamedValue[];
  readonly copies: Copies;
}

export const NO_QUOTATIONS: Quotations = { texts: [], echoes: [], copies: NO_COPIES };

export function quotationsOf(turn: Turn): Quotations {
  const arrival = arrivalOf(turn.stimulus);
  return arrival === null ? NO_QUOTATIONS : new OutsideQuotations(turn, arrival).find();
}

class OutsideQuotations {
  readonly #turn: Turn;
  readonly #arrival: Arrival;
  /** The arrival answers the call at this node. */
  readonly #call: FlowNode | undefined;
  /** The scopes that may have received the value. A flow that this turn has entered is not among them, as its names mean other data. */
  readonly #receivers: readonly LiveScope[];
  readonly #hidden: ReadonlySet<string>;

  constructor(turn: Turn, arrival: Arrival) {
    this.#turn = turn;
    this.#arrival = arrival;
    const call = callOf(turn, arrival.requestKey);
    this.#call = call?.node;
    this.#receivers = call === null ? changedScopesOf(turn) : [call.scope];
    // The other former names do not count, because this very turn may end them.
    const lasting = { variables: copyNamesIn(turn.before.formerNames) };
    this.#hidden = new Set(
      this.#commonTo((scope) =>
        declaredSensitiveNames(processesAround(scope).map((each) => withFormerNames(each, lasting))),
      ),
    );
  }

  find(): Quotations {
    const arrival = this.#arrival;
    const secrets = this.#secretsKnownTo(arrival);
    const options = this.#optionsKnownTo(arrival);
    const code = this.#codeOf(arrival);
    if (secrets.length === 0 && options === null) return { ...NO_QUOTATIONS, texts: code };
    const texts = [...this.#textsOf(arrival, secrets, options), ...code];
    if (arrival.source === 'start') return { ...NO_QUOTATIONS, texts };
    const open = this.#commonTo(({ graph }) => openNamesOf(graph.process));
    const copies = copiesOf(arrival, withFewFields(secrets), options, {
      before: this.#turn.before,
      processes: [...new Set(this.#turn.scopes.map(({ graph }) => graph.process))],
      hidden: this.#hidden,
      open,
      earlier: [...this.#turn.earlier.values()],
      written: this.#written(),
      outputs: this.#call ? namesWrittenBy(this.#call).after : [],
    });
    return { texts, echoes: options === null ? [] : this.#echoesOf(options, open), copies };
  }

  /** Returns the options that the arrival has as a whole value or as a key, and the keys with one inside. An open variable shows them. */
  #echoesOf(options: Options, open: readonly string[]): readonly NamedValue[] {
    const { value, details = null } = this.#arrival;
    const opened = this.#written().flatMap((each) => open.map((name) => ownProperty(each, name) ?? null));
    const shown = new Set(shownTextOf(opened, NO_NAMES).split('\0'));
    const texts = new Set(shownTextOf([value, details], this.#hidden).split('\0'));
    const keys = [...keysIn(value, this.#hidden)].flatMap((key) => {
      const lower = key.toLowerCase();
      const hasOption =
        options.get(lower) === undefined && options.isListedIn(`${lower}\0${wordsOfKey(key)}`);
      return hasOption && !shown.has(lower) ? [listed(lower, options.name)] : [];
    });
    return [...[...texts].flatMap((text) => (shown.has(text) ? [] : [options.get(text)])), ...keys].filter(
      (each) => each !== undefined,
    );
  }

  #commonTo(namesOf: (scope: LiveScope) => readonly string[]): readonly string[] {
    const byProcess = new Map(this.#receivers.map((scope) => [scope.graph.process, scope]));
    const [first = [], ...others] = [...byProcess.values()].map(namesOf);
    return others
      .map((names) => new Set(names))
      .reduce((all, names) => all.filter((name) => names.has(name)), first);
  }

  #secretsKnownTo({ source, requestKey = null }: Arrival): readonly TinySecret[] {
    const { ordinary } = this.#turn;
    const held = ordinary.tinySecrets();
    if (source === 'person') return held;
    if (source === 'start') {
      const declared = this.#turn.scopes.map(hidingProcessOf).flatMap(declaredSecretsOf);
      return held.filter(({ name, field }) => field === null && declared.includes(name));
    }
    const stored = [...held, ...ordinary.embeddedSecrets()];
    const isKnown = stored.length > 0 && (requestKey === null || this.#mayHaveHeldSecret());
    return [...(isKnown ? stored : []), ...ordinary.formerSecrets()];
  }

  #optionsKnownTo({ source, requestKey = null }: Arrival): Options | null {
    const options = source === 'program' ? this.#turn.ordinary.options() : null;
    if (options === null || requestKey === null || this.#mayHaveHeldSecret()) return options;
    // An earlier answer with an option may have been passed on.
    const paths = readsIn(this.#call ? readsAndWrites(this.#call).expressions : []);
    const states = [...this.#turn.earlier.values()];
    const read = paths.flatMap(({ path }) => states.map((variables) => path.reduce(propertyOf, variables)));
    const hasCopy = [...keysIn(read)].some((key) => this.#hidden.has(key));
    return hasCopy || options.isListedIn(shownTextOf(read, NO_NAMES)) ? options : null;
  }

  #mayHaveHeldSecret(): boolean {
    const { before, scopes } = this.#turn;
    const reads = this.#call && readsAndWrites(this.#call);
    // A request from before a migration was built by another model.
    if (reads === undefined || reads.readsAll || before.formerNames?.requests) return true;
    const { expressions } = reads;
    const [mentions, paths] = [expressions.flatMap((each) => [...mentionsOf(each)]), readsIn(expressions)];
    return scopes.some((scope) => {
      const process = hidingProcessOf(scope);
      return (
        mentions.some((name) => process.sensitiveNames?.has(name) === true) ||
        paths.some(({ path }) => tinySecretsIn(path.reduce(propertyOf, scope.variables), process).length > 0)
      );
    });
  }

  #textsOf(
    { source, value, details = null }: Arrival,
    secrets: readonly TinySecret[],
    options: Options | null,
  ): readonly NamedValue[] {
    const words = new ShortWords(secrets, source === 'person' ? byValue : byShape);
    const judged = new Set<string>();
    const quotationsIn = (data: Value): readonly NamedValue[] =>
      leavesOf(data, this.#hidden).flatMap(([, text]): readonly NamedValue[] => {
        if (isBare(text) || judged.has(text)) return [];
        judged.add(text);
        const lower = text.toLowerCase();
        const hasOption = options?.isListedIn(lower) === true && options.get(lower) === undefined;
        const secret = words.firstIn(text) ?? (hasOption ? options : undefined);
        // The name must not tell whether a tiny option or a longer one was chosen.
        return secret === undefined ? [] : [[lower, (options ?? secret).name]];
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
  #codeOf(arrival: Arrival): readonly NamedValue[] {
    const code = arrival.secretCode?.toLowerCase() ?? '';
    if (/^(?:\p{Nd}{0,2}|\p{L}{1,2}|true|false)$/u.test(code)) return [];
    const [name = ''] = declaredSensitiveNames(this.#turn.scopes.map(hidingProcessOf));
    return [listed(code, name)];
  }

  #written(): readonly Context[] {
    return this.#turn.scopes.map(({ id, variables }) => changedOf(variables, this.#turn.earlier.get(id)));
  }
}

function callOf(
  { before, scopes }: Turn,
  requestKey: string | null | undefined,
): { readonly scope: LiveScope; readonly node: FlowNode } | null {
  for (const { waits, tokens } of [before, ...(before.parts ?? [])]) {
    const call = waits.find((wait) => wait.kind === 'call' && wait.idempotencyKey === requestKey);
    if (call === undefined) continue;
    const scopeId = tokens.find(({ id }) => id === call.tokenId)?.scopeId;
    const scope = scopes.find(({ id }) => id === scopeId);
    const node = scope?.graph.process.nodes.get(call.elementId);
    if (scope && node) return { scope, node };
  }
  return null;
}

/** Returns the scopes that were there before the turn and have a changed variable, or else the root. */
function changedScopesOf({ scopes, earlier }: Turn): readonly LiveScope[] {
  const changed = scopes.filter(
    ({ id, variables }) => earlier.has(id) && Object.keys(changedOf(variables, earlier.get(id))).length > 0,
  );
  return changed.length > 0 ? changed : scopes.slice(0, 1);
}

function processesAround(scope: LiveScope | null): readonly ProcessDefinition[] {
  const all = new Set<ProcessDefinition>();
  for (let each = scope; each !== null; each = each.parent) all.add(each.graph.process);
  return [...all];
}
