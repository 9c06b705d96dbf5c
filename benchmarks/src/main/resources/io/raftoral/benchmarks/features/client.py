"""The process of PythonFeatureClient. Reads lines of OPERATION SUBJECT JSON, and prints a number for each."""

import json
import sys
import threading

sys.path.insert(0, sys.argv[1])
from raftoral import Client, Worker

client = Client(sys.argv[2])


def serve(task, _):
    worker = Worker(sys.argv[2], concurrency=8)
    worker.task(task)(lambda each: each.input)
    threading.Thread(target=worker.run, daemon=True).start()


OPERATIONS = {
    "start": lambda run, value: client.start("feature", run, value),
    "result": lambda run, _: client.result(run, timeout_seconds=60),
    "signal": lambda run, value: client.signal(run, "add", value),
    "update": lambda run, value: client.update(run, "addAndGet", value),
    "query": lambda run, value: client.query(run, "totalPlus", value),
    "cancel": lambda run, _: client.cancel(run, "benchmark"),
    "complete": client.complete,
    "watch": lambda run, _: sum(change.value for change in client.watch(run, "total")),
    "serve": serve,
}

for line in sys.stdin:
    operation, subject, value = line.split(" ", 2)
    print(OPERATIONS[operation](subject, json.loads(value)) or 0, flush=True)
