/** The public models, which are not in the repository: SUTRA_TEST_CORPUS, or `shared/corpus` beside it. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** An absolute path, whether or not the folder is there. */
export const corpus = resolve(
  process.env['SUTRA_TEST_CORPUS'] ?? fileURLToPath(new URL('../../../shared/corpus', import.meta.url)),
);

/** Tests of the corpus stand in `if (hasCorpus)`. Without it, the runner allows their file to be empty. */
export const hasCorpus = existsSync(join(corpus, 'MANIFEST.tsv'));
