from __future__ import annotations

import pickle
import unittest
from datetime import timedelta
from decimal import Decimal
from typing import Any

from raftoral import Cancelled, Rejected, TaskError, Unavailable, WorkflowFailed, _failures

YEAR_MS = 365 * 24 * 3600 * 1000


class CardDeclined(TaskError):
    def __init__(self, card: str, cents: int) -> None:
        super().__init__(f"{card} cannot pay {cents}", retryable=False)


class PicklingTest(unittest.TestCase):
    """Process pools and Celery pickle the exceptions of their tasks."""

    def test_every_exception_keeps_its_type_message_and_fields(self) -> None:
        for error in [
            Rejected(409, "RUN_ENDED", "too late"), WorkflowFailed("w", "FAILED", "Type", "message", "trace"),
            TaskError("busy", retry_after_seconds=3), CardDeclined("visa", 5), Unavailable("down"), Cancelled(),
        ]:
            with self.subTest(error=error):
                copy = pickle.loads(pickle.dumps(error))
                self.assertEqual((type(copy), str(copy), vars(copy)), (type(error), str(error), vars(error)))


class FailuresTest(unittest.TestCase):
    """Describing an exception never fails: a lost report would make the task run again."""

    def test_any_retry_delay_is_reported(self) -> None:
        delays: list[tuple[Any, int]] = [
            (None, 0), (1.5, 1500), ("120", 120_000), (Decimal(2), 2000), (timedelta(minutes=1), 60_000), (-1, 0),
            (float("nan"), 0), (float("inf"), YEAR_MS), (10**400, YEAR_MS), ("tomorrow", 0), (object(), 0),
        ]
        for delay, expected_ms in delays:
            with self.subTest(delay=delay):
                failure = _failures.describe(TaskError("declined", retryable=False, retry_after_seconds=delay))
                self.assertEqual((failure["retryable"], failure["retryAfterMs"]), (False, expected_ms))

    def test_a_subclass_need_not_call_the_constructor(self) -> None:
        class Declined(TaskError):
            def __init__(self) -> None:
                self.retryable = False

        failure = _failures.describe(Declined())
        self.assertEqual((failure["type"], failure["retryable"], failure["retryAfterMs"]), ("Declined", False, 0))

    def test_an_exception_whose_attributes_raise_is_reported(self) -> None:
        class ApiError(Exception):
            @property
            def reason(self) -> str:
                raise KeyError("reason")

        self.assertEqual(_failures.describe(ApiError("down")), {"type": "ApiError", "message": "down", "stack": []})
