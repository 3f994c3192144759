/**
 * The options of the site's search. An error code or a setting consists of common words, which many pages have. So its heading
 * is also indexed as one term, which outweighs them. Only such a term has a dot.
 *
 * VitePress sends these functions to the browser as text, so they can use nothing outside themselves.
 */
export const miniSearch = {
  options: {
    // A query has no field. `http.port`, `sutra.http.port` and `SUTRA_HTTP_PORT` all give the same term.
    tokenize: (text, field) => {
      const words = text.split(/[\s\p{P}]+/u).filter((word) => word !== '');
      const isName =
        field === undefined
          ? /^\w+[._-]\S+$/.test(text.trim())
          : field === 'title' && /^sutra\.\S+$/i.test(text);
      return isName ? [...words, `sutra.${words.join('.').replace(/^sutra\./i, '')}`] : words;
    },
  },
  searchOptions: {
    boost: { title: 4, text: 2, titles: 1 },
    fuzzy: (term) => (term.includes('.') ? false : 0.2),
    prefix: (term) => !term.includes('.'),
    boostTerm: (term) => (term.includes('.') ? 100 : 1),
    // For a plain word such as "retry", the page that explains it should come before the many codes that contain it.
    boostDocument: (id, term, { title }) => {
      if (title.toLowerCase() === term) return 2;
      return /errors\.html|CHANGELOG|contributing/i.test(id) ? 0.5 : 1;
    },
  },
};
