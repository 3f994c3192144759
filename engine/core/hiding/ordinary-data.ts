/**
 * Tells an instance's ordinary data from its secrets, before a value is hidden permanently. It goes by the models and the present
 * variables, so no turn has to record where a value came from. Nothing is computed until a value is in question.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { LargeValueMemo } from '../../../definitions/data/values/large-value-memo.ts';
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { REDACTED_VALUES } from '../../../definitions/model/messaging.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { namesReadIn, namesWrittenBy } from '../../../definitions/model/variables/reads-and-writes.ts';
import { UNPACKING_FUNCTIONS } from '../../../definitions/package/derivations.ts';
import { neighboursIn, type Path } from '../../../definitions/package/neighbours.ts';
import { declaredSecretsOf, declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import type { NamedValue } from '../state/snapshot.ts';
import { isBare } from './arrivals.ts';
import { optionsIn, type Options } from './computed/listed-options.ts';
import { keysIn, namesComposedFromGuesses, withoutGuesses } from './former-names.ts';
import { THREE_LETTERS, type TinySecret, type UnknownValues } from './lookalikes.ts';
import { shownTextOf } from './quoted-values.ts';
import { searchableText, SensitiveValues } from './sensitive-values.ts';
import { embeddedPatternsIn } from './sent-secrets.ts';
import { isShort, runsIn, wordsIn } from './short-fields.ts';
import { MIN_CHARACTERS } from './text-search.ts';
import { distinct, EMBEDDED, formerSecretsIn, tinySecretsAmong, tinySecretsIn } from './tiny-secrets.ts';

export interface ScopeData {
  readonly variables: Context;
  readonly process: ProcessDefinition;
  /** The names that are hidden in the scope, including computed ones. */
  readonly names: ReadonlySet<string>;
}

type Texts = ReadonlySet<string>;

/** A value with more texts keeps its own set, which later turns use again. The number is a guess. */
const MAX_MERGED_TEXTS = 100;

export class OrdinaryData {
  readonly #scopes: readonly ScopeData[];
  readonly #quoted: readonly NamedValue[];
  #declared: SensitiveValues | undefined;
  #certain: SensitiveValues | null | undefined;
  #neighbours: readonly Texts[] | undefined;
  #inputs: readonly Contents[] | undefined;
  #unpacked: readonly Contents[] | undefined;

  /** @param scopes the first one is the root, as it was before the turn */
  constructor(scopes: readonly ScopeData[], quoted: readonly NamedValue[]) {
    this.#scopes = scopes;
    this.#quoted = quoted;
  }

