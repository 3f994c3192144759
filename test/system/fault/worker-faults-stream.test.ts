import { Worker } from '../../../worker/index.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { describeFaults } from './worker-matrix.ts';

for (const target of postgresqlOnly())
  describeFaults(
    target,
    'a worker with a stream',
    (options) => new Worker({ ...options, transport: 'stream' }),
  );
