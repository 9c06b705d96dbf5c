"""Runs one handler, and reports how it ended."""

from __future__ import annotations

import inspect
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import _failures, _json
from ._consoles import RETRY_SECONDS
from ._errors import Cancelled, TaskError
from ._event_loop import EventLoop
from ._lease import Lease, log
from ._task import Task

_MAX_REQUEST_BYTES = 4 << 20


@dataclass(frozen=True)
class Handler:
    call: Callable[[Task], object]
    decode: Callable[[Any], object] | None


class Execution:
    """The handler gets its own thread, while the calling thread renews the lease."""

    def __init__(self, lease: Lease, handler: Handler, loop: EventLoop) -> None:
        self._lease = lease
        self._task = lease.task
        self._handler = handler
        self._loop = loop
        self._started = False
        self._outcome: bytes | BaseException = Cancelled()

    def run(self) -> None:
        thread = threading.Thread(target=self._call, name=f"raftoral-{self._task.name}", daemon=True)
        thread.start()
        self._lease.renew_while_running()
        thread.join()
        if isinstance(self._outcome, bytes):
            rejected = self._lease.deliver("result", self._outcome)
            if rejected:
                self._fail("result", _failures.describe(_unsendable(rejected)))
        elif self._started:
            self._report_failure(self._outcome)
        elif isinstance(self._outcome, Cancelled):
            self._lease.deliver("release", b"")
        else:
            self._fail("release", _failures.describe(self._outcome))
            time.sleep(RETRY_SECONDS)  # Release 0.4.0 offers the task to the same worker again.

    def _call(self) -> None:
        task = self._task
        try:
            if self._handler.decode:
                task.input = self._handler.decode(task.input)
            task.check()
            self._started = True
            value = self._handler.call(task)
            if inspect.isawaitable(value):
                value = self._loop.run(value, task)
            self._outcome = _encode_result(value)
        except Cancelled:
            log.info("Task %s was cancelled", task)
        except BaseException as error:
            log.exception("Attempt %d of task %s %s", task.attempt, task, "failed" if self._started else "is declined")
            # After a cancellation the exception proves nothing: a call may still be in flight.
            self._outcome = Cancelled() if task.cancelled else error
        finally:
            self._lease.on_handler_returned()

    def _report_failure(self, error: BaseException) -> None:
        # Without a result the lease expires, and the node treats the attempt as timed out.
        if not (isinstance(error, Cancelled) and self._lease.lost):
            self._lease.flush_progress()
            self._fail("result", _failures.describe(error))

    def _fail(self, action: str, failure: dict[str, object]) -> None:
        if self._lease.deliver(action, _json.encode({"failure": failure})):
            del failure["stack"]  # A console of release 0.4.0 rejects this field.
            self._lease.deliver(action, _json.encode({"failure": failure}))


def _encode_result(value: object) -> bytes:
    try:
        body = _json.encode({"value": value})
    except Exception as error:
        raise _unsendable(error) from error
    if len(body) > _MAX_REQUEST_BYTES:
        raise _unsendable(f"it has {len(body)} bytes, and a request may have {_MAX_REQUEST_BYTES}")
    return body


def _unsendable(reason: object) -> TaskError:
    """The work is done, and a retry would repeat it."""
    return TaskError(f"the result cannot be sent: {reason}", retryable=False)
