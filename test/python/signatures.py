"""Prints, as JSON, what programs can rely on in the package `sutra`, and the arguments that they must give."""

import inspect
import json

import sutra

offered, required = [], {}


def describe_call(name, function):
    try:
        parameters = inspect.signature(function).parameters.values()
    except ValueError:  # A class that inherits a built-in constructor.
        return
    required[name] = []
    for position, each in enumerate(parameters):
        if each.kind in (each.VAR_POSITIONAL, each.VAR_KEYWORD):
            offered.append(f"{name}({each.kind.description})")
            continue
        offered.append(f"{name}({each.name})")
        if each.kind != each.KEYWORD_ONLY:
            offered.append(f"{name}({each.name}) at position {position}")
        if each.default is each.empty:
            required[name].append(each.name)
        elif isinstance(each.default, (str, int, float)):
            offered.append(f"{name}({each.name}={each.default!r})")


for name in sutra.__all__:
    value = getattr(sutra, name)
    offered.append(name)
    if inspect.isfunction(value) or inspect.isclass(value):
        describe_call(name, value)
    if not inspect.isclass(value):
        continue
    offered += [f"{name} as a {base.__name__}" for base in value.__mro__[1:] if not base.__name__.startswith("_")]
    for member, function in inspect.getmembers(value):
        if not member.startswith("_"):
            offered.append(f"{name}.{member}")
            if inspect.isfunction(function):
                describe_call(f"{name}.{member}", function)

print(json.dumps({"offered": offered, "required": required}))
