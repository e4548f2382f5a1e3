from __future__ import annotations

import base64
import http.client
import ipaddress
import os
import selectors
import socket
import ssl
import time
import urllib.request
from collections import deque
from collections.abc import Iterator
from typing import NamedTuple
from urllib.parse import unquote, urlsplit

_MAX_IDLE_CONNECTIONS = 32


class StaleConnectionError(ConnectionError):
    """A reused connection ended without a response. The request may still have arrived."""


class _IdleConnection(NamedTuple):
    connection: http.client.HTTPConnection
    since: float
    pid: int

    def is_usable(self, max_idle: float) -> bool:
        if self.pid != os.getpid() or time.monotonic() - self.since >= max_idle:
            return False

        # An idle socket is readable only if the server has closed it, or is about to.
        with selectors.DefaultSelector() as selector:
            selector.register(self.connection.sock, selectors.EVENT_READ)
            return not selector.select(0)

    def close(self) -> None:
        if self.pid == os.getpid():
            self.connection.close()
        else:
            # A daemon closes what it inherits, so the descriptor may be another file's by now.
            self.connection.sock.detach()


class ConnectionPool:
    """Sends requests to one URL, follows no redirects, and keeps connections for later requests.

    A request has its connection to itself. There is no lock, because a fork could copy it while
    another thread holds it. A deque's `append` and `pop` are atomic.
    """

    def __init__(self, url: str, ssl_context: ssl.SSLContext | None) -> None:
        parts = urlsplit(url)
        self._host = unquote(parts.netloc)
        self._prefix = parts.path
        self._headers = {"Host": self._host}
        self._idle: deque[_IdleConnection] = deque()

        self._context = None
        if parts.scheme == "https":
            self._context = ssl_context or ssl.create_default_context()

        self._proxy = ""
        self._proxy_headers: dict[str, str] = {}
        proxy = urllib.request.getproxies().get(parts.scheme)
        if not proxy or _is_loopback(parts.hostname or ""):
            return
        if urllib.request.proxy_bypass(self._host):
            return

        self._proxy, self._proxy_headers = _parse_proxy(proxy)
        if not self._context:  # without a tunnel, the proxy reads each request
            self._prefix = url
            self._headers.update(self._proxy_headers)

    def request(
        self,
        method: str,
        path: str,
        body: bytes | None,
        headers: dict[str, str],
        timeout: float,
        max_idle: float,
    ) -> tuple[http.client.HTTPResponse, bytes]:
        """Sends a request once. It reuses no connection that has been idle for max_idle seconds."""
        reused = self._take(max_idle)
        connection = reused or self._new_connection(timeout)
        response = None

        try:
            if reused:
                reused.sock.settimeout(timeout)
            connection.request(method, self._prefix + path, body, {**self._headers, **headers})

            with connection.getresponse() as response:
                delimited = response.length is not None or response.chunked
                content = response.read()
            if not content and not delimited:  # http.client takes a cut for the end of the headers
                raise http.client.IncompleteRead(content)
        except BaseException as error:
            connection.close()
            if reused and not response and isinstance(error, (ConnectionError, ssl.SSLError)):
                raise StaleConnectionError(str(error)) from error
            raise

        # After a 1xx, the final response would be taken for the next request's.
        if response.will_close or response.status < 200 or len(self._idle) >= _MAX_IDLE_CONNECTIONS:
            connection.close()
        else:
            self._idle.append(_IdleConnection(connection, time.monotonic(), os.getpid()))

        return response, content

    def close(self) -> None:
        for idle in self._pop_newest():
            idle.close()

    def _take(self, max_idle: float) -> http.client.HTTPConnection | None:
        for idle in self._pop_newest():
            if idle.is_usable(max_idle):
                return idle.connection
            idle.close()

        return None

    def _pop_newest(self) -> Iterator[_IdleConnection]:
        while True:
            try:
                yield self._idle.pop()
            except IndexError:
                return

    def _new_connection(self, timeout: float) -> http.client.HTTPConnection:
        address = self._proxy or self._host
        if not self._context:
            return http.client.HTTPConnection(address, timeout=timeout)

        connection = http.client.HTTPSConnection(address, timeout=timeout, context=self._context)
        if self._proxy:
            connection.set_tunnel(self._host, headers=dict(self._proxy_headers))

        return connection


def _parse_proxy(url: str) -> tuple[str, dict[str, str]]:
    """Returns a proxy's address, and the header with its login.

    Unlike urlsplit, it accepts a URL without a scheme, and a password with a slash or a `#`.
    """
    login, _, location = url.split("://", 1)[-1].rpartition("@")
    address = unquote(location.partition("/")[0])

    user, _, password = login.partition(":")
    if not user or not password:
        return address, {}

    credentials = base64.b64encode(unquote(login).encode()).decode()
    return address, {"Proxy-Authorization": f"Basic {credentials}"}


def _is_loopback(host: str) -> bool:
    """Whether the host is this machine, which a proxy cannot reach (RFC 6761, 6.3)."""
    try:
        # inet_aton also reads short forms such as 127.1.
        address = ipaddress.ip_address(host if ":" in host else socket.inet_aton(host))
    except (OSError, ValueError):
        return f".{host.rstrip('.')}".endswith(".localhost")
    address = getattr(address, "ipv4_mapped", None) or address
    return address.is_loopback or address.is_unspecified
