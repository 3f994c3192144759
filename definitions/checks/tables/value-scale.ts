/**
 * Divides the values of an input into the classes that its cells can tell apart, and numbers them.
 *
 * Ordered values have a class for each constant, and one for the values below, between and above them, in ascending order.
 * Strings have one for each constant, and one for all others. The last class is null.
 */
import { hasRange, type Constant, type ConstantRange, type ConstantTests } from './constant-tests.ts';
import { complement, union, type Span, type Spans } from './spans.ts';

const BOOLEANS = ['true', 'false'].map((key): Constant => ({
  kind: 'boolean',
  key,
  position: null,
  text: key,
}));

export class ValueScale {
  /** Each name completes a sentence such as "amount is …". */
  readonly names: string[] = [];
  /** Each class of ordered values has the constants at its two ends here, as doubles. */
  readonly bounds: (readonly [low: number, high: number])[] = [];
  readonly kind: string;
  /** These classes lie between neighbours such as 9.99 and 10, where the author evidently expects no value. */
  readonly tooFine = new Set<number>();
  readonly nullClass: number;
  readonly #spanByKey = new Map<string, Span>();

  /** @param constants all of one kind; @param isInteger whether the input's type allows only whole numbers */
  constructor(constants: readonly Constant[], isInteger: boolean) {
    const { kind = 'string', position = null } = constants[0] ?? {};
    this.kind = kind;
    const distinct = [...new Map(constants.map((each) => [each.key, each])).values()];
    if (position !== null) {
      this.#addOrdered(distinct, isInteger || kind === 'date' || kind === 'years-months-duration');
    } else {
      for (const constant of kind === 'boolean' ? BOOLEANS : distinct) this.#add(constant, true);
      if (kind !== 'boolean') this.names.push('any other value');
    }
    this.nullClass = this.names.length;
    this.names.push('null');
  }

  /** Returns the classes whose values pass the tests. */
  classesOf(tests: ConstantTests): Spans {
    const listed = union(tests.ranges.map((range) => this.#spanOf(range)));
    // Null cannot be compared with a range, so it passes neither that nor its negation.
    return tests.isNegated ? complement(listed, this.nullClass + (hasRange(tests) ? 0 : 1)) : listed;
  }

  #spanOf({ start, end, isStartIncluded, isEndIncluded }: ConstantRange): Span {
    if (start?.kind === 'null') return [this.nullClass, this.nullClass + 1];
    const from = start && this.#spanByKey.get(start.key)?.[isStartIncluded ? 0 : 1];
    const before = end && this.#spanByKey.get(end.key)?.[isEndIncluded ? 1 : 0];
    return [from ?? 0, before ?? this.nullClass];
  }

  #add({ key, text }: Constant, canOccur: boolean): void {
    const from = this.names.length;
    if (canOccur) this.names.push(text);
    this.#spanByKey.set(key, [from, this.names.length]);
  }

  #addBetween(name: string, low: number, high: number): void {
    this.names.push(name);
    this.bounds.push([low, high]);
  }

  #addOrdered(constants: readonly Constant[], isWhole: boolean): void {
    const sorted = constants
      .flatMap(({ position, ...rest }) => (position === null ? [] : { position, ...rest }))
      .toSorted((one, other) => one.position.comparedTo(other.position));
    for (const [index, constant] of sorted.entries()) {
      const { kind, position, text } = constant;
      const lower = sorted[index - 1];
      const at = position.toNumber();
      if (lower === undefined) {
        if (kind !== 'time' || !position.isZero()) this.#addBetween(`below ${text}`, -Infinity, at);
      } else if (!isWhole || lower.position.floor().plus(1).lessThan(position)) {
        const places = Math.max(lower.position.decimalPlaces(), position.decimalPlaces());
        const isPrecise = kind !== 'number' || places >= 2;
        if (isPrecise && position.minus(lower.position).equals(`1e-${places}`))
          this.tooFine.add(this.names.length);
        this.#addBetween(`between ${lower.text} and ${text}`, lower.position.toNumber(), at);
      }
      const canOccur = !isWhole || position.isInteger();
      this.#add(constant, canOccur);
      if (canOccur) this.bounds.push([at, at]);
      if (index === sorted.length - 1) this.#addBetween(`above ${text}`, at, Infinity);
    }
  }
}
