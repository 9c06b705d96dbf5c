"""Tests that need real nodes. PythonWorkerIT starts the nodes, and runs this file."""

import asyncio
import logging.handlers
import os
import queue
import threading
import unittest
from collections.abc import Callable
from decimal import Decimal
from typing import Any

from raftoral import Client, Rejected, Task, TaskError, Worker, WorkflowFailed

CONSOLES, TOKEN = os.environ["RAFTORAL_CONSOLES"], os.environ["RAFTORAL_TOKEN"]
PRICE = {"itemId": 9007199254740993, "amount": Decimal("0.10000000000000000001")}
client = Client(CONSOLES, TOKEN)


class ClusterTest(unittest.TestCase):
    def call(
        self,
        name: str,
        handler: Callable[[Task], object],
        decode: Callable[[Any], object] = dict,
        timeout_seconds: float = 60,
    ) -> object:
        worker = Worker(CONSOLES, TOKEN)
        worker.task(name, decode=decode)(handler)
        threading.Thread(target=worker.run).start()
        self.addCleanup(worker.stop)
        client.start("price", name, PRICE, headers={"factor": "3"})
        client.signal(name, "go", True)
        return client.result(name, timeout_seconds)

    def test_an_async_handler_meets_a_short_heartbeat_timeout_and_keeps_all_digits(self) -> None:
        async def multiply(task: Task) -> object:
            for step in range(30):
                task.report(step)
                await asyncio.sleep(0.1)
            return {**task.input, "amount": task.input["amount"] * int(task.headers["factor"])}

        self.assertEqual(self.call("multiply", multiply), {**PRICE, "amount": Decimal("0.30000000000000000003")})

    def test_snake_case_is_rejected_and_blocks_the_run(self) -> None:
        messages: queue.Queue[logging.LogRecord] = queue.Queue()
        handler = logging.handlers.QueueHandler(messages)
        logging.getLogger("raftoral").addHandler(handler)
        self.addCleanup(logging.getLogger("raftoral").removeHandler, handler)
        with self.assertRaises(TimeoutError):
            self.call("snake", lambda task: {"item_id": 1, "amount": 1}, timeout_seconds=2)
        message = messages.get(timeout=60).getMessage()
        self.assertRegex(message, '"item_id", but Price declares "itemId".*blocks its run')

    def test_a_failure_keeps_its_type_and_stack(self) -> None:
        def busy(task: Task) -> None:
            raise TaskError("later", retry_after_seconds=1)

        with self.assertRaisesRegex(WorkflowFailed, "TaskError: later") as raised:
            self.call("busy", busy)
        self.assertIn("__main__.busy(against_cluster.py:", raised.exception.trace)

    def test_an_input_that_every_worker_declines_fails_the_attempt(self) -> None:
        with self.assertRaisesRegex(WorkflowFailed, "KeyError: 'currency'"):
            self.call("declined", lambda task: PRICE, decode=lambda price: price["currency"])

    def test_a_cancellation_waits_for_the_handler_and_takes_its_value(self) -> None:
        async def finish(task: Task) -> object:
            cancel = threading.Thread(target=client.cancel, args=(task.workflow, "test"))
            cancel.start()
            try:
                while True:
                    task.report("working")
                    await asyncio.sleep(0.1)
            except asyncio.CancelledError:
                return PRICE

        self.assertEqual(self.call("stopped", finish), PRICE)

    def test_a_cancelled_run_takes_no_signals(self) -> None:
        client.start("price", "a/ü 1", PRICE)
        client.cancel("a/ü 1", "test")
        self.assertRaisesRegex(WorkflowFailed, "CANCELLED", client.result, "a/ü 1")
        self.assertRaisesRegex(Rejected, "409", client.signal, "a/ü 1", "go", True)


if __name__ == "__main__":
    unittest.main()
