/**
 * Makes the elements that a decision or function requires visible to it by name.
 *
 * An imported element is inside a context with the import's name, or directly visible if that is empty. Source: DMN 1.3, 6.3.3.
 */
import type { FeelContext, FeelValue } from '../feel/runtime.ts';
import type { Environment } from './environment.ts';
import type { Element, Link, Links } from './requirement-graph.ts';
import { contextItem, type ItemType } from './types/item-types.ts';

/** The names that the logic of a decision may use. */
export interface DecisionNames {
  readonly types: ReadonlyMap<string, ItemType>;
  /** Whether the name may be a variable of the caller that no input data stands for. */
  readonly isOfCaller: (name: string) => boolean;
  /** Returns undefined for an unknown name. */
  readonly valueOf: (name: string, environment: Environment) => FeelValue | undefined;
}

/** The DMN standard lets a decision see only the elements that it requires. */
export function requiredNames(
  { inputs, knowledge }: Links,
  typeOf: (element: Element) => ItemType,
  isOpen = false,
): DecisionNames {
  const visible = visibleBy([...inputs, ...knowledge]);
  return {
    types: typesOf(visible, typeOf),
    isOfCaller: (name) => isOpen && !visible.has(name),
    valueOf: (name, environment) =>
      isOpen && !visible.has(name)
        ? environment.lookup(name)
        : valueIn(visible, name, (link) => environment.valueOf(link)),
  };
}

/** Maps each visible name to a required element, or to the required elements of an import. */
export type Visible = ReadonlyMap<string, Link | readonly Link[]>;

/** Indexes required elements by name. Those of a named import are grouped in a list under the import's name. */
export function visibleBy(links: readonly Link[]): Visible {
  const visible = new Map<string, Link | Link[]>();
  for (const link of links) {
    const importName = link.via?.name ?? '';
    if (importName === '') {
      for (const name of namesOf(link.element)) visible.set(name, link);
      continue;
    }
    const known = visible.get(importName);
    if (known !== undefined && 'push' in known) known.push(link);
    else visible.set(importName, [link]);
  }
  return visible;
}

/** An element is known by its name, and its variable's where that is another one. */
function namesOf({ node }: Element): ReadonlySet<string> {
  return new Set([node.variable.name, node.name]);
}

export function typesOf(
  visible: Visible,
  typeOf: (element: Element) => ItemType,
): ReadonlyMap<string, ItemType> {
  return new Map(
    [...visible].map(([name, found]) => {
      if ('element' in found) return [name, typeOf(found.element)];
      const entries = found.map(({ element }) => [element.node.name, typeOf(element)] as const);
      return [name, contextItem(new Map(entries))];
    }),
  );
}

/** Returns undefined if nothing of that name is visible. */
export function valueIn(
  visible: Visible,
  name: string,
  valueOf: (link: Link) => FeelValue,
): FeelValue | undefined {
  const found = visible.get(name);
  if (found === undefined) return undefined;
  if ('element' in found) return valueOf(found);
  const context: FeelContext = Object.fromEntries(
    found.map((link) => [link.element.node.name, valueOf(link)]),
  );
  return context;
}
