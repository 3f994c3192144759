/** Fails unless the built site's index gives the right place first for every error code, every setting, and "install". */
import { readdirSync } from 'node:fs';
import { slug } from 'github-slugger';
import MiniSearch from 'minisearch';
import { environmentName, settingKeys } from '../config/schema.ts';
import { readCodeTables } from '../tools/docs/code-tables.ts';
import { miniSearch } from './.vitepress/search.js';

const chunks = new URL('dist/assets/chunks/', import.meta.url);
const file = readdirSync(chunks).find((name) => name.startsWith('@localSearchIndexroot.'));
const index = MiniSearch.loadJSON((await import(new URL(file, chunks).href)).default, {
  fields: ['title', 'titles', 'text'],
  searchOptions: miniSearch.searchOptions,
  ...miniSearch.options,
});

const codes = (await readCodeTables()).flatMap(({ rows }) => rows.map(([code]) => code));
const searches = [
  { query: 'install', place: '/#install' },
  { query: 'LOCK_LOST', place: '/docs/reference/errors.html#sutraexternal_tasklock_lost' },
  ...codes.map((code) => ({ query: code, place: `/docs/reference/errors.html#${slug(code)}` })),
  ...settingKeys.flatMap((key) =>
    [key, environmentName(key)].map((query) => ({
      query,
      place: `/docs/reference/config.html#${slug(key)}`,
    })),
  ),
];
const misses = searches
  .map(({ query, place }) => ({ query, place, first: index.search(query)[0]?.id }))
  .filter(({ place, first }) => first !== place);
for (const { query, place, first } of misses)
  console.error(`A search for ${query} finds ${first} before ${place}`);
console.log(`${searches.length - misses.length} of ${searches.length} searches find their place first.`);
process.exitCode = misses.length === 0 ? 0 : 1;
