/**
 * The ceilings that a running engine can read again, and the settings that follow them.
 *
 * - A reload applies all ceilings of the file or none. Other settings keep their values until the next start.
 * - A component reads a ceiling from its settings each time it uses it, and keeps no copy.
 */
import { databaseNowMs } from '../base/database-time.ts';
import { formatDuration } from '../base/iso8601.ts';
import {
  ConfigError,
  describeFinding,
  rememberEntries,
  type LoadedSettings,
  type SettingEntry,
} from './load.ts';
import { settingRows, type SettingKey } from './schema.ts';
import type { Settings } from './settings.ts';

type Group = 'externalTask' | 'intake' | 'buffer' | 'http';

export const ceilingKeys = [
  'sutra.external-task.max-lock-duration',
  'sutra.external-task.max-async-response-timeout',
  'sutra.external-task.max-retry-timeout',
  'sutra.external-task.max-tasks',
  'sutra.external-task.max-retries',
  'sutra.intake.max-wait',
  'sutra.intake.max-in-flight',
  'sutra.buffer.max-duration',
  'sutra.http.max-hold',
] as const satisfies readonly SettingKey[];

export type CeilingKey = (typeof ceilingKeys)[number];

function fieldOf(key: CeilingKey): readonly [group: Group, field: string] {
  const path: `${Group}.${string}` = settingRows[key].field;
  return path.split('.') as [Group, string];
}

export function isCeilingKey(key: unknown): key is CeilingKey {
  return ceilingKeys.some((known) => known === key);
}

/** Returns a ceiling's value, which is a count or a duration in milliseconds. */
export function ceilingOf(settings: Settings, key: CeilingKey): number {
  const [group, field] = fieldOf(key);
  return Number(Reflect.get(settings[group], field));
}

/** Formats the amount as an operator would write it in the configuration. */
export function formatCeiling(key: CeilingKey, amount: number): string {
  return settingRows[key].kind === 'duration' ? formatDuration(amount) : String(amount);
}

/** The outcome of reading the settings again. Plain data, because it is sent to other processes. */
export interface Reload {
  readonly at: string;
  /** The errors say why nothing was changed. A valid file has none. */
  readonly errors: readonly string[];
  readonly changed: readonly (SettingEntry & { readonly key: CeilingKey; readonly amount: number })[];
  /** Settings that differ from the running ones, and that only a start reads. */
  readonly needRestart: readonly SettingKey[];
}

/** Another process needs only this to run with the same settings. */
export interface SettingsState extends Pick<LoadedSettings, 'settings' | 'entries'> {
  readonly lastReload?: Reload | null;
}

/** These defaults must not exceed their ceilings. A reload keeps the running defaults, so it must check them again. */
const defaults = [
  [
    'sutra.external-task.default-lock-duration',
    'defaultLockDurationMs',
    'sutra.external-task.max-lock-duration',
  ],
  ['sutra.external-task.retry-timeout', 'retryTimeoutMs', 'sutra.external-task.max-retry-timeout'],
  ['sutra.external-task.retries', 'retries', 'sutra.external-task.max-retries'],
] as const;

export class LiveSettings implements SettingsState {
  /** The running settings, whose ceilings change in place with each reload. */
  readonly settings: Settings;
  entries: readonly SettingEntry[];
  lastReload: Reload | null;
  readonly #listeners: ((reload: Reload) => void)[] = [];

  constructor({ settings, entries, lastReload = null }: SettingsState) {
    const { externalTask, intake, buffer, http } = settings;
    this.settings = { ...settings, ...structuredClone({ externalTask, intake, buffer, http }) };
    this.entries = entries;
    this.lastReload = lastReload;
    rememberEntries(this.settings, entries);
  }

  onReload(listener: (reload: Reload) => void): void {
    this.#listeners.push(listener);
  }

  /** Loads the settings again, and applies their ceilings if they are valid. */
  reload(load: () => LoadedSettings): Reload {
    const reload = {
      at: new Date(databaseNowMs()).toISOString(),
      errors: [],
      changed: [],
      needRestart: [],
      ...this.#read(load),
    };
    this.apply(reload);
    return reload;
  }

  apply(reload: Reload): void {
    for (const { amount, ...entry } of reload.changed) {
      const [group, field] = fieldOf(entry.key);
      Reflect.set(this.settings[group], field, amount);
      this.entries = this.entries.map((old) => (old.key === entry.key ? entry : old));
    }
    rememberEntries(this.settings, this.entries);
    this.lastReload = reload;
    for (const listener of this.#listeners) listener(reload);
  }

  #read(load: () => LoadedSettings): Partial<Reload> {
    let loaded: LoadedSettings;
    try {
      loaded = load();
    } catch (error) {
      return { errors: error instanceof ConfigError ? error.faults.map(describeFinding) : [String(error)] };
    }
    const errors = defaults.flatMap(([key, field, ceiling]) => {
      const [running, most] = [this.settings.externalTask[field], ceilingOf(loaded.settings, ceiling)];
      const show = (amount: number): string => formatCeiling(ceiling, amount);
      return running > most
        ? `${key} is ${show(running)} until a restart, and exceeds ${ceiling} ${show(most)}`
        : [];
    });
    if (errors.length > 0) return { errors };
    const differing = loaded.entries.filter(({ value }, index) => value !== this.entries[index]?.value);
    return {
      changed: differing.flatMap(({ key, ...entry }) =>
        isCeilingKey(key) ? { key, ...entry, amount: ceilingOf(loaded.settings, key) } : [],
      ),
      needRestart: differing.map(({ key }) => key).filter((key) => !isCeilingKey(key)),
    };
  }
}
