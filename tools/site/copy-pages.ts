/**
 * Copies the README, and all that its links lead to, into `site/pages/`. A linked file or folder of the examples gets a page too,
 * so the site needs no repository beside it.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { ROOT_DIR } from '../docs/code-tables.ts';

const PAGES_DIR = join(ROOT_DIR, 'site/pages');
const IMAGE = /\.(?:png|svg)$/;
/** Code is matched too, so that what looks like a link inside it stays. */
const CODE_OR_LINK = /^ *```[^]*?^ *```$|`[^`\n]*`|(?<=\]\(|<img src=")(?![a-z]+:)([^)\s#"]+)/gm;
const LANGUAGES: Readonly<Record<string, string>> = {
  bpmn: 'xml',
  dmn: 'xml',
  xsd: 'xml',
  form: 'json',
  mjs: 'js',
};

const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
  cwd: ROOT_DIR,
  encoding: 'utf8',
}).split('\0');

function read(path: string): string {
  return readFileSync(join(ROOT_DIR, path), 'utf8');
}

/** Returns the path of the page that shows a file or a folder. */
function pageOf(path: string): string {
  if (IMAGE.test(path)) return path;
  if (!files.includes(path)) return posix.join(path, 'index.md');
  return path.endsWith('.md') ? path : `${path.replaceAll('.', '-')}.md`;
}

function folderText(folder: string): string {
  const readme = posix.join(folder, 'README.md');
  const text = files.includes(readme) ? read(readme) : `# ${folder}\n`;
  if (!folder.startsWith('examples/')) return text;
  const names = files
    .filter((path) => path.startsWith(`${folder}/`) && path !== readme)
    .map((path) => posix.relative(folder, path));
  return `${text}\n## All files\n\n${names.map((name) => `- [\`${name}\`](${name})\n`).join('')}`;
}

function textOf(path: string): string {
  if (!files.includes(path)) return folderText(path);
  if (path.endsWith('.md')) return read(path);
  const extension = posix.extname(path).slice(1);
  const language = /^(?:ts|js|json|yaml|py|sh|go|xml|sql)$/.test(extension)
    ? extension
    : LANGUAGES[extension];
  return `---\nsearch: false\n---\n\n# \`${path}\`\n\n\`\`\`${language ?? ''}\n${read(path).trimEnd()}\n\`\`\`\n`;
}

/** Returns the file or folder that a link means. A README stands for its folder. */
function targetOf(page: string, link: string): string {
  const target = posix.join(posix.dirname(page), link).replace(/\/$/, '');
  if (!files.some((path) => path === target || path.startsWith(`${target}/`)))
    throw new Error(`${page} links to ${link}, which does not exist`);
  return posix.basename(target) === 'README.md' ? posix.dirname(target) : target;
}

function writePage(path: string, reached: Set<string>): void {
  const page = pageOf(path);
  const text = textOf(path).replaceAll(CODE_OR_LINK, (code, link: string | undefined) => {
    if (link === undefined) return code;
    const target = targetOf(page, link);
    reached.add(target);
    return `./${posix.relative(posix.dirname(page), pageOf(target))}`;
  });
  mkdirSync(dirname(join(PAGES_DIR, page)), { recursive: true });
  writeFileSync(join(PAGES_DIR, page), text);
}

rmSync(PAGES_DIR, { recursive: true, force: true });
const paths = new Set(['.']);
for (const path of paths) {
  if (IMAGE.test(path)) cpSync(join(ROOT_DIR, path), join(PAGES_DIR, path));
  else writePage(path, paths);
}
