"""Tries `in_transaction` with the real drivers. test/features/send/libraries.test.ts runs this."""

import json
import os
import unittest

import psycopg
import psycopg2
import sutra
from sqlalchemy import create_engine
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session

URL = os.environ["DATABASE_URL"]
ADDRESS = URL.partition("://")[2]
BODY = {"text": "it's 5% of :total"}
JOB = {"channel": "mail", "input": BODY}

client = sutra.Client("http://engine.invalid", tenant="acme", module="shop")


def take_queued():
    with psycopg.connect(URL) as connection:
        rows = connection.execute("DELETE FROM send_queue RETURNING position, body")
        return [json.loads(body) for _, body in sorted(rows)]


class TransactionTest(unittest.IsolatedAsyncioTestCase):
    def assert_follows(self, given, end, queued):
        with self.assertNoLogs("sutra"):
            client.in_transaction(given).send("orders", BODY, headers={"shop": "north"})
            client.in_transaction(given, schema="public").enqueue("mail", BODY)
            client.in_transaction(given).send_many("orders", [{"body": BODY, "idempotency_key": "A"}])
            client.in_transaction(given, schema="public").enqueue_many("mail", [{"input": BODY, "module": "other"}])
        end()
        self.assertEqual(take_queued(), queued * 2)

    def test_psycopg(self):
        for connection in (psycopg.connect(URL), psycopg2.connect(URL)):
            self.addCleanup(connection.close)
            self.assert_follows(connection, connection.rollback, [])
            self.assert_follows(connection.cursor(), connection.commit, [BODY, JOB])

    def test_sqlalchemy(self):
        engine = create_engine(f"postgresql+psycopg2://{ADDRESS}", future=True)
        self.addCleanup(engine.dispose)
        with Session(engine) as session, engine.connect() as connection:
            for given in (session, connection):
                self.assert_follows(given, given.rollback, [])
                self.assert_follows(given.begin(), given.commit, [BODY, JOB])

    async def test_async_drivers(self):
        engine = create_async_engine(f"postgresql+asyncpg://{ADDRESS}")
        self.addAsyncCleanup(engine.dispose)
        async with AsyncSession(engine) as session, await psycopg.AsyncConnection.connect(URL) as connection:
            for given in (session, connection):
                for end in (given.rollback, given.commit):
                    with self.assertNoLogs("sutra"):
                        await client.in_transaction(given).enqueue("mail", BODY)
                        await client.in_transaction(given).enqueue_many("mail", [])
                        await client.in_transaction(given).send_many("orders", [{"body": 1}, {"body": 2}])
                    await end()
                self.assertEqual(take_queued(), [JOB, 1, 2])

    def test_a_long_list_keeps_its_order_and_a_bad_one_sends_nothing(self):
        with psycopg.connect(URL) as connection:
            enqueue_many = client.in_transaction(connection).enqueue_many
            self.assertRaisesRegex(TypeError, "item 1", enqueue_many, "mail", [{"input": 1}, {"data": 2}])
            enqueue_many("mail", ({"input": n} for n in range(5_001)))
        self.assertEqual([job["input"] for job in take_queued()], list(range(5_001)))

    def test_changes_a_job_by_its_key(self):
        with psycopg.connect(URL) as connection:
            transaction = client.in_transaction(connection)
            transaction.enqueue("mail", BODY, replace=sutra.Replace("A"))
            sutra.move_waiting_job(transaction, "mail", "A", run_at="2099-01-01T09:00:00Z")
            sutra.cancel_waiting_job(transaction, "mail", "A", idempotency_key="c")
        added, moved, cancelled = take_queued()
        self.assertEqual(added["replace"], {"key": "A"})
        self.assertEqual(moved["move"], {"key": "A", "runAt": "2099-01-01T09:00:00Z"})
        self.assertEqual(cancelled["cancel"], {"key": "A", "idempotencyKey": "c"})

    def test_autocommit_gets_a_warning(self):
        with psycopg.connect(URL, autocommit=True) as connection, self.assertLogs("sutra") as logged:
            client.in_transaction(connection).enqueue("mail", BODY)
        self.assertIn("not in a transaction", logged.output[0])
        self.assertEqual(take_queued(), [JOB])

    def test_a_pool_is_refused(self):
        engine = create_engine(f"postgresql+psycopg2://{ADDRESS}")
        for given in (engine, engine.pool, None):
            self.assertRaisesRegex(TypeError, "not a pool", client.in_transaction, given)


unittest.main()
