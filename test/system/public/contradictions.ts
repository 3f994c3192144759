/**
 * Where the programs of two releases cannot both be served, the later release stands. An entry excuses its `versions`, or else
 * 0.1.0. The last release is held without exception, and an entry that excuses nothing fails the test.
 */

const contradictions = {
  types: [
    {
      breaks: /^TaskContext\.credential is newly required$/,
      reason: 'Handlers of 0.2.0 call it without a check, so it cannot be optional.',
    },
    {
      breaks: /^WorkerEvents\.(?:registered|rejected) is newly required$/,
      reason: 'Listeners of 0.2.0 use the payloads of these events without a check.',
    },
    {
      breaks: /^Settings\.buffer is newly required$/,
      reason: 'Programs of 0.2.0 read it without a check. `startEngine` takes settings that lack it.',
    },
    {
      breaks: /^(?:Database\.(?:checkSpace|cipher|useCipher)|Transaction\.cipher) is newly required$/,
      reason:
        'Programs of 0.2.0 may use them without a check, and a database without them would not encrypt.',
    },
    {
      versions: ['0.2.0'],
      breaks: /^WorkerOptions\.transport may now be "auto"$/,
      reason: 'Programs of 0.3.0 put that value into their options.',
    },
    {
      versions: ['0.1.0', '0.2.0', '0.3.0', '0.4.0'],
      breaks: /^RetryableOptions\.retryAfter may now be (?:Date|null|number)$/,
      reason:
        'Programs of 0.5.0 put these values into their options. The member of `RetryableError` is still a string.',
    },
  ],
  commands: [
    {
      breaks: /: --api-key-env no longer defaults to "ADMIN_API_KEY"$/,
      reason: 'That variable is still read, but 0.2.0 prefers ENGINE_API_KEY where both are set.',
    },
  ],
  routes: [
    {
      breaks:
        /\.(?:lockToken|contentType|\w+Base64|files|files\[\]\.path|folderName) now has (?:min|max|content)/,
      reason: '0.1.0 enforced the same bounds, but its document left them out.',
    },
  ],
};

/** The breaks that nothing excuses, and a line for each excuse that is no longer needed. */
export function unexcused(
  version: string,
  kind: keyof typeof contradictions,
  found: readonly string[],
): string[] {
  const excuses = contradictions[kind].filter(({ versions = ['0.1.0'] }) => versions.includes(version));
  const unused = excuses.filter(({ breaks }) => !found.some((line) => breaks.test(line)));
  return [
    ...found.filter((line) => !excuses.some(({ breaks }) => breaks.test(line))),
    ...unused.map(
      ({ breaks }) => `${breaks} excuses nothing: delete it from test/system/public/contradictions.ts`,
    ),
  ];
}
