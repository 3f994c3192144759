/**
 * Replaces credentials in failure text with `***`. HTTP and database clients quote them in their errors, and operators
 * read those errors long afterwards. A secret is recognised by its shape or by the name before it; any other stays.
 *
 * Every pattern begins with a fixed word, and consumes what it scans or stops at the next such word, so the time is
 * linear. Redact a string before you cut it, because half of a secret may no longer look like one.
 */

const HIDDEN = '***';

/** Matches a PEM private key, up to the end of the string if the key was cut off. */
const PRIVATE_KEY =
  /-----BEGIN [A-Z0-9 ]{0,30}PRIVATE KEY[A-Z ]{0,10}-----[^]*?(?:-----END [A-Z0-9 ]{1,60}-----|$)/g;

/** A JWT or JWE, a key of this engine, a webhook's signing secret, and keys of Stripe, GitHub, GitLab and Slack. */
const KNOWN_SHAPE =
  /(?<![\w-])(?:eyJ[\w-]{8,}(?:\.[\w-]*){1,3}\.[\w-]*|sutra_(?=[\w-]{0,42}[A-Z])[\w-]{43,}|whsec_[\w+/=]{16,}|(?:[sr]k_(?:live|test)_|gh[pousr]_|github_pat_|glpat-|xox[abps]-)[\w-]{16,})/g;

/** A password may have a bare `@`, or a bare `/` unless what precedes that is a port. */
const URL_PASSWORD =
  /(:\/\/[^\s:/?#"[]{0,256}:)(?:(?!\d+[?#])[^\s/"]+|(?!\d+[/?#])(?:(?!:\/\/)[^\s@"]){1,4096})@/g;

const SCHEME_AND_CREDENTIAL = /\b(bearer|basic)( +|%20)([\w.~+/-]+=*)/gi;

/** The end of a name such as `client_secret` or `X-Api-Key`, and what separates it from its value. */
const SECRET_NAME =
  /(pass(?:word|wd|phrase)|pwd|secret|token|(?:api|access|account|private|secret|signing|subscription)[_-]?key|credentials?|authorization|cookie|(?<=[?&_-])(?:signature|pass|auth)|(?<=[?&])(?:key|sig))(\\{0,7}["']|)[ \t]{0,8}(=>|=(?!=)|:|%3D)[ \t]{0,8}/gi;

const BARE_VALUE = /[^\s&"]*[^\s&"',;.)\]}\\]/y;
const REST_OF_LINE = /[^\r\n]*/y;
const COOKIES = /[^\s;=:]+=[^\s;]*(?:; ?[^\s;=:]+=[^\s;]*){0,200}/y;
const SCHEME = /(?:bearer|basic|token|negotiate|ntlm|api-?key) +/iy;
const SCHEME_WITH_PARAMETERS = /(?:digest|oauth|signature|aws4-[\w-]{1,30}) +/iy;
const OPENING_QUOTE = /\[?b?(\\{0,7}["'])/y;
const NO_VALUE = /[{[]|(?:null|true|false|undefined|None)\b/y;
const WORD = /^[A-Za-z][a-z]{0,15}$/;

type Span = readonly [from: number, to: number];

export function redactSecrets(text: string): string {
  const shapesHidden = text
    .replace(PRIVATE_KEY, HIDDEN)
    .replace(KNOWN_SHAPE, HIDDEN)
    .replace(URL_PASSWORD, `$1${HIDDEN}@`)
    .replace(SCHEME_AND_CREDENTIAL, (whole, scheme: string, gap: string, value: string) =>
      isCredential(scheme, value) ? `${scheme}${gap}${HIDDEN}` : whole,
    );
  return hideNamedValues(shapesHidden);
}

/** Tells a credential from the next word of a sentence, as in "the bearer token has expired". */
function isCredential(scheme: string, value: string): boolean {
  if (scheme.toLowerCase() === 'basic')
    return /^[ -9;-~]*:[ -~\xa0-\xff]+$/.test(Buffer.from(value, 'base64').toString());
  return value.length >= 20 || (value.length >= 6 && /\d|_|[a-z][A-Z]/.test(value));
}

function hideNamedValues(text: string): string {
  let result = '';
  let copied = 0;
  for (const name of text.matchAll(SECRET_NAME)) {
    const span = name.index < copied ? null : valueAfter(text, name);
    if (span === null || span[0] === span[1]) continue;
    result += `${text.slice(copied, span[0])}${HIDDEN}`;
    copied = span[1];
  }
  return result + text.slice(copied);
}

function valueAfter(text: string, match: RegExpExecArray): Span | null {
  const [whole, written = '', nameQuote, separator] = match;
  const name = written.toLowerCase();
  const at = match.index + whole.length;
  const isAfterWord = separator === ':' && nameQuote === '' && !/[\w-]/.test(text[match.index - 1] ?? '');
  const quote = matchAt(OPENING_QUOTE, text, at);
  if (quote !== null) {
    const from = at + quote[0].length;
    const to = closingQuote(text, from, quote[1] ?? '');
    // A parser's message such as "unexpected token: '}'" holds no secret.
    return isAfterWord && name === 'token' && to - from < 4 ? null : [from, to];
  }
  if (name === 'cookie' && separator === ':') return spanAt(COOKIES, text, at);
  if (name === 'authorization') {
    const parameters = spanAt(SCHEME_WITH_PARAMETERS, text, at);
    if (parameters !== null) return spanAt(REST_OF_LINE, text, parameters[1]);
    const scheme = spanAt(SCHEME, text, at);
    if (scheme !== null) return spanAt(BARE_VALUE, text, scheme[1]);
  }
  if (separator === ':' && matchAt(NO_VALUE, text, at) !== null) return null;
  const span = spanAt(BARE_VALUE, text, at);
  if (span === null || separator !== ':') return span;
  const value = text.slice(...span);
  // "invalid token: expired" and "password: must be longer" are sentences.
  const isSentence = /^(?:pass|pwd|api)/.test(name) ? /^ [a-z]/.test(text.slice(span[1], span[1] + 2)) : true;
  return isAfterWord && isSentence && (WORD.test(value) || value.length < 4) ? null : span;
}

/** Finds the closing quote, or the end of a string that was cut off. In JSON within JSON, `quote` includes backslashes. */
function closingQuote(text: string, from: number, quote: string): number {
  for (let at = from; at < text.length; at += text[at] === '\\' ? 2 : 1) {
    if (text.startsWith(quote, at)) return at;
  }
  return text.length;
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

function spanAt(pattern: RegExp, text: string, at: number): Span | null {
  const match = matchAt(pattern, text, at);
  return match === null ? null : [at, at + match[0].length];
}
