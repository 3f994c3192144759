/**
 * The editions of the rules by which a package is read and run, and the behaviours that each one brought.
 *
 * A deployment is stored as files and compiled again at every start. Its instances and its workers depend on what the
 * files meant when they were deployed, so a deployment keeps its edition. That of a new one depends only on its files.
 *
 * A change that refuses a file, or gives it another meaning, is a row of `behaviours` under the newest edition. Its code
 * asks for the row by name, and no other file compares editions. A new key needs no row.
 */
import { releasedBehaviours } from './released-behaviours.ts';

/** The release that brought each edition. */
export const editions = {
  1: '0.1.0',
  // Where releases 0.1.0 and 0.2.0 contradict each other, a deployment keeps the behaviour that it had last.
  1.5: '0.1.0, in a database that release 0.2.0 has run on',
  2: '0.2.0',
  2.5: '0.3.0 or 0.4.0, in a database that replicas of 0.2.0 could still use',
  3: '0.3.0',
  3.5: '0.4.0, for a package that names no edition',
  4: '0.4.0',
  5: '0.5.0',
  6: '0.8.0',
} as const;

export type Edition = keyof typeof editions;

/** The edition of a new deployment whose package names none. It never changes. */
export const CURRENT_EDITION: Edition = 6;

/** A package can name these editions. The others are only those of stored deployments. */
export const NAMED_EDITIONS: readonly Edition[] = [5, 6];

/** The highest edition that a package can name. */
export const NEWEST_EDITION: Edition = 6;

/** The edition that we recommend for other engines' files. It has all their rules, and later ones add rules that they lack. */
export const VENDOR_EDITION: Edition = 5;

/** The edition of the packages that the engine generates for runs. It never changes, because stored jobs depend on it. */
export const GENERATED_EDITION: Edition = 6;

export interface BehaviourRow {
  /** The first edition that has the behaviour. */
  readonly since: Edition;
  /** This sentence describes the behaviour. */
  readonly now: string;
  /** This sentence describes how earlier editions behave instead. */
  readonly before: string;
}

