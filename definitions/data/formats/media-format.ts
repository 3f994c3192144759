export type MediaFormat = 'csv' | 'xml' | 'form' | 'multipart';

/** Returns the CSV, XML or form format that a content type names, or null for any other type. */
export function formatOf(contentType: string | null): MediaFormat | null {
  if (contentType === null || contentType === 'application/json') return null;
  if (/^(?:(?:text|application)\/csv|text\/tab-separated-values)\s*(?:;|$)/i.test(contentType)) return 'csv';
  if (/^application\/x-www-form-urlencoded\s*(?:;|$)/i.test(contentType)) return 'form';
  if (/^multipart\//i.test(contentType)) return 'multipart';
  return /^[^/;]+\/(?:[^;]+\+)?xml\s*(?:;|$)/i.test(contentType) ? 'xml' : null;
}

/** Returns the charset in the declaration of an XML text, or null if that names none. */
export function xmlEncodingOf(start: string): string | null {
  return /^\s*<\?xml\s[^>]*?encoding\s*=\s*["']([\w.-]+)/.exec(start.slice(0, 200))?.[1] ?? null;
}
