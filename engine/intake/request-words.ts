/**
 * Finds the words of a request that may be a secret which its instance no longer knows. A word here is a run of letters or digits.
 * It is in question unless a known secret, the model or ordinary data explains it.
 */
import { getOrAdd } from '../../base/get-or-add.ts';
import { partsOfConnector } from '../../definitions/model/connector.ts';
import { REDACTED_VALUES } from '../../definitions/model/messaging.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { SOURCE_TEXT } from '../../definitions/model/variables/template-names.ts';
import { stringsOf, templatePartsIn, type Path } from '../../definitions/package/neighbours.ts';
import { declaredSecretsOf, namesComposedFrom } from '../../definitions/package/sensitive-names.ts';
import type { Span } from '../core/hiding/cut-values.ts';
import { SensitiveValues } from '../core/hiding/sensitive-values.ts';
import { runsIn } from '../core/hiding/short-fields.ts';
import type { Secrets } from '../core/hiding/snapshot-values.ts';
import { searchForParts } from '../core/hiding/word-parts.ts';
import type { NamedValue } from '../core/state/snapshot.ts';
import { summaryOf } from '../deployments/version-summary.ts';

export interface SenderData extends Secrets {
  /** The packages of the request and of its instance. */
  readonly models: readonly PackageModel[];
}

interface Composition {
  /** These hidden variables get their values from outside. */
  readonly givenNames: readonly string[];
  /** The model writes these hidden variables from others, so they may hold earlier values beside the present ones. */
  readonly computedNames: readonly string[];
  /** The templates and connectors write these words themselves. */
  readonly words: readonly string[];
  /** The templates read this data. */
  readonly paths: readonly Path[];
}

const compositions = new WeakMap<PackageModel, Composition>();

export function compositionOf(model: PackageModel): Composition {
  return getOrAdd(compositions, model, () => {
    const processes = [...model.processes.values()];
    const declared = [REDACTED_VALUES, SOURCE_TEXT, ...processes.flatMap(declaredSecretsOf)];
    const composed = namesComposedFrom(declared, model.processes);
    const givenNames = declared.filter((name) => !composed.has(name));
    const templates = processes.map(templatePartsIn);
    const connectors = [...model.channels.values()].flatMap(({ connector }) => connector ?? []);
    const strings = [
      ...templates.flatMap(({ allStrings }) => allStrings),
      ...connectors.flatMap((connector) =>
        [connector.base, ...partsOfConnector(connector)].flatMap(stringsOf),
      ),
    ];
    return {
      givenNames,
      computedNames: summaryOf(model).hiddenNames.filter((name) => !givenNames.includes(name)),
      words: [...new Set(runsIn(strings.join(' ').toLowerCase()))],
      paths: templates.flatMap(({ paths }) => paths),
    };
  });
}

/** Whether a variable of that name holds only the secret itself. That is not known of a package which the instance has left. */
export function isGiven(name: string, { models }: SenderData): boolean {
  const all = models.map(compositionOf);
  return (
    all.some(({ givenNames }) => givenNames.includes(name)) &&
    !all.some(({ computedNames }) => computedNames.includes(name))
  );
}

/** Texts are split into words only if they have at most this many characters together. The number is a guess. */
const MAX_SPLIT_CHARACTERS = 1024 * 1024;

/** An escape would join the word after it, as in "code%204711". */
const ESCAPES = /\\[nrt]|%[\da-f]{2}/g;

/** Gathers the words of one request that are in question. */
export class RequestWords {
  readonly #sender: SenderData;
  readonly #words = new Set<string>();
  /** These are the words, and what is left of them without an explained beginning or end. */
  readonly #pieces = new SensitiveValues();
  readonly #ordinaryWords: ReadonlySet<string>[] = [];
  /** This is the name of a text that was too large to split. */
  #unsplitName: string | undefined;

  constructor(sender: SenderData) {
    this.#sender = sender;
  }

