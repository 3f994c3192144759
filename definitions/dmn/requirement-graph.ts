/**
 * Builds the graph of requirements between the elements of all models of a package.
 *
 * - Each element is one object, however many others refer to it.
 * - Decisions must not require each other in a cycle, and a decision service must not call itself. Knowledge models are
 *   functions, and may be recursive.
 * Source: DMN 1.5, 6.3 (requirements); 6.3.11 (no cycles).
 */
import type { Finding, Place } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { DmnCode } from './codes.ts';
import type {
  DecisionElement,
  DecisionService,
  DmnModel,
  ElementReference,
  InputData,
  KnowledgeModel,
  ModelImport,
} from './model.ts';
import { strongComponents } from './strong-components.ts';

export type Element =
  | { readonly kind: 'input'; readonly model: DmnModel; readonly node: InputData }
  | { readonly kind: 'decision'; readonly model: DmnModel; readonly node: DecisionElement }
  | { readonly kind: 'knowledge'; readonly model: DmnModel; readonly node: KnowledgeModel }
  | { readonly kind: 'service'; readonly model: DmnModel; readonly node: DecisionService };

export type DecisionNode = Extract<Element, { readonly kind: 'decision' }>;
export type ServiceNode = Extract<Element, { readonly kind: 'service' }>;

/** A reference to an element. */
export interface Link {
  readonly element: Element;
  /** The element comes through this import, which is null for an element of the same model. */
  readonly via: ModelImport | null;
  readonly place: Place;
}

export interface Links {
  /** A decision is computed from these elements. For a service they are its parameters, in order. */
  readonly inputs: readonly Link[];
  /** A service returns the results of these decisions. */
  readonly outputs: readonly Link[];
  /** The knowledge models and decision services that the element may call. */
  readonly knowledge: readonly Link[];
}

const none: Links = { inputs: [], outputs: [], knowledge: [] };

export class RequirementGraph {
  /** All elements, each listed after the elements that it requires, except within a cycle. */
  readonly elements: readonly Element[];
  readonly #links: ReadonlyMap<Element, Links>;

  constructor(models: readonly DmnModel[], report: (finding: Finding) => void) {
    const directory = new Directory(models, report);
    const links = new Map(directory.elements.map((element) => [element, linksOf(element, directory)]));
    this.#links = links;
    const components = strongComponents(directory.elements, (element) =>
      targetsOf(links.get(element) ?? none),
    );
    this.elements = components.flat();
    this.#refuseCycles(report);
  }

  linksOf(element: Element): Links {
    return this.#links.get(element) ?? none;
  }

  #refuseCycles(report: (finding: Finding) => void): void {
    const decisions = this.elements.filter((element) => element.kind === 'decision');
    for (const cycle of cyclesIn(decisions, (element) => this.#requiredDecisions(element))) {
      report(cycleFinding(cycle, 'require'));
    }
    const functions = this.elements.filter(({ kind }) => kind === 'knowledge' || kind === 'service');
    for (const cycle of cyclesIn(functions, (element) => this.#calledBy(element))) {
      if (cycle.some(({ kind }) => kind === 'service')) report(cycleFinding(cycle, 'call'));
    }
  }

  #requiredDecisions(element: Element): readonly Element[] {
    return elementsOf(this.linksOf(element).inputs).filter(({ kind }) => kind === 'decision');
  }

  /** Lists the functions that an element may call. For a service, these are the functions that its decisions require. */
  #calledBy(element: Element): readonly Element[] {
    const { outputs, inputs, knowledge } = this.linksOf(element);
    if (element.kind !== 'service') return elementsOf(knowledge);
    const given = new Set(elementsOf(inputs));
    const inside = new Set(elementsOf(outputs));
    const called: Element[] = [];
    // The set grows during the loop, so indirectly required decisions are visited too.
    for (const decision of inside) {
      if (given.has(decision)) continue;
      called.push(...elementsOf(this.linksOf(decision).knowledge));
      for (const required of this.#requiredDecisions(decision)) inside.add(required);
    }
    return called;
  }
}

function elementsOf(links: readonly Link[]): readonly Element[] {
  return links.map(({ element }) => element);
}

function targetsOf({ inputs, outputs, knowledge }: Links): readonly Element[] {
  return elementsOf([...inputs, ...outputs, ...knowledge]);
}

function cyclesIn(
  elements: readonly Element[],
  targets: (element: Element) => readonly Element[],
): readonly (readonly Element[])[] {
  return strongComponents(elements, targets).filter(
    ([first, ...others]) => first !== undefined && (others.length > 0 || targets(first).includes(first)),
  );
}

/** A finding about a cycle names at most this many elements. */
const MAX_NAMED = 5;

