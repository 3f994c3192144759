/** Reads from the datasource URL where to connect, how to encrypt, and which session settings to apply. */
import { parseDatabaseUrl, type DatabaseUrl } from '../../../base/database-url.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { Log } from '../../telemetry/observe.ts';
import type { Login } from './login/pg-login.ts';

const SESSION_ATTRIBUTES = [
  'any',
  'read-write',
  'read-only',
  'primary',
  'standby',
  'prefer-standby',
] as const;
export type SessionAttributes = (typeof SESSION_ATTRIBUTES)[number];

/** The session settings that may be URL parameters. node-postgres accepts the timeouts, and other drivers `search_path`. */
const SETTING_PARAMETERS = [
  'statement_timeout',
  'lock_timeout',
  'idle_in_transaction_session_timeout',
  'search_path',
];

export interface PgTarget extends DatabaseUrl {
  readonly sessionAttributes: SessionAttributes;
  /** The parameter `pgbouncer` says whether there is a pooler in transaction mode. Without it, the engine finds out. */
  readonly isPooled: boolean | null;
  /** The settings in `options` and in parameters, by lower-case name. */
  readonly settings: ReadonlyMap<string, string>;
  /** The schemas in the URL's `search_path`, unquoted. */
  readonly searchPath: readonly string[];
  /** Reads the login for a new connection. Without it, the URL's own applies. */
  readonly readLogin?: () => Promise<Login>;
  /** Returns the user that the URL's secret names now, or null if that is not known. It is set only if the user can change. */
  readonly currentUser?: (() => string | null) | undefined;
}

/** @throws SUTRA.STORE.URL_INVALID */
export function readTarget(text: string, log: Log): PgTarget {
  const parsed = parseDatabaseUrl(text);
  if (!parsed.ok) throw urlInvalid(`cannot be read: ${parsed.message}`);
  const { parameters, ignored } = parsed.url;
  if (ignored.length > 0) log.warn('database.url-parameters-ignored', { names: ignored });
  oneOf(parameters, 'channel_binding', ['disable', 'prefer', 'require']);
  oneOf(parameters, 'ssl_min_protocol_version', ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3']);
  const settings = settingsIn(parameters.get('options') ?? '');
  for (const name of SETTING_PARAMETERS) {
    const value = parameters.get(name);
    if (value !== undefined) settings.set(name, value);
  }
  // Release 0.1.0 ignored the parameter. With one host there is nothing to choose, unless that host must be writable.
  const hasChoice =
    parsed.url.hosts.length > 1 ||
    /^(?:read-write|primary)$/.test(parameters.get('target_session_attrs') ?? '');
  const pooled = oneOf(parameters, 'pgbouncer', ['true', 'false']);
  return {
    sessionAttributes:
      (hasChoice ? oneOf(parameters, 'target_session_attrs', SESSION_ATTRIBUTES) : null) ?? 'any',
    isPooled: pooled === null ? null : pooled === 'true',
    settings,
    searchPath: schemasIn(settings.get('search_path') ?? ''),
    ...parsed.url,
  };
}

function oneOf<Value extends string>(
  parameters: ReadonlyMap<string, string>,
  name: string,
  values: readonly Value[],
): Value | null {
  if (!parameters.has(name)) return null;
  const found = values.find((value) => value === parameters.get(name));
  if (found === undefined) throw urlInvalid(`has a value for ${name} that is none of ${values.join(', ')}`);
  return found;
}

/** `-c name=value`, `-cname=value` and `--name=value`. Spaces separate the words, unless a backslash escapes them. */
function settingsIn(options: string): Map<string, string> {
  const words = (options.match(/(?:\\.|[^\s\\])+/gs) ?? []).map((word) => word.replaceAll(/\\(.)/gs, '$1'));
  const settings = new Map<string, string>();
  words.forEach((word, index) => {
    const option = words[index - 1] === '-c' ? `-c${word}` : word;
    const [, name, value] = /^-[c-]([^=]+)=(.*)$/s.exec(option) ?? [];
    if (name !== undefined && value !== undefined)
      settings.set(name.toLowerCase().replaceAll('-', '_'), value);
  });
  return settings;
}

/** A name in double quotes keeps its case; PostgreSQL folds the ASCII letters of the others. */
function schemasIn(searchPath: string): string[] {
  return (searchPath.match(/"(?:[^"]|"")+"|[^\s,"]+/g) ?? []).map((name) =>
    name.startsWith('"')
      ? name.slice(1, -1).replaceAll('""', '"')
      : name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase()),
  );
}

function urlInvalid(why: string): EngineError {
  return new EngineError('SUTRA.STORE.URL_INVALID', `the datasource URL ${why}`);
}
