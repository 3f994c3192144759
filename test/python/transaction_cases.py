"""Tries `in_transaction` with the real drivers. test/send/libraries.test.ts prepares the database and runs this."""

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
        return [json.loads(body) for (body,) in connection.execute("DELETE FROM send_queue RETURNING body")]


class TransactionTest(unittest.IsolatedAsyncioTestCase):
    def assert_follows(self, given, end, queued):
        with self.assertNoLogs("sutra"):
            client.in_transaction(given).send("orders", BODY, headers={"shop": "north"})
            client.in_transaction(given, schema="public").enqueue("mail", BODY)
        end()
        self.assertCountEqual(take_queued(), queued)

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
                    await end()
                self.assertEqual(take_queued(), [JOB])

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
