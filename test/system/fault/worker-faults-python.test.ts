import { hasPython } from '../../python/python.ts';
import { PythonWorker } from '../../python/remote-worker.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { describeFaults } from './worker-matrix.ts';

for (const target of postgresqlOnly()) {
  if (!hasPython) continue;
  describeFaults(target, 'a Python worker', (options) => new PythonWorker(options));
  describeFaults(
    target,
    'a Python worker with a stream',
    (options) => new PythonWorker({ ...options, transport: 'stream' }),
    ['drop-after', 'delay-after', 'garbage'],
  );
}
