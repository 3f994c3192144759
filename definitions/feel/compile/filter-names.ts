/**
 * Tells whether a null in a filter's brackets comes from an element. An element may lack a field, and then does not pass. A null
 * from outside would leave out every element in silence, so it is a failure.
 *
 * A name is from outside if it has a value there, and no element of the list has a field of that name.
 */
import { childExpressions, type Expression, type Span } from '../ast.ts';
import type { FailedOperation } from '../failures.ts';
import type { FeelValue } from '../runtime.ts';
import { isFeelContext, propertyOf } from '../value-kind.ts';
import type { Frame } from './evaluation.ts';
import { freeNamesOf } from './free-names.ts';
import { borrowerOf, type Read, type Scope } from './scope.ts';

export interface FilterName {
  readonly name: string;
  readonly from: number;
  /** Reads the name outside the brackets. */
  readonly read: Read;
}

export class FilterNames {
  /** The names that the brackets read, by their position. */
  readonly #names = new Map<number, FilterName>();
  /** These are also the names of built-in functions. */
  readonly #ambiguous: FilterName[] = [];
  /** The variables and fields that the brackets compute with, each with its variable. */
  readonly #operands = new Map<Span, FilterName>();

  /** @param outer the scope around the filter */
  constructor(brackets: Expression, outer: Scope) {
    for (const { name, from, isCalled } of freeNamesOf(brackets)) {
      if (isCalled) continue;
      const use = { name, from, read: name === 'item' ? () => undefined : borrowerOf(outer.find(name)) };
      this.#names.set(from, use);
      if (outer.program.builtins.has(name)) this.#ambiguous.push(use);
    }
    this.#findOperands(brackets);
  }

  /** Whether the brackets read nothing of an element, as in `lines[order.position]`. */
  areAllOuter(list: readonly FeelValue[], frame: Frame): boolean {
    return [...this.#names.values()].every((name) => isOuter(name, list, frame));
  }

  /** Returns the variable behind the failure's null, if it has a value outside, as `order` in `lines[price > order.limit]`. */
  outerNameOf({ part, operand }: FailedOperation, frame: Frame): FilterName | undefined {
    // A test after `in` stands for its operands, and need not be null itself.
    const name = operand === null || operand === part ? undefined : this.#operands.get(operand);
    return name?.read(frame) === undefined ? undefined : name;
  }

  /** Whether a missing value caused the failure. A missing field such as `date` or `count` gives the function of that name. */
  lacksValue({ part, operand, source }: FailedOperation, element: FeelValue, frame: Frame): boolean {
    const isLacking = ({ name, from, read }: FilterName): boolean =>
      from >= part.from && from < part.to && !hasField(element, name) && read(frame) === undefined;
    return operand !== null || (source === frame.run.text && this.#ambiguous.some(isLacking));
  }

  #findOperands(node: Expression): void {
    // In brackets, a null operand of `and` or `or` is a condition that does not hold.
    const isJunction = node.kind === 'conjunction' || node.kind === 'disjunction';
    for (const child of childExpressions(node)) {
      let root = child;
      while (root.kind === 'path') root = root.source;
      const name = root.kind === 'name' && !isJunction ? this.#names.get(root.from) : undefined;
      if (name !== undefined) this.#operands.set(child, name);
      this.#findOperands(root);
    }
  }
}

export function isOuter({ name, read }: FilterName, list: readonly FeelValue[], frame: Frame): boolean {
  return read(frame) !== undefined && !list.some((element) => hasField(element, name));
}

function hasField(element: FeelValue, name: string): boolean {
  return isFeelContext(element) && propertyOf(element, name) !== undefined;
}
