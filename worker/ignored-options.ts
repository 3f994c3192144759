/** Words the warnings for options that have no effect. Plain JavaScript has no compiler that would name them. */

/** Each option is listed with the names by which people guess it, in lower case and without separators. */
const GUESSES: Readonly<Record<string, RegExp>> = {
  retryAfter: /^retry(?:after|delay|timeout|in|at)|^(?:delay|backoff|wait)/,
  usesAttempt: /^(?:use|spend|count)s?attempt/,
  retries: /retries|attempts/,
  details: /detail|stack/,
  code: /^(?:error|failure)code$/,
  cause: /^(?:original|inner)?err(?:or)?$/,
  timeout: /^timeout/,
  signal: /signal/,
};
const UNITS: Readonly<Record<string, string>> = {
  retryAfter: ', which takes seconds or a duration such as "PT30S"',
  timeout: ', which takes a duration such as "PT30S"',
};

export function ignoredOptions(owner: string, options: unknown, known: readonly string[]): string[] {
  if (typeof options !== 'object' || options === null)
    return [`${owner} takes its options as an object of ${known.join(', ')}`];
  if (options instanceof Error) return [`${owner} takes another error as { cause }, and not as its options`];
  const ignored = Object.keys(options).filter((name) => !known.includes(name));
  return ignored.map((name) => {
    const plain = name.toLowerCase().replaceAll(/[_-]/g, '');
    const meant = known.find((option) => GUESSES[option]?.test(plain));
    const remedy = meant === undefined ? `it has ${known.join(', ')}` : `use ${meant}${UNITS[meant] ?? ''}`;
    return `${owner} ignores the option ${JSON.stringify(name)}; ${remedy}`;
  });
}

/** An error has no log, so it carries its warnings to the worker, which may belong to another copy of the SDK. */
const WARNINGS = Symbol.for('sutra.ignoredOptions');

export function noteIgnoredOptions(error: Error, options: object, known: readonly string[]): void {
  const value = ignoredOptions(error.name, options, known);
  if (value.length > 0) Object.defineProperty(error, WARNINGS, { value });
}

export function warningsOf(thrown: unknown): readonly string[] {
  return (thrown as { readonly [WARNINGS]?: readonly string[] } | null | undefined)?.[WARNINGS] ?? [];
}
