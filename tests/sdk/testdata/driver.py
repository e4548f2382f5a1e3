"""Runs the calls of tests/sdk with the Python SDK: one line of JSON in, and one out."""

import base64
import itertools
import json
import pickle
import re
import sys
import threading
import traceback
from collections.abc import Iterator

import herald_sdk

running = {}
printing = threading.Lock()


def snake(name):
    return re.sub("[A-Z]", lambda m: "_" + m[0].lower(), name)


def keywords(fields):
    return {snake(name): value for name, value in fields.items()}


def decode_files(publish):
    if isinstance(publish, list):
        for item in publish:
            decode_files(item)
    elif isinstance(publish, dict):
        for file in (publish.get("email") or {}).get("attachments", []):
            file["content"] = base64.b64decode(file["content"])


def run(call, cancel):
    method, options = snake(call["method"]), keywords(call["options"])
    if method in herald_sdk.__all__:
        return getattr(herald_sdk, method)(*call["args"], **options)
    if method == "fields":
        types = vars(herald_sdk.schema).items()
        return {name: list(t.__annotations__) for name, t in types if hasattr(t, "__total__")}
    herald = herald_sdk.Herald(**keywords(call["client"]), cancel=cancel, on_warning=len)
    if method == "print":
        return repr(herald) + repr(vars(herald))
    if method == "write_live":
        with herald.live_writer(call["args"][0], **options) as writer:
            for message in call["args"][1]:
                writer.write(message)
        return None
    if method in ("notify", "notify_batch"):
        decode_files(call["args"][0])
    take = options.pop("take", None)
    result = getattr(herald, method)(*call["args"], **options)
    return list(itertools.islice(result, take)) if isinstance(result, Iterator) else result


def serve(call):
    try:
        reply = {"result": run(call, running[call["id"]])}
    except herald_sdk.HeraldError as raised:
        error = pickle.loads(pickle.dumps(raised))  # as a task queue would
        fields = {re.sub("_(.)", lambda m: m[1].upper(), k): v for k, v in vars(error).items()}
        reply = {"error": {**fields, "text": traceback.format_exc()}}
    except Exception as error:
        code = "usage" if isinstance(error, ValueError) else "bug"
        reply = {"error": {"code": code, "text": traceback.format_exc()}}
    with printing:
        print(json.dumps({"id": call["id"], **reply}), flush=True)


for line in sys.stdin.buffer:
    call = json.loads(line)
    if call.get("cancel"):
        running[call["id"]].set()
    else:
        running[call["id"]] = threading.Event()
        threading.Thread(target=serve, args=[call], daemon=True).start()
