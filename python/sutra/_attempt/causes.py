"""Searches a handler's error, its causes and the members of its exception groups."""

import re
from collections.abc import Iterator

# asyncio has no classes for these errors. The last two come from aiohttp and asyncpg.
_WRONG_LOOP = re.compile(
    "Event loop is closed|different (event )?loop|should be used inside a task|another operation is in progress"
)
# Causes may form a circle.
_MAX_CAUSES, _MAX_CHAINS = 8, 100


def is_of_wrong_loop(error: BaseException) -> bool:
    """Tells whether a handler has used a connection or a lock that belongs to another event loop."""
    arguments = (argument for each in errors_in(error) for argument in each.args)
    return any(isinstance(argument, str) and _WRONG_LOOP.search(argument) for argument in arguments)


def errors_in(error: BaseException) -> Iterator[BaseException]:
    return (each for chain in _chains_of(error) for each in chain)


def _chains_of(error: BaseException) -> Iterator[list[BaseException]]:
    """Yields the error with its causes, and then the same for each member of a group among them."""
    heads = [error]
    for head in heads:
        chain = [head]
        while len(chain) < _MAX_CAUSES and (cause := chain[-1].__cause__ or chain[-1].__context__):
            chain.append(cause)
        yield chain
        for each in chain:
            # Python 3.10 has groups only from a library.
            if isinstance(members := getattr(each, "exceptions", None), tuple):
                heads += [member for member in members[: _MAX_CHAINS - len(heads)] if isinstance(member, BaseException)]
