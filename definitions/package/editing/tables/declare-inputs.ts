/**
 * Keeps the inputs of each decision in step with the columns of its table.
 *
 * In standard DMN, a table reads only what its decision requires, and dmn-js leaves that to the author. Here, a name that is new in a
 * column is declared, and one that has left the table is taken away. A name in a cell is never declared, because it is most often
 * a string that lacks its quotes. Camunda's models need no declarations.
 */
import { escapeXml } from '../../../data/formats/xml-value.ts';
import { attributeOf } from '../../../data/xml/document.ts';
import type { DmnModel } from '../../../dmn/model.ts';
import { readDmn } from '../../../dmn/read/read-dmn.ts';
import { feelItems } from '../../../dmn/types/item-types.ts';
import { withAttribute } from '../apply-edit.ts';
import { encodeLike } from '../encode-like.ts';
import {
  childrenNamed,
  elementsIn,
  readWritten,
  withReplacements,
  type Replacement,
  type WrittenElement,
} from '../written-xml.ts';
import { columnNames, type ColumnName } from './column-names.ts';

/** DMN's schema puts these children of a decision before a new requirement. */
const BEFORE_REQUIREMENT =
  /^(?:description|extensionElements|question|allowedAnswers|variable|informationRequirement)$/;

export function withDeclaredInputs(original: Buffer, edited: Buffer): Buffer {
  const [before, after] = [readDmn('', original).model, readDmn('', edited).model];
  if (before === null || after?.dialect !== 'standard') return edited;
  const { text, root } = readWritten(edited);
  const declarations = new Declarations(root, after);
  // The editor neither adds nor moves decisions.
  const oldDecisions = childrenNamed(readWritten(original).root, 'decision');
  for (const [index, decision] of childrenNamed(root, 'decision').entries()) {
    const old = columnNames(before, oldDecisions[index] ?? decision);
    const names = columnNames(after, decision);
    for (const [name, use] of names) {
      const oldUse = old.get(name);
      if (oldUse === undefined) declarations.require(decision, name, use);
      else if (use.type !== oldUse.type) declarations.changeType(name, use);
    }
    for (const name of old.keys()) if (!names.has(name)) declarations.release(decision, name);
  }
  return encodeLike(original, withReplacements(text, declarations.replacements()));
}

/** Collects the changes to the input data and the requirements of one file. */
class Declarations {
  readonly #root: WrittenElement;
  readonly #model: DmnModel;
  readonly #all: readonly WrittenElement[];
  /** The file's prefix for DMN's elements, with its colon. */
  readonly #prefix: string;
  readonly #ids: Set<string | null>;
  /** The ids of the elements that are newly required, by name. */
  readonly #required = new Map<string, string>();
  readonly #insertions: Replacement[] = [];
  readonly #types = new Map<WrittenElement, string>();
  readonly #released = new Set<WrittenElement>();

  constructor(root: WrittenElement, model: DmnModel) {
    this.#root = root;
    this.#model = model;
    this.#all = elementsIn(root);
    this.#prefix = root.element.name.slice(0, -root.element.localName.length);
    this.#ids = new Set(this.#all.map(idOf));
  }

