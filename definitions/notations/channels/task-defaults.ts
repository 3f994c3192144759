/**
 * `defaults` of channels.yaml: the task options that every pull channel has unless it says otherwise.
 *
 * The defaults are added to a channel's keys before those are read. So they pass the same checks, a finding points at the line
 * where the value is written, and the rest of the engine sees only complete channels.
 */
import { isMap } from 'yaml';
import type { TaskPolicy } from '../../model/package-model.ts';
import { withoutVersion } from '../../model/service-policy.ts';
import { YamlMapping, type YamlValue } from '../yaml/value.ts';
import type { ChannelContext } from './kinds.ts';
import { readTask } from './task-policy.ts';

const OLDER_RETRY_KEYS = ['retries', 'retry-timeout', 'backoff'];
const RETRY_KEYS = ['retry', ...OLDER_RETRY_KEYS];
const CONCURRENCY_KEYS = ['concurrency-key', 'max-concurrent-per-key', 'per-minute-per-key'];

/** A service names fewer channels than the defaults do, so each of its options replaces these defaults. */
const REPLACED_BY_SERVICE = { retry: RETRY_KEYS, backoff: RETRY_KEYS, timeout: ['timeout'] };

export class TaskDefaults {
  readonly #options: YamlMapping;
  readonly #services: YamlValue | null;

  /** @param options must be valid, or each channel would report their errors again */
  constructor(options: YamlMapping, services: YamlValue | null) {
    this.#options = options;
    this.#services = services;
  }

  /** Returns the channel's own options together with the defaults that apply to it. */
  addTo(own: YamlMapping, channel: string): YamlMapping {
    const unset = this.#options.without(...own.entries.map(({ key }) => key.text));
    const all = own.and(unset.entries);
    const excluded = exclusiveKeysOf(all).flatMap(([left, right]) => [
      ...(left.some((key) => own.has(key)) ? right : []),
      ...(right.some((key) => own.has(key)) ? left : []),
    ]);
    if (unset.has('effect') && excluded.includes('effect')) {
      const message =
        "lost-lock turns off the default effect: once, so this channel's work may be repeated; remove lost-lock, or give the channel its own effect";
      own.get('lost-lock')?.warn('SUTRA.CHANNELS.EFFECT_DROPPED', message);
    }
    const service = all.get('service')?.written?.text ?? withoutVersion(channel);
    return own.and(unset.without(...excluded, ...this.#replacedBy(service)).entries);
  }

  /** Returns the policy of a pull channel that has no `task`. */
  policyOf(channel: string, context: ChannelContext = { ceilings: null, expressions: [] }): TaskPolicy {
    const { file, what, offset } = this.#options;
    const options = this.addTo(new YamlMapping(file, what, offset, []), channel);
    return { ...readTask(options, context), hasOnlyDefaults: true };
  }

  /** A job on a channel that no package declares has `lost-lock: spends`, and none of the other defaults. `effect: once` is listed with its value. */
  keysThatJobsLack(): readonly string[] {
    const options = this.#options;
    const effect = options.get('effect')?.scalar;
    // `harmless` matters only to flows.
    const ofJobs = effect === 'harmless' ? options.without('effect') : options;
    const lacking = options.get('lost-lock')?.scalar === 'spends' ? ofJobs.without('lost-lock') : ofJobs;
    const isOnce = effect === 'once';
    return lacking.entries.map(({ key }) => (key.text === 'effect' && isOnce ? 'effect: once' : key.text));
  }

  #replacedBy(service: string): readonly string[] {
    const services = this.#services?.node;
    return Object.entries(REPLACED_BY_SERVICE).flatMap(([key, replaced]) =>
      isMap(services) && services.hasIn([service, key]) ? replaced : [],
    );
  }
}

type ExclusiveKeys = readonly [readonly string[], readonly string[]];

/** Lists the groups of keys that `readTask` refuses beside each other, given these values. */
function exclusiveKeysOf(options: YamlMapping): readonly ExclusiveKeys[] {
  return [
    [['retry'], OLDER_RETRY_KEYS],
    [
      ['backoff'],
      options.get('backoff')?.isMapping === true ? ['retry-timeout', 'retries'] : ['retry-timeout'],
    ],
    [['lost-lock'], options.get('effect')?.scalar === 'once' ? ['effect'] : []],
    [CONCURRENCY_KEYS, ['fairness-key', 'sticky']],
  ];
}