function cycleFinding(cycle: readonly Element[], verb: 'require' | 'call'): Finding {
  const names = cycle.map(({ node }) => quoteText(node.name));
  const code: DmnCode = 'SUTRA.DMN.REQUIREMENT_CYCLE';
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '';
  const message =
    names.length === 1
      ? `${names.join('')} ${verb}s itself`
      : `${names.slice(0, MAX_NAMED).join(', ')}${more} ${verb} each other in a circle`;
  return { code, severity: 'error', message, place: cycle[0]?.node.place ?? {} };
}

function linksOf(element: Element, directory: Directory): Links {
  const { model } = element;
  const find = (
    references: readonly ElementReference[],
    ...kinds: readonly Element['kind'][]
  ): readonly Link[] => references.flatMap((reference) => directory.find(reference, model, kinds) ?? []);
  switch (element.kind) {
    case 'input':
      return none;
    case 'decision': {
      const { inputs, decisions, knowledge } = element.node.requires;
      return {
        inputs: [...find(inputs, 'input'), ...find(decisions, 'decision')],
        outputs: [],
        knowledge: find(knowledge, 'knowledge', 'service'),
      };
    }
    case 'knowledge':
      // A knowledge model gets all other values as arguments.
      return { ...none, knowledge: find(element.node.requires.knowledge, 'knowledge', 'service') };
    case 'service': {
      const { outputs, encapsulated, inputDecisions, inputs } = element.node;
      find(encapsulated, 'decision');
      return {
        inputs: [...find(inputs, 'input'), ...find(inputDecisions, 'decision')],
        outputs: find(outputs, 'decision'),
        knowledge: [],
      };
    }
  }
}

const words: Readonly<Record<Element['kind'], string>> = {
  input: 'input data',
  decision: 'decision',
  knowledge: 'business knowledge model',
  service: 'decision service',
};

/** If several models have the same namespace, the first one counts. */
export function modelsByNamespace(models: readonly DmnModel[]): ReadonlyMap<string, DmnModel> {
  return new Map(models.toReversed().map((model) => [model.namespace, model]));
}

/** Resolves references to the elements of a package's decision models. */
class Directory {
  readonly elements: readonly Element[];
  /** Each model's elements are listed by id. If models share a namespace, other models see only the first. */
  readonly #byModel = new Map<DmnModel, ReadonlyMap<string, Element>>();
  readonly #byNamespace: ReadonlyMap<string, DmnModel>;
  readonly #report: (finding: Finding) => void;

  constructor(models: readonly DmnModel[], report: (finding: Finding) => void) {
    this.#report = report;
    const elements: Element[] = [];
    for (const model of models) {
      const own = elementsIn(model);
      elements.push(...own);
      this.#byModel.set(
        model,
        new Map(own.flatMap((element) => (element.node.id === null ? [] : [[element.node.id, element]]))),
      );
    }
    this.elements = elements;
    this.#byNamespace = modelsByNamespace(models);
  }

  /** Resolves a reference, or returns null if there is no such element. That error is reported once, here or earlier. */
  find(
    { namespace, id, place }: ElementReference,
    from: DmnModel,
    kinds: readonly Element['kind'][],
  ): Link | null {
    const isOwn = namespace === null || namespace === from.namespace;
    const via = isOwn ? null : (from.imports.find((one) => one.namespace === namespace) ?? null);
    if (!isOwn && via === null) {
      return this.#refuse(`the namespace ${quoteText(namespace)} is not imported`, place);
    }
    const model = isOwn ? from : this.#byNamespace.get(namespace);
    // A missing model has been reported at its import.
    if (model === undefined) return null;
    const element = this.#byModel.get(model)?.get(id);
    if (element !== undefined && kinds.includes(element.kind)) return { element, via, place };
    // A wrong reference within one file was reported when the file was read.
    if (isOwn) return null;
    const wanted = kinds.map((kind) => words[kind]).join(' or ');
    const found = element === undefined ? '' : `; that is of the kind ${words[element.kind]}`;
    return this.#refuse(
      `the model ${quoteText(namespace)} has no ${wanted} of the id ${quoteText(id)}${found}`,
      place,
    );
  }

  #refuse(message: string, place: Place): null {
    const code: DmnCode = 'SUTRA.DMN.REFERENCE_DANGLING';
    this.#report({ code, severity: 'error', message, place });
    return null;
  }
}

function elementsIn(model: DmnModel): readonly Element[] {
  return [
    ...model.inputs.map((node): Element => ({ kind: 'input', model, node })),
    ...model.decisions.map((node): Element => ({ kind: 'decision', model, node })),
    ...model.knowledgeModels.map((node): Element => ({ kind: 'knowledge', model, node })),
    ...model.services.map((node): Element => ({ kind: 'service', model, node })),
  ];
}
