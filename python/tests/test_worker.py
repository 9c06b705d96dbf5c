from __future__ import annotations

import asyncio
import logging
import sys
import threading
import time
import unittest
from collections.abc import Callable, Iterator
from typing import Any
from unittest.mock import patch

from raftoral import Rejected, Task, TaskError, Unavailable, Worker
from raftoral._consoles import Consoles
from scripted_console import PATIENCE, ScriptedConsole, problem

logging.getLogger("raftoral.worker").disabled = True


class WorkerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.console, self.other = ScriptedConsole(), ScriptedConsole()
        self.addCleanup(self.console.close)
        self.addCleanup(self.other.close)
        self.worker = Worker([self.console.url, self.other.url], concurrency=1)

    def start(self, handler: Callable[[Task], object], decode: Callable[[Any], object] | None = None) -> None:
        execution = dict(
            id="n1.a.1", task="t", input="in", workflow="w", attempt=1, operationKey="o", idempotencyKey="i",
            fencingToken=1, headers={}, leaseMs=600_000,
        )
        self.console.script("take", (200, {"executions": [execution]}))
        self.worker.task("t", decode=decode)(handler)
        thread = threading.Thread(target=self.worker.run)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(self.worker.stop)

    def failure(self) -> Any:
        return self.console.next("result").body["failure"]

    def test_a_coroutine_is_awaited(self) -> None:
        self.start(lambda task: asyncio.sleep(0, task.input))
        self.assertEqual(self.console.next("result").body, {"value": "in"})

    @patch("raftoral._lease._MAX_HEARTBEAT_SECONDS", 600)
    def test_progress_does_not_wait_for_the_next_heartbeat(self) -> None:
        def handler(task: Task) -> object:
            task.report(1)
            return self.console.next("heartbeat").body

        self.start(handler)
        self.assertEqual(self.console.next("result").body, {"value": {"progress": 1}})

    def test_progress_is_flushed_before_a_failure_even_if_a_console_fails(self) -> None:
        def handler(task: Task) -> None:
            task.report(7)
            raise TaskError("busy", retry_after_seconds=2)

        self.console.script("heartbeat", problem(503, "UNAVAILABLE"))
        self.start(handler)
        failure = self.other.next("result").body["failure"]
        self.assertEqual(self.other.order[0], "heartbeat")
        self.assertEqual(self.other.next("heartbeat").body, {"progress": 7})
        self.assertEqual((failure["type"], failure["retryAfterMs"]), ("TaskError", 2000))
        self.assertRegex("".join(failure["stack"]), r"^test_worker\.handler\(test_worker\.py:\d+\)$")

    def test_a_result_is_resent_until_it_has_a_verdict(self) -> None:
        self.console.script("result", (502, "Bad Gateway"), problem(409, "DUPLICATE_RESULT"))
        self.other.script("result", problem(503, "UNAVAILABLE"))
        self.start(lambda task: 1)
        for console in (self.console, self.other, self.console):
            self.assertEqual(console.next("result").body, {"value": 1})

    def test_a_large_result_is_resent_for_as_long_as_heartbeats_succeed(self) -> None:
        tasks: list[Task] = []

        def handler(task: Task) -> str:
            tasks.append(task)
            return "x" * 1_100_000

        def pass_a_lease(seconds: float) -> None:
            clock.monotonic.return_value += 600
            self.assertTrue(tasks[0].cancelled)  # The worker does not know that its results renew the lease.

        for console in (self.console, self.other):
            console.script("result", *[problem(503, "UNAVAILABLE")] * 3)
        with patch("raftoral._lease.time") as clock:
            clock.monotonic.return_value = time.monotonic()
            clock.sleep = pass_a_lease
            self.start(handler)
            for console in (self.console, self.other) * 3 + (self.console,):
                self.assertEqual(len(console.next("result").body["value"]), 1_100_000)

    def test_a_stop_request_cancels_the_handler_and_the_lease_covers_its_cleanup(self) -> None:
        async def handler(task: Task) -> None:
            task.report("working")
            try:
                await asyncio.Event().wait()
            finally:
                task.report("cleaning")
                while (await asyncio.to_thread(self.console.next, "heartbeat")).body != {"progress": "cleaning"}:
                    pass
                cleaned.set()

        cleaned = threading.Event()
        self.console.script("heartbeat", *[problem(410, "STOP_REQUESTED")] * 9)
        self.start(handler)
        self.assertTrue(self.failure()["timedOut"])
        self.assertTrue(cleaned.is_set())

    def test_an_undecodable_input_is_released_with_its_failure(self) -> None:
        started: list[Task] = []
        self.start(started.append, decode=int)
        self.assertEqual(self.console.next("release").body["failure"]["type"], "ValueError")
        self.assertEqual(started, [])

    @patch("raftoral._worker._STATUS_SECONDS", 0.01)
    def test_a_handler_that_ignores_its_cancellation_is_reported(self) -> None:
        def handler(task: Task) -> None:
            task.report(1)
            released.wait(PATIENCE)

        released = threading.Event()
        self.console.script("heartbeat", problem(410, "EXECUTION_GONE"))
        self.start(handler)
        self.addCleanup(released.set)
        self.console.next("take")
        report = self.console.next("take").body
        self.assertEqual((report["abandoned"], report["hung"]), (1, True))

    def test_a_clean_cancellation_logs_no_warning(self) -> None:
        async def handler(task: Task) -> None:
            task.report(1)
            await asyncio.Event().wait()

        self.console.script("heartbeat", problem(410, "STOP_REQUESTED"))
        self.console.script("result", problem(410, "EXECUTION_GONE"))
        with patch("raftoral._lease.log") as log:
            self.start(handler)
            self.console.next("take")
            self.console.next("take")
        self.assertIn("result", self.console.order)
        log.warning.assert_not_called()

    def test_an_unserializable_result_is_not_retried(self) -> None:
        self.start(lambda task: object())
        self.assertFalse(self.failure()["retryable"])

    def test_a_result_that_a_proxy_rejects_fails_the_task_also_at_an_older_console(self) -> None:
        self.console.script("result", (413, "too large"), problem(400, "BAD_REQUEST"))
        self.start(lambda task: 1)
        self.console.next("result")
        self.assertFalse(self.failure()["retryable"])
        self.assertNotIn("stack", self.failure())

    def test_the_timeout_of_a_library_leaves_the_outcome_unknown(self) -> None:
        class ReadTimeout(OSError):
            pass

        def handler(task: Task) -> None:
            raise ReadTimeout()

        self.start(handler)
        self.assertTrue(self.failure()["timedOut"])

    def test_an_exit_fails_only_its_attempt(self) -> None:
        async def handler(task: Task) -> None:
            sys.exit(1)

        self.start(handler)
        self.assertEqual(self.failure()["type"], "SystemExit")

    def test_handlers_that_would_never_run_are_rejected(self) -> None:
        def generator(task: Task) -> Iterator[int]:
            yield 1

        self.assertRaises(TypeError, self.worker.task("t"), generator)
        self.assertRaises(TypeError, self.worker.task, generator)
        self.worker.task("t")(str)
        self.assertRaises(ValueError, self.worker.task("t"), str)

    def test_a_rejected_token_ends_the_worker(self) -> None:
        self.console.script("take", problem(401, "UNAUTHORIZED"))
        self.worker.task("t")(str)
        self.assertRaises(Rejected, self.worker.run)

    def test_a_short_denial_loses_neither_the_task_nor_the_worker(self) -> None:
        def handler(task: Task) -> bool:
            task.report(1)
            self.other.next("heartbeat")
            self.console.script("take", (400, {"code": "BAD_REQUEST", "detail": "web is not authorized: no role"}))
            return task.cancelled

        self.console.script("heartbeat", problem(403, "FORBIDDEN"))
        self.other.script("result", problem(401, "UNAUTHENTICATED"))
        self.start(handler)
        self.assertEqual(self.console.next("result").body, {"value": False})
        self.assertEqual(self.other.next("take").body["max"], 1)

    def test_the_text_of_a_refusal_does_not_decide_whether_it_is_a_denial(self) -> None:
        consoles = Consoles(self.console.url, None, None, denial_seconds=3600)
        consoles.send("/take", None, PATIENCE)
        for detail in ("web is not authorized: no role", "no access"):
            for denied, error in (("true", Unavailable), ("false", Rejected)):
                self.console.headers["Raftoral-Denied"] = denied
                self.console.script("take", (400, {"code": "BAD_REQUEST", "detail": detail}))
                self.assertRaises(error, consoles.send, "/take", None, PATIENCE)

    def test_a_revoked_token_ends_the_worker(self) -> None:
        self.console.script("take", (200, {"executions": []}), problem(401, "UNAUTHENTICATED"))
        self.other.script("take", problem(401, "UNAUTHENTICATED"))
        self.worker.task("t")(str)
        with patch("raftoral._consoles.time") as clock:
            clock.monotonic.side_effect = [100, 130]
            self.assertRaises(Rejected, self.worker.run)
        self.assertEqual(self.other.order, ["take"])
