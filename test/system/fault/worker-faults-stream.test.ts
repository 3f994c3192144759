import { Worker } from '../../../worker/index.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { isFullRun } from '../../support/full-run.ts';
import { describeFaults } from './worker-matrix.ts';

for (const target of postgresqlOnly())
  describeFaults(
    target,
    'a worker with a stream',
    (options) => new Worker({ ...options, transport: 'stream' }),
    isFullRun
      ? undefined
      : ['drop-before', 'drop-after', 'delay-after', 'half-open-before', 'half-open-after', 'garbage'],
  );
