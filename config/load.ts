/**
 * Loads frozen settings from the environment and the file, or throws one error that lists every problem.
 *
 * - For each key, the environment overrides the file, and the file overrides the default.
 * - All errors are found in one pass. A rule over two keys is checked only if both values are valid by themselves.
 * - Nothing that may hold a secret is in a message or in `entries`.
 * - No other module reads the process's environment.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { isError } from '../base/as-error.ts';
import { EngineError } from '../base/engine-error.ts';
import type { Finding, Place } from '../base/engine-error.ts';
import { nearestHint } from '../base/nearest-name.ts';
import { quoteText } from '../base/quote-text.ts';
import type { configCodes } from './codes.ts';
import { contradictions } from './contradictions.ts';
import { findDefaultFile } from './default-file.ts';
import { parseValue } from './parse-value.ts';
import { retiredSettings, type RetiredSetting } from './retired.ts';
import type { SettingRow } from './rows/row.ts';
import { acceptedKeys, environmentName, isSettingKey, settingKeys, settingRows } from './schema.ts';
import type { SettingKey, SettingValues } from './schema.ts';
import { LINE_END, secretSource } from './secrets.ts';
import type { SecretSource } from './secrets.ts';
import { isServiceLink } from './service-links.ts';
import { toSettings, type Settings } from './settings.ts';
import { readSettingsFile } from './yaml-file.ts';
import type { FileSetting } from './yaml-file.ts';

type Environment = Readonly<Record<string, string | undefined>>;

export type SettingSource = 'default' | 'file' | 'environment';

/** One line of `sutra config`. */
export interface SettingEntry {
  readonly key: SettingKey;
  /** The value is in canonical form, with any password hidden and a secret shown as its reference. It is null if the key is not set. */
  readonly value: string | null;
  readonly source: SettingSource;
}

export interface LoadedSettings {
  readonly settings: Settings;
  /** Every key, in the table's order. */
  readonly entries: readonly SettingEntry[];
  /** The file that was read, or null. */
  readonly file: string | null;
  /** Resolves the references of channels by the same rules as those of the configuration. */
  readonly secrets: SecretSource;
  /** Likely mistakes that do not stop the start. */
  readonly warnings: readonly string[];
}

export interface LoadOptions {
  /** The environment variables. Default: those of this process. */
  readonly env?: Environment;
  /** `sutra.yaml` is looked for in this folder, and relative paths start there. Default: the working directory. */
  readonly cwd?: string;
  /** The path of the configuration file, which must exist. It overrides `SUTRA_CONFIG`. */
  readonly configFile?: string;
  /** `secret:NAME` is looked up in this folder. Default: `/run/secrets`. */
  readonly secretsDir?: string;
}

/** Reports an invalid configuration. Both `faults` and the message list all of its errors. */
export class ConfigError extends EngineError {
  readonly faults: readonly Finding[];

  constructor(found: readonly Finding[]) {
    const faults = found.map((fault) => ({ ...fault, message: hideDatabaseUrl(fault.message) }));
    const count = `${faults.length} ${faults.length === 1 ? 'fault' : 'faults'}`;
    const lines = faults.map((fault) => `  ${describeFinding(fault)}`);
    super('SUTRA.CONFIG.INVALID', [`the configuration has ${count}:`, ...lines].join('\n'), {
      attributes: { faults },
    });
    this.name = 'ConfigError';
    this.faults = faults;
  }
}

export function describeFinding({ place, message, code }: Finding): string {
  return `${describePlace(place)}${message} [${code}]`;
}

/** @throws ConfigError SUTRA.CONFIG.INVALID with every error in the file and the environment */
export function loadSettings(options: LoadOptions = {}): LoadedSettings {
  const loaded = new Loader(options).load();
  rememberEntries(loaded.settings, loaded.entries);
  return loaded;
}

const loadedEntries = new WeakMap<object, readonly SettingEntry[]>();

export function rememberEntries(settings: object, entries: readonly SettingEntry[]): void {
  loadedEntries.set(settings, entries);
}

/** Finds the entries that `loadSettings` returned with these settings. Returns null if a program built the settings itself. */
export function entriesOf(settings: Settings): readonly SettingEntry[] | null {
  return loadedEntries.get(settings) ?? null;
}

/** The secrets that this process can see, for a program that needs one without any settings. */
export function processSecrets(): SecretSource {
  return secretSource(process.env);
}

