/** Finds the types that a JSON Schema gives. CSV and XML have only text, and need them to tell numbers, booleans and lists. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { referredBy } from '../../../base/schema-references.ts';

type Schema = Readonly<Record<string, unknown>>;

function isSchema(value: unknown): value is Schema {
  return typeof value === 'object' && value !== null;
}

export class Shape {
  /** This shape allows anything. The compiler turns `Shape` into an alias here, which is not yet set, so it says `this`. */
  static readonly any: Shape = new this(null, []);

  /** The names of the declared properties, in their order. */
  readonly names: readonly string[];
  readonly root: unknown;
  /** Holds the schemas that apply to this shape, including those that `$ref`, `allOf`, `anyOf` and `oneOf` lead to. */
  readonly #parts = new Set<Schema>();
  readonly #types: ReadonlySet<unknown>;
  readonly #properties = new Map<string, Shape>();
  #items: Shape | undefined;
  /** All shapes of the root schema, by their first schema. The shapes below this one share the map. */
  #known = new Map<Schema | undefined, Shape[]>();

  /** @param names gives the order of the properties, which an object cannot keep because it puts numeric keys first */
  constructor(root: unknown, schemas: readonly unknown[] = [root], names?: readonly string[]) {
    this.root = root;
    for (const schema of schemas.filter(isSchema)) this.#parts.add(schema);
    // A set's iterator also visits the entries that are added during the loop.
    for (const part of this.#parts) {
      const { allOf, anyOf, oneOf } = part;
      for (const inner of [referredBy(root, part), allOf, anyOf, oneOf].flat().filter(isSchema))
        this.#parts.add(inner);
    }
    this.#types = new Set(this.#under('type').flat());
    this.names = names ?? [
      ...new Set(
        this.#under('properties')
          .filter(isSchema)
          .flatMap((each) => Object.keys(each)),
      ),
    ];
  }

  is(type: 'array' | 'boolean' | 'null' | 'number' | 'object' | 'string'): boolean {
    return this.#types.has(type) || (type === 'number' && this.#types.has('integer'));
  }

  /** Tells whether `const` or `enum` has the value. Returns undefined for an object or list, or if the shape has neither keyword. */
  lists(value: unknown): boolean | undefined {
    const listed = [...this.#under('const'), ...this.#under('enum').flat()].filter(
      (each) => each !== undefined,
    );
    return listed.length === 0 || (typeof value === 'object' && value !== null)
      ? undefined
      : listed.some((each) => each === value);
  }

  get items(): Shape {
    return (this.#items ??= this.#shared(this.#under('items')));
  }

  property(name: string): Shape {
    if (!this.names.includes(name)) return Shape.any;
    const schemas = (): unknown[] =>
      this.#under('properties')
        .filter(isSchema)
        .map((each) => each[name]);
    return getOrAdd(this.#properties, name, () => this.#shared(schemas()));
  }

  /** Equal schemas share one shape. A recursive schema would otherwise keep one for each path that a sender chooses. */
  #shared(schemas: readonly unknown[]): Shape {
    const shape = new Shape(this.root, schemas);
    const parts = [...shape.#parts];
    const similar = getOrAdd(this.#known, parts[0], () => []);
    const equal = similar.find(
      (other) => other.#parts.size === parts.length && parts.every((part) => other.#parts.has(part)),
    );
    if (equal !== undefined) return equal;
    shape.#known = this.#known;
    similar.push(shape);
    return shape;
  }

  #under(keyword: string): unknown[] {
    return [...this.#parts].map((part) => part[keyword]);
  }
}
