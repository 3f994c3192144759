"""Prints, as JSON, the members of each class of `sutra`, and the parameters of each constructor and method."""

import inspect
import json
from typing import get_args

import sutra
from sutra.task import EventName

members = {"exports": sutra.__all__, "events": get_args(EventName)}
for name, value in inspect.getmembers(sutra, inspect.isclass):
    members[name] = [each for each in (*dir(value), *inspect.get_annotations(value)) if not each.startswith("_")]
    for member, function in inspect.getmembers(value, inspect.isfunction):
        members[f"{name}.{member}"] = list(inspect.signature(function).parameters)

print(json.dumps(members))
