/**
 * Resolves the names in a Camunda decision. Input data is only a drawing there: a decision sees every variable of
 * its caller. A name is looked for in this order:
 *
 * 1. A required knowledge model, or an import.
 * 2. The result of a required decision. Camunda 8 names it by the decision's variable, else by its id. Camunda 7 makes
 *    each output a name, also those of decisions that are required through others.
 * 3. The caller's variable.
 * 4. A required decision by its name or id. Camunda has no value there, so this only adds to it.
 *
 * Source: DecisionEvaluator of dmn-scala; DefaultDmnDecisionContext of Camunda 7.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { FeelValue } from '../../feel/runtime.ts';
import type { Known } from '../compile/elements.ts';
import { typesOf, valueIn, visibleBy, type DecisionNames } from '../decision-scope.ts';
import type { Environment } from '../environment.ts';
import type { DecisionNode, Link, Links, RequirementGraph } from '../requirement-graph.ts';
import { columnOf, rowsOf, shapeOf } from '../result-rows.ts';
import { namesOnly } from '../types/inferred-type.ts';
import { anyItem, type ItemType } from '../types/item-types.ts';
import { withTemporals } from '../types/read-input.ts';
import { seenByFeel } from './camunda7-types.ts';

/** A read returns undefined if the name has no value in this evaluation. */
type Read = (environment: Environment) => FeelValue | undefined;

export function camundaNames(element: DecisionNode, graph: RequirementGraph, known: Known): DecisionNames {
  const links = graph.linksOf(element);
  const isCamunda7 = element.model.dialect === 'camunda7';
  const declared = visibleBy([...links.inputs.filter(({ via }) => via !== null), ...links.knowledge]);
  const typeOf = ({ element: other }: Pick<Link, 'element'>): ItemType => known(other)?.type ?? anyItem;
  const results = isCamunda7 ? outputsOfRequired(element, graph) : resultsById(links);
  const drawn = new Map(own(links, 'input').map((link) => [link.element.node.name, typeOf(link)]));
  const byName = new Map(
    own(links, 'decision').flatMap((link) => aliasesOf(link).map((name) => [name, link])),
  );

  // Names with a dot are left out. An element labelled `order.amount` means that path, and a variable of that name would hide it.
  const loose = [...results.keys(), ...drawn.keys(), ...byName.keys()].filter((name) => !name.includes('.'));
  const types = new Map([
    ...loose.map((name) => [name, namesOnly(drawn.get(name) ?? anyItem)] as const),
    ...typesOf(declared, (other) => typeOf({ element: other })),
  ]);

  const find = (name: string, environment: Environment): FeelValue | undefined => {
    if (declared.has(name)) return valueIn(declared, name, (link) => environment.valueOf(link));
    for (const read of results.get(name) ?? []) {
      const result = read(environment);
      if (result !== undefined) return result;
    }
    const variable = environment.lookup(name);
    const type = drawn.get(name);
    if (variable !== undefined)
      return type === undefined ? variable : withTemporals(variable, type, environment.run);
    const link = byName.get(name);
    return link === undefined ? undefined : environment.valueOf(link);
  };
  return {
    types,
    isOfCaller: (name) => !declared.has(name),
    valueOf: (name, environment) => {
      const value = find(name, environment);
      return isCamunda7 && value !== undefined ? seenByFeel(value) : value;
    },
  };
}

function own({ inputs }: Links, kind: 'input' | 'decision'): readonly Link[] {
  return inputs.filter(({ element, via }) => via === null && element.kind === kind);
}

function aliasesOf({ element: { node } }: Link): readonly string[] {
  return [node.name, node.variable.name, node.id ?? node.name];
}

function resultsById(links: Links): ReadonlyMap<string, readonly Read[]> {
  return new Map(
    own(links, 'decision').map((link): [string, Read[]] => [
      link.element.node.variable.name,
      [(environment) => environment.valueOf(link)],
    ]),
  );
}

/** If several required decisions have the same output, the one that Camunda 7 evaluates last is listed first. */
function outputsOfRequired(
  element: DecisionNode,
  graph: RequirementGraph,
): ReadonlyMap<string, readonly Read[]> {
  const outputs = new Map<string, Read[]>();
  for (const required of inEvaluationOrder(element, graph).slice(0, -1).reverse()) {
    const shape = shapeOf(required.node);
    for (const name of shape.names) {
      const read: Read = (environment) => {
        const rows = rowsOf(environment.valueOfOwn(required), shape);
        environment.run.meter.spend(rows.length);
        const values = columnOf(rows, name);
        return shape.rows === 'list' && values.length > 0 ? values : values[0];
      };
      getOrAdd(outputs, name, () => []).push(read);
    }
  }
  return outputs;
}

/** Lists each decision after its requirements, ending with `last`. It avoids recursion, because chains may be long. */
function inEvaluationOrder(last: DecisionNode, graph: RequirementGraph): readonly DecisionNode[] {
  const ordered: DecisionNode[] = [];
  const seen = new Set([last]);
  const opened = (element: DecisionNode): { element: DecisionNode; links: Iterator<Link, undefined> } => ({
    element,
    links: own(graph.linksOf(element), 'decision').values(),
  });
  const path = [opened(last)];
  for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
    const next = top.links.next().value?.element;
    if (next === undefined) {
      ordered.push(top.element);
      path.pop();
    } else if (next.kind === 'decision' && !seen.has(next)) {
      seen.add(next);
      path.push(opened(next));
    }
  }
  return ordered;
}