  /** Makes the decision require the input or the other decision of this name. Without either, it adds an input. */
  require(decision: WrittenElement, name: string, { type }: ColumnName): void {
    const { inputs, decisions, imports, knowledgeModels, services } = this.#model;
    if ([...imports, ...knowledgeModels, ...services].some((each) => each.name === name)) return;
    // An import without a name brings its own names, which this file does not show.
    if (imports.some((each) => each.name === '') || this.#requirementOf(decision, name) !== undefined) return;
    const other = decisions.find((each) => each.name === name && each.id !== idOf(decision));
    const known = other ?? inputs.find((each) => each.name === name);
    const id =
      known === undefined ? (this.#required.get(name) ?? this.#addInput(decision, name, type)) : known.id;
    const next = decision.children.find(({ element }) => !BEFORE_REQUIREMENT.test(element.localName));
    if (id === null || next === undefined) return;
    this.#required.set(name, id);
    const reference = `${other ? 'requiredDecision' : 'requiredInput'} href="#${escapeXml(id)}"`;
    this.#insertBefore(next, 'informationRequirement', `id="${this.#newId('requires', name)}"`, reference);
  }

  /** A type that the file defines itself says more than a column's, and stays. */
  changeType(name: string, { type, hasFields }: ColumnName): void {
    const input = childrenNamed(this.#root, 'inputData').find(
      ({ element }) => attributeOf(element, 'name') === name,
    );
    const [variable] = input ? childrenNamed(input, 'variable') : [];
    if (variable === undefined) return;
    const declared = attributeOf(variable.element, 'typeRef') ?? 'Any';
    if (!feelItems.has(declared.replace(/^feel:/, ''))) return;
    if (type !== null) this.#types.set(variable, type);
    else if (hasFields && /^(?:string|number|boolean)$/.test(declared)) this.#types.set(variable, 'Any');
  }

  /** Takes a requirement away, unless an expression of the decision still has the name. */
  release(decision: WrittenElement, name: string): void {
    const requirement = this.#requirementOf(decision, name);
    if (requirement !== undefined && !mentions(decision, name)) this.#released.add(requirement);
  }

  replacements(): readonly Replacement[] {
    const unused = [...this.#released, ...this.#unusedInputs()];
    const ids = new Set(unused.flatMap((each) => idOf(each) ?? []));
    const shapes = this.#all.filter(({ element }) => ids.has(attributeOf(element, 'dmnElementRef') ?? ''));
    const removals = [...unused, ...shapes].map(({ element, lead, end }) => ({
      from: element.offset - lead.length,
      to: end,
      text: lead.trimEnd(),
    }));
    const types = [...this.#types].map(([{ element, startTag }, type]) => {
      const old = attributeOf(element, 'typeRef') === null ? undefined : 'typeRef';
      const text = withAttribute(startTag, old, `typeRef="${escapeXml(type)}"`);
      return { from: element.offset, to: element.offset + startTag.length, text };
    });
    return [...this.#insertions, ...types, ...removals];
  }

  /** Lists the input data to which only released requirements refer. */
  #unusedInputs(): readonly WrittenElement[] {
    const released = new Set([...this.#released].flatMap(({ children }) => children));
    const candidates = new Set([...released].map(targetOf));
    for (const each of this.#all) if (!released.has(each)) candidates.delete(targetOf(each));
    for (const id of this.#required.values()) candidates.delete(id);
    return childrenNamed(this.#root, 'inputData').filter((input) => candidates.has(idOf(input) ?? ''));
  }

  #requirementOf(decision: WrittenElement, name: string): WrittenElement | undefined {
    const id =
      [...this.#model.inputs, ...this.#model.decisions].find((each) => each.name === name)?.id ?? null;
    return childrenNamed(decision, 'informationRequirement').find(({ children }) =>
      children.some((reference) => targetOf(reference) === id),
    );
  }

  #addInput(decision: WrittenElement, name: string, type: string | null): string {
    const [id, named] = [this.#newId('input', name), `name="${escapeXml(name)}"`];
    const variable = `variable ${named} typeRef="${escapeXml(type ?? 'Any')}"`;
    this.#insertBefore(decision, 'inputData', `id="${id}" ${named}`, variable);
    return id;
  }

  /** Inserts an element with one child. It goes before the comments of the next element, and has its indentation. */
  #insertBefore({ element, lead }: WrittenElement, name: string, attributes: string, child: string): void {
    const line = `\n${/^[ \t]*/.exec(lead.slice(lead.lastIndexOf('\n') + 1))?.[0] ?? ''}`;
    const [prefix, at] = [this.#prefix, element.offset - lead.length];
    const text = `${line}<${prefix}${name} ${attributes}>${line}  <${prefix}${child} />${line}</${prefix}${name}>`;
    this.#insertions.push({ from: at, to: at, text });
  }

  #newId(kind: string, name: string): string {
    const stem = `${kind}-${name.replace(/\W+/g, '-')}`;
    let id = stem;
    for (let count = 2; this.#ids.has(id); count += 1) id = `${stem}-${count}`;
    this.#ids.add(id);
    return id;
  }
}

function idOf({ element }: WrittenElement): string | null {
  return attributeOf(element, 'id');
}

function targetOf({ element }: WrittenElement): string | undefined {
  return attributeOf(element, 'href')?.split('#').at(-1);
}

/** Compares words, so that it also reads an expression with a syntax error. Strings and the fields after a dot do not count. */
function mentions(decision: WrittenElement, name: string): boolean {
  const words = (text: string): string =>
    ` ${text
      .replace(/"[^"]*"|(?<!\.)\.[\p{L}_][\p{L}\p{N}_]*/gu, ' ')
      .replace(/[^\p{L}\p{N}_]+/gu, ' ')
      .trim()} `;
  return elementsIn(decision).some(
    ({ element }) => element.localName === 'text' && words(element.text).includes(words(name)),
  );
}
