"""Tests the Python SDK's live_writer with a fake clock and a fake transport."""

from __future__ import annotations

import json
import queue
import threading
import unittest
from typing import Any
from unittest import mock

from herald_sdk import Herald, HeraldError

# It only keeps a broken writer from hanging the test.
TIMEOUT = 60


class Clock:
    """Stands in for the module time. It moves only when the writer sleeps."""

    now = 0.0

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


class LiveWriterTest(unittest.TestCase):
    def setUp(self) -> None:
        self.clock = Clock()
        self.starts: list[float] = []
        self.requests: queue.Queue[Any] = queue.Queue()
        self.outcomes: queue.Queue[Exception | None] = queue.Queue()

        self.addCleanup(mock.patch.stopall)
        mock.patch("herald_sdk._live_writer.time", self.clock).start()
        mock.patch("herald_sdk._transport.Transport.send", self.send).start()

        self.writer = Herald("http://127.0.0.1", "key").live_writer("answer")

    def tearDown(self) -> None:
        self.assertEqual(threading.enumerate(), [threading.main_thread()])
        self.assertTrue(self.requests.empty())

    def send(self, call: Any) -> None:
        self.starts.append(round(self.clock.now, 6))
        self.requests.put(json.loads(call.body)["append"])

        error = self.outcomes.get(timeout=TIMEOUT)
        if error:
            raise error

    def hold_first_request(self) -> None:
        self.writer.write(0)
        self.assertEqual(self.requests.get(timeout=TIMEOUT), [0])

    def expect_next(self, messages: list[Any]) -> None:
        """Lets the request in flight succeed, and waits for the next one."""
        self.outcomes.put(None)
        self.assertEqual(self.requests.get(timeout=TIMEOUT), messages)

    def finish(self) -> None:
        self.outcomes.put(None)
        self.writer.close()

    def await_idle(self) -> None:
        for thread in threading.enumerate():
            if thread is not threading.main_thread():
                thread.join(TIMEOUT)

    def expect_code(self, code: str, method: Any, *args: object) -> None:
        with self.assertRaises(HeraldError) as raised:
            method(*args)

        self.assertEqual(raised.exception.code, code)

    def test_starts_at_once_and_then_ten_times_a_second(self) -> None:
        self.hold_first_request()
        self.writer.write(1)
        self.writer.write(None)
        self.expect_next([1, None])

        self.outcomes.put(None)
        self.await_idle()
        self.writer.write(2)
        self.assertEqual(self.requests.get(timeout=TIMEOUT), [2])

        self.finish()
        self.assertEqual(self.starts, [0, 0.1, 0.2])

    def test_with_block_waits_for_everything(self) -> None:
        with self.writer:
            self.hold_first_request()
            self.writer.write(1)
            self.outcomes.put(None)
            self.outcomes.put(None)

        self.assertEqual(self.requests.get_nowait(), [1])
        self.expect_code("bad_request", self.writer.write, 2)
        self.writer.close()

    def test_fills_a_request_to_exactly_64_kib(self) -> None:
        text = "é" + "x" * (65536 - len('["é",1]'.encode()))

        self.hold_first_request()
        for message in (text, 1, text, 10, text + "xx"):
            self.writer.write(message)
        self.expect_code("too_large", self.writer.write, text + "xxx")

        for messages in ([text, 1], [text], [10], [text + "xx"]):
            self.expect_next(messages)
        self.finish()

    def test_encodes_each_message_at_write(self) -> None:
        message = {"ref": 1}

        self.hold_first_request()
        self.writer.write(message)
        self.assertRaises(TypeError, self.writer.write, object())
        self.assertRaises(ValueError, self.writer.write, float("nan"))
        message["ref"] = 1 << 60
        self.writer.write(message)

        self.expect_next([{"ref": 1}, {"ref": 1 << 60}])
        self.finish()

    def test_write_fails_only_while_1_mib_is_waiting(self) -> None:
        text = "x" * (32768 - len('""'))

        self.hold_first_request()
        for _ in range(32):
            self.writer.write(text)
        self.expect_code("backlog_full", self.writer.write, "rejected")

        for _ in range(32):
            self.expect_next([text])

        self.writer.write("accepted")
        self.expect_next(["accepted"])
        self.finish()

    def test_sends_nothing_after_a_final_failure(self) -> None:
        self.hold_first_request()
        self.writer.write(1)
        self.outcomes.put(HeraldError("stubbed", "stubbed"))
        self.await_idle()

        self.expect_code("stubbed", self.writer.write, 2)
        self.expect_code("stubbed", self.writer.close)
        self.expect_code("stubbed", self.writer.close)

    def test_close_reports_an_error_of_another_type(self) -> None:
        self.hold_first_request()
        self.outcomes.put(RuntimeError("from on_warning"))

        self.assertRaises(RuntimeError, self.writer.close)

    def test_writer_that_is_never_closed_leaves_no_thread(self) -> None:
        self.hold_first_request()
        self.outcomes.put(None)
        self.await_idle()


if __name__ == "__main__":
    unittest.main()
