/** The engine of one round, on a new PostgreSQL database or a new embedded one. */
import { join } from 'node:path';
import { openEmbeddedDatabase } from '../../engine/store/embedded/database.ts';
import { temporaryFolder } from '../harness/cleanup.ts';
import { Database, type Server } from '../harness/database.ts';
import { startEngine, type EngineProcess, type Environment } from '../harness/engine-process.ts';

const INSTANCES =
  'SELECT id, 1000 * extract(epoch FROM ended_at - created_at)::float8 AS "durationMs" FROM instance';

export interface StoredInstance {
  readonly id: string;
  /** Null if the instance has not ended. */
  readonly durationMs: number | null;
}

interface Target {
  readonly engine: EngineProcess;
  /** Stop the engine first, because only one process can open an embedded database. */
  readonly readInstances: () => Promise<readonly StoredInstance[]>;
}

export async function startTarget(server: Server | null, env: Environment): Promise<Target> {
  if (server !== null) {
    const database = await Database.create(server);
    const engine = await startEngine({ SUTRA_DATASOURCE_URL: database.url, ...env });
    return { engine, readInstances: () => database.query(INSTANCES) };
  }
  const directory = join(await temporaryFolder(), 'data');
  return {
    engine: await startEngine({ SUTRA_DATA_DIR: directory, ...env }),
    async readInstances() {
      const database = await openEmbeddedDatabase({ directory });
      return database
        .run<StoredInstance>({ name: 'bench-check', text: INSTANCES }, [])
        .finally(() => database.close());
    },
  };
}