  /** Returns null for a secret's neighbour, such as the order's id in a computed `{card: card, order: order.id}`. */
  readonly narrow = (value: NamedValue): NamedValue | null => {
    if (this.isEcho(value)) return null;
    const [text, name] = value;
    const declared = this.#declaredValues().get(text);
    if (declared === undefined && this.#neighbourTexts().some((texts) => texts.has(text))) return null;
    // A copy of a short field is as short under a name of its own.
    const [, owner, field] = declared ?? value;
    if (field === undefined) return [text, name];
    // A person may have typed a card's code into a text of the input.
    if (isShort(value)) return [text, owner, field];
    return [text, owner, this.#isCommon(text) ? { key: field.key, isCommon: true } : field];
  };

  /** A hidden result, or an unpacked object, may repeat an input such as the order's id. That does not make the input a secret. */
  isEcho([text]: NamedValue): boolean {
    const certain = this.#certainValues();
    if (certain === null || isBare(text) || certain.get(text) !== undefined) return false;
    if (this.#unpackedContents().some(({ texts }) => texts.has(text))) return true;
    return this.isInput(text) && this.#declaredValues().get(text) !== undefined;
  }

  secretsAmong(values: readonly NamedValue[]): readonly NamedValue[] {
    return values.map(this.narrow).filter((value) => value !== null);
  }

  /** Returns the lower-case texts that the models put beside a secret, and that quote none themselves. */
  neighbours(): readonly string[] {
    const all = this.#neighbourTexts().flatMap((texts) => [...texts]);
    return all.filter((text) => this.#declaredValues().quotedIn(text).length === 0);
  }

  /** Returns the lower-case strings that the models' expressions write themselves, where they mention a secret. */
  constants(): readonly string[] {
    const all = new Set(this.#scopes.map(({ process, names }) => neighboursIn(process, names)));
    return [...all].flatMap(({ allStrings }) => allStrings.map((text) => text.toLowerCase()));
  }

  /** Returns the lower-case texts at the paths in all scopes, without those under a hidden name. */
  textsAt(paths: readonly Path[]): readonly string[] {
    const all = this.#scopes.flatMap(({ variables, names }) =>
      paths
        .filter((path) => !path.some((name) => names.has(name)))
        .map((path) => contentsOf(path.reduce(propertyOf, variables), names).texts),
    );
    return [...new Set(all)].flatMap((texts) => [...texts]);
  }

  /** Returns the values of variables that are declared sensitive, as a lower-case text contains them. */
  secretsIn(text: string): readonly NamedValue[] {
    return this.#declaredValues().foundIn(text);
  }

  /** Lists the tiny values under hidden names, including those that the snapshot still lists. */
  tinySecrets(): readonly TinySecret[] {
    const held = this.#scopes.flatMap(({ variables, process, names }) =>
      tinySecretsIn(variables, process, names),
    );
    const all = distinct([...held, ...tinySecretsAmong(this.#quoted)]);
    return all.filter(({ text }) => !this.isOrdinaryWord(text.toLowerCase()));
  }

  /** Lists a sample for each tiny secret that has gone while a request is unanswered. */
  formerSecrets(): readonly TinySecret[] {
    return formerSecretsIn(this.#quoted);
  }

  /** Lists a sample for each tiny secret that has gone, and that a stored sensitive text still holds. */
  embeddedSecrets(): readonly TinySecret[] {
    return formerSecretsIn(this.#quoted, EMBEDDED);
  }

  /** Returns the values among which the instance has chosen by a secret. */
  options(): Options | null {
    return optionsIn(this.#quoted);
  }

  embeddedPatterns(): UnknownValues | null {
    return embeddedPatternsIn(this.#quoted);
  }

  /** A field of three letters is searched for by its value. If the input has it too, as `EUR`, hiding it would only tell it. */
  isOrdinaryWord(text: string): boolean {
    return THREE_LETTERS.test(text) && this.isInput(text);
  }

  hasSecretIn(text: string): boolean {
    return this.secretsIn(text).length > 0;
  }

  /**
   * Maps the name of each declared secret, and each key that it has or that a model reads from it, to whether the lower-case text
   * surely has its value. That is never sure for a list, which may have had other items, nor if another value of the key is missing.
   * @param runs those of the whole request. A value counts only by whole runs, because it may be what is left of a longer one.
   */
  fieldsIn(text: string, runs: ReadonlySet<string>): ReadonlyMap<string, boolean> {
    const found = new Set(this.secretsIn(text).map(([secret]) => secret));
    const fields = new Map<string, boolean>();
    const note = (key: string, value: Value): boolean => {
      const isFound = visit(value);
      fields.set(key, isFound && fields.get(key) !== false);
      return isFound;
    };
    const visit = (value: Value): boolean => {
      if (Array.isArray(value)) return false;
      if (typeof value === 'boolean') return runs.has(String(value));
      if (!isContext(value)) {
        const own = searchableText(value);
        const isThere = own.length < MIN_CHARACTERS ? runsIn(own).length > 0 : found.has(own);
        return isThere && runsIn(own).every((run) => runs.has(run));
      }
      return Object.entries(value)
        .map(([key, inner]) => note(key, inner))
        .includes(true);
    };
    for (const { variables, process } of this.#scopes)
      for (const name of declaredSecretsOf(process)) {
        const value = ownProperty(variables, name);
        if (value !== undefined) note(name, value);
      }
    for (const { process, names } of this.#scopes) {
      const { secretKeys, collectionKeys } = neighboursIn(process, names);
      for (const key of secretKeys) if (!fields.has(key)) fields.set(key, false);
      for (const key of collectionKeys) fields.set(key, false);
    }
    return fields;
  }

  /** Whether the instance's own input has the lower-case text as a whole value, outside its secrets. */
  isInput(text: string): boolean {
    return this.#inputContents().some(({ texts }) => texts.has(text));
  }

  #declaredValues(): SensitiveValues {
    if (this.#declared !== undefined) return this.#declared;
    const processes = new Set(this.#scopes.map(({ process }) => process));
    const declared = [REDACTED_VALUES, ...[...processes].flatMap(declaredSecretsOf)];
    const values = new SensitiveValues({ findsShort: true });
    for (const { variables, names } of this.#scopes)
      values.collectVariables(variables, new Set(declared.filter((name) => names.has(name))));
    values.addQuoted(this.#quoted);
    return (this.#declared = values);
  }

  /** Collects the values that stay hidden even if they are inputs, such as one that the flow has chosen by a secret. Returns null if no name is guessed. */
  #certainValues(): SensitiveValues | null {
    if (this.#certain !== undefined) return this.#certain;
    const processes = [...new Set(this.#scopes.map(({ process }) => process))];
    if (processes.every((each) => withoutGuesses(each) === each)) return (this.#certain = null);
    const names = new Set([
      ...declaredSensitiveNames(processes.map(withoutGuesses)),
      ...processes.flatMap(namesComposedFromGuesses),
    ]);
    const values = new SensitiveValues();
    for (const { variables } of this.#scopes) values.collectVariables(variables, names);
    values.addQuoted(this.#quoted);
    return (this.#certain = values);
  }

  #neighbourTexts(): readonly Texts[] {
    if (this.#neighbours !== undefined) return this.#neighbours;
    // The runs of a wide loop share one set for their small values, so that a look-up does not visit each run.
    const small = new Set<string>();
    const all = new Set<Texts>([small]);
    for (const { variables, process, names } of this.#scopes) {
      const { strings, paths } = neighboursIn(process, names);
      for (const value of [...strings, ...paths.map((path) => path.reduce(propertyOf, variables))]) {
        const { texts } = contentsOf(value, names);
        if (texts.size > MAX_MERGED_TEXTS) all.add(texts);
        else for (const text of texts) small.add(text);
      }
    }
    return (this.#neighbours = [...all]);
  }

  /** Whether the word stands in a longer text that cannot have come from a secret, as "2027" does in the ordered "Calendar 2027". */
  #isCommon(word: string): boolean {
    return this.#inputContents().some(({ words }) => words.has(word));
  }

  #inputContents(): readonly Contents[] {
    return (this.#inputs ??= this.#contentsOfInputs(() => true));
  }

  /** Reads the inputs with a sensitive field, if the instance has unpacked any object that has one (cut-secrets.ts). */
  #unpackedContents(): readonly Contents[] {
    return (this.#unpacked ??= this.#contentsOfInputs(
      (value, names) =>
        UNPACKING_FUNCTIONS.some((name) => names.has(name)) &&
        [...keysIn(value)].some((key) => names.has(key)),
    ));
  }

  #contentsOfInputs(isWanted: (value: Value, names: ReadonlySet<string>) => boolean): readonly Contents[] {
    const [root] = this.#scopes;
    if (root === undefined) return [];
    return Object.entries(root.variables)
      .filter(([name]) => !root.names.has(name) && !mayQuoteIn(root.process)(name))
      .flatMap(([, value]) => (isWanted(value, root.names) ? contentsOf(value, root.names) : []));
  }
}

export function propertyOf(value: Value, key: string): Value {
  if (Array.isArray(value)) return (value as readonly Value[]).map((item) => propertyOf(item, key));
  return isContext(value) ? (ownProperty(value, key) ?? null) : null;
}

const quotingTests = new WeakMap<ProcessDefinition, (name: string) => boolean>();

/** In a process with secrets of its own, any variable that a step has written may quote one. */
function mayQuoteIn(process: ProcessDefinition): (name: string) => boolean {
  return getOrAdd(quotingTests, process, () => {
    if (declaredSecretsOf(process).length === 0) return () => false;
    const writes = [...process.nodes.values()]
      .filter(({ kind }) => kind !== 'startEvent')
      .map(namesWrittenBy);
    const written = new Set(writes.flatMap(({ after }) => after));
    // A merged result may have any name. The variables that the model reads are then taken for its inputs.
    const inputs = writes.some(({ isOpen }) => isOpen) ? namesReadIn(process) : null;
    return (name: string) => written.has(name) || inputs?.has(name) === false;
  });
}

interface Contents {
  readonly texts: Texts;
  /** The words of those texts that have several. */
  readonly words: Texts;
}

const knownContents = new LargeValueMemo<Map<string, Contents>>();

function contentsOf(value: Value, names: ReadonlySet<string>): Contents {
  const read = (): Contents => {
    const texts = new Set(shownTextOf(value, names).split('\0'));
    const sentences = [...texts].map(wordsIn).filter(({ length }) => length > 1);
    return { texts, words: new Set(sentences.flat()) };
  };
  if (typeof value !== 'object' || value === null) return read();
  const byNames = knownContents.get(value) ?? new Map<string, Contents>();
  knownContents.offer(value, byNames);
  return getOrAdd(byNames, JSON.stringify([...names]), read);
}