/** Other modules read the environment through this function, for example to build that of a child process. */
export function processEnvironment(): Environment {
  return process.env;
}

const FILE_VARIABLE = 'SUTRA_CONFIG';
/** Variables with this prefix belong to the tests, and the engine ignores them. */
const TEST_PREFIX = 'SUTRA_TEST_';

/** This records where a key's value was written. */
interface Written {
  readonly text: string;
  readonly source: SettingSource;
  /** Messages use this name: the key for a file, and the variable for the environment. */
  readonly name: string;
  readonly place: Place;
}

class Loader {
  readonly #env: Environment;
  readonly #cwd: string;
  readonly #options: LoadOptions;
  readonly #secrets: SecretSource;
  readonly #errors: Finding[] = [];
  readonly #warnings: string[] = [];
  readonly #written = new Map<SettingKey, Written>();
  readonly #values = new Map<SettingKey, SettingValues[SettingKey]>();
  readonly #entries: SettingEntry[] = [];
  readonly #references: string[] = [];

  constructor(options: LoadOptions) {
    this.#options = options;
    this.#env = options.env ?? process.env;
    this.#cwd = options.cwd ?? process.cwd();
    this.#secrets = secretSource(this.#env, options.secretsDir);
  }

  load(): LoadedSettings {
    const file = this.#readFile();
    this.#readEnvironment();
    for (const key of settingKeys) {
      this.#parse(key);
    }
    this.#findContradictions();
    if (this.#errors.length > 0) {
      throw new ConfigError(this.#errors);
    }
    return {
      settings: toSettings(Object.fromEntries(this.#values), this.#references),
      entries: Object.freeze(this.#entries),
      file,
      secrets: this.#secrets,
      warnings: this.#warnings,
    };
  }

  #readFile(): string | null {
    const named = this.#options.configFile ?? this.#env[FILE_VARIABLE]?.replace(LINE_END, '');
    if (named === '') {
      this.#addError(
        'SUTRA.CONFIG.FILE_UNREADABLE',
        `${FILE_VARIABLE} is empty: name a file or unset it`,
        {},
      );
      return null;
    }
    const file = resolve(this.#cwd, named ?? findDefaultFile(this.#cwd, this.#warnings));
    let content: Buffer;
    try {
      content = readFileSync(file);
    } catch (error) {
      const code = isError(error) && 'code' in error ? String(error.code) : 'unknown error';
      if (named !== undefined || code !== 'ENOENT') {
        this.#addError(
          'SUTRA.CONFIG.FILE_UNREADABLE',
          `the configuration file ${file} cannot be read (${code})`,
          { file },
        );
      }
      return null;
    }
    const reading = readSettingsFile(content, file);
    this.#errors.push(...reading.faults);
    const placeOf = new Map<string, Place>();
    for (const setting of reading.settings) {
      const earlier = placeOf.get(setting.key);
      if (earlier !== undefined) {
        const message = `${quoteText(setting.key)} is set twice: first in line ${earlier.line ?? 1}`;
        this.#addError('SUTRA.CONFIG.KEY_DUPLICATE', message, setting.place);
      } else {
        placeOf.set(setting.key, setting.place);
        this.#takeFileSetting(setting);
      }
    }
    return file;
  }

  #takeFileSetting({ key, kind, text, place }: FileSetting): void {
    const retired = retiredSettings.find(({ name }) => name === key);
    const isGroup = acceptedKeys.some((known) => known.startsWith(`${key}.`));
    if (retired !== undefined) {
      this.#checkRetired(retired, text ?? '', key, place);
    } else if (isSettingKey(key) && text !== null) {
      this.#written.set(key, { text, source: 'file', name: key, place });
    } else if (isSettingKey(key)) {
      const what = kind === 'group' ? 'is a map' : 'has no value';
      this.#addError(
        'SUTRA.CONFIG.VALUE_INVALID',
        `${key} ${what}: give it one value or remove the line`,
        place,
      );
    } else if (isGroup && text !== null) {
      this.#addError(
        'SUTRA.CONFIG.VALUE_INVALID',
        `${key} is a group of keys and cannot have a value itself`,
        place,
      );
    } else if (!isGroup) {
      this.#addError(
        'SUTRA.CONFIG.KEY_UNKNOWN',
        `${quoteText(key)} is not a known key${nearestHint(key, settingKeys)}`,
        place,
      );
    }
  }

  #readEnvironment(): void {
    const keyOf = new Map(settingKeys.map((key) => [environmentName(key), key]));
    for (const [name, text] of Object.entries(this.#env)) {
      const isForeign = !name.startsWith('SUTRA_') || name === FILE_VARIABLE || name.startsWith(TEST_PREFIX);
      if (isForeign || text === undefined || isServiceLink(name, text, keyOf.has(name))) {
        continue;
      }
      const key = keyOf.get(name);
      const retired = retiredSettings.find((row) => environmentName(row.name) === name);
      if (retired !== undefined) {
        this.#checkRetired(retired, text, `${retired.name} (${name})`, {});
      } else if (key === undefined) {
        const hint = nearestHint(name, [...keyOf.keys(), FILE_VARIABLE]);
        const message = `the environment variable ${quoteText(name)} is not known${hint}`;
        this.#addError('SUTRA.CONFIG.KEY_UNKNOWN', message, {});
      } else {
        this.#checkOverridden(key);
        this.#written.set(key, { text, source: 'environment', name: `${key} (${name})`, place: {} });
      }
    }
  }

  #checkRetired({ values, reason }: RetiredSetting, text: string, name: string, place: Place): void {
    if (values.some((value) => value.toLowerCase() === text.trim().toLowerCase())) return;
    const message = `${name} is retired, and can only be ${values.join(' or ')}. ${reason} Delete the line that sets it`;
    this.#addError('SUTRA.CONFIG.SETTING_RETIRED', message, place);
  }

  /** A wrong value in the file is an error even if the environment overrides it, because it would fail in another environment. */
  #checkOverridden(key: SettingKey): void {
    const written = this.#written.get(key);
    const parsed = written === undefined ? null : parseValue(settingRows[key], written.text);
    if (written !== undefined && parsed?.ok === false) {
      this.#addError('SUTRA.CONFIG.VALUE_INVALID', `${written.name} ${parsed.message}`, written.place);
    }
  }

  #parse(key: SettingKey): void {
    const row: SettingRow = settingRows[key];
    const written =
      this.#written.get(key) ??
      (row.default === null ? null : { text: row.default, source: 'default' as const, name: key, place: {} });
    if (written === null) {
      this.#values.set(key, null);
      this.#entries.push({ key, value: null, source: 'default' });
      return;
    }
    const parsed = parseValue(row, written.text);
    if (!parsed.ok) {
      this.#addError('SUTRA.CONFIG.VALUE_INVALID', `${written.name} ${parsed.message}`, written.place);
      return;
    }
    this.#entries.push({ key, value: parsed.shown, source: written.source });
    if (row.kind === 'secret-reference' && row.isReadAtUse !== true) {
      this.#references.push(String(parsed.value));
      const resolved = this.#secrets.resolve(String(parsed.value));
      if (resolved.ok) {
        this.#values.set(key, resolved.secret);
      } else {
        this.#addError(
          'SUTRA.CONFIG.SECRET_UNRESOLVED',
          `${written.name}: ${resolved.message}`,
          written.place,
        );
      }
    } else if (row.kind === 'path' && parsed.value !== 'memory:') {
      this.#values.set(key, resolve(this.#cwd, String(parsed.value)));
    } else {
      this.#values.set(key, parsed.value);
    }
  }

  #findContradictions(): void {
    const values = Object.fromEntries(this.#values) as SettingValues;
    for (const { keys, check } of contradictions) {
      const message = keys.every((key) => this.#values.has(key)) ? check(values) : null;
      if (message !== null) {
        const origin = keys
          .map((key) => `${key} from ${this.#written.get(key)?.source ?? 'default'}`)
          .join(', ');
        const place = keys
          .map((key) => this.#written.get(key)?.place)
          .find((found) => found?.line !== undefined);
        this.#addError('SUTRA.CONFIG.CONTRADICTION', `${message} (${origin})`, place ?? {});
      }
    }
  }

  #addError(code: keyof typeof configCodes, message: string, place: Place): void {
    this.#errors.push({ code, severity: 'error', message, place });
  }
}

/** A URL under the wrong key, or in broken YAML, would be quoted with its password. Our own example stays. */
function hideDatabaseUrl(message: string): string {
  return message.replace(/(postgres(?:ql)?:\/\/)(?!user:password@|\s).*/is, '$1***');
}

function describePlace(place: Place): string {
  const position = [place.line, place.column].filter((part) => part !== undefined);
  return place.file === undefined ? '' : `${[place.file, ...position].join(':')}: `;
}