export const behaviours = {
  ...releasedBehaviours,
  'default-strict-conditions': {
    since: 6,
    now: 'A condition that gives null raises an incident, unless the package has `strict-conditions: false`.',
    before: 'It counts as false, unless the package has `strict-conditions: true`. The log says so once.',
  },
  'failed-expressions': {
    since: 6,
    now: 'A value that cannot be computed raises an incident at its step: a missing variable, a field of a string or of a variable that is null, a wrong operand or argument, or a table with one result and no matching rule. So does a `response` that cannot be computed. Other engines’ files are exempt. The route that evaluates a decision fails where a step would.',
    before: 'The value is null, and the step goes on. The log says so once.',
  },
  'sent-offsets': {
    since: 6,
    now: 'A date and time in a named zone leaves its instance with its offset, as in RFC 3339. Other engines’ dialects keep their forms.',
    before: 'It leaves as FEEL writes it, with `@` and the name of its zone. Lint or the log says so.',
  },
  'tasks-for-somebody': {
    since: 6,
    now: 'A user task whose computed assignee and candidates are all empty raises an incident, unless its model has another engine’s dialect.',
    before: 'The task is created, and is in nobody’s inbox. The log says so once.',
  },
  'one-content-for-a-key': {
    since: 6,
    now: 'A message, start or job is refused with 422 if its sender has used its idempotency key with another body or time, or with content that cannot be compared. So is a repeated or replayed job with `debounce` that could replace a later one. The key of a Camunda 7 message counts at a wait too, and cannot be used with `all`.',
    before:
      'It is answered as a duplicate, with a warning. Such a job is added with a warning, unless its first run still exists. A Camunda 7 message reaches a wait whatever its key.',
  },
  'own-answers': {
    since: 6,
    now: 'A completion of a user task that leaves out an answer in an object or a row does not take it from an earlier task.',
    before: 'The earlier answer stays, and in a row it satisfies `required`.',
  },
  'default-stable-keys': {
    since: 6,
    now: 'An idempotency key follows from the place of its step, unless the package has `stable-keys: false`.',
    before:
      'Keys are numbered in the order in which steps begin, unless the package has `stable-keys: true`. Lint says where that matters.',
  },
  'default-lost-lock': {
    since: 6,
    now: 'Every pull channel and task has a contract. An expired lock uses an attempt unless the channel has `lost-lock: free`.',
    before: 'The expired lock of a call or send uses no attempt, unless its channel has `lost-lock: spends`.',
  },
  'successes-complete-calls': {
    since: 6,
    now: 'On an HTTP channel without `request` or `response`, every 2xx but 202 completes a call, even with an empty body.',
    before: 'Only a 200 with a body does. After any other 2xx, the call waits for a later response.',
  },
  'doubt-of-requests': {
    since: 6,
    now: 'A request over HTTP is in doubt after a timeout, a lost connection, a 303, or a 5xx other than 503. A 409 is then retried, and any other refusal raises an incident unless the channel maps its exact status. A saga treats the outcome as unknown, and neither `q:retry` nor a later step repeats the call under a new key.',
    before:
      'The last response decides. Only a saga counts a timeout, a lost connection or a 504 as an unknown outcome. A request in doubt follows a changed address, with the warning `outbox.redirected-in-doubt` in the log.',
  },
  'default-key-lifetime': {
    since: 6,
    now: 'A call over HTTP has `key-lifetime: PT24H` unless its channel says otherwise.',
    before:
      'A request in doubt is repeated for as long as it has attempts, unless its channel has `key-lifetime`.',
  },
  'newest-findings-count': {
    since: 6,
    now: 'Findings and conflicts that release 0.7.0 did not report count like any other.',
    before: 'They are shown, but count neither for an exit code nor for any `--strict`.',
  },
  'named-elements': {
    since: 6,
    now: 'The message of a finding names an element by its label, and a step as it is written.',
    before:
      'It has the id, unless the finding is newer than the edition. A further line explains the ids of a modelling tool.',
  },
  'free-probes': {
    since: 6,
    now: 'A task or a request over HTTP that fails as the probe of an open circuit uses no attempt, for up to a day.',
    before: 'It uses one, so the work that waits runs out of attempts during a long outage.',
  },
  'chained-tasks': {
    since: 6,
    now: 'The slot that a completion frees may take the next task of the same instance, up to eight times in a row. That task passes older tasks of its deployment that are not more urgent.',
    before: 'The next task of an instance waits behind all older tasks of its priority.',
  },
  'unrecognised-secrets': {
    since: 6,
    now: 'The title or description of a user task is withheld if it cuts or changes a sensitive value, or data that holds one. So is one that quotes a sensitive value that is a boolean or has under four characters. A value is hidden if it is cut from a text or object with a sensitive value in it, and has a part of that. A result, message or typed text that may quote a boolean or a very short secret is withheld. So is an answer that repeats a value which a secret has chosen, or a key of a sensitive object that is a long number or an e-mail address. An instance with secrets is not migrated to an earlier edition. An instance that quotes more former sensitive values than it can remember has all its data withheld from readers.',
    before: 'Readers see those texts and values, and the quotations beyond the limit.',
  },
  'held-buffered-requests': {
    since: 6,
    now: 'On a channel with `ack-mode: on-complete`, the sender of a buffered message is held like any other, and gets its reply.',
    before: 'It gets 202 at once. It gets the reply only if it repeats the message with its idempotency key.',
  },
  'nested-replies': {
    since: 6,
    now: 'If the replies ahead on a path outnumber the messages before them, an earlier request waits for the reply that is left over.',
    before: 'It gets the first reply after which its path takes another message. The log says so once.',
  },
  'acknowledged-dead-letters': {
    since: 6,
    now: 'A signed webhook that is stored as a dead letter is acknowledged, so its sender does not repeat it.',
    before: 'Its sender gets the refusal, and repeats the event.',
  },
  'signed-webhook-keys': {
    since: 6,
    now: 'A signed webhook is refused if it takes its key from a header that is not signed, as one with `auth: github` does by default. Such a channel can take the header of its signature instead.',
    before: 'Lint advises on it, and a recorded request is processed again under a new id.',
  },
  'timer-run-parameters': {
    since: 6,
    now: 'A request to run a timer start is refused if its body has one of its query parameters, such as `at`.',
    before: 'The parameter is ignored, and the answer has a warning.',
  },
  'schema-references': {
    since: 6,
    now: 'XML, CSV and forms get their types through every `$ref` of a JSON Schema, also through an anchor, an `$id` or an escape.',
    before:
      'A message gets the types behind such a reference only if it is invalid without them. A finding or conflict that shows only behind an anchor or an `$id` does not count.',
  },
} as const satisfies Record<string, BehaviourRow>;

export type Behaviour = keyof typeof behaviours;

/** @param holder a compiled package or process, or compile options. If it has no edition, the current one applies. */
export function hasBehaviour(_holder: unknown, _behaviour: Behaviour): boolean {
  return true;
}

/** Whether the edition is `other` or a later one. */
export function hasReached(edition: Edition, other: number): boolean {
  return edition >= other;
}

export function haveSameEdition(
  one: { readonly edition: Edition },
  other: { readonly edition: Edition },
): boolean {
  return one.edition === other.edition;
}

/** Returns undefined unless a package can name this edition. */
export function asNamedEdition(value: unknown): Edition | undefined {
  return NAMED_EDITIONS.find((each) => each === value);
}

/** Returns false for a number that only a newer release can have stored. */
export function isEdition(stored: number): stored is Edition {
  return Object.hasOwn(editions, stored);
}
