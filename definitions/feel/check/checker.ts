/**
 * Walks an expression's tree to infer the types of its nodes and collect findings.
 *
 * C1 Each node is visited once.
 * C2 A node with a finding gets the type `any`, so that one mistake causes only one finding.
 * C3 At most MAX_FINDINGS are reported for one expression.
 */
import { nearestName } from '../../../base/nearest-name.ts';
import type { Expression, Identifier, Span } from '../ast.ts';
import type { TypeLookup } from '../compile/scope.ts';
import { builtinsOf } from '../dialect.ts';
import type { FeelFunction } from '../runtime.ts';
import type { FeelCode, FeelFinding, Severity } from './findings.ts';
import { ScopeNames, type Names } from './names.ts';
import type { CheckScope } from './scope.ts';
import { anyType, type StaticType } from './static-type.ts';

const MAX_FINDINGS = 20;
/** A misspelt name is compared with at most this many known names, to suggest a correction. */
const MAX_CANDIDATES = 300;

/** Checks a node and its children, and returns the node's type. */
export type TypeOf = (node: Expression, checker: Checker) => StaticType;

export class Checker {
  readonly names: Names;
  readonly scope: CheckScope;
  readonly #typeOf: TypeOf;
  readonly #findings: FeelFinding[];

  private constructor(names: Names, scope: CheckScope, typeOf: TypeOf, findings: FeelFinding[]) {
    this.names = names;
    this.scope = scope;
    this.#typeOf = typeOf;
    this.#findings = findings;
  }

  static of(scope: CheckScope, typeOf: TypeOf): Checker {
    return new Checker(new ScopeNames(scope), scope, typeOf, []);
  }

  /** Returns a checker for an inner scope with other names. It shares this checker's findings. */
  within(names: Names): Checker {
    return new Checker(names, this.scope, this.#typeOf, this.#findings);
  }

  get builtins(): ReadonlyMap<string, FeelFunction> {
    return builtinsOf[this.scope.dialect ?? 'standard'];
  }

  get types(): TypeLookup {
    return this.scope.types ?? (() => null);
  }

  /** The errors and warnings so far, in source order. */
  get findings(): readonly FeelFinding[] {
    return this.#findings.toSorted((one, other) => one.from - other.from || one.to - other.to);
  }

  typeOf(node: Expression): StaticType {
    return this.#typeOf(node, this);
  }

  /** Reports an error, and returns `any` as the node's type so that no further error follows from it (C2). */
  error(code: FeelCode, place: Span, message: string): StaticType {
    return this.report('error', code, place, message);
  }

  warning(code: FeelCode, place: Span, message: string): StaticType {
    return this.report('warning', code, place, message);
  }

  report(severity: Severity, code: FeelCode, { from, to }: Span, message: string): StaticType {
    if (this.#findings.length < MAX_FINDINGS) this.#findings.push({ severity, code, from, to, message });
    return anyType;
  }

  /** Returns a suffix for a message, such as `; did you mean 'amount'?`, or an empty string if no name is similar. */
  suggest({ name }: Identifier, known: Iterable<string>): string {
    if (this.#findings.length >= MAX_FINDINGS) return '';
    const candidates = new Set<string>();
    for (const candidate of known) {
      candidates.add(candidate);
      if (candidates.size === MAX_CANDIDATES) break;
    }
    const nearest = nearestName(name, candidates);
    return nearest === null ? '' : `; did you mean '${nearest}'?`;
  }
}
