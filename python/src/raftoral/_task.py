"""What a handler receives."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ._errors import Cancelled


class Task:
    """One attempt of a task. `progress` is the latest progress of an earlier attempt, or None."""

    def __init__(
        self, execution: Mapping[str, Any], is_cancelled: Callable[[], bool], report: Callable[[object], None]
    ) -> None:
        self.name: str = execution["task"]
        self.input: Any = execution["input"]
        self.progress: Any = execution.get("progress")
        self.workflow: str = execution["workflow"]
        self.attempt: int = execution["attempt"]
        self.operation_key: str = execution["operationKey"]
        self.idempotency_key: str = execution["idempotencyKey"]
        self.fencing_token: int = execution["fencingToken"]
        self.headers: Mapping[str, str] = execution["headers"]
        self._is_cancelled = is_cancelled
        self._report = report

    @property
    def cancelled(self) -> bool:
        """Whether the handler must stop: the attempt has ended, its lease has expired, or the worker is exiting."""
        return self._is_cancelled()

    def check(self) -> None:
        """Raises `Cancelled` if the handler must stop."""
        if self.cancelled:
            raise Cancelled()

    def report(self, progress: object) -> None:
        """Sends progress within 100 ms, without blocking. It resets the task's heartbeat timeout."""
        if progress is None:
            raise ValueError("the progress must not be None, which would not reset the heartbeat timeout")
        self._report(progress)

    def __str__(self) -> str:
        return f"{self.name} of {self.workflow}"
