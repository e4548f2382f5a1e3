"""Tests how the Python SDK reuses connections, against the servers of connections_test.go."""

import base64
import gc
import os
import ssl
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

from herald_sdk import Herald, HeraldError

PLAIN = os.environ["PLAIN"]
SECURE = os.environ["SECURE"]
CONTEXT = ssl.create_default_context(cafile=os.environ["AUTHORITY"])


def connect(url: str, retry_for: float = 0) -> Any:
    return Herald(url, "key", retry_for=retry_for, timeout=120, ssl_context=CONTEXT)


class Plain(unittest.TestCase):
    url = PLAIN

    def setUp(self) -> None:
        # The clock stands still, so that a busy machine makes no connection old.
        self.clock = mock.patch("time.monotonic", return_value=0).start()
        self.addCleanup(mock.patch.stopall)

        self.herald = connect(self.url)
        self.first = self.herald.get_presence("ana")

    def dropped(self) -> int:
        return connect(self.url).get_presence("ana")["dropped"] - self.first["dropped"]

    def test_calls_share_one_connection(self) -> None:
        replies = [self.herald.get_presence("ana") for _ in range(25)]
        replies += [self.herald.create_session("ana") for _ in range(25)]

        self.assertEqual(len({reply["connection"] for reply in [self.first, *replies]}), 1)

    def test_each_thread_gets_its_own_response(self) -> None:
        users = [f"user{n}" for n in range(100)]
        with ThreadPoolExecutor(4) as threads:
            replies = list(threads.map(self.herald.get_presence, users))

        self.assertEqual([reply["target"].split("/")[2] for reply in replies], users)
        self.assertLessEqual(len({reply["connection"] for reply in replies}), 4)

    def test_forked_process_leaves_its_parents_connection_alone(self) -> None:
        child = os.fork()
        if child == 0:
            try:
                os._exit(self.herald.get_presence("child")["reused"])
            finally:
                os._exit(2)

        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(self.herald.get_presence("ana")["connection"], self.first["connection"])

    def test_closed_connection_fails_no_call(self) -> None:
        connect(self.url).get_presence("close-others")

        self.assertFalse(self.herald.create_session("ana")["reused"])

    def test_old_connection_is_not_used(self) -> None:
        self.clock.return_value += 20
        self.assertTrue(self.herald.get_presence("ana")["reused"])

        self.clock.return_value += 2
        self.assertFalse(self.herald.create_session("ana")["reused"])

        self.clock.return_value += 60
        self.assertFalse(self.herald.get_presence("ana")["reused"])

    def test_safe_request_is_repeated_on_a_new_connection(self) -> None:
        self.herald.notify({"userId": "drop-reused", "message": 1})

        self.assertEqual(self.dropped(), 1)

    def test_request_is_repeated_only_once(self) -> None:
        self.assertRaises(HeraldError, self.herald.get_presence, "drop-always")
        self.assertEqual(self.dropped(), 2)

    def test_unsafe_request_is_not_repeated(self) -> None:
        patient = connect(self.url, retry_for=120)
        patient.get_presence("ana")

        self.assertRaises(HeraldError, patient.create_session, "drop-reused")
        self.assertEqual(self.dropped(), 1)

    def test_repeated_deletion_succeeds(self) -> None:
        self.herald.revoke_session("drop-reused")

    def test_retry_may_reach_another_node(self) -> None:
        patient = connect(self.url, retry_for=120)
        patient.get_presence("ana")

        self.assertFalse(patient.get_presence("busy-reused")["reused"])

    def test_each_request_has_its_own_timeout(self) -> None:
        self.herald._transport._timeout = 0.05
        with self.assertRaisesRegex(HeraldError, "timed out"):
            self.herald.get_presence("hang")

        self.herald._transport._timeout = 120
        self.assertFalse(self.herald.get_presence("ana")["reused"])

    def test_discarded_client_closes_its_connection(self) -> None:
        gc.disable()
        self.addCleanup(gc.enable)
        before = len(os.listdir("/dev/fd"))

        del self.herald

        self.assertEqual(len(os.listdir("/dev/fd")), before - 1)


class Secure(Plain):
    url = SECURE

    def test_unknown_authority_is_rejected(self) -> None:
        with self.assertRaisesRegex(HeraldError, "CERTIFICATE_VERIFY_FAILED"):
            Herald(self.url, "key", retry_for=0, timeout=120).get_presence("ana")


class Proxy(unittest.TestCase):
    """The test certificate is for example.com. The proxy serves that name without resolving it."""

    login = "Basic " + base64.b64encode(b"ana:p@ss/#").decode()

    def setUp(self) -> None:
        proxy = PLAIN.replace("//", "//ana:p%40ss/#@") + "/"
        mock.patch.dict(os.environ, HTTP_PROXY=proxy, HTTPS_PROXY=proxy).start()
        mock.patch("time.monotonic", return_value=0).start()
        self.addCleanup(mock.patch.stopall)

    def second_reply(self, url: str) -> Any:
        herald = connect(url)
        herald.get_presence("ana")
        return herald.get_presence("ana")

    def test_http_goes_to_the_proxy(self) -> None:
        reply = self.second_reply("http://example.com:81/herald")

        self.assertEqual(reply["target"], "http://example.com:81/herald/users/ana/presence")
        self.assertEqual(reply["login"], self.login)
        self.assertTrue(reply["reused"])

    def test_https_goes_through_a_tunnel(self) -> None:
        reply = self.second_reply("https://example.com/herald")

        self.assertEqual(reply["host"] + reply["target"], "example.com/herald/users/ana/presence")
        self.assertEqual((reply["tunnelLogin"], reply["login"]), (self.login, ""))
        self.assertTrue(reply["reused"])

    def test_no_proxy_names_an_exception(self) -> None:
        os.environ["NO_PROXY"] = "example.com"
        with mock.patch("socket.create_connection", side_effect=OSError) as dial:
            self.assertRaises(HeraldError, connect("https://example.com").get_presence, "ana")

        self.assertEqual(dial.call_args[0][0], ("example.com", 443))


unittest.main()
