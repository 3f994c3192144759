/**
 * Makes `instanceof` hold across copies of the package. A library of handlers may bring a copy of its own, and its
 * `NonRetryableError` must not be retried. The marks are public: `server/thrown-bpmn-error.ts` sets one too.
 */
export function shareClasses(classes: Readonly<Record<string, { readonly prototype: object }>>): void {
  for (const [name, shared] of Object.entries(classes)) {
    const mark = Symbol.for(`sutra.${name}`);
    Object.defineProperty(shared.prototype, mark, { value: true });
    Object.defineProperty(shared, Symbol.hasInstance, {
      // A subclass inherits this function, and keeps the usual meaning.
      value(this: object, value: unknown): boolean {
        return this === shared
          ? mark in Object(value)
          : Function.prototype[Symbol.hasInstance].call(this, value);
      },
    });
  }
}
