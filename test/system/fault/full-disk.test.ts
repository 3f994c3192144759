/** The database's disk is a small tmpfs, which the test fills. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { withEngine } from '../../engine/store/on-url.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { eventually } from '../../support/eventually.ts';
import { canMountDisks, hasServerPrograms, OwnPostgres, SmallDisk, sql } from '../../support/own-servers.ts';
import { notReady, ready, underLoad } from './database-faults.ts';

if (hasServerPrograms && postgresqlOnly().length > 0 && canMountDisks()) {
  describe('a full disk', { timeout: 240_000 }, () => {
    let data: SmallDisk;
    let wal: SmallDisk;
    let server: OwnPostgres;
    before(async () => {
      [data, wal] = await Promise.all([SmallDisk.mount('server'), SmallDisk.mount('server')]);
      server = await OwnPostgres.start({ base: data, pg_wal: wal });
      await sql(server.url(), 'CREATE DATABASE other');
    });
    after(async () => {
      await server?.stop('SIGQUIT');
      await Promise.all([data.unmount(), wal.unmount()]);
    });

    it('under the tables is named to callers and by readiness, until there is space again', async () => {
      await withEngine(server.url(), (engine, lines) =>
        underLoad([engine], async (load) => {
          data.fill();
          await eventually(() => [...load.problems].some((problem) => problem.endsWith('its disk is full')));
          await notReady(engine, /disk is full/);
          assert.match(lines.join(), /warn database\.disk-full/);
          data.free();
          await ready(engine);
        }),
      );
    });

    it('under the WAL stops the server, and work resumes when it has been started again', async () => {
      await withEngine(server.url('other'), (engine) =>
        underLoad([engine], async () => {
          wal.fill();
          await eventually(async () => {
            await sql(server.url(), 'SELECT pg_switch_wal()').catch(() => {});
            return !server.isRunning;
          });
          await notReady(engine, /cannot be used/);
          wal.free();
          await server.restart();
          await ready(engine);
        }),
      );
    });

    it('under the embedded database loses nothing, and work resumes when there is space again', async (t) => {
      const disk = await SmallDisk.mount('test');
      t.after(() => disk.unmount());
      const use = (engine) =>
        underLoad([engine], async (load) => {
          disk.fill();
          await eventually(() => load.problems.size);
          await notReady(engine, /disk is full/);
          // Now the WAL too: the database panics, and cannot be opened.
          await eventually(() =>
            engine.engine.database.run({ name: '', text: 'SELECT pg_switch_wal()' }, []).then(
              () => false,
              (error) => error.cause?.code === 'SUTRA.STORE.DIRECTORY_UNUSABLE',
            ),
          );
          disk.free();
          await ready(engine);
        });
      await withEngine(undefined, use, { SUTRA_DATA_DIR: join(disk.path, 'data') });
    });
  });
}
