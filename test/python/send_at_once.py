"""Sends message 0, and then 1 to 16 from a thread each. Prints each outcome as it comes, and repeats no message."""

import sys
from concurrent.futures import ThreadPoolExecutor, as_completed
from threading import Barrier

import sutra

url, key, path = sys.argv[1:]
client = sutra.create_client(base_url=url, auth=key, retry_for="PT0S")
client.send(path, {"n": 0})
together = Barrier(16)


def send(n):
    together.wait()
    client.send(path, {"n": n})


with ThreadPoolExecutor(16) as threads:
    for call in as_completed([threads.submit(send, n) for n in range(1, 17)]):
        print(call.exception().code if call.exception() else "accepted", flush=True)