  /** Adds the words that belong neither to a known secret nor to what the model puts beside one. */
  addUnknown(texts: readonly NamedValue[]): void {
    const { ordinary } = this.#sender;
    this.#add(
      texts,
      (text) => ordinary.secretsIn(text),
      () => ordinary.neighbours(),
    );
  }

  /** A computed text may hold earlier values beside the present one, as when a loop appends to it. No model has written those words. */
  addUnexplained(texts: readonly NamedValue[]): void {
    const { ordinary, values, models } = this.#sender;
    const ofModel = ({ words, paths }: Composition): readonly string[] => [
      ...words,
      ...ordinary.textsAt(paths).filter((text) => values.quotedIn(text).length === 0),
    ];
    this.#add(
      ordinary.secretsAmong(texts),
      (text) => ordinary.secretsIn(text).filter(([, name]) => isGiven(name, this.#sender)),
      () => [
        ...ordinary.neighbours(),
        ...ordinary.constants(),
        ...models.map(compositionOf).flatMap(ofModel),
      ],
    );
  }

  /** A listed text may have been computed from a secret, as "G-483920" is. So it does not explain its own words. */
  addListed(texts: readonly NamedValue[]): void {
    const { ordinary, models } = this.#sender;
    this.#add(
      texts,
      () => [],
      () => [
        ...ordinary.neighbours(),
        ...ordinary.constants(),
        ...models.flatMap((model) => compositionOf(model).words),
      ],
    );
  }

  /** Returns no texts if they are too large. Any word may then be a secret, so all that is said about the request is hidden. */
  splittable(texts: readonly NamedValue[]): readonly NamedValue[] {
    if (texts.reduce((sum, [text]) => sum + text.length, 0) <= MAX_SPLIT_CHARACTERS) return texts;
    this.#unsplitName = texts[0]?.[1];
    return [];
  }

  /** Makes the values hide the words, and their parts. */
  addTo(values: SensitiveValues): void {
    const pieces = this.#pieces.collected();
    const name = this.#unsplitName ?? pieces[0]?.[1];
    if (name === undefined) return;
    values.addQuoted(pieces);
    const isOrdinary = (word: string): boolean => this.#ordinaryWords.some((each) => each.has(word));
    const spansIn = this.#unsplitName === undefined ? searchForParts(this.#words, isOrdinary) : wholeOf;
    values.addUnknown({ name, spansIn });
  }

  #add(
    texts: readonly NamedValue[],
    secretsIn: (text: string) => readonly NamedValue[],
    ordinaryTexts: () => readonly string[],
  ): void {
    const mixed = texts.filter(([text]) => !secretsIn(text).some(([secret]) => secret === text));
    if (mixed.length === 0) return;
    const ordinary = new Set(ordinaryTexts().flatMap(runsIn));
    this.#ordinaryWords.push(ordinary);
    for (const [text, name] of this.splittable(mixed)) {
      const known = new Set(secretsIn(text).flatMap(([secret]) => runsIn(secret)));
      const isExplained = (word: string): boolean => known.has(word) || ordinary.has(word);
      for (const word of new Set([text, text.replace(ESCAPES, ' ')].flatMap(runsIn))) {
        if (isExplained(word)) continue;
        const pieces = piecesOf(word, isExplained).filter((piece) => !isExplained(piece));
        this.#words.add(word);
        this.#pieces.collect(pieces, new Set(), name);
      }
    }
  }
}

function wholeOf(text: string): readonly Span[] {
  return text === '' ? [] : [[0, text.length]];
}

/** The length is a guess. It bounds the work for a word that is encoded data. */
const MAX_JOINED_CHARACTERS = 16;

/** `"G" + code` joins two parts into one word, so this also returns the word without an explained beginning or end. */
function piecesOf(word: string, isExplained: (word: string) => boolean): readonly string[] {
  const starts = [0];
  const ends = [word.length];
  for (let length = 1; length < word.length && length <= MAX_JOINED_CHARACTERS; length += 1) {
    if (isExplained(word.slice(0, length))) starts.push(length);
    if (isExplained(word.slice(-length))) ends.push(word.length - length);
  }
  return starts.flatMap((start) => ends.map((end) => word.slice(start, end)));
}
