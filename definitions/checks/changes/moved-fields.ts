/** Finds the fields that one schema has lost in one object and gained in another, under the same name. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import {
  ANY_KEY,
  fieldOf,
  isForbidden,
  itemsOf,
  namesIn,
  type Part,
  type SchemaShapes,
} from './schema-shapes.ts';

type Path = readonly string[];

interface Place {
  readonly path: Path;
  readonly one: readonly Part[];
  readonly other: readonly Part[];
  /** This is false where a given schema describes a field that another forbids, as when a step does not send it. */
  readonly canOccur: boolean;
}

export function movedFields(
  shapes: SchemaShapes,
  given: readonly Part[],
  wanted: readonly Part[],
): readonly { readonly from: Path; readonly to: Path }[] {
  const onlyGiven = new Map<string | undefined, Path>();
  const onlyWanted: Path[] = [];
  const seen = new Set<string>();
  const places: Place[] = [{ path: [], one: given, other: wanted, canOccur: true }];
  for (const { path, one, other, canOccur } of places) {
    const key = shapes.keyOf(one, other);
    if (seen.has(key)) continue;
    seen.add(key);
    if (other.length > 0 && shapes.includeAll(one, other)) continue;
    const [givenFields, wantedFields] = [fieldsOf(shapes, one), fieldsOf(shapes, other)];
    for (const name of new Set([...givenFields.keys(), ...wantedFields.keys()])) {
      shapes.spend(1 + path.length);
      const [source, target, inner] = [givenFields.get(name), wantedFields.get(name), [...path, name]];
      const isGiven = canOccur && !isForbidden(source ?? []);
      if (source === undefined && !isForbidden(target ?? [])) onlyWanted.push(inner);
      if (isGiven && target === undefined && name !== ANY_KEY) getOrAdd(onlyGiven, name, () => inner);
      places.push({ path: inner, one: source ?? [], other: target ?? [], canOccur: isGiven });
    }
  }
  return onlyWanted.flatMap((to) => {
    const from = onlyGiven.get(to.at(-1));
    return from === undefined ? [] : [{ from, to }];
  });
}

/** A field that several alternatives have is taken from the first of them. */
function fieldsOf(shapes: SchemaShapes, parts: readonly Part[]): ReadonlyMap<string, readonly Part[]> {
  const fields = new Map<string, readonly Part[]>();
  for (const shape of shapes.of(parts.filter(({ schema }) => schema !== false))) {
    for (const name of namesIn(shape)) {
      shapes.spend(shape.length);
      getOrAdd(fields, name, () => fieldOf(shape, name));
    }
    if (namesIn(shape).size === 0 && itemsOf(shape).length > 0)
      getOrAdd(fields, ANY_KEY, () => itemsOf(shape));
  }
  return fields;
}
