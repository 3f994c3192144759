"""Prints, as JSON, each option's default in the function and in the constructor, and the options that have types."""

import inspect
import json

from sutra import Client, Worker, create


def describe(owner, of_function, typed):
    parameters = inspect.signature(owner).parameters.values()
    defaults = {each.name: [of_function.get(each.name, each.default), each.default] for each in parameters}
    return {"defaults": defaults, "typed": list(typed.__annotations__)}


of_worker = {**create._with_worker_defaults({"release": "any"}), "release": None}
described = {
    "Worker": describe(Worker, of_worker, create._WorkerOptions),
    "Client": describe(Client, create._with_client_defaults({}), create._ClientOptions),
}
# The default poll timeout is applied inside the constructor.
seconds = Worker("http://engine.invalid", {"any": print})._fetcher.poll_timeout
described["Worker"]["defaults"]["poll_timeout"] = [f"PT{seconds}S"] * 2
print(json.dumps(described, default=lambda _: None))
