"""Prints, as JSON, the default of each option. One that the signature does not show is read from a new object."""

import inspect
import json

import sutra

assert (sutra.create_worker, sutra.create_client) == (sutra.Worker, sutra.Client)
assert sutra.create_async_client is sutra.AsyncClient


def describe(owner, engine, **applied):
    written = {each.name: each.default for each in inspect.signature(owner).parameters.values()}
    key = engine.headers()["authorization"].removeprefix("Bearer ")
    return {**written, "base_url": engine.http.url, "auth": key, **applied}


# Only a worker with a release reads its tenant and module.
worker, client = sutra.Worker({"any": print}, release="any"), sutra.Client()
fetcher = worker._fetcher
described = {
    "Worker": describe(
        sutra.Worker,
        fetcher.engine,
        transport=worker._stream.falls_back and "auto",
        poll_timeout=f"PT{fetcher.poll_timeout}S",
        tenant=fetcher.registration["tenant"],
        module=fetcher.registration["module"],
    ),
    "Client": describe(sutra.Client, client._engine, batch_sends=client._batches is not None, **client._own_place),
}
print(json.dumps(described, default=lambda _: None))
