"""A Raftoral worker for Python 3.9 or newer that uses only the standard library. Copy it into your project.

One thread polls for tasks. Each execution gets a thread for its handler, and another one that renews the lease and
delivers the result. Python cannot interrupt a thread, so a long handler calls `task.check()` regularly.
"""

import http.client
import json
import logging
import os
import re
import signal
import socket
import ssl
import threading
import time
import urllib.parse

log = logging.getLogger("raftoral.worker")

POLL_SECONDS = 3  # A shutdown waits for the poll in flight.
RETRY_SECONDS = 0.25
LEASE_SHARE = 0.85  # The worker gives up on a task before the node does.
MAX_REQUEST_BYTES = 4 << 20
MAX_PROGRESS_BYTES = 1 << 20


class TaskError(Exception):
    """Fails an attempt. Any other exception is a retryable failure without a minimum delay."""

    def __init__(self, message, retryable=True, retry_after_seconds=0):
        super().__init__(message)
        self.retryable = retryable
        self.retry_after_seconds = retry_after_seconds


class Cancelled(BaseException):
    """Raised by `Task.check`. It is not an `Exception`, so that `except Exception` does not swallow it."""


class Rejected(Exception):
    """The console rejected a request, and repeating it will not help."""


class Unavailable(Exception):
    """A request got no definite response, and may be repeated."""


class Task:
    """One attempt of a task. `progress` is the latest progress of an earlier attempt, or None."""

    def __init__(self, execution, requested_at):
        self.id = execution["id"]
        self.name = execution["task"]
        self.input = execution["input"]
        self.progress = execution.get("progress")
        self.workflow = execution["workflow"]
        self.attempt = execution["attempt"]
        self.operation_key = execution["operationKey"]
        self.idempotency_key = execution["idempotencyKey"]
        self.fencing_token = execution["fencingToken"]
        self.headers = execution["headers"]
        self._lease = execution["leaseMs"] / 1000
        self._renewed_at = requested_at
        self._stopped = False
        self._heartbeat_failing = False
        self._reported = None  # The latest progress, encoded
        self._delivered = None

    @property
    def cancelled(self):
        """Whether the handler must stop: the attempt has ended, its lease has expired, or the worker is exiting."""
        if time.monotonic() >= self._renewed_at + LEASE_SHARE * self._lease:
            self._stopped = True
        return self._stopped

    def check(self):
        """Raises `Cancelled` if the handler must stop."""
        if self.cancelled:
            raise Cancelled()

    def report(self, progress):
        """Sends progress with the next heartbeat. A later attempt receives it as `progress`."""
        body = _encode({"progress": progress})
        if len(body) > MAX_PROGRESS_BYTES:
            raise ValueError(f"the progress has {len(body)} bytes, and the limit is {MAX_PROGRESS_BYTES}")
        self._reported = body


