import { hasPython } from '../python/python.ts';
import { PythonWorker } from '../python/remote-worker.ts';
import { postgresqlOnly } from '../support/database.ts';
import { describeFaults } from './worker-matrix.ts';

for (const target of postgresqlOnly()) {
  if (hasPython) describeFaults(target, 'a Python worker', (options) => new PythonWorker(options));
}
