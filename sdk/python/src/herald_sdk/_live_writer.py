"""Appends a stream of messages to a live resource, in order and in batches."""

from __future__ import annotations

import threading
import time
import uuid
from collections import deque
from collections.abc import Mapping
from typing import Any

from ._error import HeraldError
from ._json import encode
from ._transport import Call, Transport

# The limit of the JSON array, with its brackets and commas.
_MAX_APPEND_BYTES = 64 << 10
_MAX_WAITING_BYTES = 1 << 20
_APPEND_INTERVAL_SECONDS = 0.1


class LiveWriter:
    """A queue that appends messages to one resource in order. Import it from `herald_sdk`.

    Once a request has failed and its retries have ended, it sends nothing more, and both methods
    raise that error. A `with` block closes it for you. Threads can share it, but forked processes
    can't.
    """

    def __init__(self, transport: Transport, fields: Mapping[str, object]) -> None:
        self._transport = transport
        self._fields = encode(fields)[1:-1]
        self._next_start = time.monotonic()  # used only by the sender

        self._lock = threading.Lock()  # guards the fields below
        self._waiting: deque[bytes] = deque()
        self._waiting_bytes = 0
        self._sender: threading.Thread | None = None  # runs only while there is something to send
        self._closed = False
        self._failure: BaseException | None = None

    def write(self, message: Any) -> None:
        """Encodes a message as JSON and queues it, without waiting for the gateway. It raises the
        code `too_large` if the message doesn't fit in a request, and `backlog_full` while 1 MiB is
        waiting. A rejected message doesn't affect the others.
        """
        # Outside a list, a dictionary would be taken for a request, whose IDs are converted.
        encoded = encode([message])[1:-1]

        with self._lock:
            if self._failure is not None:
                raise self._failure.with_traceback(None)
            if self._closed:
                raise HeraldError("bad_request", "the writer is closed")
            if len(encoded) + len("[]") > _MAX_APPEND_BYTES:
                raise HeraldError("too_large", "the message doesn't fit in an append of 64 KiB")
            if self._waiting_bytes >= _MAX_WAITING_BYTES:
                detail = "1 MiB of messages is waiting to be sent"
                raise HeraldError("backlog_full", detail, retryable=True)

            if self._sender is None:
                # It is no daemon, so that a program that ends without close() loses nothing.
                sender = threading.Thread(target=self._send_all, name="herald-live", daemon=False)
                sender.start()
                self._sender = sender

            self._waiting.append(encoded)
            self._waiting_bytes += len(encoded)

    def close(self) -> None:
        """Waits until Herald has stored every message. It leaves the resource as it is."""
        with self._lock:
            self._closed = True
            sender = self._sender

        if sender is not None:
            sender.join()

        if self._failure is not None:
            raise self._failure.with_traceback(None)

    def __enter__(self) -> LiveWriter:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _send_all(self) -> None:
        while True:
            failure: BaseException | None = None
            try:
                self._send_batch()
            except BaseException as error:  # from on_warning, it can be of any type
                failure = error

            with self._lock:
                self._failure = failure
                if failure is not None or not self._waiting:
                    self._sender = None
                    return

    def _send_batch(self) -> None:
        time.sleep(max(0, self._next_start - time.monotonic()))
        self._next_start = time.monotonic() + _APPEND_INTERVAL_SECONDS

        append_id = uuid.uuid4().hex.encode()
        messages = b",".join(self._take_batch())
        body = b'{%b,"id":"%b","append":[%b]}' % (self._fields, append_id, messages)

        self._transport.send(Call("POST", "/live", body))

    def _take_batch(self) -> list[bytes]:
        batch = []
        size = len("[")

        with self._lock:
            while self._waiting:
                size += len(self._waiting[0]) + 1  # a comma or the closing bracket
                if size > _MAX_APPEND_BYTES:
                    break

                message = self._waiting.popleft()
                batch.append(message)
                self._waiting_bytes -= len(message)

        return batch
