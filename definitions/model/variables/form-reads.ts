/** Lists what a form-js schema reads of a task's variables: its fields, its options, and the names in its expressions and templates. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { isContext, type Context, type Value } from '../../data/values/value.ts';
import { compileExpression, FeelSyntaxError } from '../../feel.ts';
import { childExpressions, pathOf, type Expression } from '../../feel/ast.ts';

/** A path leaves out the positions of rows. */
export type Path = readonly string[];

/** A tag of a template, without the word that opens a block. */
const TEMPLATE_TAG = /\{\{\s*(?:#(?:if|loop)\b|=)?((?:(?!\{\{).)*?)\}\}/gs;

export interface FormPart {
  /** The path of its value, or of the container around it. */
  readonly path: Path;
  /** A person enters a field's value, and the form computes that of an expression. */
  readonly kind: 'field' | 'expression' | 'other';
  /** What its options, expressions and templates read. */
  readonly reads: readonly Path[];
}

const knownPaths = new WeakMap<Context, readonly Path[]>();
const knownParts = new WeakMap<Context, readonly FormPart[]>();

export function partsOfForm(schema: Context): readonly FormPart[] {
  return getOrAdd(knownParts, schema, () => partsInContainer(schema, [], []));
}

export function pathsReadBy(schema: Context): readonly Path[] {
  return getOrAdd(knownPaths, schema, () => {
    const paths = partsOfForm(schema)
      .flatMap(({ path, kind, reads }) => (kind === 'field' ? [...reads, path] : reads))
      .filter((path) => path.length > 0);
    return [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()];
  });
}

/** @param lists the paths of the dynamic lists around the container, the innermost first */
function partsInContainer({ components }: Context, around: Path, lists: readonly Path[]): FormPart[] {
  const all = Array.isArray(components) ? (components as readonly Value[]).filter(isContext) : [];
  return all.flatMap((component): FormPart[] => {
    const { components: inner, ...properties } = component;
    const { type, valuesKey, key = component['path'] } = component;
    const path = typeof key === 'string' && key !== '' ? [...around, ...key.split('.')] : around;
    const options = typeof valuesKey === 'string' ? [valuesKey.split('.')] : [];
    const reads = [...options, ...pathsInProperty(properties)].flatMap((each) => meaningsOf(each, lists));
    if (inner !== undefined)
      return [
        { path, kind: 'other', reads },
        ...partsInContainer(component, path, type === 'dynamiclist' ? [path, ...lists] : lists),
      ];
    if (path === around || type === 'button') return [{ path, kind: 'other', reads }];
    return [{ path, kind: type === 'expression' ? type : 'field', reads }];
  });
}

/** In a list, a name is a property of the row, or else of what is around the row. */
function meaningsOf(path: Path, lists: readonly Path[]): readonly Path[] {
  const [name, ...rest] = path;
  if (name === 'this') return [[...(lists[0] ?? []), ...rest]];
  if (name === 'parent' && lists.length > 0) return meaningsOf(rest, lists.slice(1));
  return [...lists, []].map((list) => [...list, ...path]);
}

function pathsInProperty(property: Value): readonly Path[] {
  if (Array.isArray(property) || isContext(property))
    return Object.values(property as Context).flatMap(pathsInProperty);
  if (typeof property !== 'string') return [];
  if (property.startsWith('=')) return pathsInText(property);
  return [...property.matchAll(TEMPLATE_TAG)].flatMap(([, tag = '']) => pathsInText(`=${tag}`));
}

/** An expression that cannot be read is null, so it reads nothing. */
function pathsInText(text: string): readonly Path[] {
  try {
    return pathsInTree(compileExpression(text, 'camunda').tree);
  } catch (error) {
    if (error instanceof FeelSyntaxError) return [];
    throw error;
  }
}

function pathsInTree(node: Expression): readonly Path[] {
  const path = pathOf(node);
  if (path !== null) return [path];
  const callee = node.kind === 'invocation' && node.callee.kind === 'name' ? node.callee : null;
  return childExpressions(node).flatMap((child) => (child === callee ? [] : pathsInTree(child)));
}
