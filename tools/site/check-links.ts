/** Fails if a link or an image of the built site leads to no file or heading. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT_DIR } from '../docs/code-tables.ts';

const SITE_DIR = join(ROOT_DIR, 'site/dist');

const pages = new Map(
  readdirSync(SITE_DIR, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.html'))
    .map((path) => [`/${path.replaceAll('\\', '/')}`, readFileSync(join(SITE_DIR, path), 'utf8')]),
);

function isDead(page: string, link: string): boolean {
  const { protocol, pathname, hash } = new URL(link, `file://${page}`);
  if (protocol !== 'file:') return false;
  const path = decodeURIComponent(pathname).replace(/\/$/, '/index.html');
  if (hash === '') return !existsSync(join(SITE_DIR, path));
  return pages.get(path)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`) !== true;
}

const links = [...pages].flatMap(([page, html]) =>
  [...html.matchAll(/<(?:a|img)\b[^>]* (?:href|src)="([^"]*)"/g)].map(([, link = '']) => ({ page, link })),
);
const dead = links.filter(({ page, link }) => isDead(page, link));
for (const { page, link } of dead) console.error(`${page} has the dead link ${link}`);
console.log(`site/dist has ${pages.size} pages. ${dead.length} of their ${links.length} links are dead.`);
process.exitCode = dead.length === 0 && links.length > 0 ? 0 : 1;
