"""Watches a run on real nodes. PythonWorkerIT runs this file, and kills the first node when told to."""

import os

from raftoral import Client

client = Client(os.environ["RAFTORAL_CONSOLES"], os.environ["RAFTORAL_TOKEN"], timeout_seconds=90)
ID = "w/ü"

for _ in range(2):
    assert client.start_and_update("echo", ID, "a", "set", "b", request_id="once") == 1
assert client.await_value(ID, "value", lambda value: bool(value == "b"), 60) == "b"
seen = []
for change in client.watch(ID, "value"):
    seen.append(change.value)
    print("Seen", len(seen), flush=True)
assert seen == ["a", "b", "b", "continued", "c"], seen
