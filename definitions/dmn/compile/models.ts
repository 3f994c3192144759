/** Compiles all decision models of a package, one element at a time. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { camundaNames } from '../camunda/decision-names.ts';
import type { DmnCode } from '../codes.ts';
import { InputCollector } from '../decision-inputs.ts';
import { requiredNames } from '../decision-scope.ts';
import type { DmnModel } from '../model.ts';
import { modelsByNamespace, RequirementGraph, type Element } from '../requirement-graph.ts';
import { anyItem } from '../types/item-types.ts';
import { compileBoxed } from './boxed.ts';
import {
  compileDecision,
  compileInput,
  compileKnowledge,
  typeOf,
  type CompiledElement,
  type Known,
} from './elements.ts';
import { compileItemTypes } from './item-types.ts';
import type { Compilation, ReadText } from './scope.ts';
import { compileService } from './service.ts';

export interface CompiledModels {
  readonly elements: readonly Element[];
  readonly known: Known;
  readonly inputs: InputCollector;
  /** All FEEL texts in boxed expressions that were parsed successfully. */
  readonly texts: readonly ReadText[];
  readonly findings: readonly Finding[];
}

/** The list is limited, because a person corrects tens of errors and not thousands. */
const MAX_FINDINGS = 1_000;

/** Collects findings without duplicates, up to `MAX_FINDINGS`. */
class Findings {
  readonly #all = new Map<string, Finding>();
  #unlistedCount = 0;

  get all(): readonly Finding[] {
    if (this.#unlistedCount === 0) return [...this.#all.values()];
    const code: DmnCode = 'SUTRA.DMN.TOO_MANY_FINDINGS';
    const message = `${this.#unlistedCount} more findings are not listed; correct the first ${MAX_FINDINGS}`;
    return [...this.#all.values(), { code, severity: 'error', message, place: {} }];
  }

  readonly report = (finding: Finding): void => {
    const { code, message, place } = finding;
    const key = JSON.stringify([code, message, place]);
    if (this.#all.has(key)) return;
    if (this.#all.size < MAX_FINDINGS) this.#all.set(key, finding);
    else this.#unlistedCount += 1;
  };
}

export function* compileModels(models: readonly DmnModel[]): Steps<CompiledModels> {
  const findings = new Findings();
  const { report } = findings;
  checkNamespaces(models, report);
  const types = compileItemTypes(models);
  types.findings.forEach(report);
  const graph = new RequirementGraph(models, report);
  const texts: ReadText[] = [];
  const compilations = new Map(
    models.map((model): [DmnModel, Compilation] => [
      model,
      {
        dialect: model.dialect,
        feelDialect: model.dialect === 'standard' ? 'standard' : 'camunda',
        isOpen: false,
        types: types.byModel.get(model) ?? { resolve: () => anyItem, lookup: () => null },
        report,
        onText: (text) => texts.push(text),
        compile: compileBoxed,
      },
    ]),
  );
  const compiled = new Map<Element, CompiledElement>();
  const inputs = new InputCollector();
  const known: Known = (element) => compiled.get(element);
  for (const element of graph.elements) {
    yield;
    const compilation = compilations.get(element.model);
    if (compilation === undefined) continue;
    compiled.set(element, compileElement(element, graph, compilation, known));
    if (element.kind === 'decision') {
      inputs.add(
        element,
        graph.linksOf(element).inputs,
        (input) => typeOf(input, known),
        known(element)?.variables ?? [],
      );
    }
  }
  return { elements: graph.elements, known, inputs, texts, findings: findings.all };
}

function compileElement(
  element: Element,
  graph: RequirementGraph,
  compilation: Compilation,
  known: Known,
): CompiledElement {
  const links = graph.linksOf(element);
  switch (element.kind) {
    case 'input': {
      const { types, report } = compilation;
      return compileInput(element, types.resolve(element.node.variable.type, report));
    }
    case 'decision': {
      const names =
        compilation.dialect === 'standard'
          ? requiredNames(links, (required) => typeOf(required, known), element.model.isOpen)
          : camundaNames(element, graph, known);
      return compileDecision(element, names, compilation);
    }
    case 'knowledge':
      return compileKnowledge(element, links, compilation, known);
    case 'service':
      return compileService(element, links, compilation, known);
  }
}

function checkNamespaces(models: readonly DmnModel[], report: (finding: Finding) => void): void {
  const byNamespace = modelsByNamespace(models);
  const error = (code: DmnCode, message: string, place: Finding['place']): void => {
    report({ code, severity: 'error', message, place });
  };
  // A duplicate namespace is an error only if it is imported, because modelers write the same namespace into every file.
  const imported = new Set(models.flatMap(({ imports }) => imports.map(({ namespace }) => namespace)));
  for (const model of models) {
    const first = byNamespace.get(model.namespace);
    if (first !== undefined && first !== model && imported.has(model.namespace)) {
      const message = `the namespace ${quoteText(model.namespace)}, which a model imports, is also that of ${first.file}`;
      error('SUTRA.DMN.NAMESPACE_DUPLICATE', message, { file: model.file, line: 1, column: 1 });
    }
    for (const { namespace, place } of model.imports) {
      if (byNamespace.has(namespace)) continue;
      error('SUTRA.DMN.IMPORT_UNKNOWN', `no decision model has the namespace ${quoteText(namespace)}`, place);
    }
  }
}
