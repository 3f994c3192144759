/**
 * Finds a package's decisions by the references in business rule tasks.
 *
 * D1 A decision or decision service is found by its id or name, in any file. A reference that two of them share is ambiguous.
 * D2 If a decision model has an error, unknown names are not reported, because that model may define them.
 * D3 If a file is checked without its package, any name may be a decision with any inputs. The process is then compiled only to
 *    find its other errors, and is never run.
 */
import type { Place } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { anyType } from '../feel/compile/conformance.ts';
import { collapse } from '../feel/parse-names.ts';
import type { Decision, DecisionModel } from './decisions.ts';

export type FoundDecision =
  | { readonly kind: 'found'; readonly decision: Decision }
  /** No decision matches. `known` lists the valid references, for a suggestion. */
  | { readonly kind: 'unknown'; readonly known: readonly string[] }
  | { readonly kind: 'ambiguous'; readonly places: readonly Place[] }
  /** The reference names a business knowledge model, which only decisions can call. */
  | { readonly kind: 'not-callable' }
  /** No decision matches, but a model with errors may define it (D2). */
  | { readonly kind: 'uncertain' }
  /** A placeholder for a decision that may be in a file which is not being checked (D3). */
  | { readonly kind: 'assumed'; readonly decision: Decision };

export class DecisionDirectory {
  static readonly empty = new DecisionDirectory([], true);

  readonly #byReference = new Map<string, Set<Decision>>();
  readonly #isComplete: boolean;
  readonly models: readonly DecisionModel[];
  /** The package is stored, so the uses of its decisions need no check, which would compile them. */
  readonly isStored: boolean;

  /** @param isComplete whether all decision models of the package are free of errors */
  constructor(models: readonly DecisionModel[], isComplete: boolean, isStored = false) {
    this.isStored = isStored;
    this.#isComplete = isComplete;
    this.models = models;
    for (const decision of models.flatMap(({ decisions }) => decisions)) {
      this.#add(decision.name, decision);
      if (decision.id !== null) this.#add(decision.id, decision);
    }
  }

  #add(reference: string, decision: Decision): void {
    getOrAdd(this.#byReference, collapse(reference), () => new Set()).add(decision);
  }

  /** Finds a decision by its id or name, ignoring surrounding and repeated white space. */
  find(reference: string): FoundDecision {
    const all = [...(this.#byReference.get(collapse(reference)) ?? [])];
    const [decision, other] = all.filter(isCallable);
    if (decision !== undefined && other !== undefined) {
      return { kind: 'ambiguous', places: all.filter(isCallable).map(({ place }) => place) };
    }
    if (decision !== undefined) return { kind: 'found', decision };
    if (!this.#isComplete) return { kind: 'uncertain' };
    return all.length > 0 ? { kind: 'not-callable' } : { kind: 'unknown', known: this.#callableNames() };
  }

  /** Finds the decision of a `q:call`, preferring Camunda's reading of it. It returns null unless exactly one has the id. */
  called(id: string): Decision | null {
    const all = [...(this.#byReference.get(collapse(id)) ?? [])];
    const [decision, other] = all.filter((each) => isCallable(each) && each.id === id);
    return decision === undefined || other !== undefined ? null : (decision.byCamunda ?? decision);
  }

  #callableNames(): readonly string[] {
    return [...this.#byReference].flatMap(([reference, decisions]) =>
      [...decisions].some(isCallable) ? [reference] : [],
    );
  }
}

function isCallable({ kind }: Decision): boolean {
  return kind !== 'knowledge-model';
}

/** A directory that assumes every decision to exist, for checking a file without the rest of its package (D3). */
export class AnyDecision extends DecisionDirectory {
  constructor() {
    super([], false);
  }

  override find(reference: string): FoundDecision {
    const evaluate = (): never => {
      throw new Error(`the decision ${reference} stands in for one of another file`);
    };
    const decision: Decision = {
      kind: 'decision',
      id: null,
      name: reference,
      place: {},
      inputs: [],
      resultType: anyType,
      shape: { names: [reference], rows: 'one' },
      versionTag: null,
      sources: [],
      evaluate,
    };
    return { kind: 'assumed', decision };
  }
}
