"""Takes tasks up to the worker's capacity."""

from __future__ import annotations

import contextlib
import inspect
import re
import secrets
import signal
import socket
import threading
import time
from collections.abc import Sequence
from typing import Any, Callable, TypeVar

from . import _json
from ._consoles import RETRY_SECONDS, Consoles
from ._errors import Rejected, Unavailable
from ._event_loop import EventLoop
from ._execution import Execution, Handler
from ._lease import Lease, log
from ._task import Task

_POLL_SECONDS = 3  # A shutdown waits for the poll in flight.
_REQUEST_SECONDS = 10
_DENIAL_SECONDS = 30
_STATUS_SECONDS = 2.0
_CHECK_SECONDS = 0.1

_Function = TypeVar("_Function", bound=Callable[[Task], object])


class Worker:
    """Executes tasks. Give it several consoles, or a load balancer, so that its tasks survive a node's restart."""

    def __init__(
        self,
        consoles: str | Sequence[str],
        token: str | None = None,
        ca_file: str | None = None,
        name: str | None = None,
        concurrency: int = 4,
        lease_seconds: float = 10,
    ) -> None:
        if concurrency < 1:
            raise ValueError(f"the concurrency must be at least 1, but is {concurrency}")
        if not 1 <= lease_seconds <= 600:
            raise ValueError(f"the lease must be 1 to 600 seconds, but is {lease_seconds}")
        host = re.sub(r"[^\w.-]", "", socket.gethostname(), flags=re.ASCII)[:100]
        self.name = name or f"{host or 'worker'}-{secrets.token_hex(3)}"
        self._consoles = Consoles(consoles, token, ca_file, _DENIAL_SECONDS)
        self._concurrency = concurrency
        self._lease_seconds = lease_seconds
        self._handlers: dict[str, Handler] = {}
        self._active: set[Lease] = set()
        self._changed = threading.Condition()
        self._stopping = False
        self._fatal: Exception | None = None

    def task(self, name: str, *, decode: Callable[[Any], object] | None = None) -> Callable[[_Function], _Function]:
        """Registers a function or an `async def` that takes a `Task` and returns the result.

        `decode` converts the JSON to `task.input`. If it raises, another worker gets the task in the same attempt.
        """
        if not isinstance(name, str):
            raise TypeError('name the task, as in @worker.task("render")')
        if inspect.iscoroutinefunction(decode):
            raise TypeError(f"the decode function of task {name} must not be async")

        def register(function: _Function) -> _Function:
            if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
                raise TypeError(f"the handler of task {name} is a generator: return the result instead of yielding it")
            if name in self._handlers:
                raise ValueError(f"task {name} already has a handler on this worker")
            self._handlers[name] = Handler(function, decode)
            return function

        return register

    def stop(self) -> None:
        """Starts a graceful shutdown. Takes no lock, so a signal handler may call it."""
        self._stopping = True

    def run(self, shutdown_timeout_seconds: float = 20) -> None:
        """Blocks until `stop`, or on the main thread SIGTERM or SIGINT. Raises `Rejected` if it may not take tasks."""
        if not self._handlers:
            raise ValueError("the worker has no tasks: register one with @worker.task(name)")
        with contextlib.ExitStack() as cleanup:
            if threading.current_thread() is threading.main_thread():
                for number in (signal.SIGTERM, signal.SIGINT):
                    previous = signal.signal(number, lambda *_: self.stop())
                    cleanup.callback(signal.signal, number, previous or signal.SIG_DFL)
            loop = cleanup.enter_context(contextlib.closing(EventLoop()))
            log.info("Worker %s handles %s", self.name, sorted(self._handlers))
            poller = _spawn(self._poll, loop)
            _spawn(self._report_abandoned)
            while not self._stopping:
                time.sleep(_CHECK_SECONDS)
            self._drain(poller, shutdown_timeout_seconds)
        if self._fatal:
            raise self._fatal

    def _drain(self, poller: threading.Thread, timeout: float) -> None:
        log.info("Shutting down; waiting for %d tasks", len(self._active))
        deadline = time.monotonic() + timeout
        poller.join(timeout)
        with self._changed:
            if not self._changed.wait_for(lambda: not self._active, deadline - time.monotonic()):
                log.warning("Cancelling %d tasks; their attempts will time out", len(self._active))
                for lease in self._active:
                    lease.give_up()
                self._changed.wait_for(lambda: not self._active, 1)

    def _poll(self, loop: EventLoop) -> None:
        failures = 0
        while not self._stopping:
            with self._changed:
                if not self._changed.wait_for(lambda: len(self._active) < self._concurrency, _CHECK_SECONDS):
                    continue
                free = self._concurrency - len(self._active)
            try:
                self._take(free, loop)
                failures = 0
            except Unavailable as error:
                if failures == 0:
                    log.warning("Cannot take tasks, and keeps trying: %s", error)
                failures += 1
                time.sleep(min(2, failures * RETRY_SECONDS))
            except Exception as error:
                self._fatal = error
                self.stop()

    def _take(self, free: int, loop: EventLoop) -> None:
        requested_at = time.monotonic()
        lease_ms = round(self._lease_seconds * 1000)
        for execution in self._send_take(max=min(free, 1000), leaseMs=lease_ms, waitMs=_POLL_SECONDS * 1000):
            lease = Lease(self._consoles, execution, requested_at)
            with self._changed:
                self._active.add(lease)
            _spawn(self._execute, lease, loop)

    def _send_take(self, **fields: int) -> Any:
        body = _json.encode(dict(worker=self.name, tasks=sorted(self._handlers), **fields))
        return self._consoles.send("/tasks/take", body, _POLL_SECONDS + _REQUEST_SECONDS)["executions"]

    def _execute(self, lease: Lease, loop: EventLoop) -> None:
        try:
            if not self._stopping and lease.confirm():
                Execution(lease, self._handlers[lease.task.name], loop).run()
            else:
                lease.deliver("release", b"")
        finally:
            with self._changed:
                self._active.remove(lease)
                self._changed.notify_all()

    def _report_abandoned(self) -> None:
        """Reports handlers that outlive their leases. The worker would otherwise look idle, or be unlisted."""
        reported = 0
        while not self._stopping:
            with self._changed:
                hung = [str(lease.task) for lease in self._active if lease.lost and not lease.handler_returned]
            if len(hung) > reported:
                log.warning("The handlers of these cancelled tasks still occupy the worker: %s", ", ".join(hung))
            if hung or reported:
                # The next report replaces a lost one, and release 0.4.0 rejects all of them.
                with contextlib.suppress(Rejected, Unavailable):
                    self._send_take(max=0, abandoned=len(hung), hung=len(hung) >= self._concurrency)
            reported = len(hung)
            time.sleep(_STATUS_SECONDS)


def _spawn(target: Callable[..., None], *args: object) -> threading.Thread:
    thread = threading.Thread(target=target, args=args, daemon=True)
    thread.start()
    return thread
