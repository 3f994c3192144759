"""Chooses the proxy for a URL, and opens tunnels through it. This machine is always reached directly.

No message quotes a proxy's URL, which may hold a password.
"""

import base64
import os
import re
import socket
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPResponse
from ipaddress import ip_address, ip_network
from urllib.parse import SplitResult, unquote_to_bytes, urlsplit

_LOOPBACK = "localhost,127.0.0.0/8,::1"


@dataclass(frozen=True)
class Proxy:
    host: str
    port: int
    credentials: dict[str, str] = field(repr=False)
    """The header for the user and password, if there are any."""

    def tunnel(self, target: SplitResult, timeout: float | None) -> socket.socket:
        """Returns a socket that leads to the target. Source: RFC 9110, 9.3.6."""
        host = str(target.hostname)
        host = f"[{host}]" if ":" in host else host.encode("idna").decode()
        fields = {"host": f"{host}:{port_of(target)}", **self.credentials}
        lines = [f"CONNECT {fields['host']} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
        with socket.create_connection((self.host, self.port), timeout) as sock:
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            sock.sendall("\r\n".join([*lines, "", ""]).encode())
            with closing(HTTPResponse(sock)) as response:
                response.begin()
            if not 200 <= response.status < 300:
                raise proxy_refusal(response.status)
            return sock.dup()


def proxy_refusal(status: int) -> OSError:
    advice = "; its URL needs the right user and password" if status == 407 else ""
    return OSError(f"the proxy answered {status}{advice}")


def proxy_for(target: SplitResult, option: str | None) -> Proxy | None:
    """Applies the option `proxy`. Raises `ValueError` if it, or the variable that it selects, is no http URL."""
    if option is None:
        return None
    if option != "env":
        proxy = _parse(str(option), 'proxy must be "env", or an http URL such as http://proxy.example:3128')
        return None if _is_listed(target, _LOOPBACK) else proxy
    if (name := _variable_for(target)) is None:
        return None
    given = _read(name)
    return _parse(given if "://" in given else f"http://{given}", f"{name} is no http URL")


def unused_proxy_advice(target: SplitResult) -> str:
    """Returns the end of a failed connection's message. It is empty unless the environment has a proxy for it."""
    name = _variable_for(target)
    return "" if name is None else f'; {name} is set, and the option proxy="env" would use it'


def port_of(url: SplitResult) -> int:
    return url.port or (443 if url.scheme == "https" else 80)


def _parse(text: str, problem: str) -> Proxy:
    with suppress(ValueError):
        url = urlsplit(text)
        if url.scheme == "http" and url.hostname:
            pair = base64.b64encode(unquote_to_bytes(f"{url.username}:{url.password or ''}")).decode()
            return Proxy(url.hostname, port_of(url), {"proxy-authorization": f"Basic {pair}"} if url.username else {})
    raise ValueError(problem)


def _read(name: str) -> str:
    """The lower-case name wins, as in curl."""
    return os.environ.get(name.lower(), os.environ.get(name, "")).strip()


def _variable_for(target: SplitResult) -> str | None:
    name = f"{target.scheme.upper()}_PROXY"
    return name if _read(name) and not _is_listed(target, f"{_LOOPBACK},{_read('NO_PROXY')}") else None


def _is_listed(target: SplitResult, entries: str) -> bool:
    return any(_covers(entry, target) for entry in re.split(r"[\s,]+", entries.lower()))


def _covers(entry: str, target: SplitResult) -> bool:
    """An entry is `*`, a range of addresses, or an address or domain (with its subdomains) and an optional port."""
    match = re.fullmatch(r"(?:\[(.+)\]|\*?\.?([^:]+))(?::(\d+))?", entry)
    name, port = (match[1] or match[2], match[3]) if match else (entry, None)
    if not name or (port and int(port) != port_of(target)):
        return False
    try:
        address = ip_address(str(target.hostname))
    except ValueError:
        return entry == "*" or f".{target.hostname}".endswith(f".{name}")
    with suppress(ValueError):
        return address in ip_network(name, strict=False)
    return entry == "*"
