/** What a worker asks for when it fetches. */
import { simplifyTerms } from '../../../../channels/pull/dispatch/channel-terms.ts';
import type { FetchDemand } from '../../../../channels/pull/dispatch/dispatcher.ts';
import type { Settings } from '../../../../config/settings.ts';
import type { ChannelTerms } from '../../../../engine/store/tasks/fetch.ts';
import {
  checkText,
  invalidRequest,
  isObject,
  MAX_ID_LENGTH,
  RequestFields,
  wrongType,
  type IntegerRule,
} from '../../http/request-fields.ts';
import { lockDurationRule } from './lock-request.ts';

const MAX_CHANNELS = 100;
const PLACES = Array.from({ length: MAX_CHANNELS }, (_, index) => `channels[${index}]`);

interface NamedChannels {
  /** In the order of the request; a mere name may come twice. */
  readonly names: readonly string[];
  /** Null: all entries are mere names. */
  readonly terms: ReadonlyMap<string, ChannelTerms | null> | null;
}

/** @throws EngineError REQUEST_INVALID. */
export function readFetch(body: unknown, settings: Settings['externalTask']): FetchDemand {
  const fields = new RequestFields(body, [
    'workerId',
    'channels',
    'lockDuration',
    'maxTasks',
    'asyncResponseTimeout',
  ]);
  const workerId = fields.trimmedText('workerId', MAX_ID_LENGTH);
  const { names, terms } = readChannels(fields, settings);
  const lockDurationMs = fields.duration('lockDuration', lockDurationRule(settings));
  const maxTasks = fields.integer('maxTasks', maxTasksRule(settings)) ?? settings.maxTasks;
  const waitMs = fields.duration('asyncResponseTimeout', {
    minMs: 0,
    maxMs: settings.maxAsyncResponseTimeoutMs,
    maxKey: 'sutra.external-task.max-async-response-timeout',
  });
  return {
    workerId,
    channels: names,
    waitMs: waitMs ?? settings.maxAsyncResponseTimeoutMs,
    ...(terms === null ? { maxTasks, lockDurationMs } : simplifyTerms(terms, { maxTasks, lockDurationMs })),
  };
}

function maxTasksRule(settings: Settings['externalTask']): IntegerRule {
  return { min: 1, max: settings.maxTasks, maxKey: 'sutra.external-task.max-tasks' };
}

function readChannels(fields: RequestFields, settings: Settings['externalTask']): NamedChannels {
  const entries = fields.list('channels', MAX_CHANNELS, 'strings or objects');
  if (!entries.every((entry) => typeof entry === 'string')) {
    const terms = readTerms(entries, settings);
    return { names: [...terms.keys()], terms };
  }
  entries.forEach((name, index) => checkText(PLACES[index] ?? '', name, MAX_ID_LENGTH));
  return { names: entries, terms: null };
}

/**
 * By name, in the order of the request. A name that comes twice as a mere string is one channel; an entry that is an object
 * must be the only one of its name, because two may ask for different things.
 */
function readTerms(
  entries: readonly unknown[],
  settings: Settings['externalTask'],
): ReadonlyMap<string, ChannelTerms | null> {
  const channels = new Map<string, ChannelTerms | null>();
  for (const [index, entry] of entries.entries()) {
    const place = `channels[${index}]`;
    if (typeof entry === 'string') {
      checkText(place, entry, MAX_ID_LENGTH);
      if ((channels.get(entry) ?? null) !== null) throw namedTwice(place, entry);
      channels.set(entry, null);
      continue;
    }
    if (!isObject(entry)) throw wrongType(place, entry, 'a string or an object');
    const own = new RequestFields(entry, ['name', 'lockDuration', 'maxTasks'], place, `${place}.`);
    const name = own.text('name', MAX_ID_LENGTH);
    if (channels.has(name)) throw namedTwice(place, name);
    channels.set(name, {
      lockDurationMs: own.duration('lockDuration', lockDurationRule(settings)),
      maxTasks: own.integer('maxTasks', maxTasksRule(settings)),
    });
  }
  return channels;
}

function namedTwice(place: string, name: string): Error {
  return invalidRequest(place, `${place} names ${JSON.stringify(name)}, which channels has before`);
}
