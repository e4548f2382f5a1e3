"""Gives each test a gateway of its own. Run it with `python3 -m unittest`.

It needs `gateway` in the PATH, and the Python SDK. The gateway has no publish limit, and its key
has every scope: use your production values to test those. Its embedded Redis is slower than a real
one, and no other program can reach it.
"""

import json
import os
import subprocess
import time
import unittest
from collections.abc import Callable
from urllib.error import HTTPError
from urllib.request import urlopen

from herald_sdk import Herald

KEY = "0123456789abcdef"


def eventually(check: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not check():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.02)


def ready(url: str) -> bool:
    try:
        with urlopen(url + "/health/ready", timeout=60):
            return True
    except HTTPError as error:
        error.close()
        return False


def start_gateway(test: unittest.TestCase) -> str:
    """Returns the URL of a gateway that ends with the test."""
    settings = {
        "PATH": os.environ["PATH"],  # but not your app's REDIS_URL
        "HERALD_LISTEN": "127.0.0.1:0",  # any free port
        "HERALD_API_KEYS": f"test:{KEY}",
        "HERALD_ADMIN_LISTEN": "off",
        "HERALD_DEMO": "off",
        "HERALD_PUBLISH_LIMIT": "off",
        "HERALD_REDIS_TIMEOUT": "10s",  # for busy CI machines
    }
    gateway = subprocess.Popen(
        ["gateway"], env=settings, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    test.addCleanup(gateway.communicate)
    test.addCleanup(gateway.kill)
    log = ""
    for line in gateway.stderr or []:
        log += line
        if '"msg":"listening"' in line:
            return f"http://{json.loads(line)['addr']}"
    raise RuntimeError(log)


class Notifications(unittest.TestCase):
    def setUp(self) -> None:
        url = start_gateway(self)
        eventually(lambda: ready(url))
        self.herald = Herald(url, KEY)  # give your app the same two

    def inbox(self, user: str) -> list[object]:
        return [item["message"] for item in self.herald.list_inbox(user)]

    def test_the_customer_is_told(self) -> None:
        # Call your app here instead.
        self.herald.notify({"userId": "ana", "message": "Shipped"})
        self.assertEqual(self.inbox("ana"), ["Shipped"])

    def test_the_author_is_left_out(self) -> None:
        self.herald.add_members("post:9", ["ana", "ben"])
        sent = self.herald.notify({"topics": ["post:9"], "except": ["ana"], "message": "Comment"})
        eventually(lambda: self.herald.get_broadcast(sent["broadcast"])["state"] == "done")
        self.assertEqual(self.inbox("ben"), ["Comment"])
        self.assertEqual(self.inbox("ana"), [])
