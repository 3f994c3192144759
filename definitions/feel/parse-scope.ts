/**
 * Tells the parser which names exist. The library asks a context tracker at every word.
 *
 * K1 Most expressions have no special name (W2 in parse-names.ts), and are parsed in linear time with a two-state tracker. In the
 *    library's own tracker every known name costs time at every word, and a list of 1,500 items takes half a second.
 * K2 Both trackers parse an expression without special names identically.
 * K3 In the library's tracker a known name, even the key `if`, hides a keyword. That affects only texts with special names.
 * K4 The names inside contexts are merged lazily, and a context that occurs twice is merged only once.
 */
import { parser, trackVariables, VariableContext } from 'lezer-feel';
import { ParseError } from './check-text.ts';
import { isSpecialName, typedName, type KnownNames, type Words } from './parse-names.ts';

function termsOf(...names: readonly string[]): ReadonlySet<number> {
  return new Set(parser.nodeSet.types.filter(({ name }) => names.includes(name)).map(({ id }) => id));
}

const wordTerms = termsOf('Identifier');
const nameTerms = termsOf('Name', 'VariableName', 'PathName', 'PropertyName');
const filterTerms = termsOf('FilterExpression');
const parameterTerms = termsOf('ParameterName');

/** Makes the part of a state that the library's tokenizer reads. It matters only whether there are words, not which. */
function plainState(tokens: readonly string[]): object {
  const nothing = { keys: new Set(), prefixes: new Set(), originalMap: new Map() };
  return { tokens, contextCache: () => nothing };
}

// The library does not publish the form of its states. With another form, its tokenizer takes each number for a name.
if (!('contextCache' in Reflect.get(trackVariables(), 'start')))
  throw new TypeError(
    'this version of lezer-feel would misread expressions; install the one that sutra-engine names',
  );

const betweenNames = plainState([]);
const insideName = plainState(['-']);

/** The fast tracker for expressions whose names contain no operator or keyword (K1). It tracks only whether a name has begun. */
export const plainTracker = Object.assign(trackVariables(), {
  start: betweenNames,
  reduce(state: unknown, term: number): unknown {
    if (wordTerms.has(term)) return insideName;
    return nameTerms.has(term) ? betweenNames : state;
  },
});

/** The most names that one parse may visit while merging contexts. They take about a tenth of a second. */
const MAX_MERGED_NAMES = 200_000;

/** Creates the library's own name tracker for one parse, with those known names that may occur in the expression. */
export function createNameTracker(words: Words, knownNames: KnownNames): object {
  const Scope = createScopeClass();
  const scopes = new Map<KnownNames, VariableContext>();
  const scopeOf = (known: KnownNames): VariableContext => {
    const cached = scopes.get(known);
    if (cached !== undefined) return cached;
    const names = new Map<string, () => unknown>();
    for (const [name, inside] of known) {
      if (!words.mayHave(name) || (inside === null && !isSpecialName(name))) continue;
      names.set(typedName(name), inside === null ? () => true : () => scopeOf(inside));
    }
    const scope = new Scope(lazyRecord(names));
    scopes.set(known, scope);
    return scope;
  };
  return corrected(trackVariables(scopeOf(knownNames), Scope));
}

/** Builds a record whose values are computed on first access, because the known names may be recursive. */
function lazyRecord(values: ReadonlyMap<string, () => unknown>): object {
  const record: object = {};
  for (const [name, make] of values) {
    let cached: { readonly value: unknown } | null = null;
    const get = (): unknown => (cached ??= { value: make() }).value;
    Object.defineProperty(record, name, { get, enumerable: true });
  }
  return record;
}

/** Creates a subclass of the library's variable context that merges lazily, and within a limit (K4). */
function createScopeClass(): typeof VariableContext {
  let namesLeft = MAX_MERGED_NAMES;
  const spend = (count: number): void => {
    namesLeft -= count;
    if (namesLeft >= 0) return;
    const message = 'the contexts in this expression have too many keys, or hold each other too often';
    throw new ParseError(message, 0);
  };
  return class Scope extends VariableContext {
    /** Merges the names of all those `values` that are contexts into one context. */
    static override of(...values: unknown[]): VariableContext {
      const scopes = [...new Set(values.filter((value) => value instanceof VariableContext))];
      const [first, ...others] = scopes;
      if (first === undefined) return new Scope({});
      if (others.length === 0) return first;
      const owners = new Map<string, VariableContext[]>();
      for (const scope of scopes) {
        const names = scope.getKeys();
        spend(1 + names.length);
        for (const name of names) {
          const having = owners.get(name);
          if (having === undefined) owners.set(name, [scope]);
          else having.push(scope);
        }
      }
      const merged = [...owners].map(([name, having]) => [name, () => Scope.valueIn(having, name)] as const);
      return new Scope(lazyRecord(new Map(merged)));
    }

    static valueIn(scopes: readonly VariableContext[], name: string): unknown {
      const values: readonly unknown[] = scopes.map((scope): unknown => scope.get(name));
      return values.some((value) => value instanceof VariableContext) ? Scope.of(...values) : values[0];
    }
  };
}

/**
 * Patches two bugs of the library's tracker:
 * - If a filter's condition has several parts, the library takes the filter's property names from one of those parts. They must
 *   come from the filtered list.
 * - It treats the name of a call's argument as a declared variable. Only a parameter of a function definition is one.
 */
function corrected(tracker: object): object {
  const reduce: unknown = Reflect.get(tracker, 'reduce');
  if (typeof reduce !== 'function') throw new TypeError('the context tracker of lezer-feel has no reduce');
  return Object.assign(tracker, {
    reduce(state: unknown, term: number, ...rest: readonly unknown[]): unknown {
      if (!isParserState(state)) throw new TypeError('the context tracker of lezer-feel has other states');
      if (parameterTerms.has(term) && state.name !== 'FunctionDefinition') return state;
      const { children } = state;
      const isLongFilter = filterTerms.has(term) && children.length > 2;
      const given = isLongFilter ? state.assign({ children: [children[0], children.at(-1)] }) : state;
      return Reflect.apply(reduce, tracker, [given, term, ...rest]);
    },
  });
}

interface ParserState {
  /** Names the construct that the scope belongs to. */
  readonly name: unknown;
  /** Holds the scopes and values that were read inside this one. */
  readonly children: readonly unknown[];
  readonly assign: (changes: { readonly children: readonly unknown[] }) => unknown;
}

function isParserState(state: unknown): state is ParserState {
  return (
    typeof state === 'object' &&
    state !== null &&
    'name' in state &&
    'children' in state &&
    Array.isArray(state.children) &&
    'assign' in state &&
    typeof state.assign === 'function'
  );
}
