/**
 * The options of the site's search. An error code or a setting consists of common words, which many pages have. So its heading
 * is also indexed as one term, which outweighs them. Only such a term has a dot.
 *
 * VitePress sends these functions to the browser as text, so they can use nothing outside themselves.
 */
export const miniSearch = {
  options: {
    tokenize: (text, field) => {
      const wordsOf = (part) => part.split(/[\s\p{P}]+/u).filter((word) => word !== '');
      const words = wordsOf(text);
      // A query has no field. `sutra.http.port` and `SUTRA_HTTP_PORT` give the same term.
      if (field === undefined) return /^\w+[._-]\S+$/.test(text.trim()) ? [...words, words.join('.')] : words;
      if (field !== 'title' || !/^sutra\.\S+$/i.test(text)) return words;
      // People also search for the end of a name, such as `LOCK_LOST`.
      const ends = text.split('.').map((_, index, parts) => wordsOf(parts.slice(index).join('.')).join('.'));
      return [...words, ...ends.filter((term) => term.includes('.'))];
    },
  },
  searchOptions: {
    boost: { title: 4, text: 2, titles: 1 },
    fuzzy: (term) => (term.includes('.') ? false : 0.2),
    prefix: (term) => !term.includes('.'),
    boostTerm: (term) => (term.includes('.') ? 10_000 : 1),
    // For a plain word such as "retry", the page that explains it should come before the many codes that contain it.
    boostDocument: (id, term, { title }) => {
      // That word is also a prefix of `retry.jitter`, which must count only when `boostTerm` applies.
      if (term.includes('.')) return 0.01;
      if (title.toLowerCase() === term) return 2;
      return /errors\.html|CHANGELOG|contributing/i.test(id) ? 0.5 : 1;
    },
  },
};
