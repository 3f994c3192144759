import { cpSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { slug } from 'github-slugger';
import { contentsOf } from '../../tools/docs/contents.ts';

/** Long names of settings and codes would push the last column of a table out of sight. */
const WIDE_TABLES = '.vp-doc td code { overflow-wrap: anywhere } .vp-doc td:has(code) { min-width: 11em }';
const WIDE_PAGES = /\/(?:config|errors|limits|metrics|routes)\.md$/;

const contents = contentsOf(readFileSync('../docs/README.md', 'utf8'));

const sidebar = contents.map(({ title, pages }, index) => ({
  text: title,
  collapsed: index > 0,
  items: pages.map((page) => ({
    text: page.title.replaceAll('`', ''),
    link: posix.join('/docs', page.path),
  })),
}));

/** Vue would evaluate the `{{…}}` of a template that a page quotes. */
function keepBraces({ renderer: { rules } }) {
  for (const name of ['text', 'code_inline']) {
    const render = rules[name];
    rules[name] = (...given) => render(...given).replaceAll('{{', '&#123;&#123;');
  }
}

// oxlint-disable-next-line import/no-default-export -- VitePress reads the default export.
export default {
  title: 'Sutra',
  description: 'A BPMN workflow engine on PostgreSQL, whose workers pull their tasks.',
  srcDir: 'pages',
  outDir: 'dist',
  // The pages link to the anchors that GitHub gives their headings, and braces in them are no attributes.
  markdown: { anchor: { slugify: slug }, attrs: { disable: true }, config: keepBraces },
  head: [['style', {}, WIDE_TABLES]],
  transformPageData: ({ relativePath, frontmatter }) => ({
    frontmatter: { aside: !WIDE_PAGES.test(relativePath), ...frontmatter },
  }),
  ignoreDeadLinks: 'localhostLinks',
  themeConfig: {
    nav: [
      { text: 'Tutorial', link: '/docs/tutorial' },
      { text: 'Manual', link: '/docs/' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar,
    outline: [2, 3],
    search: { provider: 'local' },
  },
  /** `llms.txt` links to the pages as Markdown. */
  buildEnd({ outDir }) {
    const pages = contents.flatMap((section) => section.pages.map(({ path }) => join('docs', path)));
    for (const path of ['llms.txt', ...pages]) cpSync(join('..', path), join(outDir, path));
  },
};
