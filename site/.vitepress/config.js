import { cpSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { slug } from 'github-slugger';
import { contentsOf } from '../../tools/docs/contents.ts';
import { miniSearch } from './search.js';

/** These pages give the room of their outline to their tables. */
const WIDE_PAGES = /\/(?:bpmn|limits|metrics|models|routes|rules)\.md$/;
/** These pages have a heading for each of hundreds of names, so their outline has only the sections. */
const LISTS_OF_NAMES = /\/(?:config|errors)\.md$/;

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

/** A long name may wrap after a dot, an underscore or a slash. Otherwise it would push a table's last column out of sight. */
function wrapNames({ renderer: { rules } }) {
  const render = rules.code_inline;
  rules.code_inline = (...given) => render(...given).replaceAll(/(?<=[\w}]{3}[._/])(?=[a-z{])/gi, '<wbr>');
}

// oxlint-disable-next-line import/no-default-export -- VitePress reads the default export.
export default {
  title: 'Sutra',
  description: 'A BPMN workflow engine on PostgreSQL, whose workers pull their tasks.',
  srcDir: 'pages',
  outDir: 'dist',
  // The pages link to the anchors that GitHub gives their headings, and braces in them are no attributes.
  markdown: {
    anchor: { slugify: slug },
    attrs: { disable: true },
    config: (md) => md.use(keepBraces).use(wrapNames),
  },
  head: [['style', {}, readFileSync('.vitepress/style.css', 'utf8')]],
  transformPageData: ({ relativePath, frontmatter }) => ({
    frontmatter: {
      aside: !WIDE_PAGES.test(relativePath),
      outline: LISTS_OF_NAMES.test(relativePath) ? 2 : [2, 3],
      ...frontmatter,
    },
  }),
  ignoreDeadLinks: 'localhostLinks',
  themeConfig: {
    nav: [
      { text: 'Tutorial', link: '/docs/tutorial' },
      { text: 'Manual', link: '/docs/' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar,
    search: { provider: 'local', options: { miniSearch } },
  },
  /** `llms.txt` links to the pages as Markdown. */
  buildEnd({ outDir }) {
    const pages = contents.flatMap((section) => section.pages.map(({ path }) => join('docs', path)));
    for (const path of ['llms.txt', ...pages]) cpSync(join('..', path), join(outDir, path));
  },
};
