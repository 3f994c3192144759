/**
 * Keeps web pages of other origins out. A browser lets any page post to any address, `localhost` included.
 *
 * O1 A request that a page of another origin has made is refused before it reaches a route, unless the origin is listed
 *    in `sutra.http.cors.origins`. Following a link is not such a request.
 * O2 A page can also point its own host name at the engine's address (DNS rebinding), and is then of the same origin. So
 *    a browser must use a name that nobody else controls: `localhost`, an IP address, or a listed name. With TLS or
 *    required authentication the attack gains nothing, and any name will do.
 * O3 A program is refused only by `sutra.http.allowed-hosts`, even if it sends an `Origin`.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { EngineError } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Settings } from '../../../config/settings.ts';
import type { Answer } from './answer.ts';
import type { HeaderList } from './security-headers.ts';

const UNSPOOFABLE_HOST = /^(?:(?:[^:]+\.)?localhost|\d+\.\d+\.\d+\.\d+|\[[0-9a-f:.]+\])(?::\d+)?$/;
/** Matches a browser's User-Agent. Many other programs also begin theirs with `Mozilla/`, but name no rendering engine. */
const BROWSER = /^Mozilla\/.*(?:AppleWebKit|Gecko|Trident)\//;
/** A page can send these content types cross-origin without a preflight. Source: Fetch Standard, "CORS-safelisted request-header". */
const FORM_TYPE = /^$|text\/plain|application\/x-www-form-urlencoded|multipart\/form-data/i;
const PREFLIGHT_SECONDS = '600';

export class Origins {
  readonly #origins: readonly string[];
  readonly #hosts: readonly string[] | null;
  readonly #isRebindingUseless: boolean;

  constructor({ http, auth }: Pick<Settings, 'http' | 'auth'>) {
    this.#origins = http.corsOrigins ?? [];
    this.#hosts = http.allowedHosts;
    this.#isRebindingUseless = auth.mode === 'required' || http.tls !== null;
  }

  /** Returns the CORS headers for a request from a listed origin, or null for any other request. */
  corsHeaders({ origin }: IncomingHttpHeaders): HeaderList | null {
    if (origin === undefined || !this.#origins.includes(origin)) return null;
    return Object.entries({
      'access-control-allow-origin': origin,
      'access-control-expose-headers': '*',
      vary: 'Origin',
    });
  }

  /** Returns null if the request may go on. */
  refusalOf({ method, headers }: IncomingMessage): EngineError | null {
    const isListed = this.corsHeaders(headers) !== null;
    const isChecked = !isListed && isBrowser(method, headers);
    const isHostChecked = this.#hosts !== null || (isChecked && !this.#isRebindingUseless);
    if (isHostChecked && !this.#isOwnHost(headers.host?.toLowerCase() ?? 'localhost')) {
      return new EngineError(
        'SUTRA.HTTP.HOST_REFUSED',
        `the host ${quoteText(headers.host ?? '')} is not listed in sutra.http.allowed-hosts`,
      );
    }
    if (!isChecked || !this.#isFromOtherOrigin(method, headers)) return null;
    const page = headers.origin === undefined ? 'another origin' : quoteText(headers.origin);
    return new EngineError(
      'SUTRA.HTTP.ORIGIN_REFUSED',
      `a web page of ${page} made this request, and sutra.http.cors.origins does not list it`,
    );
  }

  #isOwnHost(host: string): boolean {
    const name = host.replace(/:\d+$/, '');
    return UNSPOOFABLE_HOST.test(host) || (this.#hosts ?? []).some((own) => own === host || own === name);
  }

  #isFromOtherOrigin(method: string | undefined, headers: IncomingHttpHeaders): boolean {
    const { origin, 'sec-fetch-site': site } = headers;
    if (site === 'same-origin' || site === 'none') return false;
    if (site === undefined) {
      // Browsers send no Sec-Fetch-Site over plain HTTP, except to localhost. A proxy may have replaced the Host.
      const host = origin?.replace(/^https?:\/\//, '');
      return host !== undefined && host !== headers.host && this.#hosts?.includes(host) !== true;
    }
    const isLink = method === 'GET' && origin === undefined && headers['sec-fetch-dest'] === 'document';
    return !isLink;
  }
}

/** Detects apps like the Camunda Modeler, whose window is a local file. No web site can post with that origin, or with none. */
function isDesktopProgram({ origin, referer, 'user-agent': agent }: IncomingHttpHeaders): boolean {
  if (origin !== undefined) return origin === 'file://';
  return agent?.includes(' Electron/') === true && referer?.startsWith('http') !== true;
}

const CAMUNDA_UPLOAD = /^\/(?:engine-rest\/deployment\/create|v2\/deployments)$/;

/**
 * Detects the Deploy button of a desktop modeler. A web page cannot pass for it, even inside an Electron app or with a
 * forged User-Agent, because a browser adds the page's origin, or `null`, to every POST.
 */
export function isUploadOfModeler({ method, url = '', headers }: IncomingMessage): boolean {
  const isElectron = headers['user-agent']?.includes(' Electron/') === true;
  return method === 'POST' && CAMUNDA_UPLOAD.test(url) && isElectron && isDesktopProgram(headers);
}

function isBrowser(method: string | undefined, headers: IncomingHttpHeaders): boolean {
  const { origin, 'user-agent': agent } = headers;
  if (isDesktopProgram(headers)) return false;
  if ((headers['sec-fetch-site'] ?? headers['access-control-request-method']) !== undefined) return true;
  if (origin === undefined) return BROWSER.test(agent ?? '');
  // A page can change Accept-Language, but not remove it. Node's fetch sends it too, with Sec-Fetch-Mode.
  const hasLanguage = headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined;
  // A rebinding page (O2) needs no preflight, and chooses its headers. It can also make its origin `null`.
  const mayBeRebinding = origin === 'null' || origin.replace(/^https?:\/\//, '') === headers.host;
  const hasToken = /^Bearer /i.test(headers.authorization ?? '') || headers['x-api-key'] !== undefined;
  if (BROWSER.test(agent ?? '')) return hasLanguage || mayBeRebinding || !hasToken;
  if (hasLanguage && mayBeRebinding) return true;
  // A user may have changed or removed the browser's User-Agent. A request that needs a preflight cannot be from a page, because
  // we refuse the preflight.
  const isForm = /^(?:GET|HEAD|POST)$/.test(method ?? '') && FORM_TYPE.test(headers['content-type'] ?? '');
  return isForm && !hasToken && (hasLanguage || agent === undefined);
}

/** Returns the response to a CORS preflight request, or null if the request is not a preflight. */
export function preflightAnswer({ method, headers }: IncomingMessage): Answer | null {
  if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined) return null;
  const allowed = {
    'access-control-allow-methods': 'GET, POST, PUT, PATCH, DELETE',
    'access-control-allow-headers': headers['access-control-request-headers'] ?? '',
    'access-control-max-age': PREFLIGHT_SECONDS,
  };
  return { status: 204, body: { kind: 'none' }, headers: allowed };
}
