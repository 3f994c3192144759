/** Two engine processes on one PostgreSQL: a message and its wait race each other, and engines are killed in between. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { parseWithValues } from '../../../definitions/data/values/value-codec.ts';
import type { Snapshot } from '../../../engine/core/state/snapshot.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { bufferPackage } from '../../support/buffer-package.ts';
import { postgresqlOnly, type TestDatabase } from '../../support/database.ts';
import { EngineProcess, freePort } from '../../support/engine-process.ts';
import { eventually } from '../../support/eventually.ts';
import { flows } from '../../support/packages.ts';

/** Starts with a message, and takes one more with the same key. */
const gather = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" id="d" targetNamespace="t">
<message id="m" name="reading"><extensionElements><zeebe:subscription correlationKey="=ref"/></extensionElements></message>
<process id="gather" isExecutable="true"><startEvent id="start"><messageEventDefinition messageRef="m"/></startEvent>
<intermediateCatchEvent id="pause"><timerEventDefinition><timeDuration>PT0.01S</timeDuration></timerEventDefinition></intermediateCatchEvent>
<intermediateCatchEvent id="wait"><messageEventDefinition messageRef="m"/></intermediateCatchEvent><endEvent id="end"/>
${flows('start -> pause', 'pause -> wait', 'wait -> end')}</process></definitions>`;

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

for (const target of postgresqlOnly()) {
  describe(`buffered messages between two engines on ${target.name}`, { timeout: 400_000 }, () => {
    let store: TestDatabase;
    let database: Database;
    let one: EngineProcess;
    let other: EngineProcess;

    /** As a client must: it repeats under one key, at either engine, until it has an answer. */
    async function insist(first: number, path: string, body: unknown, key: string): Promise<void> {
      let tries = first;
      await eventually(async () => {
        const { url } = tries++ % 2 === 0 ? one : other;
        const headers = { 'content-type': 'application/json', 'idempotency-key': key };
        const answer = await fetch(`${url}${path}`, {
          method: 'POST',
          headers,
          body: JSON.stringify(body),
        }).catch(() => null);
        await answer?.arrayBuffer().catch(() => null);
        return answer !== null && (answer.ok || answer.status === 409);
      });
    }
    const pay = (at: number, ref: string, n: number): Promise<void> =>
      insist(at, '/channels/payments', { ref, n }, `${ref}-${String(n)}`);
    const collect = (at: number, ref: string, wanted: number): Promise<void> =>
      insist(at, '/channels/collect', { ref, wanted }, ref);
    const sql = <Row>(text: string): Promise<Row[]> => database.run<Row>({ name: '', text }, []);
    const isEmpty = async (from: string): Promise<boolean> => (await sql(`SELECT FROM ${from}`)).length === 0;
    const BLOCKED = `pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`;

    /** The variables of the instances whose `ref` begins so, once there are `count` and all have ended. */
    const ended = (prefix: string, count: number): Promise<Record<string, unknown>[]> =>
      eventually(async () => {
        const rows = await sql<{ snapshot: string }>(
          `SELECT snapshot FROM instance WHERE snapshot LIKE '%"ref":"${prefix}%'`,
        );
        const snapshots = rows.map(({ snapshot }) => parseWithValues(snapshot) as Snapshot);
        const isOver = snapshots.length >= count && snapshots.every(({ status }) => status === 'completed');
        return isOver && snapshots.map(({ scopes }) => scopes[0]?.variables ?? {});
      });

    /** Runs `during` while a transaction of the test holds what `text` takes, and rolls that back. */
    async function holding(text: string, during: () => Promise<void>): Promise<void> {
      const transaction = await database.knex.transaction();
      try {
        await transaction.raw(text);
        await during();
      } finally {
        await transaction.rollback();
      }
    }

    /** So that only a check can deliver the messages, not the periodic recheck. */
    const withoutRechecks = (): Promise<unknown> =>
      sql(`UPDATE buffered_message SET recheck_at = 'infinity' WHERE recheck_at IS NOT NULL`);

    before(async () => {
      store = await target.create();
      database = await store.open();
      const env = { ...store.env, SUTRA_COMPAT_CAMUNDA8: 'true' };
      [one, other] = [new EngineProcess(await freePort(), env), new EngineProcess(await freePort(), env)];
      await one.start();
      const files = Object.entries({ ...bufferPackage(), 'bpmn/gather.bpmn': gather }).map(
        ([path, text]) => ({ path, text }),
      );
      await insist(0, '/admin/deployments', { files }, 'deployment');
      await other.start();
    });
    after(async () => {
      await Promise.all([one.kill(), other.kill()]);
      await database.close();
      await store.drop();
    });

    it('delivers a message that was buffered and checked while the commit of the wait was under way', async () => {
      let waiting: Promise<void> | undefined;
      await holding('LOCK TABLE alias IN SHARE MODE', async () => {
        waiting = collect(0, 'late-wait', 1);
        await eventually(async () => !(await isEmpty(BLOCKED)));
        await pay(1, 'late-wait', 1);
        await withoutRechecks();
        await eventually(() => isEmpty('buffer_check'));
      });
      await waiting;
      assert.deepEqual((await ended('late-wait', 1))[0]?.['seen'], [1]);
    });

    it('delivers a message whose commit was under way while the wait was opened and checked', async () => {
      // The engine's insert waits for this row, which has the message's dedup key.
      const rival = `INSERT INTO buffered_message (id, tenant, module, channel, lookup_keys, correlation_keys, dedup_key,
        headers, body, may_start, received_by, expires_at, recheck_at) VALUES (gen_random_uuid(), 'test',
        'main', 'payments', '{a,b}', '{}', 'late-message-1', '{}', '', '{}', '{}', now(), now())`;
      let paying: Promise<void> | undefined;
      await holding(rival, async () => {
        paying = pay(0, 'late-message', 1);
        await eventually(async () => !(await isEmpty(BLOCKED)));
        await collect(1, 'late-message', 1);
        await eventually(() => isEmpty('buffer_check'));
      });
      await paying;
      await withoutRechecks();
      assert.deepEqual((await ended('late-message', 1))[0]?.['seen'], [1]);
    });

    it('delivers a message that expired after its wait was opened by an engine that then died', async () => {
      await pay(0, 'orphan', 1);
      await withoutRechecks();
      await eventually(() => isEmpty('buffer_check'));
      await holding('SELECT FROM instance, buffered_message FOR KEY SHARE OF buffered_message', async () => {
        await collect(0, 'orphan', 1);
        await one.kill();
        await sql('UPDATE buffered_message SET expires_at = now()');
      });
      assert.deepEqual((await ended('orphan', 1))[0]?.['seen'], [1]);
      await one.start();
    });

    it('delivers to a wait that was opened without a check, as an engine of the release before does', async () => {
      await pay(0, 'unchecked', 1);
      await eventually(() => isEmpty('buffer_check'));
      await holding('SELECT FROM buffered_message FOR KEY SHARE', async () => {
        await collect(0, 'unchecked', 1);
        await sql('DELETE FROM buffer_check');
        await sql('UPDATE buffered_message SET recheck_at = now()');
      });
      assert.deepEqual((await ended('unchecked', 1))[0]?.['seen'], [1]);
    });

    it('delivers every message once and in order while both engines work and each is killed', async () => {
      let isOver = false;
      let [collected, gathered] = [0, 0];
      const collecting = async (lane: number): Promise<void> => {
        while (!isOver) {
          const ref = `storm-${String(collected++)}`;
          const paying = (async (): Promise<void> => {
            for (const n of range(4)) await pay(lane + n, ref, n);
          })();
          await Promise.all([paying, pay(lane + 1, ref, 0), collect(lane + 1, ref, 4)]);
        }
      };
      const gathering = async (lane: number): Promise<void> => {
        while (!isOver) {
          const ref = `pair-${String(gathered++)}`;
          const message = (n: number): object => ({
            name: 'reading',
            tenantId: 'test',
            correlationKey: ref,
            messageId: `${ref}-${String(n)}`,
            timeToLive: 600_000,
            variables: { ref, [`n${String(n)}`]: n },
          });
          await Promise.all(
            range(4).map((n) => insist(lane + n, '/v2/messages/publication', message(n), ref)),
          );
        }
      };
      const load = Promise.all([...range(3).map(collecting), ...range(2).map(gathering)]);
      try {
        for (const engine of [one, other]) {
          const goal = collected + 20;
          await eventually(() => Promise.resolve(collected >= goal));
          await engine.kill();
          await engine.start();
        }
      } finally {
        isOver = true;
        await load;
      }
      const sequences = (await ended('storm-', collected)).map(({ seen }) => seen);
      assert.deepEqual(
        sequences,
        range(collected).map(() => range(4)),
      );
      const received = (await ended('pair-', 2 * gathered)).flatMap((variables) =>
        range(4).flatMap((n) =>
          `n${String(n)}` in variables ? [`${String(variables['ref'])} ${String(n)}`] : [],
        ),
      );
      assert.deepEqual([received.length, new Set(received).size], [4 * gathered, 4 * gathered]);
      await eventually(() => isEmpty('buffered_message WHERE recheck_at IS NOT NULL'));
    });
  });
}
