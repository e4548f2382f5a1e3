"""Makes the reasonable guesses of a developer who has not read the Python SDK's types."""

import sys
import unittest

from herald_sdk import Herald, HeraldError

check = unittest.TestCase()
herald = Herald(sys.argv[-1], "key", retry_for=0)

with check.assertLogs("herald_sdk") as logs:
    herald.recall_about("i", kind="a")
    herald.recall_about_for_user("u", "i", kind="a", kinds=["b"])
    herald.update_about("i", "r", 1, kind="a", email={"html": "h"})
    herald.mark_read("u", {"kind": "a"})
    herald.count_inbox("u", kind="a")
    herald.change_members("t", {"userIds": ["u"]})

check.assertEqual(len(logs.output), 2)
check.assertIn("doubtful", logs.output[0])
check.assertIn("userIds is ignored", logs.output[1])

check.assertRaises(TypeError, herald.recall_about, "i", type="a")
check.assertRaises(HeraldError, herald.recall_about, "i", kind=None)
check.assertRaises(HeraldError, herald.mark_read, "u", {"upTo": 1, "tenant": "w"})
check.assertRaises(HeraldError, herald.mark_notifications, "u", {"ids": [1], "kind": "a"})