class Consoles:
    """Sends each request to one console, and moves on to the next console after an error."""

    def __init__(self, urls, token, ca_file):
        self._urls = [urllib.parse.urlsplit(url.strip()) for url in urls]
        if not self._urls or any(url.scheme not in ("http", "https") or not url.hostname for url in self._urls):
            raise ValueError(f"expected console URLs such as http://127.0.0.1:7180, but got {urls}")
        self._headers = {"Content-Type": "application/json"}
        if token:
            self._headers["Authorization"] = "Bearer " + token
        self._tls = ssl.create_default_context(cafile=ca_file)
        self._current = 0

    def post(self, path, body, timeout):
        current = self._current
        url = self._urls[current]
        if url.scheme == "https":
            connection = http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
        else:
            connection = http.client.HTTPConnection(url.netloc, timeout=timeout)
        try:
            connection.request("POST", url.path.rstrip("/") + "/api/v1" + path, body, self._headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
            if response.status == 200:
                return json.loads(text)
            problem = f"status {response.status}: {text[:1000]}"
            # A console of an older release responds with 404 during a rolling upgrade.
            if response.status < 500 and response.status not in (404, 408, 429):
                raise Rejected(problem)
        except (OSError, http.client.HTTPException, ValueError) as error:
            problem = repr(error)
        finally:
            connection.close()
        self._current = (current + 1) % len(self._urls)
        raise Unavailable(f"{url.netloc}: {problem}")


class Worker:
    """Executes tasks until the process receives SIGTERM or SIGINT."""

    def __init__(self, consoles, token=None, ca_file=None, name=None, concurrency=4, lease_seconds=10):
        if concurrency < 1:
            raise ValueError(f"the concurrency must be at least 1, but is {concurrency}")
        self.name = name or re.sub(r"[^\w.-]", "", socket.gethostname(), flags=re.ASCII)[:100] + f"-{os.getpid()}"
        self._consoles = Consoles(consoles, token, ca_file)
        self._concurrency = concurrency
        self._lease = lease_seconds
        self._heartbeat_interval = min(2, lease_seconds / 5)
        self._handlers = {}
        self._active = set()
        self._changed = threading.Condition()
        self._stopping = False
        self._fatal = None

    def task(self, name):
        """Registers the decorated function, which takes a `Task` and returns a JSON-serializable value."""

        def register(handler):
            self._handlers[name] = handler
            return handler

        return register

    def stop(self):
        """Starts a graceful shutdown. Takes no lock, so a signal handler may call it."""
        self._stopping = True

    def run(self, shutdown_timeout_seconds=20):
        """Blocks the main thread until the worker has shut down. Raises `Rejected` if it may not take tasks."""
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, lambda *_: self.stop())
        poller = _spawn(self._poll)
        while not self._stopping and poller.is_alive():
            time.sleep(0.1)
        log.info("Shutting down; waiting for %d tasks", len(self._active))
        deadline = time.monotonic() + shutdown_timeout_seconds
        poller.join(shutdown_timeout_seconds)
        with self._changed:
            if not self._changed.wait_for(lambda: not self._active, deadline - time.monotonic()):
                log.warning("Cancelling %d tasks; their attempts will time out", len(self._active))
                for task in self._active:
                    task._stopped = True
                self._changed.wait_for(lambda: not self._active, 1)
        if self._fatal:
            raise self._fatal

    def _poll(self):
        log.info("Worker %s handles %s", self.name, sorted(self._handlers))
        failures = 0
        while not self._stopping:
            with self._changed:
                if not self._changed.wait_for(lambda: len(self._active) < self._concurrency, 0.1):
                    continue
                free = self._concurrency - len(self._active)
            try:
                self._take(free)
                failures = 0
            except Unavailable as error:
                if failures == 0:
                    log.warning("Cannot take tasks, and keeps trying: %s", error)
                failures += 1
                time.sleep(min(2, failures * RETRY_SECONDS))
            except Exception as error:
                self._fatal = error
                return

    def _take(self, free):
        request = {
            "worker": self.name,
            "tasks": sorted(self._handlers),
            "max": min(free, 1000),
            "leaseMs": round(self._lease * 1000),
            "waitMs": POLL_SECONDS * 1000,
        }
        requested_at = time.monotonic()
        for execution in self._consoles.post("/tasks/take", _encode(request), POLL_SECONDS + 10)["executions"]:
            task = Task(execution, requested_at)
            with self._changed:
                self._active.add(task)
            _spawn(self._supervise, task)

    def _supervise(self, task):
        try:
            if self._stopping or not self._confirm_lease(task):
                self._deliver(task, "release", b"")
                return
            outcome = []
            handler = _spawn(lambda: outcome.append(self._execute(task)))
            while handler.is_alive():
                handler.join(max(RETRY_SECONDS / 2, task._renewed_at + self._heartbeat_interval - time.monotonic()))
                if not task.cancelled and (handler.is_alive() or task._reported is not task._delivered):
                    self._heartbeat(task)
            # Without a result the lease expires. The node then treats the attempt as timed out, which is accurate:
            # a cancelled handler may have done part of its work.
            if outcome and outcome[0] is not None:
                self._deliver(task, "result", outcome[0])
        finally:
            with self._changed:
                self._active.remove(task)
                self._changed.notify_all()

    def _confirm_lease(self, task):
        """The lease began at an unknown time during the poll, so a long poll is followed by a heartbeat."""
        give_up_at = time.monotonic() + self._lease
        while time.monotonic() - task._renewed_at > self._lease / 2:
            if task._stopped or time.monotonic() > give_up_at:
                return False
            if not self._heartbeat(task):
                time.sleep(RETRY_SECONDS)
        return True

    def _execute(self, task):
        """Runs the handler. Returns the encoded result, or None if the handler was cancelled."""
        try:
            value = self._handlers[task.name](task)
        except Cancelled:
            log.info("Task %s of %s was cancelled", task.name, task.workflow)
            return None
        except Exception as error:
            log.exception("Attempt %d of task %s of %s failed", task.attempt, task.name, task.workflow)
            return None if task.cancelled else _failure(error)
        try:
            body = _encode({"value": value})
            if len(body) > MAX_REQUEST_BYTES:
                raise ValueError(f"it has {len(body)} bytes, and a request may have {MAX_REQUEST_BYTES}")
            return body
        except (TypeError, ValueError, RecursionError) as error:
            # The work is done, and a retry would repeat it.
            return _failure(TaskError(f"the result cannot be sent: {error}", retryable=False))

    def _heartbeat(self, task):
        reported = task._reported
        sent_at = time.monotonic()
        try:
            self._post(task, "heartbeat", b"{}" if reported is task._delivered else reported)
        except Rejected as error:
            log.info("Stopping task %s of %s: %s", task.name, task.workflow, error)
            task._stopped = True
            return False
        except Unavailable as error:
            if not task._heartbeat_failing:
                log.warning("Heartbeats of task %s of %s are failing: %s", task.name, task.workflow, error)
            task._heartbeat_failing = True
            return False
        task._heartbeat_failing = False
        task._renewed_at = sent_at
        task._delivered = reported
        return True

    def _deliver(self, task, action, body):
        """Sends the last report about an execution. Repeating it is safe, because the first result wins."""
        give_up_at = time.monotonic() + self._lease
        while True:
            try:
                self._post(task, action, body)
                return
            except (Rejected, Unavailable) as error:
                if isinstance(error, Rejected) or time.monotonic() > give_up_at:
                    log.warning("The %s of task %s of %s was not accepted: %s", action, task.name, task.workflow, error)
                    return
                time.sleep(RETRY_SECONDS)

    def _post(self, task, action, body):
        self._consoles.post(f"/tasks/{urllib.parse.quote(task.id, safe='')}/{action}", body, self._lease / 4)


def _failure(error):
    failure = {"type": type(error).__name__, "message": str(error)[:4000]}
    if isinstance(error, TaskError):
        failure.update(retryable=error.retryable, retryAfterMs=round(error.retry_after_seconds * 1000))
    elif any(isinstance(each, (TimeoutError, socket.timeout)) for each in (error, getattr(error, "reason", None))):
        failure["timedOut"] = True
    return _encode({"failure": failure})


def _encode(value):
    return json.dumps(value, allow_nan=False).encode()


def _spawn(target, *args):
    thread = threading.Thread(target=target, args=args, daemon=True)
    thread.start()
    return thread
