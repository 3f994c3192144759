"""Async handlers with the real httpx, asyncpg, FastAPI and uvicorn, and a worker under gevent."""

import asyncio
import os
import socket
import subprocess
import sys
import unittest
from contextlib import asynccontextmanager

import asyncpg
import httpx
import sutra
import uvicorn
from fastapi import FastAPI
from serve_cases import PATIENCE, URL, WithJobs


class LibraryTest(WithJobs):
    async def test_shares_clients_within_the_lifespan_of_fastapi(self):
        listener, charges, started = socket.create_server(("127.0.0.1", 0)), [], asyncio.Event()

        @asynccontextmanager
        async def lifespan(_):
            async with (
                httpx.AsyncClient(base_url=f"http://127.0.0.1:{listener.getsockname()[1]}", trust_env=False) as http,
                asyncpg.create_pool(os.environ["DATABASE_URL"], min_size=1, max_size=2) as pool,
            ):
                leaving = asyncio.Event()

                async def charge(task, _):
                    await http.post(f"/charges/{task.body}", timeout=60)
                    if task.body == 4:
                        server.should_exit = True
                        await leaving.wait()
                    return await pool.fetchval("SELECT $1::integer * 2", task.body)

                worker = self.worker(charge, transport="stream", concurrency=1)
                serving = asyncio.create_task(worker.serve())
                await worker.ready("PT1M")
                started.set()
                yield
                worker.stop()
                leaving.set()
                await serving

        app = FastAPI(lifespan=lifespan)

        @app.post("/charges/{number}")
        async def take(number: int):
            charges.append(number)

        server = uvicorn.Server(uvicorn.Config(app, log_level="error"))
        running = asyncio.create_task(server.serve([listener]))
        await started.wait()
        jobs = [await self.enqueue(number) for number in range(5)]
        await running
        self.assertEqual([self.client.get_step(job)["result"] for job in jobs], [0, 2, 4, 6, 8])
        self.assertEqual(charges, [0, 1, 2, 3, 4])

    async def test_sends_from_the_routes_of_fastapi_with_one_async_client(self):
        listener, client = socket.create_server(("127.0.0.1", 0)), sutra.create_async_client()

        async def double(task, _):
            return task.body * 2

        @asynccontextmanager
        async def lifespan(_):
            async with client:
                worker = self.worker(double, transport="stream")
                serving = asyncio.create_task(worker.serve())
                yield
                worker.stop()
                await serving

        app = FastAPI(lifespan=lifespan)

        @app.post("/doubles/{number}")
        async def take(number: int):
            return await client.wait_for_result(await client.enqueue(self.channel, number))

        server = uvicorn.Server(uvicorn.Config(app, log_level="error"))
        running = asyncio.create_task(server.serve([listener]))
        url = f"http://127.0.0.1:{listener.getsockname()[1]}"
        async with httpx.AsyncClient(base_url=url, trust_env=False, timeout=60) as http:
            answers = await asyncio.gather(*(http.post(f"/doubles/{number}") for number in range(20)))
        server.should_exit = True
        await running
        self.assertEqual([answer.json() for answer in answers], list(range(0, 40, 2)))

    async def test_names_serve_when_a_shared_client_meets_another_loop(self):
        http = httpx.AsyncClient(trust_env=False, timeout=60, limits=httpx.Limits(keepalive_expiry=None))
        connection = await asyncpg.connect(os.environ["DATABASE_URL"])
        self.addCleanup(connection.terminate)

        async def ask(*_):
            return (await http.get(f"{URL}/sutra/ceilings")).status_code

        self.worker(ask).start()
        self.assertEqual(await self.result(await self.enqueue()), 200)
        with self.assertLogs("sutra") as logs:
            self.assertIn("await worker.serve()", (await self.failure())["lastErrorDetails"])
            self.channel += "x"
            self.worker(lambda *_: connection.execute("SELECT pg_sleep(1)")).start()
            self.assertIn("await worker.serve()", (await self.failure())["lastErrorDetails"])
        self.assertEqual(sum("await worker.serve()" in line for line in logs.output), 1)

    async def test_shows_other_greenlets_no_running_loop_under_gevent(self):
        program = f"""
from gevent import monkey, sleep
monkey.patch_all()
import asyncio, sutra
# Django refuses blocking calls while it sees a running loop.
loops = []
worker = sutra.Worker({{{self.channel!r}: lambda *_: loops.append(asyncio._get_running_loop())}}, base_url={URL!r})
ended = []
worker.on("completed", ended.append)
worker.start()
while not ended:
    loops.append(asyncio._get_running_loop())
    sleep(0)
worker.stop()
assert set(loops) == {{asyncio._get_running_loop()}} == {{None}}"""
        await self.enqueue()
        subprocess.run([sys.executable, "-c", program], timeout=PATIENCE, check=True)


if __name__ == "__main__":
    unittest.main()
