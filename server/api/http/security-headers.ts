/** The headers that every answer has, unless it sets one of them itself, as the console's pages do. */

/** Nothing here may be cached or sniffed: every answer is the state of a moment, for a program. */
const FOR_PROGRAMS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' };

/** An answer may hold users' data with a content type of their choice. `sandbox` gives it no origin and no scripts. */
const FOR_BROWSERS = {
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'; sandbox",
  'x-frame-options': 'DENY',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
};

/** Browsers keep to TLS for a year. Subdomains are left out, because they may belong to other services. */
const FOR_TLS = { 'strict-transport-security': 'max-age=31536000' };

export type HeaderList = readonly (readonly [name: string, value: string])[];

/** Workers' calls get only these headers, because their answers are JSON and frequent. */
export const WORKER_HEADERS: HeaderList = Object.entries(FOR_PROGRAMS);

export function securityHeaders(hasTls: boolean): HeaderList {
  return Object.entries({ ...FOR_PROGRAMS, ...FOR_BROWSERS, ...(hasTls ? FOR_TLS : {}) });
}
