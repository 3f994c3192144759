/** Reads the keys of `task:` that make a channel a contract, and reports those that contradict each other. */
import { formatDuration } from '../../../base/iso8601.ts';
import { quoteText } from '../../../base/quote-text.ts';
import {
  BACKOFF_PRESETS,
  MAX_BACKOFF_ATTEMPTS,
  MAX_BACKOFF_MS,
  MAX_MULTIPLIER,
  PRESET_NAMES,
} from '../../model/backoff.ts';
import { completed, type RetrySettings } from '../../model/retry.ts';
import {
  DEFAULT_TERMS,
  JOB_DEFAULTS,
  TASK_EFFECTS,
  type Backoff,
  type TaskContract,
} from '../../model/task-contract.ts';
import type { YamlEntry } from '../yaml/reader.ts';
import { readDuration } from './read-duration.ts';

/** Any of these makes the channel a contract. */
export const CONTRACT_KEYS = [
  'input',
  'effect',
  'timeout',
  'lost-lock',
  'bad-result',
  'on-terminal',
  'backoff',
  'replay',
  'release',
  'credentials',
] as const;

export const BACKOFF_KEYS = ['max-attempts', 'initial', 'multiplier', 'max', 'jitter'] as const;

/** Returns null if `task` has none of a contract's keys. Errors are noted in the entry's file. */
export function readContract(
  task: YamlEntry,
  retry: RetrySettings | null,
  maxRetries: number | undefined,
): TaskContract | null {
  if (retry === null && !CONTRACT_KEYS.some((key) => task.has(key))) return null;
  const terms = {
    effect: task.choice('effect', TASK_EFFECTS) ?? null,
    timeoutMs: readDuration(task, 'timeout', ' of task', 1, undefined),
    lostLock: task.choice('lost-lock', ['free', 'spends'] as const) ?? DEFAULT_TERMS.lostLock,
    badResult: task.choice('bad-result', ['refuse', 'terminal'] as const) ?? DEFAULT_TERMS.badResult,
    onTerminal: task.choice('on-terminal', ['wait', 'suspend'] as const) ?? DEFAULT_TERMS.onTerminal,
    backoff: retry === null ? readBackoff(task) : completed(retry),
    ...(task.choice('replay', ['allowed', 'forbidden']) === 'forbidden' && {
      isReplayForbidden: true as const,
    }),
  };
  const contradicts = (key: string, why: string): void => {
    if (task.has(key)) task.error('SUTRA.CHANNELS.KEYS_CONTRADICT', `${key} ${why}`, key);
  };
  if (terms.effect === 'once')
    contradicts('lost-lock', 'cannot be chosen with effect: once, where a lost lock makes the task terminal');
  if (task.has('backoff')) contradicts('retry-timeout', 'and backoff both set the delay between attempts');
  if (task.isMapping('backoff')) contradicts('retries', 'and max-attempts of backoff both set the attempts');
  const attempts = task.has('retries') || retry !== null ? 0 : (terms.backoff?.maxAttempts ?? 0);
  if (maxRetries !== undefined && attempts > maxRetries) {
    const message = `backoff of task has ${attempts} attempts; the operator's ceiling is ${maxRetries}`;
    task.error('SUTRA.CHANNELS.CEILING_EXCEEDED', message, 'backoff');
  }
  const jobDefaults = {
    ...(task.has('lost-lock') || terms.effect === 'once' ? {} : { lostLock: JOB_DEFAULTS.lostLock }),
    ...(task.has('bad-result') ? {} : { badResult: JOB_DEFAULTS.badResult }),
  };
  return { terms, jobDefaults, inputSchemaName: readInput(task) };
}

/** Returns the schema folder that `urn:<folder>` names, with `:` between nested folders. Returns null for any other string. */
export function schemaNameOf(urn: string): string | null {
  return /^urn:(?!sutra:)([A-Za-z0-9][\w.-]{0,99}(?::[A-Za-z0-9][\w.-]{0,99}){0,18})$/.exec(urn)?.[1] ?? null;
}

function readInput(task: YamlEntry): string | null {
  const text = task.text('input');
  if (text === undefined) return null;
  const name = schemaNameOf(text);
  if (name !== null) return name;
  const message = `input of task is ${quoteText(text)}; it must be urn: and the name of a folder under schemas/`;
  task.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'input');
  return null;
}

export function readBackoff(task: YamlEntry): Backoff | null {
  const entry = task.isMapping('backoff') ? task.entry('backoff', 'backoff') : undefined;
  if (entry === undefined) {
    const name = task.choice('backoff', PRESET_NAMES);
    return name === undefined ? null : BACKOFF_PRESETS[name];
  }
  entry.refuseUnknownKeys(BACKOFF_KEYS);
  for (const key of BACKOFF_KEYS) if (!entry.has(key)) entry.missing(key);
  const maxAttempts = entry.integer('max-attempts', 1, MAX_BACKOFF_ATTEMPTS);
  const multiplier = entry.number('multiplier', 1, MAX_MULTIPLIER);
  const jitterPercent = entry.number('jitter', 0, 100);
  const initialMs = readDuration(entry, 'initial', ' of backoff', 1, undefined);
  const maxMs = readDuration(entry, 'max', ' of backoff', 1, undefined);
  if (initialMs === null || maxMs === null) return null;
  if (maxMs < initialMs || maxMs > MAX_BACKOFF_MS) {
    const range = `from initial, which is ${formatDuration(initialMs)}, to ${formatDuration(MAX_BACKOFF_MS)}`;
    const message = `max of backoff is ${formatDuration(maxMs)}; it must be ${range}`;
    entry.error('SUTRA.CHANNELS.VALUE_INVALID', message, 'max');
  }
  if (maxAttempts === undefined || multiplier === undefined || jitterPercent === undefined) return null;
  return { maxAttempts, initialMs, multiplier, maxMs, jitterPercent };
}
