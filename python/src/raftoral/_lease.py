"""The requests about one execution."""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Mapping
from typing import Any

from . import _json
from ._consoles import RETRY_SECONDS, Consoles, path
from ._errors import Rejected, Unavailable
from ._task import Task

log = logging.getLogger("raftoral.worker")

_LEASE_SHARE = 0.85  # The worker gives up on a task before the node does.
_MAX_HEARTBEAT_SECONDS = 2
_MAX_REQUEST_SECONDS = 10
_PROGRESS_SECONDS = 0.1
_MAX_PROGRESS_BYTES = 1 << 20
_LARGE_RESULT_BYTES = 1 << 20  # A console never uploads a smaller result to the payload store.


class Lease:
    """Renews an execution's lease, and delivers its progress and result. One thread sends all its requests."""

    def __init__(self, consoles: Consoles, execution: Mapping[str, Any], requested_at: float) -> None:
        self.task = Task(execution, lambda: self.stop_requested or self.lost, self._report)
        self.stop_requested = False
        self.handler_returned = False
        self._consoles = consoles
        self._id: str = execution["id"]
        self._seconds: float = execution["leaseMs"] / 1000
        self._timeout = min(self._seconds / 4, _MAX_REQUEST_SECONDS)
        self._renewed_at = requested_at
        self._sent_at = requested_at
        self._confirmed = False
        self._lost = False
        self._given_up = False
        self._failing = False
        self._reported: bytes | None = None
        self._delivered: bytes | None = None
        self._changed = threading.Event()

    @property
    def lost(self) -> bool:
        if self._confirmed and time.monotonic() >= self._renewed_at + _LEASE_SHARE * self._seconds:
            self._lost = True
        return self._lost

    def give_up(self) -> None:
        self._given_up = True
        self._lost = True
        self._changed.set()

    def on_handler_returned(self) -> None:
        self.handler_returned = True
        self._changed.set()

    def _report(self, progress: object) -> None:
        body = _json.encode({"progress": progress})
        if len(body) > _MAX_PROGRESS_BYTES:
            raise ValueError(f"the progress has {len(body)} bytes, and the limit is {_MAX_PROGRESS_BYTES}")
        self._reported = body
        self._changed.set()

    def confirm(self) -> bool:
        """Returns whether the handler may start. The lease began at an unknown time during the poll."""
        deadline = time.monotonic() + self._seconds
        while time.monotonic() - self._renewed_at > self._seconds / 2:
            if self._lost or time.monotonic() > deadline:
                return False
            if self._failing:
                time.sleep(RETRY_SECONDS)
            self._heartbeat()
        self._confirmed = True
        return not self.task.cancelled

    def renew_while_running(self) -> None:
        while True:
            self._changed.clear()
            if self.handler_returned or self.lost:
                return
            delay = self._sent_at + self._interval() - time.monotonic()
            if delay > 0:
                self._changed.wait(delay)
            else:
                self._heartbeat()

    def _interval(self) -> float:
        if self._reported is not self._delivered:
            return _PROGRESS_SECONDS
        return min(RETRY_SECONDS if self._failing else _MAX_HEARTBEAT_SECONDS, self._seconds / 5)

    def flush_progress(self) -> None:
        """Sends the progress that the next attempt needs. Half of the lease is left for the failure."""
        while self._reported is not self._delivered and not self.lost:
            self._heartbeat()
            if self._failing:
                if time.monotonic() - self._renewed_at > self._seconds / 2:
                    return
                time.sleep(_PROGRESS_SECONDS)

    def _heartbeat(self) -> None:
        reported = self._reported
        progress = None if reported is self._delivered else reported
        self._sent_at = time.monotonic()
        try:
            self._consoles.send(path("tasks", self._id, "heartbeat"), progress or b"{}", self._timeout)
        except Unavailable as error:
            if not self._failing:
                log.warning("Heartbeats of task %s are failing: %s", self.task, error)
            self._failing = True
            return
        except Rejected as error:
            if progress and error.status in (400, 413):
                log.warning("The progress of task %s is dropped: %s", self.task, error)
                self._delivered = reported
                self._heartbeat()
                return
            if error.code != "STOP_REQUESTED":
                log.info("Stopping task %s: %s", self.task, error)
                self._lost = True
                return
            self.stop_requested = True
        self._failing = False
        self._renewed_at = self._sent_at
        self._delivered = reported

    def deliver(self, action: str, body: bytes) -> Rejected | None:
        """Repeats the last report until it has a verdict. Returns the rejection if another body may be sent."""
        patience = max(2 * self._seconds, _MAX_REQUEST_SECONDS)
        started_at = time.monotonic()
        timeout = self._timeout
        while True:
            sent_at = time.monotonic()
            try:
                self._consoles.send(path("tasks", self._id, action), body, timeout)
                return None
            except Rejected as error:
                # A cancelled attempt ends with this report, and records no failure.
                if self.stop_requested and error.code == "EXECUTION_GONE":
                    log.info("Task %s has ended: %s", self.task, error)
                elif error.code != "DUPLICATE_RESULT":
                    log.warning("The %s of task %s was rejected: %s", action, self.task, error)
                return error if error.status in (400, 413) and error.code != "RESULT_TOO_LARGE" else None
            except Unavailable as error:
                waited = time.monotonic() - max(started_at, self._renewed_at)
                if len(body) > _LARGE_RESULT_BYTES and patience / 2 < waited and not self._given_up:
                    self._heartbeat()  # It succeeds if only the payload store is down.
                if time.monotonic() > max(started_at, self._renewed_at) + patience:
                    log.warning("The %s of task %s was not confirmed: %s", action, self.task, error)
                    return None
                if time.monotonic() - sent_at >= timeout:
                    timeout = min(2 * timeout, _MAX_REQUEST_SECONDS)
                time.sleep(min(RETRY_SECONDS, self._seconds / 10))
