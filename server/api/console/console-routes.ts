/**
 * Serves the files of the web console. They hold no data, so they are public: the page gets everything from the API, with
 * its user's credentials. Every page of the console is the same HTML file.
 */
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { z } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { bytesAnswer, type Answer } from '../http/answer.ts';
import { nothing } from '../http/concerns.ts';
import { nativeProtocol } from '../http/protocol.ts';
import type { Call, Route } from '../http/route.ts';
import type { Services } from '../services.ts';

/** `dist/console/`, seen from `dist/bin/`, from `dist/server/api/console/` and from `server/api/console/`. */
const PLACES = ['../console/', '../../../console/', '../../../dist/console/'];
const PAGES = [
  '/console',
  '/console/',
  '/console/{view}',
  '/console/{view}/{id}',
  '/console/{view}/{id}/{part}',
];

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

/** The console's Content Security Policy. It must end with `connect-src`, because the identity provider's origin is appended. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "connect-src 'self'",
].join('; ');

/** Only `sutra dev` adds this. The modeler has an icon font, and `style` attributes in its panel and menus. */
const EDITOR_POLICY = "font-src 'self'; style-src-attr 'unsafe-inline'";

interface ConsoleFile {
  readonly bytes: Buffer;
  gzipped?: Promise<Buffer>;
}

export function consoleRoutes(
  { settings, identity }: Pick<Services, 'settings' | 'identity'>,
  hasEditor = false,
): readonly Route[] {
  if (!settings.console.isEnabled) return [];
  let files: Promise<ReadonlyMap<string, ConsoleFile>> | undefined;
  const serve = async (name: string, call: Call, headers: Answer['headers']): Promise<Answer> => {
    const file = (await (files ??= readFiles(hasEditor))).get(name);
    if (file === undefined) throw nativeProtocol.noRoute('GET', `/console/assets/${name}`, []);
    const type = CONTENT_TYPES[extname(name)] ?? 'text/plain; charset=utf-8';
    const varying = { ...headers, vary: 'accept-encoding' };
    if (!/\bgzip\b(?!;q=0(?:\.0*)?(?:,|$))/.test(call.headers['accept-encoding'] ?? '')) {
      return bytesAnswer(200, type, file.bytes, varying);
    }
    file.gzipped ??= promisify(gzip)(file.bytes);
    return bytesAnswer(200, type, await file.gzipped, { ...varying, 'content-encoding': 'gzip' });
  };
  const row = {
    method: 'GET',
    grant: 'public',
    concerns: nothing,
    protocol: nativeProtocol,
    query: null,
    body: null,
  } as const;
  const page = async (name: string, call: Call): Promise<Answer> => {
    // The page must load while the provider is down. It then shows why single sign-on is unavailable.
    const oidc = (await identity.login().catch(() => null))?.oidc ?? null;
    const policy = oidc === null ? POLICY : `${POLICY} ${new URL(oidc.tokenEndpoint).origin}`;
    return serve(name, call, {
      'content-security-policy': hasEditor ? `${policy}; ${EDITOR_POLICY}` : policy,
      'referrer-policy': 'no-referrer',
    });
  };
  const asset: Route<{ file: string }> = {
    ...row,
    path: '/console/assets/{file}',
    params: z.object({ file: z.string() }),
    // An asset can be cached permanently, because its name contains the hash of its content.
    handle: (call) =>
      serve(call.params.file, call, {
        'cache-control': 'public, max-age=31536000, immutable',
      }),
  };
  const pages = PAGES.map((path): Route => ({
    ...row,
    path,
    params: z.unknown(),
    handle: (call) => page(pageName(path), call),
  }));
  return [asset, ...pages];
}

/** Pages at the same depth have the same relative addresses. */
function pageName(path: string): string {
  return `index-${depthOf(path)}.html`;
}

function depthOf(path: string): number {
  return path.split('/').length - 2;
}

/** Requests are answered from this map, so no path of a request reaches the file system. */
async function readFiles(hasEditor: boolean): Promise<ReadonlyMap<string, ConsoleFile>> {
  const folder = PLACES.map((place) => new URL(place, import.meta.url)).find((url) =>
    existsSync(new URL('index.html', url)),
  );
  if (folder === undefined) {
    throw new EngineError('SUTRA.HTTP.ROUTE_UNKNOWN', 'the console is not built; run `npm run build`');
  }
  const files = new Map<string, ConsoleFile>();
  for (const name of await readdir(folder)) files.set(name, { bytes: await readFile(new URL(name, folder)) });
  const built = files.get('index.html')?.bytes.toString() ?? '';
  // The console offers the editor only if its page has this tag.
  const html = hasEditor ? built : built.replace(/<meta name="editor-style".*\n/, '');
  // The page's URLs are made relative, so that the console works below any path prefix.
  for (const path of PAGES) {
    const relative = html.replaceAll('"/console/', `"./${'../'.repeat(depthOf(path))}console/`);
    files.set(pageName(path), { bytes: Buffer.from(relative) });
  }
  return files;
}
