/** Which of the two formats a content type names. Null: neither. */
export function formatOf(contentType: string | null): 'csv' | 'xml' | null {
  if (contentType === null || contentType === 'application/json') return null;
  if (/^(?:text|application)\/csv\s*(?:;|$)/i.test(contentType)) return 'csv';
  return /^[^/;]+\/(?:[^;]+\+)?xml\s*(?:;|$)/i.test(contentType) ? 'xml' : null;
}
