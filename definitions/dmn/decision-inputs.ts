/** Finds the inputs that a decision needs, directly or through the decisions that it requires. */
import type { FeelType } from '../feel/compile/conformance.ts';
import type { Element, Link } from './requirement-graph.ts';
import { anyItem, type ItemType } from './types/item-types.ts';

export interface NeededInput {
  readonly name: string;
  readonly type: FeelType;
}

/** The types of input data, by name. The inputs of an imported model are a nested map under the import's name. */
type InputTree = Map<string, ItemType | InputTree>;

/** Collects the inputs of elements. Each element must be added after those that it refers to. */
export class InputCollector {
  readonly #trees = new Map<Element, InputTree>();

  /**
   * @param links the elements that this element requires
   * @param typeOf returns the type of an input data element
   * @param variables the caller's variables that the element reads without declaring input data
   */
  add(
    element: Element,
    links: readonly Link[],
    typeOf: (element: Element) => ItemType,
    variables: readonly string[],
  ): void {
    const tree: InputTree = new Map(variables.map((name) => [name, anyItem]));
    for (const { element: source, via } of links) {
      // In Camunda's models, input data elements only illustrate the diagram and declare no input.
      if (source.kind === 'input' && element.model.dialect !== 'standard') continue;
      const own: InputTree =
        source.kind === 'input'
          ? new Map([[source.node.name, typeOf(source)]])
          : (this.#trees.get(source) ?? new Map<string, InputTree>());
      const importName = via?.name ?? '';
      merge(tree, importName === '' ? own : new Map([[importName, own]]));
    }
    this.#trees.set(element, tree);
  }

  inputsOf(element: Element): readonly NeededInput[] {
    const tree = this.#trees.get(element) ?? new Map<string, InputTree>();
    return [...tree].map(([name, found]) => ({ name, type: typeIn(found) }));
  }
}

function merge(tree: InputTree, other: InputTree): void {
  for (const [name, found] of other) {
    const known = tree.get(name);
    if (!(found instanceof Map)) tree.set(name, known ?? found);
    else if (known instanceof Map) merge(known, found);
    else {
      const copy: InputTree = new Map();
      merge(copy, found);
      tree.set(name, copy);
    }
  }
}

function typeIn(found: ItemType | InputTree): FeelType {
  if (!(found instanceof Map)) return found.feelType;
  return { kind: 'context', entries: new Map([...found].map(([name, inner]) => [name, typeIn(inner)])) };
}
