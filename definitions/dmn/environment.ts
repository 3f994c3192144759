/**
 * Holds the values of input data and decisions during one evaluation.
 *
 * E1 A value is computed once, when it is first needed.
 * E2 A decision service's arguments replace the values of its parameter elements. It gets no other input.
 * E3 The input data of an imported model is read from a context with the import's name. So a model that is imported twice has two
 *    sets of data.
 */
import type { Evaluation } from '../feel/compile/evaluation.ts';
import type { FeelValue } from '../feel/runtime.ts';
import { isFeelContext, propertyOf } from '../feel/value-kind.ts';
import type { ModelImport } from './model.ts';
import type { Element, Link } from './requirement-graph.ts';

/** The look-up returns undefined for an input that the caller has not given. */
export type InputLookup = (name: string) => FeelValue | undefined;

/** Computes an element's value in an environment of its model. */
export type Compute = (environment: Environment) => FeelValue;

type Computes = (element: Element) => Compute | undefined;

export class Environment {
  readonly run: Evaluation;
  readonly lookup: InputLookup;
  readonly #computes: Computes;
  readonly #given: ReadonlyMap<Element, FeelValue>;
  readonly #values = new Map<Element, FeelValue>();
  readonly #imported = new Map<ModelImport, Environment>();

  /** @param given the arguments of a decision service, which replace the values of these elements (E2) */
  constructor(
    run: Evaluation,
    computes: Computes,
    lookup: InputLookup,
    given: ReadonlyMap<Element, FeelValue> = new Map(),
  ) {
    this.run = run;
    this.lookup = lookup;
    this.#computes = computes;
    this.#given = given;
  }

  valueOf({ element, via }: Link): FeelValue {
    return via === null ? this.valueOfOwn(element) : this.#of(via).valueOfOwn(element);
  }

  /** Returns the value of an element of this model, and computes it at most once. */
  valueOfOwn(element: Element): FeelValue {
    const given = this.#given.get(element);
    if (given !== undefined) return given;
    const known = this.#values.get(element);
    if (known !== undefined) return known;
    const value = this.#computes(element)?.(this) ?? null;
    this.#values.set(element, value);
    return value;
  }

  #of(via: ModelImport): Environment {
    const known = this.#imported.get(via);
    if (known !== undefined) return known;
    const { name } = via;
    const lookup: InputLookup = name === '' ? this.lookup : (entry) => entryOf(this.lookup(name), entry);
    const environment = new Environment(this.run, this.#computes, lookup, this.#given);
    this.#imported.set(via, environment);
    return environment;
  }
}

function entryOf(context: FeelValue | undefined, name: string): FeelValue | undefined {
  return context !== undefined && isFeelContext(context) ? propertyOf(context, name) : undefined;
}
