/** Parses the value of a setting, wherever it was written, or says why it is invalid. */
import { isSecretReference, parseDatabaseUrl } from '../base/database-url.ts';
import { formatDuration, parseDuration } from '../base/iso8601.ts';
import { quoteText } from '../base/quote-text.ts';
import type { SettingRow } from './rows/row.ts';
import { LINE_END } from './secrets.ts';

/** `shown` is the canonical text, with any password hidden. */
export type ParsedValue =
  | {
      readonly ok: true;
      readonly value: string | number | boolean | readonly string[];
      readonly shown: string;
    }
  | { readonly ok: false; readonly message: string };

/** Parses and checks bounds. A message never quotes what may hold a secret. */
export function parseValue(row: SettingRow, written: string): ParsedValue {
  const text = written.replace(LINE_END, '');
  if (text === '') {
    return refuse('is empty: give it a value or remove it to take the default');
  }
  const control = /\p{Cc}/u.exec(text)?.[0];
  if (control !== undefined) {
    return refuse(`holds a control character, ${JSON.stringify(control)}`);
  }
  switch (row.kind) {
    case 'integer':
      return parseInteger(row, text);
    case 'duration':
      return parseBoundedDuration(row, text);
    case 'boolean':
      return /^(?:true|false)$/i.test(text)
        ? { ok: true, value: text.toLowerCase() === 'true', shown: text.toLowerCase() }
        : refuse(`must be true or false, not ${quoteText(text)}`);
    case 'text': {
      const problem = row.check?.(text) ?? null;
      return problem === null ? { ok: true, value: text, shown: text } : refuse(problem);
    }
    case 'host':
      return /^(?:[A-Za-z0-9](?:[A-Za-z0-9.-]{0,252}[A-Za-z0-9])?|[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*)$/.test(text)
        ? { ok: true, value: text, shown: text }
        : refuse(`must be a host name or an IP address without a port, not ${quoteText(text)}`);
    case 'path':
      return text.trim() === text && text.length <= 4096
        ? { ok: true, value: text, shown: text }
        : refuse(
            `must be a path of at most 4096 characters without spaces around it, not ${quoteText(text)}`,
          );
    case 'database-url':
      return isSecretReference(text) ? { ok: true, value: text, shown: text } : parseUrl(text);
    case 'schema-name':
      return text.trim() === text && Buffer.byteLength(text) <= 63 && !/^pg_|^\$user$|[",]/.test(text)
        ? { ok: true, value: text, shown: text }
        : refuse(
            `must be the name of one schema, of at most 63 bytes, without quotes and not beginning with pg_, not ${quoteText(text)}`,
          );
    case 'list':
      return parseList(row, text);
    case 'secret-reference':
      return isSecretReference(text)
        ? { ok: true, value: text, shown: text }
        : refuse('must be a reference, env:NAME or secret:NAME, never the secret itself');
  }
}

function parseInteger(row: SettingRow & { readonly kind: 'integer' }, text: string): ParsedValue {
  const value = /^-?(?:0|[1-9]\d{0,15})$/.test(text) ? Number(text) : NaN;
  if (!Number.isSafeInteger(value)) {
    return refuse(
      `must be a whole number from ${row.min} to ${row.max} in plain digits, not ${quoteText(text)}`,
    );
  }
  return value >= row.min && value <= row.max
    ? { ok: true, value, shown: text }
    : refuse(`must be from ${row.min} to ${row.max}, not ${text}`);
}

function parseBoundedDuration(row: SettingRow & { readonly kind: 'duration' }, text: string): ParsedValue {
  const duration = parseDuration(text);
  if (!duration.ok) {
    return refuse(`must be an ISO-8601 duration: ${duration.message}`);
  }
  if (duration.ms < row.minMs) {
    // The only lower bounds are zero, which every duration meets, and one millisecond.
    return refuse(`must be longer than PT0S, not ${text}`);
  }
  return duration.ms <= row.maxMs
    ? { ok: true, value: duration.ms, shown: formatDuration(duration.ms) }
    : refuse(`must be at most ${formatDuration(row.maxMs)}, not ${text}`);
}

function parseList(row: SettingRow & { readonly kind: 'list' }, text: string): ParsedValue {
  const entries = text === 'none' ? [] : text.split(',').map((entry) => entry.trim());
  // The message does not quote a wrong entry, because it may be a secret in place of its reference, or a URL with a password.
  const wrong = entries.findIndex((entry) => !row.isEntry(entry));
  return wrong === -1
    ? { ok: true, value: entries, shown: entries.join(',') || 'none' }
    : refuse(`has a wrong entry at position ${wrong + 1}: each must be ${row.entry}`);
}

function parseUrl(text: string): ParsedValue {
  const parsed = parseDatabaseUrl(text);
  if (parsed.ok) return { ok: true, value: text, shown: parsed.url.shown };
  return refuse(
    `must be a URL as postgres://user:password@host:5432/name, but ${parsed.message} (not shown: it may hold a password)`,
  );
}

function refuse(message: string): ParsedValue {
  return { ok: false, message };
}
