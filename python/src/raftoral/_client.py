"""Starts workflows and communicates with them."""

from __future__ import annotations

import logging
import math
import re
import time
import uuid
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from . import _json
from ._consoles import RETRY_SECONDS, Consoles, path
from ._errors import Rejected, Unavailable, WorkflowFailed

_WAIT_SECONDS = 20


@dataclass(frozen=True)
class Change:
    """An assignment. `cursor` resumes a watch after it. If `restarted`, the run's values begin again with this one."""

    value: Any
    cursor: str
    restarted: bool


def _failed(workflow_id: str, end: Any) -> WorkflowFailed:
    failure = end["failure"]
    return WorkflowFailed(workflow_id, end["status"], failure["type"], failure["message"] or "", failure["trace"] or "")


def _checked(value: Any) -> Any:
    """Warns of a console's placeholder. Raising would break callers that only wait, and ignore the value."""
    if isinstance(value, str) and re.fullmatch(r"encrypted \(key .+, \d+ bytes\)", value):
        warnings.warn(
            "the console returned a placeholder for an encrypted value: give it the keys and --console-values",
            RuntimeWarning, stacklevel=2,
        )
    return value


class Client:
    """A blocking, thread-safe client.

    A request without a definite response is repeated with the same idempotency key for `timeout_seconds`, and then
    raises `Unavailable`. Pass a `request_id` to make your own retries safe too.
    """

    def __init__(
        self,
        consoles: str | Sequence[str],
        token: str | None = None,
        ca_file: str | None = None,
        timeout_seconds: float = 30,
    ) -> None:
        if timeout_seconds <= 0:
            raise ValueError(f"the timeout must be positive, but is {timeout_seconds}")
        self._consoles = Consoles(consoles, token, ca_file)
        self._timeout = timeout_seconds

    def start(
        self, workflow_type: str, workflow_id: str, input: object = None, *, headers: Mapping[str, str] | None = None
    ) -> None:
        """Starts a run, unless this ID has one with the same type and input. `headers` may have a `traceparent`."""
        body = {"type": workflow_type, "id": workflow_id, "input": input}
        if headers:
            body["headers"] = headers
        self._post("/runs", body)

    def result(self, workflow_id: str, timeout_seconds: float | None = None) -> Any:
        """Waits for a run's result. Raises `WorkflowFailed`, or `TimeoutError` if it is still running."""
        deadline = math.inf if timeout_seconds is None else time.monotonic() + timeout_seconds
        while True:
            wait = math.ceil(max(0, min(_WAIT_SECONDS, deadline - time.monotonic())))
            run = self._send(path("runs", workflow_id, "result") + f"?waitSeconds={wait}", None, {}, wait)
            if run["status"] == "COMPLETED":
                return _checked(run["result"])
            if run["status"] != "RUNNING":
                raise _failed(workflow_id, run)
            if time.monotonic() >= deadline:
                raise TimeoutError(f"workflow {workflow_id} is still running after {timeout_seconds} s")

    def watch(self, workflow_id: str, variable: str, cursor: str = "") -> Iterator[Change]:
        """Yields each assignment of a variable once and in order, until the run completes or raises `WorkflowFailed`.

        Starts after `cursor`: by default at the newest run's beginning, and for "latest" with the last assigned value.
        """

        def follow(page: Any) -> Iterator[Change]:
            while True:
                yield from (Change(each["value"], each["cursor"], each["restarted"]) for each in page["changes"])
                if page["end"]:
                    break
                page = self._changes(workflow_id, variable, page["cursor"], _WAIT_SECONDS)
            if page["end"]["failure"]:
                raise _failed(workflow_id, page["end"])

        # The first read fixes the starting point, so that neither a late iteration nor a retry skips values.
        return follow(self._changes(workflow_id, variable, cursor, 0))

    def await_value(
        self, workflow_id: str, variable: str, condition: Callable[[Any], bool], timeout_seconds: float | None = None
    ) -> Any:
        """Tests a variable's last assigned value and each later one, and returns the first match.

        Waits up to a second for earlier messages, and skips the last value if they replace it.

        Raises `TimeoutError`, or `Rejected` with the code `RUN_ENDED` if the run ends without a match.
        """
        deadline = math.inf if timeout_seconds is None else time.monotonic() + timeout_seconds
        subject = f"variable {variable} of workflow {workflow_id}"
        cursor, wait = "latest" if timeout_seconds == 0 else "settled", 0
        held: list[Any] = []
        while True:
            page = self._changes(workflow_id, variable, cursor, wait)
            # A restart resumes with only the last value that it copies, and the copies may continue on the next page.
            changes, held = held + page["changes"], []
            for change, later in zip(changes, changes[1:] + [None]):
                if change["copied"] and later and later["copied"] and not later["restarted"]:
                    continue
                if change["copied"] and not later and not page["end"] and page["cursor"] != cursor:
                    held = [change]
                elif condition(change["value"]):
                    return change["value"]
            if page["end"]:
                raise Rejected(409, "RUN_ENDED", f"{subject} does not match, and the run is {page['end']['status']}")
            left = deadline - time.monotonic()
            if left <= 0 and not held:
                raise TimeoutError(f"{subject} was assigned no matching value within {timeout_seconds} s")
            cursor, wait = page["cursor"], 0 if held else math.ceil(min(_WAIT_SECONDS, left))

    def _changes(self, workflow_id: str, variable: str, cursor: str, wait: int) -> Any:
        query = urlencode({"after": cursor, "waitSeconds": wait})
        try:
            return self._send(path("runs", workflow_id, "variables", variable, "changes") + "?" + query, None, {}, wait)
        except Rejected as rejected:
            if cursor != "settled" or rejected.status != 400:
                raise
        # A console of release 0.6.0 does not know this cursor.
        return self._changes(workflow_id, variable, "latest", wait)

    def signal(self, workflow_id: str, name: str, value: object = None, *, request_id: str | None = None) -> None:
        """Returns once the signal is committed."""
        self._post(path("runs", workflow_id, "signals", name), value, request_id)

    def update(self, workflow_id: str, name: str, value: object = None, *, request_id: str | None = None) -> Any:
        """Sends an update, and returns its result."""
        return self._update(path("runs", workflow_id, "updates", name), value, workflow_id, name, request_id)

    def start_and_update(
        self, workflow_type: str, workflow_id: str, input: object, name: str, value: object = None,
        *, headers: Mapping[str, str] | None = None, request_id: str | None = None,
    ) -> Any:
        """Combines `start` and `update` atomically. The run stays started if the update fails."""
        update = {"name": name, "value": value}
        body = {"type": workflow_type, "id": workflow_id, "input": input, "headers": headers or {}, "update": update}
        return self._update("/runs", body, workflow_id, name, request_id)

    def _update(self, target: str, body: object, workflow_id: str, name: str, request_id: str | None) -> Any:
        key = str(uuid.uuid4()) if request_id is None else request_id
        try:
            return _checked(self._post(target, body, key)["answer"])
        except Unavailable as error:
            raise Unavailable(
                f"update {name} of workflow {workflow_id} has no result yet, and may still run ({error}). "
                f"Check that the workflow handles it, and repeat the call with request_id={key!r}"
            ) from error

    def query(self, workflow_id: str, name: str, argument: object = None) -> Any:
        """Returns the result of a query, or the value of a replicated variable."""
        return _checked(self._post(path("runs", workflow_id, "queries", name), argument)["answer"])

    def cancel(self, workflow_id: str, reason: str) -> None:
        """Requests cancellation, which lets the workflow compensate."""
        self._post(path("runs", workflow_id, "cancel"), {"reason": reason})

    def retry_step(
        self, workflow_id: str, step: str = "", *, request_id: str | None = None, confirm: bool = False
    ) -> None:
        """Retries a waiting or failed step with the same operation key; by default, every such step.

        The child of a batch that has returned needs `confirm`, because the batch may repeat its work.
        """
        body = {"step": step, "confirm": True} if confirm else {"step": step}
        response = self._post(path("runs", workflow_id, "retry-step"), body, request_id)
        if "keyWarning" in response:
            logging.getLogger("raftoral.client").warning("The %s", response["keyWarning"])

    def fail_step(self, workflow_id: str, step: str, *, request_id: str | None = None) -> None:
        """Gives up on a step that waits for a retry, so that the workflow receives its last failure."""
        self._post(path("runs", workflow_id, "fail-step"), {"step": step}, request_id)

    def complete(self, token: str, value: object) -> None:
        """Delivers the result of a completion. The first response wins."""
        self._post(path("completions", token), {"value": value})

    def fail(self, token: str, message: str) -> None:
        """Fails a completion."""
        self._post(path("completions", token), {"failure": {"message": message}})

    def _post(self, target: str, body: object, request_id: str | None = None) -> Any:
        key = str(uuid.uuid4()) if request_id is None else request_id
        if not (key.isascii() and key.isprintable()):
            raise ValueError(f"a request ID must be printable ASCII, but is {key!r}")
        return self._send(target, _json.encode(body), {"Idempotency-Key": key})

    def _send(self, target: str, body: bytes | None, headers: Mapping[str, str], wait: float = 0) -> Any:
        deadline = time.monotonic() + wait + self._timeout
        while True:
            try:
                # One unresponsive console must leave time for the others.
                return self._consoles.send(target, body, wait + self._timeout / 3, headers)
            except Unavailable:
                if time.monotonic() >= deadline:
                    raise
                time.sleep(RETRY_SECONDS)
