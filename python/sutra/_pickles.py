"""A pickle names the module of its class. Values keep the modules of release 0.7.0, so each loads the other's."""

import sys

from ._http.auth import AccessToken, ClientCredentials
from .client import Debounce, Enqueued, Sent
from .worker import Health

_MODULES = {
    AccessToken: "sutra._auth",
    ClientCredentials: "sutra._auth",
    Debounce: "sutra._job",
    Enqueued: "sutra.client",
    Health: "sutra._health",
    Sent: "sutra.client",
}

for kind, module in _MODULES.items():
    sys.modules.setdefault(module, sys.modules[kind.__module__])
    kind.__module__ = module
