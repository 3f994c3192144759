/** Checks the attributes of a CloudEvent. Source: CloudEvents 1.0, "Type System" and "Context Attributes". */

export const REQUIRED_ATTRIBUTES: readonly string[] = ['specversion', 'id', 'source', 'type'];

const SCHEME = '[A-Za-z][A-Za-z0-9+.-]*:';
const PLAIN = String.raw`\w.~!$&'()*+,;=%\-`;
const AUTHORITY = String.raw`//(?:[${PLAIN}:]*@)?(?:\[[\w:.]+\]|[${PLAIN}]*)(?::\d*)?(?=[/?#]|$)`;
/** Source: RFC 3986 §4.1. Without a scheme, the first segment has no colon. */
const URI_REFERENCE = new RegExp(
  `^(?:${SCHEME}|(?![^/?#]*:))(?:${AUTHORITY}|(?!//))[${PLAIN}:@/?]*(?:#[${PLAIN}:@/?]*)?$`,
);
/** Source: RFC 3339 §5.6. */
const TIMESTAMP =
  /^\d{4}-\d\d-\d\dT(?:[01]\d|2[0-3]):[0-5]\d:(?:[0-5]\d|60)(?:\.\d+)?(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/i;

function isUriReference(text: string): boolean {
  return URI_REFERENCE.test(text) && !/%(?![0-9a-f]{2})/i.test(text);
}

function isTimestamp(text: string): boolean {
  // Date takes 30 February for 2 March.
  return TIMESTAMP.test(text) && new Date(text.slice(0, 10)).getUTCDate() === Number(text.slice(8, 10));
}

const TEXT = { wanted: 'text that is not blank', holds: (): boolean => true };

/** These are the attributes that the specification defines. Any other one is an extension. */
const ATTRIBUTES: ReadonlyMap<string, { readonly wanted: string; holds(text: string): boolean }> = new Map([
  ['specversion', { wanted: '1.0', holds: (text: string) => text === '1.0' }],
  ['id', TEXT],
  ['type', TEXT],
  ['subject', TEXT],
  ['source', { wanted: 'a URI reference, such as /shop/orders', holds: isUriReference }],
  ['dataschema', { wanted: 'an absolute URI', holds: (text) => URL.canParse(text) && isUriReference(text) }],
  ['time', { wanted: 'a date and time with an offset, as in RFC 3339', holds: isTimestamp }],
]);

export function isExtension(name: string): boolean {
  return !ATTRIBUTES.has(name);
}

/** Says what is wrong with an attribute, without quoting its value. Returns null if nothing is. */
export function attributeProblem(name: string, value: unknown): string | null {
  if (!/^[a-z0-9]+$/.test(name)) return `the name ${name} must be lower-case letters and digits`;
  if (name === 'data' || name === 'datacontenttype') return `the engine sets ${name} itself`;
  const rule = ATTRIBUTES.get(name);
  if (rule === undefined || (typeof value === 'string' && value.trim() !== '' && rule.holds(value)))
    return null;
  return `${name} must be ${rule.wanted}`;
}
